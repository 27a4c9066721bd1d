import t from 'tap';
import { eventsPerBlock, Recorder } from '../harness/drill/recorder.ts';

t.test('a drill gets all events back, unchanged and in order', async (t) => {
  for (const count of [0, 1, eventsPerBlock - 1, eventsPerBlock, 3 * eventsPerBlock + 1]) {
    const recorder = new Recorder();
    const texts = Array.from({ length: count }, (_, at) => `"${at}"\n\0 😀 \ud83d`);
    for (const [at, text] of texts.entries()) {
      recorder.read('ann', { conversation: 'c', sequence: at + 1, index: at + 5, text });
    }
    t.strictSame(
      recorder.history().map((event) => event.kind === 'read' && [event.payload, event.sequence]),
      texts.map((text, at) => [text, at + 1]),
      `${count} events`,
    );
  }
});
