/** Seeded changes of groups and accounts. After each burst, what IRC clients were told must equal the state. */
import t from 'tap';
import { type Random, seededRandom } from '../../../src/base/prng.ts';
import type { ChatView } from '../../../src/chat/vocabulary/view.ts';
import { type Frame, NativeClient } from '../../harness/native-client.ts';
import { until } from '../../harness/until.ts';
import type { IrcClient } from './support/irc-client.ts';
import { startIrc } from './support/irc-cluster.ts';
import { describeChannel, IrcMirror } from './support/irc-mirror.ts';

const readers = { ann: '', bob: 'draft/channel-rename' };
const others = ['dan', 'eve'];
const people = [...Object.keys(readers), ...others];
const bursts = 30;
const burstChanges = 30;
const groupNames = ['one', 'two', 'three', 'four'];

function pick<Item>(random: Random, items: readonly Item[]): Item {
  return items[random.below(items.length)] as Item;
}

/** Who requests what; most of it is accepted. */
function nextChange(random: Random, view: ChatView): [string, Frame] {
  const [group, user] = [pick(random, groupNames), pick(random, people)];
  const ownerId = view.groupByName(group)?.owner;
  if (ownerId === undefined) return [user, { op: 'create-group', group }];
  const owner = view.accountById(ownerId ?? 0)?.name ?? user;
  const join: [string, Frame] = [user, { op: 'join-group', group }];
  const rename: [string, Frame] = [owner, { op: 'rename-group', group, name: pick(random, groupNames) }];
  const other = pick(random, others);
  return pick<[string, Frame]>(random, [
    join,
    join,
    join,
    join,
    rename,
    rename,
    rename,
    [user, { op: 'send', to: `#${group}`, text: 'hi' }],
    [user, { op: 'leave-group', group }],
    [owner, { op: 'remove-member', group, user }],
    [owner, { op: 'transfer-group', group, user }],
    [owner, { op: 'describe-group', group, topic: `t${random.below(3)}` }],
    [owner, { op: 'delete-group', group }],
    [other, { op: 'delete', user: other }],
  ]);
}

function stateOf(view: ChatView, nick: string): readonly string[] {
  return view
    .groupsOf(view.accountByName(nick)?.id ?? 0)
    .map(({ id, name, owner }) =>
      describeChannel(
        `#${name}`,
        view.details.of(id).topic,
        view.membersInOrder(id).map((member) => [member.name, member.id === owner]),
      ),
    )
    .sort();
}

for (const pace of ['entry by entry', 'in batches', 'in snapshots']) {
  t.test(`irc: clients know their channels when changes are applied ${pace}`, async (t) => {
    const irc = await startIrc(t);
    const random = seededRandom(4);
    const [{ engine }, writing] = [irc.node(1), irc.node(2)];
    const writers = new Map<string, NativeClient>();
    const register = async (name: string): Promise<void> => {
      writers.get(name)?.close();
      writers.set(name, await NativeClient.join(writing.httpPort, name));
    };
    for (const name of people) await register(name);
    const mirrors = new Map<IrcClient, IrcMirror>();
    for (const [nick, capabilities] of Object.entries(readers)) {
      const [client, mirror] = [await irc.connect(), new IrcMirror(nick)];
      mirror.read(await client.logIn(nick, capabilities));
      mirrors.set(client, mirror);
    }
    let accepted = 0;
    for (let burst = 0; burst < bursts; burst++) {
      engine.isHeld = pace !== 'entry by entry';
      for (let count = 1 + random.below(burstChanges); count > 0; count--) {
        const [name, request] = nextChange(random, writing.engine.machine);
        if ((await writers.get(name)?.change(request))?.ok === true) accepted += 1;
        if (request.op === 'delete') await register(name);
      }
      if (pace === 'in snapshots') engine.resetState();
      else engine.applyAll();
      engine.isHeld = false;
      for (const [client, mirror] of mirrors) {
        const state = stateOf(engine.machine, mirror.nick).join('; ');
        await until(`${mirror.nick} knows ${state}`, 5_000, async () => {
          mirror.read(await client.ask());
          return mirror.describe().join('; ') === state;
        });
      }
    }
    t.ok(accepted > (bursts * burstChanges) / 6, `${accepted} changes`);
  });
}
