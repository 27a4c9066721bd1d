import { seededRandom } from '../../../src/base/prng.ts';

const vocabulary = 5_000;
const letters = 'etaoinshrdlucmfwypvbgk';
/** About 1 MB, so that no text repeats within the reach of a compressor. */
const proseWords = 180_000;

/** Returns a source of texts that compress about as well as English: made-up words, whose frequencies follow Zipf's law. */
export function wordTexts(bytes: number): () => string {
  const random = seededRandom(1);
  const rank = (count: number): number => Math.floor((count + 1) ** random.fraction()) - 1;
  const words = Array.from({ length: vocabulary }, () =>
    Array.from({ length: 2 + random.below(7) }, () => letters[rank(letters.length)]).join(''),
  );
  const prose = Array.from({ length: proseWords }, () => words[rank(vocabulary)]).join(' ');
  let end = 0;
  return () => {
    end = end + bytes > prose.length ? bytes : end + bytes;
    return prose.slice(end - bytes, end);
  };
}

/** A load writes to the same groups as a generated history. */
export function groupName(number: number): string {
  return `group${number}`;
}
