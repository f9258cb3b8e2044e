// Tests the records of a wait with its `where`, which may be async or in another process.

import { afterAwakeMs } from "../../runtime/time/awake-time.ts";
import { performance } from "../../runtime/time/real-time.ts";
import { type RecordData, type RecordMatch, type RecordsMatch, withMethods, withOwnBytes } from "../records.ts";

/** Number of matching records, and of other records, that a timeout's message shows. */
export const SHOWN_RECORDS = 3;
/** Time within which a test of several records should end, in ms, so that a timeout's message is up to date. */
const TEST_MS = 50;
const MAX_TEST_BYTES = 1024 * 1024;

type Where = NonNullable<RecordMatch["where"]>;
type Verdicts = readonly unknown[];

export interface RecordTest {
  /** Maximum number of records in one call of `run`. */
  readonly maxRecords: number;
  /** Returns whether each record matches. It may stop after the first, and need not continue after `needed` matches. */
  run(records: readonly RecordData[], needed: number): Verdicts | Promise<Verdicts>;
}

const TESTS = new WeakMap<Where, RecordTest>();

/** Returns a value for `where` that makes a wait use `test`. */
export function asWhere(test: RecordTest): Where {
  const where = (): boolean => false;
  TESTS.set(where, test);
  return where;
}

function testOf(where: Where | undefined): RecordTest {
  if (where === undefined) return { maxRecords: 1, run: () => [true] };
  const run = ([record]: readonly RecordData[]): Verdicts | Promise<Verdicts> => {
    const result = where(withMethods(withOwnBytes(record)));
    const isAsync = typeof (result as PromiseLike<boolean> | null)?.then === "function";
    return isAsync ? Promise.resolve(result).then((isMatch) => [isMatch]) : [result];
  };
  return TESTS.get(where) ?? { maxRecords: 1, run };
}

/** Tests records in order, until enough of them match. */
export class RecordSearch {
  readonly found: RecordData[] = [];
  /** Number of records that did not match. */
  rejected = 0;
  readonly lastRejected: RecordData[] = [];
  private readonly test: RecordTest;
  private readonly count: number;
  /** Records that have been offered. Those from `next` on have no verdict yet. */
  private queue: RecordData[] = [];
  private next = 0;
  /** Number of records for the next test. It grows while the tests are quick. */
  private size = 1;
  /** Settles once the queue is empty; null if there has been no async test since the last call of `settle`. */
  private pending: Promise<void> | null = null;

  constructor({ where, count }: RecordsMatch) {
    this.test = testOf(where);
    this.count = count;
  }

  get isPending(): boolean {
    return this.pending !== null;
  }

  get isComplete(): boolean {
    return this.found.length === this.count;
  }

  /** Tests a record now, or after the pending tests. Returns whether more records are wanted. */
  offer(record: RecordData): boolean {
    if (this.isComplete) return false;
    if (this.queue.push(record) > 1) return true;
    const verdicts = this.testNext();
    if (verdicts instanceof Promise) {
      this.pending = this.drain(verdicts);
      // `settle` reports a rejection, but only after the reader has stopped.
      this.pending.catch(() => undefined);
    } else this.note(verdicts);
    return !this.isComplete;
  }

  /** Waits up to `limitMs` for the pending tests. */
  async settle(limitMs: number): Promise<void> {
    const { pending } = this;
    if (pending === null) return;
    await new Promise<void>((resolve, reject) => {
      const timer = afterAwakeMs(limitMs, resolve);
      const onSettled = (): void => {
        if (this.pending === pending) this.pending = null;
        resolve();
      };
      pending.then(onSettled, reject).finally(() => timer.cancel());
    });
  }

  private async drain(first: Promise<Verdicts>): Promise<void> {
    this.note(await first);
    while (this.queue.length > 0) {
      const startMs = performance.now();
      this.note(await this.testNext());
      const factor = performance.now() - startMs < TEST_MS ? 2 : 1 / 2;
      this.size = Math.min(Math.ceil(this.size * factor), this.test.maxRecords);
    }
  }

  private testNext(): Verdicts | Promise<Verdicts> {
    const { queue, next } = this;
    const limit = Math.min(queue.length, next + this.size);
    let end = next;
    for (let bytes = 0; end < limit && bytes < MAX_TEST_BYTES; end++) bytes += queue[end].value?.length ?? 0;
    return this.test.run(queue.slice(next, end), this.count - this.found.length);
  }

  private note(verdicts: Verdicts): void {
    for (const isMatch of verdicts) {
      const record = this.queue[this.next++];
      if (isMatch) this.found.push(withOwnBytes(record));
      else {
        this.rejected++;
        if (this.lastRejected.push(record) > SHOWN_RECORDS) this.lastRejected.shift();
      }
      if (this.isComplete) break;
    }
    if (this.next < this.queue.length && !this.isComplete) return;
    this.queue = [];
    this.next = 0;
  }
}
