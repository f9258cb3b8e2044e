import type { Admin } from "../../admin/admin.ts";
import { commitOffsets } from "../../admin/groups/groups.ts";
import type { Isolation } from "../../admin/records/isolation.ts";
import {
  initProducerId,
  produceBatch,
  produceUnacknowledged,
  rejectionReason,
} from "../../admin/records/produce-batch.ts";
import { createTopic, describeTopics } from "../../admin/topics/topics.ts";
import type { ConsoleFeed } from "../../console/server/feed/feed.ts";
import { fetchSlice } from "../../console/server/records/records.ts";
import { FieldFailure } from "../../console/server/routes/request-fields.ts";
import type { Target } from "../../console/server/target.ts";
import type { TopicPartition } from "../../core/base/topic-partition.ts";
import { ErrorCode, errorMessage, errorName, isRetriable } from "../../core/protocol/errors.ts";
import { buildBatch } from "../../core/protocol/records/builder.ts";
import { Failure, messageOf, NoResponseFailure } from "../../runtime/failure.ts";

const DELIVERY_TIMEOUT_MS = 15_000;
/**
 * Time limit for retries, in ms, after an error that rarely resolves by itself (too few in-sync
 * replicas, no leader, or no response from the brokers).
 */
const STANDSTILL_LIMIT_MS = 4_000;
/**
 * Time to wait for a new topic's leader, in ms. Apache Kafka brokers are slow to warm up on a busy
 * machine.
 */
const TOPIC_TIMEOUT_MS = 30_000;
/** Time to wait for the markers of a transaction that has just ended, in ms. */
const OPEN_TRANSACTION_TIMEOUT_MS = 1_000;
const RETRY_PAUSE_MS = 25;
const MAX_VALUE_BYTES = 1_000_000;
const READER_GROUP = "breakdown-reader";

export interface RunRequest {
  readonly run: string;
  readonly topic: string;
  readonly partition: number;
  readonly value: string;
  readonly key: string | null;
  readonly acks: -1 | 0 | 1;
}

/** Creates the topic with one partition and `replicas` replicas, unless it already exists. */
export async function ensureTopic(target: Target, name: string, replicas: number): Promise<void> {
  await target.ask(async (admin) => {
    const { brokers } = await admin.metadata([]);
    const copies = Math.min(replicas, Math.max(brokers.length, target.localIds.length));
    await createTopic(admin, { name, partitions: 1, replicationFactor: copies }, {}, true);
    for (
      const deadline = target.runtime.wallMs() + TOPIC_TIMEOUT_MS;
      target.runtime.wallMs() < deadline;
      await target.runtime.pause(RETRY_PAUSE_MS)
    ) {
      const { topics } = await admin.metadata([name]);
      const [partition] = topics[0].partitions;
      if (topics[0].errorCode === ErrorCode.NONE && partition !== undefined && partition.leaderId >= 0) return;
    }
    throw new Failure(`Topic ${name} has no leader yet.`, "Is a majority of the brokers running?");
  });
}

/**
 * Returns the client id of the producer that sends a run's record. This id also appears in the
 * brokers' events.
 */
export function clientIdForRun(run: string): string {
  return `holdfast-breakdown-${run}`;
}

interface RunDetail {
  readonly run: string;
  readonly client: string;
  readonly acks: number;
  /** Length of the record's value, in bytes. */
  readonly bytes: number;
  readonly crc: number;
}

/**
 * Publishes an event about a record before the page sends it, so that the page can recognize the
 * record in the brokers' events.
 */
export function announceRun(
  feed: ConsoleFeed,
  place: TopicPartition,
  detail: RunDetail,
  { value, key }: Pick<RunRequest, "value" | "key">,
): void {
  const shown = { value: value.slice(0, 400), ...(key === null ? {} : { key: key.slice(0, 400) }) };
  feed.add({ broker: -1, kind: "run", ...place, detail: { ...detail, ...shown } });
}

/**
 * Sends one record like a normal producer, which retries if the leader changes. Returns the
 * record's offset (null with acks=0) and leader, the number of attempts, the duration and the CRC.
 * Throws a `Failure` if the record was not acknowledged. `cutOff` is called when the producer is
 * ready to send to the leader, which then gets the only attempt.
 */
