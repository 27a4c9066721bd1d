/** State of a form's request: pending, and its error. */

import { useRef, useState } from 'preact/hooks';
import type { Reply } from '../../../protocol/requests.ts';
import { failureText } from '../../texts/texts.ts';
import { useTexts } from '../context.ts';

export interface RequestState {
  readonly isBusy: boolean;
  readonly error: string | null;
  /** The latest request succeeded. */
  readonly isDone: boolean;
  /** Resolves to whether the request succeeded. */
  run(request: () => Promise<Reply>): Promise<boolean>;
}

export function useRequest(): RequestState {
  const texts = useTexts();
  const [isBusy, setBusy] = useState(false);
  const [error, setError] = useState<string | null>(null);
  const [isDone, setDone] = useState(false);
  // A ref, because a second click may come before the next render.
  const isRunning = useRef(false);
  const run = async (request: () => Promise<Reply>): Promise<boolean> => {
    if (isRunning.current) return false;
    isRunning.current = true;
    setBusy(true);
    setError(null);
    setDone(false);
    const reply = await request();
    isRunning.current = false;
    setBusy(false);
    setDone(reply.kind === 'receipt');
    setError(failureText(texts, reply));
    return reply.kind === 'receipt';
  };
  return { isBusy, isDone, error, run };
}
