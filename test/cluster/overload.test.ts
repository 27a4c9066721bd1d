/** SECURITY 14: password hashing is limited, so a flood of logins neither causes an election nor delays messages. */
import t from 'tap';
import { LineClient } from '../harness/line-client.ts';
import { RealCluster } from '../harness/real-cluster.ts';
import { fileTimeoutMs } from './support/file-timeout.ts';

const logins = 1_000;
const wrong = 'Incorrect username or password. Please try again.';
const busy = 'Error BUSY: The service is busy, try again.';

t.setTimeout(fileTimeoutMs);
const cluster = await RealCluster.start({ label: 'overload' });
t.teardown(() => cluster.dispose({ keep: !t.passing() }));
t.afterEach((test) => {
  if (!test.passing()) test.comment(cluster.reportAll(20));
});

t.test(
  'overload: of 1,000 concurrent logins the excess gets BUSY, without an election or a failed send',
  async (t) => {
    const leader = await cluster.leader();
    const port = cluster.node(leader.id).chatPort;
    const ann = await LineClient.open(port);
    await ann.ask('1|ann|pw');
    await ann.ask('2|ann|pw');
    const crowd = await Promise.all(Array.from({ length: logins }, () => LineClient.open(port)));
    let answered = 0;
    const storm = Promise.all(
      crowd.map(async (client) => {
        const answer = await client.ask('2|ann|wrong');
        answered += 1;
        return answer;
      }),
    );
    let sent = 0;
    const seen = new Set<string>();
    for (; answered < logins; sent++) {
      ann.send('d|ann|still here');
      const replies = [await ann.next(), await ann.next()];
      seen.add(replies.sort().join('\n'));
    }
    t.same([...seen], ['Message sent to ann.\n[ann] still here'], 'every message has both replies');
    const answers = await storm;
    t.ok(sent > 0, `${sent} messages were sent in the meantime`);
    t.equal(answers.filter((answer) => answer === wrong || answer === busy).length, logins);
    t.ok(answers.includes(busy), 'logins beyond the queue get BUSY');
    const after = await cluster.leader();
    t.match(after, { id: leader.id, term: leader.term }, 'there was no election');
    for (const client of crowd) client.close();
    ann.close();
  },
);
