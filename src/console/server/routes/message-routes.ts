import type { Context, Hono } from "hono";
import type { Admin } from "../../../admin/admin.ts";
import { fetchRecord } from "../../../admin/records/fetch-records.ts";
import { KeyPlacement } from "../../../admin/records/key-placement.ts";
import { type LogOffsets, logOffsets, offsetsAt } from "../../../admin/records/partition-offsets.ts";
import { RecordSender } from "../../../admin/records/record-sender.ts";
import type { RecordSource } from "../../../admin/records/record-source.ts";
import { ReplicaReads } from "../../../admin/records/replica-reads.ts";
import { timestampCheck } from "../../../admin/records/timestamp-check.ts";
import type { SchemaRegistry } from "../../../admin/registry/schema-registry.ts";
import type { PartReaders } from "../../../admin/search/part-readers.ts";
import { internalContents } from "../../../admin/topics/internal-contents.ts";
import { nameOf } from "../../../core/base/topic-partition.ts";
import type { CodecId } from "../../../core/ports/compression.ts";
import type { RecordInput } from "../../../core/protocol/records/builder.ts";
import { Failure, type FailureCode } from "../../../runtime/failure.ts";
import { keepMatches } from "../../record-search.ts";
import {
  MAX_SEARCH_RECORDS,
  type MergedFrom,
  type MergedRequest,
  type MergedSlice,
  type ReplicaNotes,
  type Slice,
} from "../../shapes.ts";
import { fetchMergedSlice, fetchSearchRange } from "../records/merged-slice.ts";
import { fetchNewestSlice } from "../records/newest-slice.ts";
import { encodeProduceRequest } from "../records/produced-records.ts";
import { decodeToText, fetchSlice, findLeader, findPartition, SHOWN_BYTES } from "../records/records.ts";
import { requestedReaders } from "../records/requested-formats.ts";
import { searchMessages } from "../records/search.ts";
import type { Target } from "../target.ts";
import { FieldFailure, rejectUnknownFields, wholeNumberParam } from "./request-fields.ts";

const SLICE_BYTES = 32 * 1024 * 1024;
/**
 * Limits for requests with `whole=1`. Filters and searches use such requests to load longer keys
 * and values.
 */
const WHOLE_SLICE_BYTES = 4 * 1024 * 1024;
const WHOLE_SHOWN_BYTES = 1024 * 1024;
const MAX_SLICE_RECORDS = 500;
/** Maximum number of offsets that are searched for a key's partition while a person waits. */
const MAX_KEY_SEARCH_OFFSETS = 10_000_000;

