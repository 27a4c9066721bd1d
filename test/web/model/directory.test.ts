import * as fc from 'fast-check';
import t from 'tap';
import { matchPeople, proposeUserName, withPeople } from '../../../src/web/model/directory.ts';

t.test('directory: proposes a user name for a full name', async (t) => {
  const names = ['Zoë Müller', 'Mu\u0308ller', ' Seán O’Brien ', 'Jean-Luc P.', 'Deniz Yılmaz', '田中'];
  t.same(names.map(proposeUserName), [
    'zoe.mueller',
    'mueller',
    'sean.obrien',
    'jean-luc.p',
    'deniz.yilmaz',
    '',
  ]);
  const isAllowed = (text: string): boolean =>
    /^([a-z0-9]([a-z0-9._-]{0,30}[a-z0-9])?)?$/.test(proposeUserName(text));
  await t.resolves(
    fc.assert(fc.property(fc.string({ maxLength: 80, size: 'max' }), isAllowed), { seed: 16, numRuns: 500 }),
  );
});

t.test('directory: finds people by any word of their names, the exact user name first', async (t) => {
  const people = withPeople(new Map(), [
    { name: 'annika' },
    { name: 'z.anders', displayName: 'Zoë Müller' },
    { name: 'An' },
    { name: 'jan' },
  ]);
  const find = (text: string) => matchPeople(people, text, new Set(['z.anders'])).map(({ name }) => name);
  t.same(find('@an'), ['An', 'z.anders', 'annika']);
  for (const text of ['zoe mul', 'MÜ', 'z.a']) t.same(find(text), ['z.anders'], text);
});
