import { nameOf } from "../../core/base/topic-partition.ts";
import type { Digest } from "../../core/ports/index.ts";
import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode, errorName, isRetriable } from "../../core/protocol/errors.ts";
import { producerId } from "../../core/protocol/records/batch.ts";
import { onTopic } from "../access/rights.ts";
import { type Admin, throwIfError } from "../admin.ts";
import type { BrokerLink } from "../client/broker-link.ts";
import { callFetch, LAST_FETCH_WITH_NAMES } from "../records/fetch-records.ts";
import { EARLIEST_LOCAL, listOffsets } from "../records/partition-offsets.ts";
import type { ReadLink } from "../records/record-source.ts";
import { checkedBatches } from "./batches.ts";
import type { CutLog } from "./cut.ts";

const FETCH_TIMEOUT_MS = 15_000;
const FETCH_BYTES = 2 * 1024 * 1024;
/** Size of the memory for a response, which has a header besides its records. */
const RESPONSE_BYTES = FETCH_BYTES + 64 * 1024;
const SHARED_ROOM: Room = { maxBytes: 4 * 1024 * 1024, partitionMaxBytes: 1024 * 1024 };
const RETRY_PAUSE_MS = 20;
/** Limits of one read of remote records: its duration in ms, and the number of errors. */
const PATIENT = { ms: 60_000, errors: 5 } as const;
/** The limits after a failed read, so that a store that is down does not delay the backup for each partition. */
const IMPATIENT = { ms: 2_000, errors: 1 } as const;

interface Position {
  readonly log: CutLog;
  readonly offset: number;
}

/** The size limits of a fetch, and the memory for its response. */
interface Room {
  readonly maxBytes: number;
  readonly partitionMaxBytes?: number;
  readonly memory?: Uint8Array;
}

/** Thrown if a log has changed since the cut, for example by an election or by retention. */
export class OutdatedCut extends Error {}

/** Thrown if a leader cannot read records from remote storage. */
export class RemoteUnreadable extends Error {}

/** Reads logs from the leaders of a cut, and only in the cut's leader epochs. */
export class LogReader {
  /** The highest producer id in the batches that were read; −1 if there is none. */
  highestProducerId = -1;
  private readonly admin: Admin;
  private readonly digest: Digest;
  /** Memory of earlier responses. New memory for each would pile up until the garbage is collected. */
  private readonly unused: Uint8Array[] = [];
  private limits: { ms: number; errors: number } = { ...PATIENT };

  constructor(admin: Admin, digest: Digest) {
    this.admin = admin;
    this.digest = digest;
  }

  /** Returns the first offset of the cut that is on the leader's disk. */
  async localStartOf(log: CutLog): Promise<number> {
    if (!log.isTiered) return log.logStartOffset;
    const listed = await listOffsets(await this.admin.broker(log.leader), [log], EARLIEST_LOCAL);
    const { errorCode = ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, offset = -1 } = listed.get(nameOf(log)) ?? {};
    requireNoError(errorCode, `The local start of ${nameOf(log)} is unknown`);
    return Math.min(Math.max(offset, log.logStartOffset), log.highWatermark);
  }

  /**
   * Returns the batches from an offset below the cut's end, which are valid only during the iteration. `isRemote` says
   * whether the offset has left the leader's disk.
   */
  async fetch(log: CutLog, offset: number, isRemote: boolean): Promise<Iterable<Uint8Array>> {
    const { unused } = this;
    const memory = unused.pop() ?? new Uint8Array(RESPONSE_BYTES);
    const batches = await this.read({ log, offset }, isRemote, { maxBytes: FETCH_BYTES, memory });
    return (function* () {
      try {
        yield* batches;
      } finally {
        unused.push(memory);
      }
    })();
  }

  /** Like `fetch`, but returns only the first batch, which stays valid. */
  async fetchBatch(log: CutLog, offset: number, isRemote: boolean): Promise<Uint8Array | undefined> {
    const [batch] = await this.read({ log, offset }, isRemote, { maxBytes: 1 });
    return batch;
  }