/** Adds the routes that read and send messages. */
export function addMessageRoutes(
  app: Hono,
  { target, registry }: { target: Target; registry: SchemaRegistry | null },
  audit: (what: string) => void,
): void {
  app.on(["GET", "POST"], "/api/messages", async (context) => {
    const readers = await readersOf(context);
    const { topic = "", from = "newest", limit = "50", whole = "", contains = "" } = context.req.query();
    const partition = wholeNumberParam(context, "partition", 0);
    const slice = await readTopic(target, topic, [partition], async (admin) => {
      const { leader, topicId } = await findPartition(admin, topic, partition);
      const offsets = await fetchLogOffsets(admin, leader, topic, partition);
      if (offsets === null)
        throw new Failure(`The leader of ${topic}-${partition}, broker ${leader}, is not responding.`);
      const { start, end } = offsets;
      const records = recordLimit(limit, whole === "1");
      let offset = start;
      const before = /^before:\d+\.(\d+)$/.exec(from)?.[1];
      const edge =
        from === "newest" ? end : before === undefined ? null : Math.min(Math.max(Number(before), start), end);
      if (from.startsWith("time:")) offset = await offsetAt(admin, topic, partition, Number(from.slice(5)));
      else if (/^\d+$/.test(from)) offset = Number(from);
      if (offset > end && admin.incomplete.length > 0)
        throw new Failure(`${topic}-${partition} has no leader, and its replica ends before offset ${offset}.`);
      if (offset < start || offset > end) throw outOfRange(`${topic}-${partition}`, start, end, offset);
      if (offset === end || start === end)
        return { topicId, records: [], highWatermark: end, start, next: end, batchError: null };
      const limits =
        whole === "1"
          ? { bytes: WHOLE_SLICE_BYTES, waitMs: 100, records, shownBytes: WHOLE_SHOWN_BYTES }
          : { bytes: SLICE_BYTES, waitMs: 100, records };
      const ports = await target.recordPorts();
      const read = (at: number): Promise<Slice> =>
        fetchSlice(
          admin,
          leader,
          { topic, partition, offset: at },
          { ...limits, marksTransactions: true },
          ports,
          registry,
          readers,
        );
      if (edge === null) return { ...(await read(offset)), topicId };
      const newest = await fetchNewestSlice({ start, end: edge }, records, read);
      return { ...newest, next: edge < end ? Math.min(newest.next, edge) : newest.next, topicId };
    });
    return context.json(keepMatches(slice, contains));
  });
  app.post("/api/messages/merged", async (context) => {
    const request = parseMergedRequest(await context.req.json());
    const ports = await target.recordPorts();
    const readers = await readersOf(context);
    const shownBytes = request.whole ? WHOLE_SHOWN_BYTES : SHOWN_BYTES;
    const read = (admin: RecordSource): Promise<MergedSlice> =>
      fetchMergedSlice(admin, request, { ports, registry, shownBytes, readers });
    // A live tail would go back to the end of a replica, and show records twice.
    const slice = await (request.follow ? target.ask(read) : readTopic(target, request.topic, null, read));
    return context.json(keepMatches(slice, request.contains ?? ""));
  });
  app.post("/api/messages/range", async (context) => {
    const request = parseMergedRequest(await context.req.json());
    return context.json(await readTopic(target, request.topic, null, (admin) => fetchSearchRange(admin, request)));
  });
  app.post("/api/messages/search", async (context) => {
    const body: unknown = await context.req.json();
    const displayOptions = {
      ports: await target.recordPorts(),
      registry,
      shownBytes: SHOWN_BYTES,
      readers: await readersOf(context),
    };
    return context.json(await target.ask((admin) => searchMessages(admin, body, displayOptions)));
  });
  app.post("/api/messages/formats", async (context) => {
    const { key, value } = await readersOf(context);
    return context.json({ key: key?.messages ?? [], value: value?.messages ?? [] });
  });
  app.get("/api/messages/value", async (context) => {
    const { topic = "" } = context.req.query();
    const place = {
      topic,
      partition: wholeNumberParam(context, "partition", 0),
      offset: wholeNumberParam(context, "offset", 0),
    };
    const { value } = await target.ask((admin) => recordAt(target, admin, place));
    const name = `${topic}-${place.partition}@${place.offset}`.replace(/[^\w.@-]/g, "_");
    return new Response(value === null ? "" : new Uint8Array(value), {
      headers: {
        "Content-Type": "application/octet-stream",
        "Content-Disposition": `attachment; filename="${name}"`,
      },
    });
  });
  app.on(["GET", "POST"], "/api/messages/decoded", async (context) => {
    const { topic = "" } = context.req.query();
    const place = {
      topic,
      partition: wholeNumberParam(context, "partition", 0),
      offset: wholeNumberParam(context, "offset", 0),
    };
    const record = await target.ask((admin) => recordAt(target, admin, place));
    return context.text(await decodeToText(record, topic, registry, (await readersOf(context)).value));
  });
  app.post("/api/messages/send", async (context) => {
    const { topic, partition, records, codec } = await encodeProduceRequest(await context.req.json(), registry);
    const { timestamp } = records[0];
    if (timestamp !== undefined) await target.ask((admin) => requireTimestampKept(admin, topic, timestamp));
    const sent = await send(target, topic, partition, records, codec, true);
    const what = records.length === 1 ? `${records[0].value?.length ?? 0} bytes` : `${records.length} records`;
    audit(`sent ${what} to ${topic}-${sent.partition}@${sent.offset}`);
    return context.json(sent);
  });
  app.post("/api/messages/resend", async (context) => {
    const { from, to, acceptUncommitted } = await context.req.json<{
      from: { topic: string; partition: number; offset: number };
      to: { topic: string; partition?: number | null };
      acceptUncommitted?: boolean;
    }>();
    const record = await target.ask((admin) => recordAt(target, admin, from, acceptUncommitted !== true));
    const partition = to.partition === undefined || to.partition === null ? null : Number(to.partition);
    const sent = await send(target, String(to.topic), partition, [record], 0, false);
    audit(`sent ${from.topic}-${from.partition}@${from.offset} again, to ${to.topic}-${sent.partition}@${sent.offset}`);
    return context.json(sent);
  });
}

