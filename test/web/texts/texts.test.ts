import t from 'tap';
import { errorTable } from '../../../src/base/errors.ts';
import { mergeList } from '../../../src/web/model/conversations.ts';
import { withPeople } from '../../../src/web/model/directory.ts';
import { createFormats } from '../../../src/web/model/format.ts';
import { findTargets } from '../../../src/web/model/jump-targets.ts';
import {
  addressFor,
  hashOf,
  invitationCodeIn,
  loginLinkIn,
  type Route,
  routeIn,
  routeToMessage,
} from '../../../src/web/model/route.ts';
import { catalogues, errorText, selectLanguage } from '../../../src/web/texts/texts.ts';
import { entry } from '../model/samples.ts';

/** Every text of a catalogue with its key path. Functions are called with sample arguments. */
function textsOf(value: unknown, place: string): [string, string][] {
  if (typeof value === 'string') return [[place, value]];
  if (typeof value === 'function')
    return [[place, String(value(place.endsWith('typing') ? ['x', 'y'] : 7, '7'))]];
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([key, inner]) => textsOf(inner, `${place}.${key}`));
}

t.test('texts: the German catalogue translates every English text', async (t) => {
  const english = new Map(textsOf({ ...catalogues.en, errors: {} }, ''));
  const german = new Map(textsOf({ ...catalogues.de, errors: {} }, ''));
  t.same([...german.keys()], [...english.keys()]);
  const sameInBoth =
    /^\.(login\.title|list\.(lobby|online|offline)|message\.reacted|account\.password|threads\.(title|one|inside)|help\.keys|search\.more|group\.(leave|title))/;
  const untranslated = [...english].filter(
    ([place, text]) => german.get(place) === text && !sameInBoth.test(place) && /[a-z]{3}/i.test(text),
  );
  t.same(untranslated, []);
  t.same(
    [...english, ...german].filter(([, text]) => text.trim() === ''),
    [],
  );
});

t.test('texts: uses the chosen language, or the first supported one of the browser', async (t) => {
  t.equal(selectLanguage('system', ['fr-FR', 'de-AT', 'en']), 'de');
  t.equal(selectLanguage('system', ['fr']), 'en');
  t.equal(selectLanguage('en', ['de']), 'en');
});

t.test('texts: an error has a translated text, or that of the node or the error table', async (t) => {
  t.match(errorText(catalogues.de, 'BAD_CREDENTIALS'), /falsch/);
  t.equal(errorText(catalogues.en, 'BAD_CREDENTIALS', 'as the node says'), 'as the node says');
  t.equal(errorText(catalogues.de, 'INTERNAL'), errorTable.INTERNAL.text);
  t.equal(errorText(catalogues.en, 'BAD_REQUEST', 'Unknown key "thread".'), errorTable.UPGRADE_PENDING.text);
});

t.test('formats: times, days, sizes and durations', async (t) => {
  const formats = createFormats('en-GB', 'Europe/Berlin');
  const noon = Date.UTC(2026, 10, 26, 11, 5);
  t.equal(formats.time(noon), '12:05');
  t.equal(formats.shortTime(noon), '12:05');
  t.equal(createFormats('en-US', 'Europe/Berlin').shortTime(noon + 3_600_000), '01:05');
  t.match(formats.day(noon, noon + 5 * 86_400_000), /Thursday.*26 November$/);
  t.equal(formats.brief(noon, noon + 3_600_000), '12:05');
  t.equal(formats.brief(noon, noon + 86_400_000), '26/11/26');
  t.equal(formats.dayNumber(Date.UTC(2026, 10, 26, 23, 1)), 20_261_127, 'the local day');
  t.equal(formats.bytes(1_536), '1.5 KiB');
  t.equal(formats.bytes(7), '7 B');
  t.equal(formats.duration(41), '41 ms');
  t.equal(formats.duration(96), '0.1 s');
  t.equal(createFormats('de').duration(20_000), '20,0 s');
});

