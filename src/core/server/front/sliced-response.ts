import { concatBytes } from "../../base/bytes.ts";
import { sleep, type Task, TaskRunner } from "../../base/tasks.ts";
import type { Timers } from "../../ports/index.ts";
import type { Api } from "../../protocol/apis.ts";
import { encodeElements } from "../../protocol/codec.ts";
import type { Input, Schema } from "../../protocol/schema.ts";
import { EncodedElements } from "../../protocol/wire.ts";
import type { Request } from "./request.ts";

/** Number of groups, offsets or similar entries that a response handles in one turn of the event loop. */
export const ENTRIES_PER_SLICE = 1000;
/** The elements of our own lists have many fields, so each counts as several entries. */
const TAGGED_ENTRIES = 4;

/** Divides the work on one response among turns of the event loop. A small response takes only one. */
export class Slices {
  private readonly timers: Timers;
  private readonly version: number;
  private entries = 0;

  constructor(timers: Timers, version: number) {
    this.timers = timers;
    this.version = version;
  }

  /** Visits all items. `visit` returns the number of entries that it has handled. */
  *forEach<T>(items: Iterable<T>, visit: (item: T) => number): Task {
    for (const item of items) {
      if (this.entries >= ENTRIES_PER_SLICE) {
        this.entries = 0;
        yield* sleep(this.timers, 0);
      }
      this.entries += visit(item);
    }
  }

  /** Encodes the description of each item, unless it is null. `element` is a schema from `elementSchema`. */
  *encode<T, D extends object>(
    element: Schema,
    items: readonly T[],
    describe: (item: T) => D | null,
    countEntries: (described: D | null) => number = () => 1,
  ): Task<EncodedElements> {
    const parts: EncodedElements[] = [];
    const slice: D[] = [];
    const flush = (): void => void parts.push(encodeElements(element, this.version, slice.splice(0)));
    yield* this.forEach(items, (item) => {
      if (this.entries === 0) flush();
      const described = describe(item);
      if (described !== null) slice.push(described);
      return countEntries(described);
    });
    flush();
    return joinElements(parts);
  }

  /** Encodes a list within one of Holdfast's tagged fields. */
  *encodeTagged(element: Schema, items: readonly object[]): Task<EncodedElements> {
    const { count, bytes } = yield* this.encode(
      element,
      items,
      (item) => item,
      () => TAGGED_ENTRIES,
    );
    return new EncodedElements(count, bytes, true);
  }
}

export function joinElements(parts: readonly EncodedElements[]): EncodedElements {
  const count = parts.reduce((sum, part) => sum + part.count, 0);
  return new EncodedElements(count, concatBytes(parts.map(({ bytes }) => bytes)));
}

/** Responds with the result of `build`, whose work grows with the cluster's state. It ends if the client disconnects. */
export function respondInSlices<A extends Api>(
  request: Request<A>,
  timers: Timers,
  build: (slices: Slices) => Task<Input<A["response"]>>,
): void {
  const runner = new TaskRunner<never>(null, (step) =>
    request.connection.isOpen ? request.run(step) : request.finish(),
  );
  runner.run(build(new Slices(timers, request.version)), (response) => request.respond(response));
}