export async function runProducer(
  target: Target,
  feed: ConsoleFeed,
  request: RunRequest,
  cutOff?: () => Promise<unknown>,
): Promise<object> {
  const { run, topic, partition, acks } = request;
  const ports = await target.recordPorts();
  const encoder = new TextEncoder();
  const value = encoder.encode(request.value);
  if (value.length > MAX_VALUE_BYTES)
    throw new FieldFailure(
      "value",
      `The message is ${value.length} bytes, but this page can send at most ${MAX_VALUE_BYTES}.`,
    );
  const key = request.key === null ? null : encoder.encode(request.key);
  const crc = ports.digest.crc32c(value, 0, value.length);
  const client = clientIdForRun(run);
  if (feed.source === "events") {
    await feed.whenConnected(3_000);
    await feed.compareClocks();
  } else await feed.lookAt({ topic, partition });
  announceRun(feed, { topic, partition }, { run, client, acks, bytes: value.length, crc }, request);
  const beganNs = target.runtime.monotonicNs();
  const outcome = await target
    .as(
      client,
      async (admin) => {
        const { producerId, producerEpoch } =
          acks === 0 ? NO_PRODUCER_ID : await initProducerId(admin, target.runtime.wallMs() + DELIVERY_TIMEOUT_MS);
        const options = { timestamp: target.runtime.wallMs(), producerId, producerEpoch, baseSequence: 0 };
        const batch = buildBatch(options, [{ key, value }], ports);
        let problem = "";
        let attempts = 0;
        let firstRejectedMs = 0;
        let isCutOff = false;
        for (
          let deadline = target.runtime.wallMs() + DELIVERY_TIMEOUT_MS;
          target.runtime.wallMs() < deadline;
          await target.runtime.pause(RETRY_PAUSE_MS)
        ) {
          if (isCutOff)
            return { problem: "the leader noticed that it was cut off before the message arrived", attempts };
          try {
            const { topics } = await admin.metadata([topic]);
            const leader = topics[0].partitions.find((each) => each.partitionIndex === partition)?.leaderId ?? -1;
            if (leader < 0) {
              problem = "the partition has no leader";
              continue;
            }
            attempts++;
            const connection = await admin.broker(leader);
            if (cutOff !== undefined) {
              await cutOff();
              isCutOff = true;
            }
            if (acks === 0) {
              await produceUnacknowledged(connection, { topic, partition }, batch);
              return { offset: -1, leader, attempts };
            }
            const result = await produceBatch(connection, { topic, partition }, batch, acks);
            if (result.errorCode === ErrorCode.NONE) return { offset: result.baseOffset, leader, attempts };
            problem = rejectionReason(result);
            if (!isRetriable(result.errorCode)) break;
            if (firstRejectedMs > 0 || !TOO_FEW_REPLICAS_ERRORS.has(result.errorCode)) continue;
            firstRejectedMs = target.runtime.wallMs();
            deadline = Math.min(deadline, firstRejectedMs + STANDSTILL_LIMIT_MS);
            if (feed.source === "events") continue;
            // Publish the error, because brokers without an event feed report it only to the
            // producer.
            const detail = { via: "protocol", client, error: errorName(result.errorCode), acks };
            feed.add({ broker: leader, kind: "refused", topic, partition, cause: problem, detail });
          } catch (error) {
            if (!(error instanceof Failure)) throw error;
            problem = error.message;
          }
        }
        return { problem, attempts };
      },
      STANDSTILL_LIMIT_MS,
    )
    .catch((error: unknown) => {
      // The page must also learn of a message that failed before its first attempt.
      if (!(error instanceof Failure)) throw error;
      return { problem: error.message.replace(/\.$/, ""), attempts: 0 };
    });
  const ms = (target.runtime.monotonicNs() - beganNs) / 1e6;
  if ("problem" in outcome) {
    const { problem = "", attempts } = outcome;
    feed.add({ broker: -1, kind: "answer", topic, partition, cause: problem, detail: { run, attempts, ms, crc } });
    throw new Failure(`Not acknowledged: ${problem}.`, "Try again.");
  }
  const { offset, leader, attempts } = outcome;
  const detail = { run, attempts, ms, crc, acks };
  // The broker sends no response with acks=0, so the offset is unknown.
  if (acks === 0) return { offset: null, leader, attempts, ms, crc };
  // A chapter expects an election before the new leader's acknowledgement, but polling may see it later.
  if (feed.source === "protocol") await feed.awaitLeader({ topic, partition }, leader);
  feed.add({ broker: leader, kind: "answer", topic, partition, offset, leader, detail });
  await feed.compareClocks();
  if (feed.source === "protocol") {
    // Brokers without an event feed publish no events for these steps, so derive them from the
    // response.
    const via = { ...detail, via: "protocol", client, bytes: value.length };
    feed.add({ broker: leader, kind: "produce-received", topic, partition, detail: via });
    feed.add({ broker: leader, kind: "acknowledged", topic, partition, offset, detail: via });
  }
  return { offset, leader, attempts, ms, crc };
}