t.test('formats: day headings follow the local calendar, in both languages', async (t) => {
  const en = createFormats('en-GB', 'Europe/Berlin');
  const de = createFormats('de-DE', 'Europe/Berlin');
  const at = (text: string): number => Date.parse(text);
  const midnight = at('2026-11-27T00:00:00+01:00');
  t.equal(en.day(midnight, midnight), 'Today');
  t.equal(en.day(midnight - 1, midnight), 'Yesterday');
  t.equal(en.day(midnight - 1, midnight - 1), 'Today');
  t.equal(de.day(midnight, midnight + 1), 'Heute');
  t.equal(de.day(midnight - 1, midnight), 'Gestern');
  t.match(
    en.day(midnight + 90_000_000, midnight),
    /Saturday.*28 November$/,
    'a date in the future, from a clock that is ahead',
  );
  // Daylight saving time: 25 October 2026 has 25 hours, 29 March 2026 has 23.
  t.equal(en.day(at('2026-10-25T00:30:00+02:00'), at('2026-10-25T23:45:00+01:00')), 'Today');
  t.equal(en.day(at('2026-10-24T23:59:00+02:00'), at('2026-10-25T23:45:00+01:00')), 'Yesterday');
  t.equal(en.day(at('2026-03-28T00:10:00+01:00'), at('2026-03-29T23:50:00+02:00')), 'Yesterday');
  t.equal(en.day(at('2026-03-29T00:10:00+01:00'), at('2026-03-30T00:05:00+02:00')), 'Yesterday');
  const newYear = at('2027-01-01T12:00:00+01:00');
  t.equal(en.day(newYear - 86_400_000, newYear), 'Yesterday');
  t.match(en.day(newYear - 2 * 86_400_000, newYear), /Wednesday.*30 December 2026/);
  t.match(de.day(newYear - 2 * 86_400_000, newYear), /Mittwoch, 30. Dezember 2026/);
});

t.test('route: reads a conversation or a link to the login page from the hash of the URL', async (t) => {
  for (const name of ['bob', '#team', '#lobby']) t.has(routeIn(addressFor(name)), { address: name });
  for (const hash of ['', '#/', '#invite=x', '#/%']) t.same(routeIn(hash), { kind: 'list' }, hash);
  const routes: Route[] = [
    { kind: 'threads' },
    { kind: 'join', conversation: 'g:7', code: 'ab12' },
    routeToMessage({ conversation: 'd:1:2', sequence: 9, thread: 4 }),
    routeToMessage({ conversation: 'g:7', sequence: 9 }),
  ];
  for (const route of routes) t.same(routeIn(hashOf(route)), route);
  t.equal(hashOf(routeToMessage({ conversation: 'lobby', sequence: 3 })), '#/%23lobby/3');
  t.same(loginLinkIn('#invite=AB%20C'), { kind: 'invitation', code: 'AB C' });
  t.same(loginLinkIn('#reset=ab_C-1'), { kind: 'reset', code: 'ab_C-1' });
  t.same(loginLinkIn('#sign-in=expired'), { kind: 'sign-in-failed', reason: 'expired' });
  t.match(loginLinkIn('#sign-in=of-a-later-version'), { reason: 'provider' }, 'still says that it failed');
  for (const hash of ['', '#/bob', '#invite=', '#reset=%']) t.equal(loginLinkIn(hash), null, hash);
});

t.test('route: finds the invitation code in whatever people paste', async (t) => {
  const code = 'q8Zk_invite-3w';
  for (const pasted of [
    code,
    ` ${code} `,
    `invite ${code}`,
    `Invite  ${code}`,
    `INVITE|${code}`,
    `https://chat.example.org/#invite=${code}`,
    `http://127.0.0.1:7301/#invite=${encodeURIComponent(code)} `,
  ]) {
    t.equal(invitationCodeIn(pasted), code, pasted);
  }
  t.equal(invitationCodeIn(''), '');
});

t.test('jump: lists conversations first, then users, then groups to join, then a new group', async (t) => {
  const question = {
    me: 'ann',
    conversations: mergeList(new Map(), [entry()]),
    people: withPeople(new Map(), [{ name: 'ann' }, { name: 'bob' }, { name: 'bonnie', displayName: 'Zoë' }]),
    groups: ['books', 'cats'].map((name) => ({
      conversation: name,
      name,
      members: 1,
      closed: true,
      joined: name === 'cats',
      owner: null,
      address: null,
      createdMs: 0,
    })),
    titleOf: (address: string) => address,
  };
  const told = (text: string): string[] =>
    findTargets({ ...question, text }).map((target) =>
      target.kind === 'open' ? target.address : `${target.kind} ${target.name}`,
    );
  t.same(told('bo'), ['bob', 'bonnie', 'join books']);
  t.same(told('#ca'), ['#cats', 'create ca']);
  t.same(told('zoe'), ['bonnie']);
  t.same(told('@bob'), ['bob']);
  t.same(told(''), ['bob', '#lobby', 'bonnie', 'join books', '#cats']);
  t.same(told('#bo'), ['join books', 'create bo'], '# excludes users');
  const [first] = findTargets({ ...question, people: withPeople(new Map(), [{ name: 'Bo' }]), text: 'bo' });
  t.match(first, { address: 'Bo' }, 'an exact match comes before longer names');
});
