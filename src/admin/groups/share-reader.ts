import { nameOf } from "../../core/base/topic-partition.ts";
import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode, errorName, isRetriable } from "../../core/protocol/errors.ts";
import type { ShareFetchResponse } from "../../core/protocol/messages/78-share-fetch.ts";
import { type AcknowledgementBatch, AcknowledgeType } from "../../core/shares/acknowledgements.ts";
import { Failure, NoResponseFailure } from "../../runtime/failure.ts";
import { needing } from "../access/rights.ts";
import type { Admin } from "../admin.ts";
import type { BrokerLink } from "../client/broker-link.ts";
import type { RecordPorts } from "../client/client-runtime.ts";
import { UnsupportedFailure } from "../client/kafka-releases.ts";
import { errorFailure } from "../error-failure.ts";
import { recordsIn } from "../records/fetch-records.ts";
import type { Isolation } from "../records/isolation.ts";
import { EARLIEST, offsetsAt } from "../records/partition-offsets.ts";
import { type ReadOptions, type ReadRecord, requireTopic } from "../records/record-reader.ts";
import { type MarkedRecord, markTransactions } from "../records/transaction-states.ts";
import { describeGroup } from "./group-description.ts";
import { callCoordinator, committedOffsets } from "./groups.ts";
import { ShareMember } from "./share-member.ts";
import { alterStartOffsets } from "./share-offsets.ts";

export interface ShareReadOptions {
  /** Unique id of the member, of at most 36 characters. */
  readonly memberId: string;
  /** Whether a group without members starts at the oldest record in partitions where it has no offset. */
  readonly fromBeginning: boolean;
  /** Whether to wait for new records. If false, the reader stops once the group has finished all records. */
  readonly follow: boolean;
  /** Number of records after which to stop. The reader does not lock more than these. */
  readonly maxRecords: number;
  /** With `read_committed`, the reader accepts aborted records without delivering them, whatever its group's level. */
  readonly isolation: Isolation;
  readonly prepare?: ReadOptions["prepare"];
  /** Called once if the reader waits for an open transaction or, without `follow`, for records that it cannot get. */
  readonly onWaiting?: () => void;
}

/** Returns whether the record could be handled. If not, the reader releases it and stops. */
type OnRecord = (record: ReadRecord) => boolean;

/** A share session with one leader. */
interface Session {
  readonly link: BrokerLink;
  /** The session's partitions, as JSON. */
  readonly key: string;
  epoch: number;
}

type Fetched = ShareFetchResponse["responses"][number]["partitions"][number];

/** A record that the member has locked. `range` is the index of its range among the response's acquired records. */
type AcquiredRecord = ReadRecord & { readonly range: number };

const RECORDS_PER_FETCH = 500;
const FETCH_BYTES = 8 * 1024 * 1024;
const RECORD_LIMIT_MODE = 1;
/** Time that a leader may wait for records after a round without any, in ms. */
const IDLE_WAIT_MS = 100;
const RESPONSE_TIMEOUT_MS = 20_000;
const RETRY_LIMIT_MS = 60_000;
/** Time without records after which `onWaiting` is called, in ms. */
const WAITING_MS = 3_000;
const CLOSE_EPOCH = -1;

/** Reads a topic as a member of a share group, and accepts each record after it was delivered. */
export class ShareReader {
  /** Number of records that the reader locked but did not handle. */
  released = 0;
  private readonly admin: Admin;
  private readonly topic: string;
  private readonly options: ShareReadOptions;
  private readonly member: ShareMember;
  private readonly ports: RecordPorts;
  /** Sessions by broker id. */
  private readonly sessions = new Map<number, Session>();
  /** The assigned partitions, by leader. */
  private led = new Map<number, { topicId: string; partitions: { partitionIndex: number }[] }[]>();
  private remaining: number;
  private isStopping = false;
  private hasReportedWait = false;
  /** Why the latest round of fetches was incomplete; null if it was not. */
  private problem: string | null = null;

