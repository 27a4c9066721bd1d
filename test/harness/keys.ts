/** Creates keys like `npm run admin -- keys`, in a directory that is removed after the test. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Test } from 'tap';
import { type ClusterConfig, parseConfig } from '../../src/base/config.ts';
import { silentLogger } from '../../src/base/logger.ts';
import { systemClock } from '../../src/base/system-clock.ts';
import { type KeyOptions, makeKeys } from '../../src/tls/key-maker.ts';
import { TransportSecurity } from '../../src/tls/transport-security.ts';

export interface TestKeys {
  readonly root: string;
  readonly directory: string;
  readonly config: ClusterConfig;
  readonly configPath: string;
  /** Creates them again, or others. */
  make(more: Partial<KeyOptions>): Promise<void>;
  /** What a node loads of them; stops with the test. */
  securityOf(node: number): Promise<TransportSecurity>;
}

export async function testKeys(
  t: Test,
  more: Partial<KeyOptions> & { readonly ids?: readonly number[] } = {},
): Promise<TestKeys> {
  const { ids = [1, 2, 3], ...order } = more;
  const root = await mkdtemp(join(tmpdir(), 'conclave-keys-'));
  t.teardown(() => rm(root, { recursive: true, force: true }));
  const nodes = ids.map((id) => ({
    id,
    host: '127.0.0.1',
    peerPort: id,
    chatPort: id + 10,
    httpPort: id + 20,
  }));
  const text = JSON.stringify({ cluster: order.cluster ?? 'conclave', nodes });
  const configPath = join(root, 'cluster.config.json');
  await writeFile(configPath, text);
  const directory = join(root, 'keys');
  const usual: KeyOptions = {
    directory,
    cluster: 'conclave',
    nodes,
    validDays: 365,
    nowMs: Date.now(),
    mode: 'new',
  };
  const make = async (changed: Partial<KeyOptions>): Promise<void> => {
    await makeKeys({ ...usual, ...order, ...changed });
  };
  await make({});
  const config = parseConfig(text);
  const securityOf = async (node: number): Promise<TransportSecurity> => {
    const security = await TransportSecurity.load({
      config,
      configPath,
      node,
      clock: systemClock,
      logger: silentLogger,
    });
    t.teardown(() => security.stop());
    return security;
  };
  return { root, directory, config, configPath, make, securityOf };
}
