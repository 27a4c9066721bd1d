import t from 'tap';
import {
  acceptorHandshake,
  dialerHandshake,
  type HandshakeOptions,
} from '../../../src/replication/transport/secure-connection.ts';
import { connectPair, type Pair } from '../../harness/socket-pair.ts';

const key = Buffer.alloc(32, 7);
/** Lengths of the record and of its frame, and a frame of one byte. */
const bareBytes = 9;
const macBytes = 16;

/** The largest hello that a node can send. */
const options: HandshakeOptions = {
  key,
  certified: null,
  later: () => () => undefined,
  accepts: () => true,
  hello: () => ({
    conclave: 5,
    oldest: 2,
    cluster: 'c'.repeat(64),
    node: 1_000,
    incarnation: Number.MAX_SAFE_INTEGER,
    to: 1_000,
    lane: 'control',
    link: '0'.repeat(16),
    nonce: '0'.repeat(32),
  }),
};

/** Sends one byte, and returns the size of its record. */
async function recordBytesOver([dialer, acceptor]: Pair): Promise<number> {
  const [sender, receiver] = await Promise.all([
    dialerHandshake(dialer, options),
    acceptorHandshake(acceptor, options),
  ]);
  const before = acceptor.bytesRead;
  sender.send(Uint8Array.of(1));
  await new Promise((resolve, reject) => receiver.open(resolve, reject));
  return acceptor.bytesRead - before;
}

for (const kind of ['loopback', 'TLS']) {
  t.test(`channel binding: records over ${kind} have an HMAC only behind a relay`, async (t) => {
    const open = (): Promise<Pair> => connectPair(t, kind === 'TLS');
    t.equal(await recordBytesOver(await open()), bareBytes);
    const [dialer, relayIn] = await open();
    const [relayOut, acceptor] = await open();
    relayIn.pipe(relayOut).pipe(relayIn);
    t.equal(await recordBytesOver([dialer, acceptor]), bareBytes + macBytes);
  });
}

t.test('channel binding: records have an HMAC unless both ends name the channel', async (t) => {
  for (const remoteEnds of [[0], [1], [0, 1]]) {
    const pair = await connectPair(t, false);
    for (const end of remoteEnds) Object.defineProperty(pair[end], 'remoteAddress', { value: '192.0.2.1' });
    t.equal(await recordBytesOver(pair), bareBytes + macBytes);
  }
});
