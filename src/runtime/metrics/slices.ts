import { performance, setImmediate } from "../time/real-time.ts";

/** Maximum time to run before yielding to the event loop, in ms. */
const SLICE_MS = 5;

/** Runs all steps, over as many turns of the event loop as needed. */
export function runInSlices(steps: Iterable<void>): Promise<void> {
  return forEachInSlices(steps, () => {});
}

/** Visits all items, over as many turns of the event loop as needed. */
export async function forEachInSlices<T>(items: Iterable<T>, visit: (item: T) => void): Promise<void> {
  let begin = performance.now();
  for (const item of items) {
    visit(item);
    if (performance.now() - begin < SLICE_MS) continue;
    await nextTurn();
    begin = performance.now();
  }
  // The caller's next step must not add to this slice.
  await nextTurn();
}

export function nextTurn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}
