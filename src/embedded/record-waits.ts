// The conditions of `waitFor` that require reading records.

import type { Admin } from "../admin/admin.js";
import { recordPorts } from "../admin/client/record-ports.js";
import { describeIfExists, isRebalancing, topicExists } from "../admin/lookups.js";
import { pause } from "../admin/readiness.js";
import { committedEnds } from "../admin/records/committed-ends.js";
import { RecordReader } from "../admin/records/record-reader.js";
import { RecordDecoder } from "../admin/registry/record-decoder.js";
import { describeTopics } from "../admin/topics/topics.js";
import { nameOf, type TopicPartition } from "../core/base/topic-partition.js";
import { Failure, NoResponseFailure } from "../runtime/failure.js";
import { afterAwakeMs } from "../runtime/time/awake-time.js";
import { servedMs } from "../runtime/time/served-time.js";
import type { ClusterAccess } from "./cluster-client.js";
import { formatValue, HoldfastError } from "./error.js";
import { type CaughtUpGroup, type CaughtUpMatch, type RecordMatch, type TopicRecord, topicRecord } from "./records.js";

const POLL_MS = 25;
/** Time allowed for the records that already exist if the timeout is shorter, in ms. */
const FIRST_FETCH_MS = 5_000;

/**
 * Waits for a matching record. The topic need not exist yet. Fetches at least once, so that even a
 * short timeout finds a record that is already there.
 */
export async function waitForRecord(
  access: ClusterAccess,
  { topic, partition, where = () => true }: RecordMatch,
  timeoutMs: number,
): Promise<TopicRecord> {
  const deadline = servedMs() + timeoutMs;
  const firstFetchDeadline = Math.max(deadline, servedMs() + FIRST_FETCH_MS);
  const ports = await recordPorts();
  const search = new RecordSearch(where);
  let from = new Map<number, number>();
  let lastAdmin: Admin | null = null;
  let decoder: RecordDecoder | undefined;
  let problem = "";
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
      if (from.size === 0) search.rejected = 0;
      const reader: RecordReader = new RecordReader(admin, topic, ports, {
        ...{ partitions: partition === undefined ? null : [partition], fromBeginning: true, from, follow: true },
        isolation: "read_committed",
        prepare: decoder?.prepare,
        stop: () =>
          search.isPending ||
          !access.isCurrent(admin) ||
          servedMs() >= (reader.hasFetched ? deadline : firstFetchDeadline),
      });
      await reader.read((record) => search.offer(topicRecord(record, decoder)));
      from = reader.nextOffsets();
      problem = "";
    } catch (error) {
      // The topic may not exist yet, so try again.
      if (!(error instanceof Failure)) throw error;
      from = new Map();
      problem = ` ${error.message}`;
      await pause(POLL_MS);
    }
    const found = await search.settle(firstFetchDeadline);
    if (found !== null) return found;
    if (search.isPending) problem = " `where` has not settled for the next one.";
  } while (servedMs() < deadline);
  access.requireOpen();
  const { rejected } = search;
  throw new HoldfastError(
    "TIMEOUT",
    `No matching record arrived in ${topic} within ${timeoutMs} ms; ${rejected} other${rejected === 1 ? "" : "s"} did.${problem}`,
  );
}

/** Tests records in order with a function that may be async. */
class RecordSearch {
  /** Number of records that did not match. */
  rejected = 0;
  private readonly where: NonNullable<RecordMatch["where"]>;
  private found: TopicRecord | null = null;
  /** The tests that have not settled, chained in order; null if there are none. */
  private pending: Promise<void> | null = null;

  constructor(where: NonNullable<RecordMatch["where"]>) {
    this.where = where;
  }

  get isPending(): boolean {
    return this.pending !== null;
  }

  /** Tests a record now, or after the pending tests. Returns whether more records are wanted. */
  offer(record: TopicRecord): boolean {
    this.pending =
      this.pending === null ? this.test(record) : this.pending.then(async () => void (await this.test(record)));
    // `settle` reports a rejection, but only after the reader has stopped.
    this.pending?.catch(() => undefined);
    return this.found === null;
  }

  /** Waits for the pending tests until `deadline`. Returns the first match, or null if there is none. */
  async settle(deadline: number): Promise<TopicRecord | null> {
    const { pending } = this;
    if (pending === null) return this.found;
    await new Promise<void>((resolve, reject) => {
      const timer = afterAwakeMs(deadline - servedMs(), resolve);
      const onSettled = (): void => {
        this.pending = null;
        resolve();
      };
      pending.then(onSettled, reject).finally(() => timer.cancel());
    });
    return this.found;
  }

