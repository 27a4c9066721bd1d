import t from 'tap';
import { defaultSettings, initialState } from '../../../src/web/model/app-state.ts';
import { openKeyValueStore } from '../../../src/web/platform/storage.ts';
import { SettingsStore } from '../../../src/web/session/settings-store.ts';
import { Store } from '../../../src/web/session/store.ts';

function openDrafts() {
  const storage = openKeyValueStore(() => null);
  return { storage, settings: new SettingsStore(new Store(initialState(defaultSettings)), storage) };
}

t.test(
  'drafts: a long one stays out of the storage, and lasts until it is replaced or the user logs out',
  async (t) => {
    const { storage, settings } = openDrafts();
    const long = 'x'.repeat(100_000);
    for (const address of ['bob', 'cy']) settings.setDraft(address, long);
    t.same([settings.draft('bob').length, storage.names('')], [long.length, []]);
    settings.setDraft('bob', 'short');
    t.equal(settings.draft('bob'), 'short');
    settings.removeDrafts();
    t.same([settings.draft('bob'), settings.draft('cy')], ['', '']);
  },
);

t.test('drafts: they follow groups that exchange their names', async (t) => {
  const { settings } = openDrafts();
  const addresses = ['#a', '#b'];
  for (const address of addresses) settings.setDraft(address, `for ${address}`);
  settings.moveDrafts(new Map(Object.entries({ '#a': '#b', '#b': '#a' })));
  t.same(
    addresses.map((address) => settings.draft(address)),
    ['for #b', 'for #a'],
  );
});
