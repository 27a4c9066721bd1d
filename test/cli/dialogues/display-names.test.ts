import t from 'tap';
import { DisplayNames } from '../../../src/cli/dialogues/display-names.ts';
import type { Client } from '../../../src/client/index.ts';
import { startNodes } from '../../harness/gateway.ts';
import { Person, play } from '../support/person.ts';

t.test('terminal: shows display names in waiting messages, in lists, and after a change', async (t) => {
  const { nodes, stop } = await startNodes(1);
  t.teardown(stop);
  const [zoe, bob] = [new Person(t, nodes[0], 'pipe'), new Person(t, nodes[0], 'pipe')];
  await play(
    t,
    { zoe, bob },
    `
    zoe> 1|bob|pw
    zoe> 1|zoe.m|pw
    zoe> 2|zoe.m|pw
    zoe> me|name|Zoë Müller
    zoe> d|bob|hi
    bob> 2|bob|pw
    bob< Login successful - welcome back bob!
    bob< [zoe.m (Zoë Müller)] hi
    zoe> me|name|Zoë
    zoe> d|bob|again
    bob< [zoe.m (Zoë)] again
    zoe> j|#team
    zoe> g|#team|topic|Plans
    zoe> g|#team|add|bob
    bob> g
    bob< #team (2 members, joined): Plans
    bob<
    bob> g|#team
    bob< bob ✅
    bob< zoe.m (Zoë) (owner) ✅`,
  );
});

t.test('terminal: a new account does not get the display name of a deleted one', async (t) => {
  const { nodes, stop } = await startNodes(1);
  t.teardown(stop);
  const [zoe, next, bob] = [0, 1, 2].map(() => new Person(t, nodes[0], 'pipe')) as [Person, Person, Person];
  await play(
    t,
    { zoe, next, bob },
    `
    zoe> 1|bob|pw
    zoe> 1|zoe|pw
    zoe> 2|zoe|pw
    zoe> me|name|Zoë Müller
    bob> 2|bob|pw
    bob< Login successful - welcome back bob!
    zoe> 3|zoe
    next> 1|zoe|other
    next> 2|zoe|other
    next> d|bob|hi
    bob< [zoe] hi`,
  );
});

t.test(
  'terminal: loads the display names again after a failover, but not those of a large team',
  async (t) => {
    for (const [size, expected] of [
      [1_000, 2],
      [1_001, 1],
    ] as const) {
      const people = Array.from({ length: size }, (_, at) => ({ name: `person${at}` }));
      const ask = t.captureFn(async () => ({ kind: 'receipt', value: { people } }));
      const onStatus = t.captureFn((_listener: (status: object) => void) => undefined);
      const names = new DisplayNames({ ask, onStatus, onEvent: () => undefined } as unknown as Client);
      names.follow();
      await names.load();
      onStatus.calls[0]?.args[0]({ kind: 'resumed' });
      t.equal(ask.calls.length, expected);
    }
  },
);
