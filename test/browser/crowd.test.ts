/** A page on a crowded node, in a group of which it loads only the first members. */
import t from 'tap';
import { populate } from '../../scripts/support/bench/population.ts';
import { crowdReaders } from '../../src/delivery/deferred-events.ts';
import type { ConversationEntry } from '../../src/protocol/requests.ts';
import { firstMembers } from '../../src/web/session/details-loader.ts';
import { NativeClient, newSession } from '../harness/native-client.ts';
import { until } from '../harness/until.ts';
import { inBrowser, screenMs } from './support/browser-cluster.ts';
import { password } from './support/person.ts';
import { jumpTo, registerOn } from './support/steps.ts';

const members = firstMembers + 20;
/** Defines the promise `marked`, which is fulfilled when the page sends a read mark. */
const noticeReadMark = `void (globalThis.marked = new Promise((resolve) => {
  const { send } = WebSocket.prototype;
  WebSocket.prototype.send = function (text) {
    send.call(this, text);
    if (text.includes('"op":"read"')) resolve();
  };
}))`;

await inBrowser({ label: 'crowd-page' }, async (env) => {
  t.test(
    'page: follows a large group on a crowded node, and keeps its read mark when that dies',
    async (t) => {
      const size = {
        accounts: crowdReaders.notices,
        sessions: crowdReaders.notices,
        messages: 0,
        messageBytes: 0,
      };
      const people = await populate(env.cluster, size);
      const { id, term } = await env.cluster.leader();
      const crowd: NativeClient[] = [];
      t.teardown(() => {
        for (const client of crowd) client.close();
      });
      for (const { session } of people) {
        const credentials = { session: session.id, secret: session.secret };
        crowd.push(await NativeClient.greet(env.cluster.node(id).httpPort, credentials));
      }
      // Number 1 was the login.
      let n = 1;
      const change = async (person: number, request: object) => {
        const number = ++n;
        crowd[person]?.send({ ...request, n: number, low: number });
        const reply = await crowd[person]?.next((frame) => frame.n === number);
        if (reply?.ok !== true) throw new Error(JSON.stringify(reply));
        return reply.value as { conversation: string; sequence: number };
      };
      await change(0, { op: 'create-group', group: 'company' });
      for (let at = 1; at < members - 1; at++) await change(at, { op: 'join-group', group: 'company' });
      const { page, errors } = await registerOn(env, 'zoe', id);
      await change(0, { op: 'add-member', group: 'company', user: 'zoe' });
      await change(0, { op: 'set-moderator', group: 'company', user: 'zoe', moderator: true });
      const main = page.getByRole('main');

      const { conversation, sequence } = await change(1, { op: 'send', to: '#lobby', text: 'good morning' });
      await change(2, { op: 'react', conversation, sequence, reaction: '🎉' });
      await change(1, { op: 'set-status', text: 'At lunch', emoji: '🥗' });
      await main.getByRole('button', { name: /🎉/ }).waitFor();
      await main.getByText('🥗').waitFor();

      await jumpTo(page, '#company');
      await main.getByRole('button', { name: `Group details: ${members}` }).click();
      const dialog = page.getByRole('dialog');
      await dialog.getByRole('button', { name: 'Remove person10', exact: true }).waitFor();
      await dialog.getByRole('button', { name: 'Show more' }).click();
      await dialog.getByText('person99', { exact: true }).waitFor();
      t.equal(await dialog.getByRole('listitem').count(), members);
      await page.keyboard.press('Escape');

      await page.evaluate(noticeReadMark);
      const sent = await change(1, { op: 'send', to: '#company', text: 'please read' });
      await page.evaluate('marked');
      await env.cluster.end(id, 'SIGKILL');
      const phone = await NativeClient.greet(
        env.cluster.node((await env.cluster.leader(term)).id).httpPort,
        newSession(),
      );
      crowd.push(phone);
      await phone.change({ op: 'login', user: 'zoe', password });
      await until('another device knows that it was read', screenMs, async () => {
        const { value } = await phone.query({ op: 'conversations' });
        const { conversations } = value as { conversations: ConversationEntry[] };
        return conversations.find(({ name }) => name === '#company')?.read === sent.sequence;
      });
      t.same(errors, []);
    },
  );
});
