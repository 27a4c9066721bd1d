import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';

/** Resolves with the child's next message. Rejects if it exits first, or after `timeoutMs`. */
export async function askChild<Report>(
  child: ChildProcess,
  order: object,
  timeoutMs: number,
): Promise<Report> {
  const failure = new AbortController();
  const onExit = (): void => failure.abort(new Error('A process of the load generator has ended.'));
  const timer = setTimeout(
    () => failure.abort(new Error('The load generator did not answer in time.')),
    timeoutMs,
  );
  child.once('exit', onExit).send(order);
  try {
    const [report] = await once(child, 'message', { signal: failure.signal });
    return report as Report;
  } catch (error) {
    throw failure.signal.reason ?? error;
  } finally {
    clearTimeout(timer);
    child.off('exit', onExit);
  }
}