  private async read(position: Position, isRemote: boolean, room: Room): Promise<Iterable<Uint8Array>> {
    const { runtime } = this.admin;
    const { log, offset } = position;
    const what = `${nameOf(log)} cannot be read at offset ${offset}`;
    const deadlineNs = runtime.monotonicNs() + this.limits.ms * 1e6;
    for (let errors = 0; ; await runtime.pause(RETRY_PAUSE_MS)) {
      const { errorCode, records } = (await request(await this.admin.broker(log.leader), [position], room))(log);
      if (isRemote && errorCode === ErrorCode.KAFKA_STORAGE_ERROR) {
        if (++errors < this.limits.errors) continue;
        this.limits.errors = IMPATIENT.errors;
        throw new RemoteUnreadable(`${what} (${errorName(errorCode)}).`);
      }
      requireNoError(errorCode, what);
      // A leader responds without records while it loads them from the store.
      if (records.length > 0 || !log.isTiered) {
        if (isRemote) this.limits = { ...PATIENT };
        return this.batchesIn(records, what);
      }
      if (!isRemote) throw new OutdatedCut(`${what}, because the records have just left the leader's disk.`);
      if (runtime.monotonicNs() < deadlineNs) continue;
      this.limits = { ...IMPATIENT };
      throw new RemoteUnreadable(`${what}, because the remote store does not respond.`);
    }
  }

  /**
   * Returns a function that fetches many logs from their leader at once. Its result returns a log's batches, which are
   * none if the response was full, or throws that log's error. It keeps to one connection, and so to one run of the broker.
   */
  fetcherFrom(leader: number): (positions: readonly Position[]) => Promise<(log: CutLog) => Iterable<Uint8Array>> {
    let link: BrokerLink | null = null;
    return async (positions) => {
      try {
        link ??= await this.admin.broker(leader);
        const responseOf = await request(link, positions, SHARED_ROOM);
        return (log) => {
          const { errorCode, records } = responseOf(log);
          const what = `${nameOf(log)} could not be read`;
          requireNoError(errorCode, what);
          return this.batchesIn(records, what);
        };
      } catch (error) {
        return () => {
          throw error;
        };
      }
    };
  }

  private *batchesIn(records: Uint8Array, what: string): Iterable<Uint8Array> {
    for (const batch of checkedBatches(records, this.digest, what)) {
      this.highestProducerId = Math.max(this.highestProducerId, producerId(batch, 0));
      yield batch;
    }
  }
}

async function request(
  link: BrokerLink,
  positions: readonly Position[],
  { maxBytes, partitionMaxBytes = maxBytes, memory }: Room,
): Promise<(log: CutLog) => { errorCode: number; records: Uint8Array }> {
  const { isForeign } = positions[0].log;
  const topics = [...Map.groupBy(positions, ({ log }) => log.topicId)].map(([topicId, own]) => ({
    ...(isForeign ? { topic: own[0].log.topic } : { topicId }),
    partitions: own.map(({ log, offset: fetchOffset }) => ({
      partition: log.partition,
      currentLeaderEpoch: log.leaderEpoch,
      fetchOffset,
      partitionMaxBytes,
    })),
  }));
  // With a minimum of 0, the leader would not wait for remote records.
  const body = { replicaId: -1, minBytes: 1, maxBytes, sessionEpoch: -1, topics, wantsEmptyBatches: true };
  const version = isForeign ? LAST_FETCH_WITH_NAMES : Apis.Fetch.maxVersion;
  const keyOf = ({ topic, topicId }: Pick<CutLog, "topic" | "topicId">, partition: number): string =>
    `${isForeign ? topic : topicId} ${partition}`;
  const lending: ReadLink = {
    call: (api, sent, timeoutMs, maxVersion) => link.call(api, sent, timeoutMs, maxVersion, memory),
    versionOf: (api) => link.versionOf(api),
    requireVersion: (api) => link.requireVersion(api),
  };
  const { responses, errorCode } = await callFetch(lending, body, FETCH_TIMEOUT_MS, version);
  const byKey = new Map(
    responses.flatMap(({ partitions, ...name }) => partitions.map((each) => [keyOf(name, each.partitionIndex), each])),
  );
  return (log) => {
    const fetched = byKey.get(keyOf(log, log.partition));
    return { errorCode: fetched?.errorCode ?? errorCode, records: fetched?.records ?? new Uint8Array(0) };
  };
}

function requireNoError(errorCode: number, what: string): void {
  if (errorCode === ErrorCode.OFFSET_OUT_OF_RANGE || isRetriable(errorCode))
    throw new OutdatedCut(`${what} (${errorName(errorCode)}).`);
  throwIfError(errorCode, null, what, onTopic("read", "*"));
}
