/**
 * Returns a function that `count` tasks call to wait for each other. Once all have called it,
 * `action` runs, and then they all continue.
 */
export function barrier(count: number, action: () => Promise<void> | void): () => Promise<void> {
  let release = (): void => undefined;
  const released = new Promise<void>((resolve) => {
    release = resolve;
  }).then(action);
  let arrived = 0;
  return () => {
    if (++arrived === count) release();
    return released;
  };
}
