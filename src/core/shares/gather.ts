/** Starts a task for each item, and calls `done` with their results, in order, once all have finished. */
export function gather<Item, Result>(
  items: readonly Item[],
  start: (item: Item, done: (result: Result) => void) => void,
  done: (results: Result[]) => void,
): void {
  const results = new Array<Result>(items.length);
  let remaining = items.length;
  if (remaining === 0) done(results);
  items.forEach((item, i) => {
    start(item, (result) => {
      results[i] = result;
      if (--remaining === 0) done(results);
    });
  });
}
