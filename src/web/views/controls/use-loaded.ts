import { useEffect, useState } from 'preact/hooks';
import type { Loadable } from '../../platform/media.ts';
import { useSelect } from '../context.ts';

/** Null until the value is there. `delayMs`: what the user only scrolls past is not loaded. */
export function useLoaded<Value>(loadable: Loadable<Value> | null, delayMs = 0): Value | null {
  const [loaded, setLoaded] = useState<{ readonly key: string; readonly value: Value | null } | null>(null);
  const connection = useConnectionKey();
  useEffect(() => {
    if (loadable === null) return;
    const { key, load } = loadable;
    const timer = setTimeout(() => void load().then((value) => setLoaded({ key, value })), delayMs);
    return () => clearTimeout(timer);
  }, [loadable?.key, connection]);
  return loadable?.known ?? (loaded !== null && loaded.key === loadable?.key ? loaded.value : null);
}

/** Changes with a failover, after which a failed load is worth repeating. */
export function useConnectionKey(): string {
  return useSelect(({ node, leader }) => `${node} ${leader}`);
}
