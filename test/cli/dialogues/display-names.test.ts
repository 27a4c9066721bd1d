import t from 'tap';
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
