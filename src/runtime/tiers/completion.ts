import type { RemoteObjects, StoreCompletion } from "../../core/ports/remote-store.ts";
import type { ObjectStore } from "../objects/object-store.ts";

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

type Runner = <T>(done: StoreCompletion<T>, operation: () => Promise<T>) => void;

/** Returns the core's port for `store`. `run` decides when each operation starts. */
export function remoteObjects(
  store: ObjectStore,
  run: Runner = (done, operation) => complete(operation(), done),
): RemoteObjects {
  return {
    list: (folder, done) => run(done, async () => [...(await store.list(folder)).keys()]),
    get: (name, done) => run(done, () => store.get(name)),
    put: (name, bytes, done) => run(done, () => store.put(name, bytes)),
    create: (name, bytes, done) => run(done, async () => void (await store.create(name, bytes))),
    remove: (name, done) => run(done, () => store.remove([name])),
  };
}
