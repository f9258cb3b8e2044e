// A regular expression can match thousands of topics, and most members of a group have the same
// list. Lists never change, so what is derived from one is computed only once.

/** Topic names without duplicates. */
export type TopicList = readonly string[];

/** Returns a function that calls `compute` only once for each object. */
export function cached<Key extends object, Value>(compute: (key: Key) => Value): (key: Key) => Value {
  const values = new WeakMap<Key, Value>();
  return (key) => {
    if (!values.has(key)) values.set(key, compute(key));
    return values.get(key) as Value;
  };
}

/** Returns a string that is the same for equal lists. */
export const listKey: (topics: TopicList) => string = cached((topics) => topics.join());

export const topicSet: (topics: TopicList) => ReadonlySet<string> = cached((topics) => new Set(topics));

/** Returns the sorted union of two lists, as `mergeLists(a)(b)`. */
export const mergeLists: (a: TopicList) => (b: TopicList) => TopicList = cached((a) =>
  cached((b) => [...new Set([...a, ...b])].sort()),
);

/** Returns the topics that are in any list. If all lists are equal, returns the first. */
export function unionOf(lists: readonly TopicList[]): TopicList {
  const distinct = new Map<string, TopicList>();
  for (const list of lists) if (!distinct.has(listKey(list))) distinct.set(listKey(list), list);
  return distinct.size === 1 ? lists[0] : [...new Set([...distinct.values()].flat())];
}
