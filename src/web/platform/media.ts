/** Keeps the blob URLs of images, previews of links and files in tabs. The first two are loaded from the cluster when they are shown. */
import type { FileEntry, PersonEntry } from '../../protocol/requests.ts';
import type { App } from '../session/app.ts';
import { fetchBlob, isPreviewable } from './file-blobs.ts';
import { LoadCache } from './load-cache.ts';
import { fetchPreview } from './tab-requests.ts';

export interface Loadable<Value> {
  readonly key: string;
  /** Null unless it is loaded. */
  readonly known: Value | null;
  load(): Promise<Value | null>;
}

/** With its size, so that its row has the final height at once. */
export interface LoadedImage {
  readonly address: string;
  readonly width: number;
  readonly height: number;
}

export interface PagePreview {
  /** Empty: the page has no preview. */
  readonly title: string;
  readonly description?: string;
  readonly image: string | null;
}

/** The last so many files that were opened in tabs can be reloaded and saved there. */
const keptTabs = 8;

export class Media {
  readonly #app: Pick<App, 'client'>;
  readonly #images = new LoadCache<LoadedImage>(60, ({ address }) => revoke(address));
  readonly #pictures = new LoadCache<string>(500, revoke);
  readonly #previews = new LoadCache<PagePreview>(200, ({ image }) => revoke(image));
  readonly #inTabs: string[] = [];
  #hasPreviews = true;

  constructor(app: Pick<App, 'client'>) {
    this.#app = app;
  }

  image(file: FileEntry): Loadable<LoadedImage> {
    return loadable(this.#images, file.manifest, async () => {
      const blob = await fetchBlob(this.#app.client, file);
      const bitmap = blob === null ? null : await createImageBitmap(blob).catch(() => null);
      if (blob === null || bitmap === null) return null;
      const { width, height } = bitmap;
      bitmap.close();
      return { address: URL.createObjectURL(blob), width, height };
    });
  }

  /** Null: the person has none. */
  picture({ name, picture }: PersonEntry): Loadable<string> | null {
    if (picture === undefined) return null;
    return loadable(this.#pictures, `${name} ${picture}`, async () => {
      const outcome = await this.#app.client.ask({ op: 'picture', user: name });
      return outcome.kind === 'receipt' ? imageAddress(outcome.value.type, outcome.value.picture) : null;
    });
  }

  /** Null: the cluster makes no previews. */
  preview(url: string): Loadable<PagePreview> | null {
    if (!this.#hasPreviews) return null;
    return loadable(this.#previews, url, async () => {
      const answer = await fetchPreview(this.#app.client, url);
      if (answer === 'off') this.#hasPreviews = false;
      if (answer === 'off' || answer === null) return null;
      const { preview } = answer;
      const image =
        preview?.image === undefined ? null : imageAddress(preview.image.type, preview.image.data);
      return { title: '', ...preview, image };
    });
  }

  openInTab(blob: Blob): void {
    const address = URL.createObjectURL(blob);
    if (this.#inTabs.push(address) > keptTabs) revoke(this.#inTabs.shift() ?? null);
    window.open(address, '_blank', 'noopener');
  }
}

function loadable<Value>(
  cache: LoadCache<Value>,
  key: string,
  load: () => Promise<Value | null>,
): Loadable<Value> {
  return { key, known: cache.peek(key), load: () => cache.get(key, load) };
}

function imageAddress(type: string, base64: string): string | null {
  const bytes = Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));
  return isPreviewable({ type, bytes: bytes.length })
    ? URL.createObjectURL(new Blob([bytes], { type }))
    : null;
}

function revoke(address: string | null): void {
  if (address !== null) URL.revokeObjectURL(address);
}
