/** A list is replaced, never changed, so its members may leave while it is iterated. Most have one member. */
export type Lists<Key, Value> = Map<Key, readonly Value[]>;

/** Returns the function that removes the value. */
export function register<Key, Value>(lists: Lists<Key, Value>, key: Key, value: Value): () => void {
  addTo(lists, key, value);
  return () => removeFrom(lists, key, value);
}

export function addTo<Key, Value>(lists: Lists<Key, Value>, key: Key, value: Value): void {
  lists.set(key, lists.get(key)?.concat([value]) ?? [value]);
}

export function removeFrom<Key, Value>(lists: Lists<Key, Value>, key: Key, value: Value): void {
  const list = lists.get(key) ?? [];
  const at = list.indexOf(value);
  if (at < 0) return;
  if (list.length === 1) lists.delete(key);
  else lists.set(key, list.toSpliced(at, 1));
}