  constructor(admin: Admin, group: string, topic: string, ports: RecordPorts, options: ShareReadOptions) {
    this.admin = admin;
    this.topic = topic;
    this.options = options;
    this.member = new ShareMember(admin, group, topic, options.memberId);
    this.ports = ports;
    this.remaining = options.maxRecords;
  }

  /** Calls `onRecord` for each record that the member gets, and leaves the group at the end. */
  read(onRecord: OnRecord): Promise<void> {
    return needing(this.member.rights, () => this.joinAndRead(onRecord));
  }

  /** Ends `read` cleanly. */
  stop(): void {
    this.isStopping = true;
  }

  private async joinAndRead(onRecord: OnRecord): Promise<void> {
    const link = await this.admin.any();
    if (link.versionOf(Apis.ShareFetch) === null) throw new UnsupportedFailure(link.name, "share groups", "4.2");
    const { partitions } = await requireTopic(this.admin, this.topic);
    if (this.options.fromBeginning) await this.startAtBeginning(partitions.map((each) => each.partitionIndex));
    try {
      await this.readUntilStopped(onRecord);
    } catch (error) {
      // The member would otherwise keep its partitions until its session timed out.
      await this.leave().catch((second: unknown) => {
        if (!(second instanceof Failure)) throw second;
      });
      throw error;
    }
    await this.leave();
  }

  private async readUntilStopped(onRecord: OnRecord): Promise<void> {
    const { runtime } = this.admin;
    let progressMs = runtime.wallMs();
    let deliveryMs = progressMs;
    for (let isIdle = false; !this.isStopping && this.remaining > 0;) {
      if ((await this.member.heartbeatIfDue()) || this.problem !== null) await this.findLeaders();
      const waitMs: number = isIdle ? IDLE_WAIT_MS : 0;
      let count = 0;
      this.problem = null;
      // One leader is asked at a time, so that no more records are locked than are wanted.
      for (const leader of this.led.keys()) if (this.remaining > 0) count += await this.poll(leader, waitMs, onRecord);
      isIdle = count === 0;
      if (!isIdle) deliveryMs = runtime.wallMs();
      if (this.problem === null || !isIdle) progressMs = runtime.wallMs();
      else if (runtime.wallMs() - progressMs > RETRY_LIMIT_MS)
        throw new Failure(
          `Topic ${this.topic} cannot be read: ${this.problem}`,
          "`holdfast status` shows what is down.",
        );
      if (this.led.size === 0 || this.problem !== null) await runtime.pause(IDLE_WAIT_MS / 2);
      else if (isIdle && waitMs > 0 && !this.options.follow) {
        if (await this.hasGroupFinished()) return;
        this.reportLongWait(deliveryMs);
      }
    }
  }

  private reportLongWait(sinceMs: number): void {
    if (this.hasReportedWait || this.admin.runtime.wallMs() - sinceMs < WAITING_MS) return;
    this.hasReportedWait = true;
    this.options.onWaiting?.();
  }

  /** A group that has members or another type keeps its offsets. */
  private async startAtBeginning(indexes: readonly number[]): Promise<void> {
    const { admin, topic } = this;
    const { groupId } = this.member;
    const known = await committedOffsets(admin, groupId);
    const missing = indexes.map((partition) => ({ topic, partition })).filter((each) => !known.has(nameOf(each)));
    if (missing.length === 0) return;
    const starts = await offsetsAt(admin, missing, EARLIEST);
    const partitions = missing.map((each) => ({
      partitionIndex: each.partition,
      committedOffset: starts.get(nameOf(each)) as number,
    }));
    await callCoordinator(admin, groupId, async (link) => {
      const { topics } = await alterStartOffsets(link, groupId, [{ name: topic, partitions }]);
      const failed = topics[0].partitions.find(({ errorCode }) => isRetriable(errorCode));
      // The first heartbeat reports any other error.
      return { errorCode: failed?.errorCode ?? ErrorCode.NONE, result: undefined };
    });
  }