/** Runs `read`, with replicas in place of missing leaders, and says so in its result. */
function readTopic<R extends object>(
  target: Target,
  topic: string,
  partitions: readonly number[] | null,
  read: (source: ReplicaReads) => Promise<R & ReplicaNotes>,
): Promise<R & ReplicaNotes> {
  return target.ask(async (admin) => {
    const source = new ReplicaReads(admin, topic, { partitions });
    const result = await read(source);
    const { incomplete, notes } = source;
    return incomplete.length === 0
      ? result
      : { ...result, incomplete, problems: [...notes, ...(result.problems ?? [])] };
  });
}

/** Schema files do not fit into a URL, so a read with formats is a POST. */
async function readersOf({ req }: Context): Promise<PartReaders> {
  return req.method === "POST" ? requestedReaders(await req.json()) : {};
}

const MERGED_FROM: readonly MergedFrom[] = ["newest", "oldest", "time", "before", "after"];

/**
 * Validates a page's request for merged records. Throws a `Failure` that names the invalid field.
 */
function parseMergedRequest(body: Partial<MergedRequest>): MergedRequest {
  rejectUnknownFields(body, ["topic", "from", "time", "positions", "follow", "limit", "whole", "contains", "formats"]);
  const { topic, from, time = 0, positions = [], follow = false, limit = 50, whole = false, contains = "" } = body;
  if (typeof topic !== "string" || topic === "") throw new FieldFailure("topic", "Choose a topic.");
  if (from === undefined || !MERGED_FROM.includes(from))
    throw new FieldFailure("from", `from must be one of ${MERGED_FROM.join(", ")}.`);
  if (!Number.isSafeInteger(time) || time < 0) throw new FieldFailure("time", "time must be in ms since 1970.");
  const isPosition = (each: unknown): boolean =>
    Array.isArray(each) && each.length === 2 && each.every((part) => Number.isSafeInteger(part) && part >= 0);
  if (!Array.isArray(positions) || !positions.every(isPosition))
    throw new FieldFailure("positions", "positions must be pairs of a partition and an offset.");
  if (typeof contains !== "string") throw new FieldFailure("contains", "contains must be a string.");
  const records = recordLimit(limit, whole === true);
  return { topic, from, time, positions, follow: follow === true, limit: records, whole: whole === true, contains };
}

/**
 * Caps the number of records that a page requests. Requests for untruncated fields (`whole`) have a
 * higher cap, because they come from searches.
 */
function recordLimit(requested: unknown, whole: boolean): number {
  return Math.max(1, Math.min(whole ? MAX_SEARCH_RECORDS : MAX_SLICE_RECORDS, Math.floor(Number(requested)) || 50));
}

async function send(
  target: Target,
  topic: string,
  /** Partition to send to; null for the one that has the key. */
  partition: number | null,
  records: readonly RecordInput[],
  codec: CodecId | 0,
  /** Whether a tombstone must find its key. */
  mustDelete: boolean,
): Promise<{ topic: string; partition: number; offset: number }> {
  const [contents] = internalContents([topic]);
  if (contents !== undefined) throw new FieldFailure("topic", `Not sent. ${contents}`, "Choose another topic.");
  const ports = await target.recordPorts();
  return target.as("holdfast-console", async (admin) => {
    const advice = "To send it anyway, enter a partition.";
    const placement = new KeyPlacement(admin, topic, {
      advice,
      mustDelete,
      onSearch(offsets) {
        if (offsets > MAX_KEY_SEARCH_OFFSETS)
          throw new Failure(`${topic} is too large to search it for the key here. \`holdfast produce\` can.`, advice);
      },
    });
    const sender = new RecordSender(admin, topic, ports, codec, {
      onProblem: throwIfOutage,
      place: (each, partitions) => placement.place(each, partitions),
    });
    await sender.open();
    if (partition !== null && !(Number.isInteger(partition) && partition >= 0 && partition < sender.partitionCount))
      throw new Failure(`${topic} has no partition ${partition}; its last partition is ${sender.partitionCount - 1}.`);
    if (partition === null && records[0].key === null) partition = target.runtime.below(sender.partitionCount);
    const [sent] = await (partition === null ? sender.send(records) : sender.sendTo(partition, records));
    return { topic, partition: sent.partition, offset: sent.baseOffset };
  });
}

