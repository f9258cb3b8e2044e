import type { MonotonicClock } from "../../ports/index.ts";
import type { RemoteStore, RemoteUpload, StoreCompletion } from "../../ports/remote-store.ts";

/** Time without any response after which a store with open operations hangs, in ms. */
const HANG_MS = 60_000;

/** Operations of one kind can fail while the others work, such as writes to a full store. */
type Kind = "read" | "read-segment" | "write" | "write-segment" | "remove";

/** Watches the results of a store's operations, to tell whether the store works. */
export class StoreWatch {
  /** The store, with every operation watched. */
  readonly store: RemoteStore;
  private readonly clock: MonotonicClock;
  /** Failure of the last operation of each kind, unless that operation succeeded. */
  private readonly failures = new Map<Kind, { readonly problem: string; readonly atMs: number }>();
  private open = 0;
  /** Time of the last response, or of the first operation after an idle period, in monotonic ms. */
  private progressMs = 0;

  constructor(store: RemoteStore, clock: MonotonicClock) {
    this.clock = clock;
    const { objects } = store;
    this.store = {
      location: store.location,
      objects: {
        list: (folder, done) => objects.list(folder, this.watch("read", done)),
        get: (name, done) => objects.get(name, this.watch("read", done)),
        put: (name, bytes, done) => objects.put(name, bytes, this.watch("write", done)),
        create: (name, bytes, done) => objects.create(name, bytes, this.watch("write", done)),
        remove: (name, done) => objects.remove(name, this.watch("remove", done)),
      },
      check: (done) => store.check(done),
      upload: (segment) => this.watchUpload(store.upload(segment)),
      readRecords: (segment, position, into, done) =>
        store.readRecords(segment, position, into, this.watch("read-segment", done)),
      readIndex: (segment, index, done) => store.readIndex(segment, index, this.watch("read-segment", done)),
      remove: (segment, done) => store.remove(segment, this.watch("remove", done)),
      list: (partition, done) => store.list(partition, this.watch("read", done)),
    };
  }

  /** Returns why the store does not work, or null. A failure that is not repeated counts for `maxAgeMs`. */
  problem(maxAgeMs: number): string | null {
    const nowMs = this.clock.monotonicMs();
    if (this.open > 0 && nowMs - this.progressMs >= HANG_MS)
      return `${this.store.location} has not responded for ${Math.floor((nowMs - this.progressMs) / 1000)} s`;
    return [...this.failures.values()].find(({ atMs }) => nowMs - atMs < maxAgeMs)?.problem ?? null;
  }

  private watchUpload(upload: RemoteUpload): RemoteUpload {
    return {
      // A write may only fill a buffer, so its success says nothing about the store.
      write: (records, done) => upload.write(records, this.watch("write-segment", done, false)),
      finish: (indexes, done) => upload.finish(indexes, this.watch("write-segment", done)),
      close: () => upload.close(),
    };
  }

  private watch<T>(kind: Kind, done: StoreCompletion<T>, provesSuccess = true): StoreCompletion<T> {
    if (this.open++ === 0) this.progressMs = this.clock.monotonicMs();
    return (result) => {
      this.open--;
      this.progressMs = this.clock.monotonicMs();
      if ("problem" in result) this.failures.set(kind, { problem: result.problem, atMs: this.progressMs });
      else if (provesSuccess) this.failures.delete(kind);
      done(result);
    };
  }
}