  private async hasGroupFinished(): Promise<boolean> {
    const { offsets } = await describeGroup(this.admin, this.member.groupId);
    const own = offsets.filter(({ topic, lag, memberId }) => topic === this.topic && (lag ?? memberId) !== null);
    if (own.some(({ lag }) => (lag ?? 0) > 0)) return false;
    // A group that starts at `earliest` stores no offset until its first acknowledgement.
    const unstarted = own.filter(({ lag }) => lag === null);
    const starts = await offsetsAt(this.admin, unstarted, EARLIEST);
    return unstarted.every((each) => (starts.get(nameOf(each)) as number) >= each.end);
  }

  private async findLeaders(): Promise<void> {
    const { topicId, partitions } = await requireTopic(this.admin, this.topic);
    const assigned = this.member.assigned.find((each) => each.topicId === topicId)?.partitions ?? [];
    this.led = new Map();
    for (const { partitionIndex, leaderId } of partitions.toSorted((a, b) => a.partitionIndex - b.partitionIndex)) {
      if (!assigned.includes(partitionIndex)) continue;
      if (!this.led.has(leaderId)) this.led.set(leaderId, [{ topicId, partitions: [] }]);
      this.led.get(leaderId)?.[0].partitions.push({ partitionIndex });
    }
  }

  /** Fetches from one leader, and delivers and acknowledges the records. Returns how many partitions had any. */
  private async poll(leader: number, maxWaitMs: number, onRecord: OnRecord): Promise<number> {
    const topics = this.led.get(leader) ?? [];
    try {
      if (leader < 0) throw new NoResponseFailure(`partition ${topics[0].partitions[0].partitionIndex} has no leader.`);
      const session = await this.sessionWith(leader, JSON.stringify(topics));
      const maxRecords = Math.min(this.remaining, RECORDS_PER_FETCH);
      const limits = { maxWaitMs, minBytes: 1, maxBytes: FETCH_BYTES, maxRecords, batchSize: maxRecords };
      const request = { ...this.nextRequest(session), ...limits, shareAcquireMode: RECORD_LIMIT_MODE, topics };
      const response = await session.link.call(Apis.ShareFetch, request, RESPONSE_TIMEOUT_MS);
      if (!this.succeeds(response.errorCode)) this.sessions.delete(leader);
      const partitions = [];
      for (const fetched of response.responses[0]?.partitions ?? []) {
        if (!this.succeeds(fetched.errorCode) || fetched.acquiredRecords.length === 0) continue;
        const acknowledgementBatches = await this.deliver(leader, fetched, onRecord);
        partitions.push({ partitionIndex: fetched.partitionIndex, acknowledgementBatches });
      }
      if (partitions.length === 0) return 0;
      // If this fails, the group gets the records again.
      const acknowledgement = { ...this.nextRequest(session), topics: [{ topicId: topics[0].topicId, partitions }] };
      const { errorCode } = await session.link.call(Apis.ShareAcknowledge, acknowledgement, RESPONSE_TIMEOUT_MS);
      if (!this.succeeds(errorCode)) this.sessions.delete(leader);
      return partitions.length;
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      if (!(error instanceof NoResponseFailure) && error.code !== "NOT_LEADER_OR_FOLLOWER") throw error;
      this.sessions.delete(leader);
      this.problem = error.message;
      return 0;
    }
  }

  /** Returns the leader's session, or a new one if its connection or its partitions have changed. */
  private async sessionWith(leader: number, key: string): Promise<Session> {
    const link = await this.admin.broker(leader);
    const known = this.sessions.get(leader);
    const session = known?.link === link && known.key === key ? known : { link, key, epoch: 0 };
    this.sessions.set(leader, session);
    return session;
  }

  private nextRequest(session: Session) {
    return { groupId: this.member.groupId, memberId: this.member.memberId, shareSessionEpoch: session.epoch++ };
  }

