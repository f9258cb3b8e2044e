/**
 * Calls `work` for each item, up to `limit` at a time. After an error it starts no more, and throws that error once
 * the others have ended. `lane` is below `limit`, and is not shared by two running calls.
 */
export async function inParallel<T>(
  items: readonly T[],
  limit: number,
  work: (item: T, lane: number) => Promise<unknown>,
): Promise<void> {
  const errors: unknown[] = [];
  let next = 0;
  const lanes = Array.from({ length: limit }, async (_, lane) => {
    try {
      while (next < items.length && errors.length === 0) await work(items[next++], lane);
    } catch (error) {
      errors.push(error);
    }
  });
  await Promise.all(lanes);
  if (errors.length > 0) throw errors[0];
}
