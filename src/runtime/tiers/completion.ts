import type { StoreCompletion } from "../../core/ports/remote-store.js";

/** An object whose contents are not valid. */
export class ObjectDamage extends Error {}

/** Passes the outcome of an operation of a store to the core. */
export function complete<T>(operation: Promise<T>, done: StoreCompletion<T>): void {
  void operation.then(
    (value) => done({ value }),
    (error: NodeJS.ErrnoException & { advice?: string }) => {
      const isDamage = error instanceof ObjectDamage || error.code === "ENOENT" || error.code === "NoSuchKey";
      done({ problem: error.advice ? `${error.message}. ${error.advice}` : error.message, isDamage });
    },
  );
}