const TOO_FEW_REPLICAS_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.NOT_ENOUGH_REPLICAS,
  ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND,
]);

/** Producer id and epoch of a producer that is not idempotent. */
const NO_PRODUCER_ID = { producerId: -1, producerEpoch: -1 };

/** Thrown if the record no longer exists. */
class RecordGone extends Failure {}
/** Thrown if the replica does not know the record to be committed. */
class RecordUncommitted extends Failure {}
/** Thrown if the record belongs to an open transaction. */
class RecordInOpenTransaction extends Failure {}

export interface ReadRequest {
  readonly run: string;
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly sentCrc: number | null;
  /** Group to commit the offset for. Defaults to the group of the page's own consumer. */
  readonly group?: string;
  readonly isolation?: Isolation;
}

/**
 * Reads a record from the leader like a normal consumer, and commits the next offset. If the commit
 * fails, the returned result includes the reason. Throws a `Failure` if the record could not be
 * read.
 */
export async function runReader(target: Target, feed: ConsoleFeed, request: ReadRequest): Promise<object> {
  const { run, topic, partition, offset } = request;
  const client = `holdfast-reader-${run}`;
  try {
    return await target.as(client, (admin) => readAndCommit(target, feed, admin, client, request), STANDSTILL_LIMIT_MS);
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    const cause = error.message;
    feed.add({ broker: -1, kind: "read", topic, partition, offset, cause, detail: { run, failed: true } });
    throw new Failure(`The record could not be read: ${cause}${cause.endsWith(".") ? "" : "."}`, error.advice);
  }
}

async function readAndCommit(
  target: Target,
  feed: ConsoleFeed,
  admin: Admin,
  client: string,
  request: ReadRequest,
): Promise<object> {
  const { run, topic, partition, offset, group = READER_GROUP } = request;
  const began = target.runtime.wallMs();
  let problem = "no broker responded";
  for (; target.runtime.wallMs() < began + DELIVERY_TIMEOUT_MS; await target.runtime.pause(RETRY_PAUSE_MS)) {
    try {
      const { topics } = await admin.metadata([topic]);
      const { errorCode, partitions } = topics[0];
      const leader = partitions.find((each) => each.partitionIndex === partition)?.leaderId ?? -1;
      if (leader < 0) {
        problem = noLeaderReason(errorCode, topic, partition);
        if (target.runtime.wallMs() > began + STANDSTILL_LIMIT_MS) break;
        continue;
      }
      const found = await readFrom(target, admin, leader, request);
      const event = { topic, partition, offset, hw: found.hw };
      feed.add({ ...event, broker: leader, kind: "read", detail: { run, ...found } });
      if (feed.source === "protocol")
        feed.add({ ...event, broker: leader, kind: "fetched", detail: { via: "protocol", client, to: offset + 1 } });
      const commit = await commitOffset(admin, String(group), { topic, partition, before: null, after: offset + 1 });
      if (feed.source === "protocol" && commit === null) {
        const detail = { via: "protocol", group };
        feed.add({ broker: -1, kind: "offset-committed", topic, partition, offset: offset + 1, detail });
      }
      return { broker: leader, ...found, commit };
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      problem = error.message;
      if (error instanceof RecordGone || error.code === "OFFSET_OUT_OF_RANGE") break;
      if (error instanceof RecordInOpenTransaction && target.runtime.wallMs() > began + OPEN_TRANSACTION_TIMEOUT_MS)
        break;
    }
  }
  throw new Failure(problem);
}

