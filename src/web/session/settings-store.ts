/** Settings and drafts of this browser. */
import { type AppState, defaultSettings, type Settings } from '../model/app-state.ts';
import type { Renames } from '../model/conversations.ts';
import type { KeyValueStore } from './ports.ts';
import type { Store } from './store.ts';

const settingsKey = 'settings';
const draftPrefix = 'draft.';
/** Longer drafts last only as long as the page. */
const maxDraftChars = 16_384;

export class SettingsStore {
  readonly #store: Store<AppState>;
  readonly #storage: KeyValueStore;
  readonly #longDrafts = new Map<string, string>();

  constructor(store: Store<AppState>, storage: KeyValueStore) {
    this.#store = store;
    this.#storage = storage;
  }

  choose(change: Partial<Settings>): void {
    const settings = { ...this.#store.state.settings, ...change };
    this.#store.set({ settings });
    this.#storage.set(settingsKey, JSON.stringify(settings));
  }

  /** Call when another tab has changed the storage. */
  reload(): void {
    const settings = readSettings(this.#storage);
    if (JSON.stringify(settings) !== JSON.stringify(this.#store.state.settings))
      this.#store.set({ settings });
  }

  rememberEmoji(emoji: string): void {
    const { recentEmoji } = this.#store.state.settings;
    this.choose({
      recentEmoji: [...new Set([emoji, ...recentEmoji])].slice(0, defaultSettings.recentEmoji.length),
    });
  }

  draft(address: string): string {
    const key = this.#draftKey(address);
    return this.#longDrafts.get(key) ?? this.#storage.get(key) ?? '';
  }

  setDraft(address: string, text: string): void {
    const key = this.#draftKey(address);
    const isLong = text.length > maxDraftChars;
    if (isLong) this.#longDrafts.set(key, text);
    else this.#longDrafts.delete(key);
    this.#storage.set(key, text === '' || isLong ? null : text);
  }

  /** Moves the drafts of renamed groups, unless another tab has done so. */
  moveDrafts(renames: Renames): void {
    const moves = [...renames].map(([before, after]) => ({ before, after, text: this.draft(before) }));
    for (const { before } of moves) this.setDraft(before, '');
    for (const { after, text } of moves) if (text !== '') this.setDraft(after, text);
  }

  /** Addresses with a draft. */
  get drafted(): readonly string[] {
    const prefix = this.#draftKey('');
    return this.#storage.names(prefix).map((name) => name.slice(prefix.length));
  }

  removeDrafts(): void {
    this.#longDrafts.clear();
    for (const address of this.drafted) this.#storage.set(this.#draftKey(address), null);
  }

  #draftKey(address: string): string {
    return `${draftPrefix}${this.#store.state.me}.${address}`;
  }
}

export function readSettings(storage: KeyValueStore): Settings {
  try {
    const stored = JSON.parse(storage.get(settingsKey) ?? '{}') as Partial<Settings>;
    return {
      language: oneOf(['system', 'en', 'de'], stored.language) ?? defaultSettings.language,
      theme: oneOf(['system', 'light', 'dark'], stored.theme) ?? defaultSettings.theme,
      notifies: stored.notifies === true,
      playsSound: stored.playsSound !== false,
      push: oneOf(['off', 'plain', 'content'], stored.push) ?? defaultSettings.push,
      hasAnsweredOffer: stored.hasAnsweredOffer === true,
      collapsed: stored.collapsed?.map(String) ?? [],
      recentEmoji: stored.recentEmoji?.map(String) ?? defaultSettings.recentEmoji,
    };
  } catch {
    return defaultSettings;
  }
}

function oneOf<T extends string>(choices: readonly T[], value: unknown): T | null {
  return choices.find((choice) => choice === value) ?? null;
}