async function requireTimestampKept(admin: Admin, topic: string, timestamp: number): Promise<void> {
  const loss = (await timestampCheck(admin, topic))(timestamp);
  if (loss !== null)
    throw new FieldFailure(
      "timestamp",
      `Not sent: ${loss.message}`,
      "Clear the timestamp, or change the topic's config.",
    );
}

/** Throws a `Failure` if a record's transaction is not known to be committed, because a copy would be. */
async function requireCommitted(
  target: Target,
  admin: RecordSource,
  leader: number,
  place: { topic: string; partition: number; offset: number },
): Promise<void> {
  const { topic, partition, offset } = place;
  const limits = { bytes: 1, waitMs: 100, records: 1, marksTransactions: true };
  const [record] = (await fetchSlice(admin, leader, place, limits, await target.recordPorts())).records;
  if (record?.transaction !== undefined)
    throw new FieldFailure(
      "acceptUncommitted",
      `The transaction of ${topic}-${partition}@${offset} is ${record.transaction}, but consumers would get the copy.`,
      "Confirm that you want to send it anyway (acceptUncommitted).",
    );
}

/** Stops a send that cannot succeed until a broker returns, because a person is waiting for it. */
function throwIfOutage(problem: string, code?: FailureCode): void {
  if (code !== "NOT_ENOUGH_REPLICAS" && code !== "LEADER_NOT_AVAILABLE") return;
  const advice =
    code === "LEADER_NOT_AVAILABLE"
      ? "Start a broker that has a replica."
      : "Fewer replicas are in sync than min.insync.replicas. Start the missing brokers.";
  throw new Failure(`Not acknowledged. ${problem.replace(/\.?$/, ".")}`, advice).withCode(code);
}

async function recordAt(
  target: Target,
  cluster: Admin,
  place: { topic: string; partition: number; offset: number },
  mustBeCommitted = false,
): Promise<RecordInput> {
  const { topic, partition, offset } = place;
  const admin = new ReplicaReads(cluster, topic, { partitions: [partition] });
  const leader = await findLeader(admin, topic, partition);
  const known = await fetchLogOffsets(admin, leader, topic, partition);
  if (known !== null && (offset < known.start || offset >= known.end))
    throw outOfRange(`${topic}-${partition}`, known.start, known.end, offset);
  const record = await fetchRecord(admin, leader, place, await target.recordPorts());
  if (mustBeCommitted) await requireCommitted(target, admin, leader, place);
  return record;
}

/** Returns the start and end of a partition's log, or null if the leader does not respond. */
async function fetchLogOffsets(
  admin: RecordSource,
  leader: number,
  topic: string,
  partition: number,
): Promise<LogOffsets | null> {
  const found = await logOffsets(admin, [{ topic, partition, leader }]);
  return found.get(nameOf({ topic, partition })) ?? null;
}

async function offsetAt(admin: RecordSource, topic: string, partition: number, ms: number): Promise<number> {
  const place = { topic, partition };
  const offset = (await offsetsAt(admin, [place], ms)).get(nameOf(place)) ?? -1;
  if (offset < 0) throw new FieldFailure("time", `${topic}-${partition} has no records at or after this time.`);
  return offset;
}

function outOfRange(name: string, start: number, end: number, offset: number): Failure {
  const range = start === end ? `is empty, and its next offset is ${end}` : `has offsets ${start} to ${end - 1}`;
  return new FieldFailure("offset", `Offset ${offset} is out of range: ${name} ${range}.`);
}
