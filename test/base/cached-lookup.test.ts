import { promisify } from 'node:util';
import t from 'tap';
import { cachedLookup } from '../../src/base/cached-lookup.ts';

/** A resolver whose queries the test answers. */
function start() {
  const queries: { answer(address: string): void; fail(code: string): void }[] = [];
  const lookup = cachedLookup(
    () =>
      new Promise((resolve, reject) => {
        queries.push({
          answer: (address) => resolve([{ address, family: 4 }]),
          fail: (code) => reject(Object.assign(new Error(code), { code })),
        });
      }),
  );
  const ask = (reply: (query: (typeof queries)[number]) => void, all = false) => {
    const asked = promisify(lookup)('node.test', { all });
    for (const query of queries.slice(-1)) reply(query);
    return asked;
  };
  return { queries, ask };
}

t.test('cached lookup: a prompt answer replaces the last one', async (t) => {
  const { ask } = start();
  t.equal(await ask((query) => query.answer('192.0.2.1')), '192.0.2.1');
  t.same(await ask((query) => query.answer('192.0.2.2'), true), [{ address: '192.0.2.2', family: 4 }]);
});

t.test('cached lookup: uses the last answer while one query hangs', async (t) => {
  const { queries, ask } = start();
  await ask((query) => query.answer('192.0.2.1'));
  for (let attempt = 0; attempt < 2; attempt++) t.equal(await ask(() => undefined), '192.0.2.1');
  t.equal(queries.length, 2);
  t.equal(await ask((query) => query.answer('192.0.2.2')), '192.0.2.2');
});

t.test('cached lookup: keeps the address when the server fails, but not when the name is gone', async (t) => {
  const { ask } = start();
  await ask((query) => query.answer('192.0.2.1'));
  t.equal(await ask((query) => query.fail('EAI_AGAIN')), '192.0.2.1');
  for (const code of ['ENOTFOUND', 'EAI_AGAIN'])
    await t.rejects(
      ask((query) => query.fail(code)),
      { code },
    );
});
