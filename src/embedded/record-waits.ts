// The conditions "record" and "records" of `waitFor`.

import type { Admin } from "../admin/admin.ts";
import { recordPorts } from "../admin/client/record-ports.ts";
import { pause } from "../admin/readiness.ts";
import { RecordReader } from "../admin/records/record-reader.ts";
import { RecordDecoder } from "../admin/registry/record-decoder.ts";
import { counted } from "../core/base/text.ts";
import { Failure } from "../runtime/failure.ts";
import { afterAwakeMs } from "../runtime/time/awake-time.ts";
import type { ClusterAccess } from "./lifecycle/cluster-access.ts";
import { recordLine } from "./record-text.ts";
import { type RecordMatch, type RecordsMatch, type TopicRecord, topicRecord } from "./records.ts";
import { type Condition, type Deadline, LAST_LOOK_MS } from "./waiting/deadline.ts";

const POLL_MS = 25;
/** Number of matching records, and of other records, that a timeout's message shows. */
const SHOWN_RECORDS = 3;

/**
 * Waits for matching records. The topic need not exist yet. Fetches at least once, so that even a
 * short timeout finds records that are already there.
 */
export class RecordsWait implements Condition<TopicRecord[]> {
  private readonly access: ClusterAccess;
  private readonly match: RecordsMatch;
  private search: RecordSearch;
  /** The reason why the last attempt to read failed; "" if it did not. */
  private problem = "";

  constructor(access: ClusterAccess, match: RecordsMatch) {
    this.access = access;
    this.match = match;
    this.search = new RecordSearch(match);
  }

  async run(deadline: Deadline): Promise<TopicRecord[] | null> {
    const { access, match } = this;
    const { topic, partition } = match;
    const lastLookMs = (): number =>
      deadline.isAbandoned ? 0 : Math.max(deadline.leftMs, LAST_LOOK_MS - deadline.elapsedMs);
    const ports = await recordPorts();
    let from = new Map<number, number>();
    let lastAdmin: Admin | null = null;
    let decoder: RecordDecoder | undefined;
    do {
      access.requireOpen();
      try {
        const admin = await access.admin();
        // After a restore, the same offsets may hold other records, and an import may reuse schema ids.
        if (admin !== lastAdmin) {
          from.clear();
          decoder = access.registry && new RecordDecoder(access.registry);
        }
        lastAdmin = admin;
        if (from.size === 0) this.search = new RecordSearch(match);
        const { search } = this;
        const reader: RecordReader = new RecordReader(admin, topic, ports, {
          ...{ partitions: partition === undefined ? null : [partition], fromBeginning: true, from, follow: true },
          isolation: "read_committed",
          prepare: decoder?.prepare,
          stop: () => {
            if (reader.hasFetched) this.problem = "";
            const leftMs = reader.hasFetched ? deadline.leftMs : lastLookMs();
            return search.isPending || !access.isCurrent(admin) || leftMs <= 0;
          },
        });
        await reader.read((record) => !deadline.isAbandoned && search.offer(topicRecord(record, decoder)));
        from = reader.nextOffsets();
        this.problem = "";
      } catch (error) {
        // The topic may not exist yet, so try again.
        if (!(error instanceof Failure)) throw error;
        from = new Map();
        this.problem = ` ${error.message}`;
        await pause(POLL_MS);
      }
      await this.search.settle(lastLookMs());
      if (this.search.isComplete)
        return this.search.found.sort((a, b) => a.partition - b.partition || a.offset - b.offset);
    } while (deadline.leftMs > 0);
    access.requireOpen();
    return null;
  }

  describe(within: string): string {
    const { topic, partition, count, where } = this.match;
    const { found, rejected, lastRejected, isPending } = this.search;
    const place = partition === undefined ? topic : `${topic}-${partition}`;
    const arrived = count === 1 ? "No matching record" : `Only ${found.length} of ${count} matching records`;
    const others = where === undefined ? "" : `; ${counted(rejected, "other")} did`;
    const problem = isPending ? " `where` has not settled for the next one." : this.problem;
    const list = (heading: string, records: readonly TopicRecord[]): string[] =>
      records.length === 0 ? [] : [heading, ...records.map((record) => `- ${recordLine(record)}`)];
    return [
      `${arrived} arrived in ${place} ${within}${others}.${problem}`,
      ...list("The last that matched:", found.slice(-SHOWN_RECORDS)),
      ...list("The last that did not match:", lastRejected),
    ].join("\n");
  }
}

/** Tests records in order with a function that may be async. */
class RecordSearch {
  readonly found: TopicRecord[] = [];
  /** Number of records that did not match. */
  rejected = 0;
  lastRejected: readonly TopicRecord[] = [];
  private readonly where: NonNullable<RecordMatch["where"]>;
  private readonly count: number;
  /** The tests that have not settled, chained in order; null if there are none. */
  private pending: Promise<void> | null = null;

  constructor({ where = () => true, count }: RecordsMatch) {
    this.where = where;
    this.count = count;
  }

  get isPending(): boolean {
    return this.pending !== null;
  }

  get isComplete(): boolean {
    return this.found.length === this.count;
  }

  /** Tests a record now, or after the pending tests. Returns whether more records are wanted. */
  offer(record: TopicRecord): boolean {
    this.pending =
      this.pending === null ? this.test(record) : this.pending.then(async () => void (await this.test(record)));
    // `settle` reports a rejection, but only after the reader has stopped.
    this.pending?.catch(() => undefined);
    return !this.isComplete;
  }

  /** Waits up to `limitMs` for the pending tests. */
  async settle(limitMs: number): Promise<void> {
    const { pending } = this;
    if (pending === null) return;
    await new Promise<void>((resolve, reject) => {
      const timer = afterAwakeMs(limitMs, resolve);
      const onSettled = (): void => {
        this.pending = null;
        resolve();
      };
      pending.then(onSettled, reject).finally(() => timer.cancel());
    });
  }

  /** Tests a record. Returns a promise if the result is not known yet. */
  private test(record: TopicRecord): Promise<void> | null {
    if (this.isComplete) return null;
    const note = (isMatch: unknown): void => {
      if (isMatch) this.found.push(record);
      else {
        this.rejected++;
        this.lastRejected = [...this.lastRejected, record].slice(-SHOWN_RECORDS);
      }
    };
    const result = this.where(record);
    if (typeof (result as PromiseLike<boolean> | null)?.then === "function") return Promise.resolve(result).then(note);
    note(result);
    return null;
  }
}
