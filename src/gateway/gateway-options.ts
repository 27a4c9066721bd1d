import type { TransportSecurity } from '../tls/transport-security.ts';
import type { EdgeOptions } from './edge.ts';
import type { NodeStorage } from './operations/node-storage.ts';
import type { Hasher } from './secrets/hasher.ts';

export interface GatewayOptions extends Omit<EdgeOptions, 'hasher' | 'turn' | 'idleMs' | 'secureBytes'> {
  /** For tests. Default: a child process. */
  readonly hasher?: Hasher;
  /** Absent: no backups and no checkup. */
  readonly storage?: NodeStorage;
  /** The cluster key, which authenticates operators. Absent: no operator is accepted. */
  readonly operatorKey?: Uint8Array;
  /** Certificates; not needed when all ports are plain text. */
  readonly security?: Pick<TransportSecurity, 'server' | 'alarms' | 'expiries'>;
  /** Refused connections on the peer port, by reason. */
  readonly peerRefusals?: () => Readonly<Record<string, number>>;
  /** Ends this process like a power cut. For the demonstration profile only. */
  readonly killSelf?: () => void;
}
