import { useEffect, useRef } from 'preact/hooks';
import type { ThreadRoot } from '../../model/threads.ts';
import { watch } from '../../platform/notifications.ts';
import { useApp, useSelect } from '../context.ts';

/**
 * Tracks whether the newest message is visible to the user. Call the returned function when it enters or leaves the viewport.
 * Causes no rendering: a page that was hidden would report the position of outdated rows.
 */
export function useAttention(conversation: string, thread: ThreadRoot): (isAtEnd: boolean) => void {
  const { chat } = useApp();
  const reader = thread === null ? chat.reader : chat.threads;
  const notifies = useSelect((state) => state.settings.notifies);
  const showsEnd = useRef(false);
  const updateWatch = useRef<() => void>(() => undefined);
  useEffect(() => {
    let endWatch: (() => void) | null = null;
    const setWatching = (isWatching: boolean): void => {
      if (isWatching === (endWatch !== null)) return;
      endWatch?.();
      endWatch = isWatching ? watch(conversation, thread) : null;
    };
    const update = (): void => setWatching(notifies && showsEnd.current && isVisible());
    // Without the position, because a hidden page may not have rendered its newest messages.
    const report = (): void => {
      reader.setAttention({ isVisible: isVisible() });
      update();
    };
    updateWatch.current = update;
    update();
    window.addEventListener('focus', report);
    window.addEventListener('blur', report);
    document.addEventListener('visibilitychange', report);
    return () => {
      updateWatch.current = () => undefined;
      setWatching(false);
      window.removeEventListener('focus', report);
      window.removeEventListener('blur', report);
      document.removeEventListener('visibilitychange', report);
    };
  }, [reader, conversation, thread, notifies]);
  return (isAtEnd) => {
    reader.setAttention({ isVisible: isVisible(), isAtEnd });
    showsEnd.current = isAtEnd;
    updateWatch.current();
  };
}

function isVisible(): boolean {
  return !document.hidden && document.hasFocus();
}