function noLeaderReason(errorCode: number, topic: string, partition: number): string {
  if (errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) return `topic ${topic} does not exist`;
  if (errorCode !== ErrorCode.NONE && errorCode !== ErrorCode.LEADER_NOT_AVAILABLE) return errorMessage(errorCode);
  return `${topic}-${partition} has no leader: its record is unavailable until a replica that has it returns`;
}

/**
 * Reads the record from each running replica and compares it with the record that was sent. Returns
 * one result per replica, which includes an error if the read failed.
 */
export async function readFromEach(target: Target, feed: ConsoleFeed, request: ReadRequest): Promise<object> {
  const { run, topic, partition, offset } = request;
  return target.as("holdfast-check", async (admin) => {
    const [found] = await describeTopics(admin, [topic]);
    const { replicas = [], isr = [] } = found.partitions.find((each) => each.partition === partition) ?? {};
    const behind = new Set<number>();
    const readCopy = async (broker: number) => {
      const process = target.local?.brokers.find((each) => each.plan.id === broker)?.state ?? "running";
      try {
        if (process !== "running") throw new Failure(`not running (${process})`);
        return { broker, error: null, ...(await readFrom(target, admin, broker, request)) };
      } catch (error) {
        if (!(error instanceof Failure)) throw error;
        const isUncommitted = error instanceof RecordUncommitted || error.code === "OFFSET_NOT_AVAILABLE";
        if (isUncommitted && isr.includes(broker)) behind.add(broker);
        return { broker, error: messageOf(error), crc: null, hw: null, equal: null, value: null };
      }
    };
    let copies = await Promise.all(replicas.map(readCopy));
    // What one replica serves is committed. A follower learns that later, with Apache Kafka by a second or more.
    const deadline = target.runtime.wallMs() + STANDSTILL_LIMIT_MS;
    while (behind.size > 0 && copies.some((copy) => copy.error === null) && target.runtime.wallMs() < deadline) {
      await target.runtime.pause(RETRY_PAUSE_MS);
      copies = await Promise.all(copies.map((copy) => (behind.delete(copy.broker) ? readCopy(copy.broker) : copy)));
    }
    const readableCopies = copies.filter((copy) => copy.error === null);
    const detail = {
      run,
      brokers: readableCopies.map((copy) => copy.broker).join(),
      equal: readableCopies.every((copy) => copy.equal),
    };
    feed.add({ broker: -1, kind: "action", topic, partition, offset, cause: "read from each replica", detail });
    return { copies };
  });
}

async function readFrom(target: Target, admin: Admin, broker: number, request: ReadRequest) {
  const { offset, sentCrc, isolation } = request;
  const ports = await target.recordPorts();
  const limits = { bytes: 4 * 1024 * 1024, waitMs: 300, records: 1, isolation };
  const slice = await fetchSlice(admin, broker, request, limits, ports);
  const [record] = slice.records;
  if (record === undefined && isolation === "read_committed" && slice.highWatermark > offset)
    throw new RecordInOpenTransaction(`The record at offset ${offset} belongs to a transaction that has not ended.`);
  if ((record?.offset ?? slice.next) > offset) throw new RecordGone(`The record at offset ${offset} no longer exists.`);
  if (record === undefined)
    throw new RecordUncommitted(
      `Broker ${broker} has no record at offset ${offset} below its high watermark ${slice.highWatermark}.`,
    );
  const equal = sentCrc === null ? null : record.crc === sentCrc;
  return { crc: record.crc, equal, hw: slice.highWatermark, value: record.value?.text?.slice(0, 400) ?? null };
}

/** Commits an offset. Returns null on success, or the reason for the failure. */
async function commitOffset(
  admin: Admin,
  group: string,
  move: Parameters<typeof commitOffsets>[2][number],
): Promise<string | null> {
  for (const deadline = admin.runtime.wallMs() + DELIVERY_TIMEOUT_MS; ; await admin.runtime.pause(RETRY_PAUSE_MS)) {
    try {
      await commitOffsets(admin, group, [move]);
      return null;
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      if (!(error instanceof NoResponseFailure) || admin.runtime.wallMs() >= deadline) return error.message;
    }
  }
}