  /** Returns whether there is no error. Throws a `Failure` if a retry cannot help. */
  private succeeds(errorCode: number): boolean {
    if (errorCode === ErrorCode.NONE) return true;
    // Brokers report a share partition without state as an unknown error, until the next heartbeat has created it.
    if (!isRetriable(errorCode) && errorCode !== ErrorCode.UNKNOWN_SERVER_ERROR) {
      throw errorFailure(errorCode, null, `Topic ${this.topic}`, ...this.member.rights);
    }
    this.problem = `its leader responds with ${errorName(errorCode)}.`;
    return false;
  }

  /** Calls `onRecord` for the acquired records, and returns their acknowledgements. */
  private async deliver(leader: number, fetched: Fetched, onRecord: OnRecord): Promise<AcknowledgementBatch[]> {
    const { runtime } = this.admin;
    const batches = fetched.acquiredRecords.map(({ firstOffset, lastOffset }) => {
      const acknowledgeTypes = new Array<number>(lastOffset - firstOffset + 1).fill(AcknowledgeType.gap);
      return { firstOffset, lastOffset, acknowledgeTypes };
    });
    const acquired = this.acquiredIn(fetched);
    let marked = await this.mark(leader, fetched, acquired);
    for (const [index, record] of acquired.entries()) {
      // The reader keeps its locks while it waits, because each release would count as a failed delivery.
      for (const sinceMs = runtime.wallMs(); marked[index].transaction === "undecided" && this.remaining > 0;) {
        if (this.isStopping) this.remaining = 0;
        this.reportLongWait(sinceMs);
        await runtime.pause(IDLE_WAIT_MS);
        if (await this.member.heartbeatIfDue()) await this.findLeaders();
        marked = await this.mark(leader, fetched, acquired);
      }
      const isFinished = marked[index].transaction === "aborted" || (await this.handle(record, onRecord));
      const { firstOffset, acknowledgeTypes } = batches[record.range];
      acknowledgeTypes[record.offset - firstOffset] = isFinished ? AcknowledgeType.accept : AcknowledgeType.release;
    }
    return batches;
  }

  /** Delivers a record unless the reader has had enough, and returns whether it was handled. */
  private async handle(record: ReadRecord, onRecord: OnRecord): Promise<boolean> {
    if (this.remaining > 0) await this.options.prepare?.(record);
    const isHandled = this.remaining > 0 && onRecord(record);
    this.remaining = isHandled ? this.remaining - 1 : 0;
    if (!isHandled) this.released++;
    return isHandled;
  }

  private acquiredIn({ partitionIndex: partition, acquiredRecords: ranges, records }: Fetched): AcquiredRecord[] {
    const { topic } = this;
    const decoded = recordsIn(records, ranges[0].firstOffset, Number.POSITIVE_INFINITY, this.ports);
    if (decoded.batchError !== null)
      throw new Failure(`${topic}-${partition}: a record batch is damaged: ${decoded.batchError}`);
    let range = 0;
    return decoded.records.flatMap((record) => {
      while (range < ranges.length && ranges[range].lastOffset < record.offset) range++;
      if (range === ranges.length || record.offset < ranges[range].firstOffset) return [];
      return { ...record, headers: record.headers ?? [], topic, partition, range };
    });
  }

  private async mark(
    broker: number,
    { partitionIndex: partition, records }: Fetched,
    acquired: readonly AcquiredRecord[],
  ): Promise<readonly MarkedRecord<AcquiredRecord>[]> {
    if (this.options.isolation === "read_uncommitted") return acquired;
    // A share fetch does not report the last stable offset.
    const fetched = { partition, records, lastStableOffset: Number.POSITIVE_INFINITY };
    return markTransactions(this.admin, { broker, topic: this.topic }, fetched, acquired, this.ports);
  }

  private async leave(): Promise<void> {
    for (const session of this.sessions.values()) {
      const request = { ...this.nextRequest(session), shareSessionEpoch: CLOSE_EPOCH, topics: [] };
      // A session also ends with its connection.
      await session.link.call(Apis.ShareAcknowledge, request, RESPONSE_TIMEOUT_MS).catch((error: unknown) => {
        if (!(error instanceof NoResponseFailure)) throw error;
      });
    }
    await this.member.leave();
  }
}
