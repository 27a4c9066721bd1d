import { useEffect, useState } from 'preact/hooks';
import { useViewContext } from '../context.ts';
import { useConnectionKey } from '../controls/use-loaded.ts';

/** Searches the cluster for people, and repeats that when `trigger` changes. Returns the status text for an empty list of results. */
export function usePeopleSearch(text: string, trigger?: unknown): string {
  const { app, texts } = useViewContext();
  const connection = useConnectionKey();
  const [ended, setEnded] = useState<{ readonly text: string; readonly isAnswered: boolean } | null>(null);
  useEffect(() => {
    let isCurrent = true;
    void app.chat.people.find(text).then((isAnswered) => {
      if (isCurrent) setEnded({ text, isAnswered });
    });
    return () => {
      isCurrent = false;
    };
  }, [text, trigger, connection]);
  if (ended?.text !== text) return texts.search.searching;
  return ended.isAnswered ? texts.jump.nothing : texts.jump.failed;
}
