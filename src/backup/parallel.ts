/**
 * Calls `work` for each item, up to `limit` at a time, and returns the results in the order of the items. After an
 * error it starts no more, and throws that error once the others have ended.
 */
export async function inParallel<T, R>(
  items: readonly T[],
  limit: number,
  work: (item: T) => Promise<R>,
): Promise<R[]> {
  const results: R[] = [];
  const errors: unknown[] = [];
  let next = 0;
  const lanes = Array.from({ length: limit }, async () => {
    try {
      while (next < items.length && errors.length === 0) {
        const index = next++;
        results[index] = await work(items[index]);
      }
    } catch (error) {
      errors.push(error);
    }
  });
  await Promise.all(lanes);
  if (errors.length > 0) throw errors[0];
  return results;
}
