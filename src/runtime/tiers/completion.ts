import type { StoreCompletion } from "../../core/ports/remote-store.js";

/** Passes the outcome of an operation of a store to the core. */
export function complete<T>(operation: Promise<T>, done: StoreCompletion<T>): void {
  void operation.then(
    (value) => done({ value }),
    (error: Error) => done({ problem: error.message }),
  );
}