  /** Tests a record. Returns a promise if the result is not known yet. */
  private test(record: TopicRecord): Promise<void> | null {
    if (this.found !== null) return null;
    const note = (isMatch: unknown): void => {
      if (isMatch) this.found = record;
      else this.rejected++;
    };
    const result = this.where(record);
    if (typeof (result as PromiseLike<boolean> | null)?.then === "function") return Promise.resolve(result).then(note);
    note(result);
    return null;
  }
}

type PartitionEnd = TopicPartition & { readonly end: number };

/** Waits until the group has consumed all visible records that existed at the time of the call. */
export async function waitForCaughtUp(
  access: ClusterAccess,
  match: CaughtUpMatch,
  timeoutMs: number,
): Promise<CaughtUpGroup> {
  const deadline = servedMs() + timeoutMs;
  const endsByTopic = new Map<string, readonly PartitionEnd[]>();
  for (let lastAdmin: Admin | null = null; ; await pause(POLL_MS)) {
    access.requireOpen();
    const admin = await access.admin();
    // After a restore, the topics may end earlier.
    if (admin !== lastAdmin) endsByTopic.clear();
    lastAdmin = admin;
    const result = await checkCaughtUp(admin, match, endsByTopic).catch((error: unknown) => {
      access.requireOpen();
      if (!(error instanceof Failure) || (access.isCurrent(admin) && !(error instanceof NoResponseFailure)))
        throw error;
      return error.message.replace(/\.$/, "");
    });
    if (typeof result !== "string") return result;
    if (servedMs() >= deadline) {
      const text = `The group ${formatValue(match.group)} did not catch up within ${timeoutMs} ms: ${result}.`;
      throw new HoldfastError("TIMEOUT", text);
    }
  }
}

/**
 * Returns the group's offsets if it has caught up, and otherwise the reason. Adds the end offsets of
 * newly seen topics to `endsByTopic`.
 */
async function checkCaughtUp(
  admin: Admin,
  { group, topic }: CaughtUpMatch,
  endsByTopic: Map<string, readonly PartitionEnd[]>,
): Promise<CaughtUpGroup | string> {
  const found = await describeIfExists(admin, group);
  const read = [...(found?.committed ?? []), ...(found?.members ?? []).flatMap(({ partitions }) => partitions)];
  const topics = topic === undefined ? [...new Set(read.map((each) => each.topic))] : [topic];
  for (const name of topics.filter((each) => !endsByTopic.has(each))) {
    // Members keep the partitions of a deleted topic until their next rebalance.
    if (topic === undefined && !(await topicExists(admin, name))) continue;
    endsByTopic.set(name, await fetchEndOffsets(admin, name));
  }
  if (found === null || found.committed.length === 0)
    return found?.isShareGroup ? "the group has acknowledged nothing" : "the group has committed nothing";
  const committed = found.committed.map(({ topic, partition, committed: offset, unfinished }) => {
    // A share group stores its start offset only with the next acknowledgement, so that can stay behind.
    const finished =
      unfinished === 0 ? endsByTopic.get(topic)?.find((each) => each.partition === partition) : undefined;
    return { topic, partition, offset: Math.max(offset, finished?.end ?? 0) };
  });
  const left = await findFirstUnread(admin, committed, [...endsByTopic.values()].flat());
  if (left !== null)
    return found.isShareGroup ? `it has unfinished records at or after ${left}` : `it has not committed ${left}`;
  if (topic === undefined && isRebalancing(found)) return "it is rebalancing, so its topics are not known";
  return { group, offsets: committed.filter((each) => endsByTopic.has(each.topic)) };
}

async function fetchEndOffsets(admin: Admin, topic: string): Promise<PartitionEnd[]> {
  const [{ partitions }] = await describeTopics(admin, [topic]);
  const produced = partitions.map(({ partition }) => ({ topic, partition }));
  const ends = await committedEnds(admin, produced);
  return produced.map((each) => ({ ...each, end: ends.get(nameOf(each)) ?? 0 }));
}

/**
 * Returns the first record that the group has not committed yet, as `topic-partition@offset`.
 * Offsets without a record, such as transaction markers, do not count.
 */
async function findFirstUnread(
  admin: Admin,
  committed: CaughtUpGroup["offsets"],
  ends: readonly PartitionEnd[],
): Promise<string | null> {
  for (const { topic, partition, end } of ends) {
    const from = committed.find((each) => each.topic === topic && each.partition === partition)?.offset ?? 0;
    if (from >= end) continue;
    const reader = new RecordReader(admin, topic, await recordPorts(), {
      ...{ partitions: [partition], fromBeginning: true, from: new Map([[partition, from]]) },
      ...{ to: new Map([[partition, end]]), follow: false, isolation: "read_committed" as const },
    });
    let first: string | null = null;
    await reader.read((record) => {
      if (record.offset < end) first = `${topic}-${partition}@${record.offset}`;
      return false;
    });
    if (first !== null) return first;
  }
  return null;
}
