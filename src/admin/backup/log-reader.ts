import { nameOf } from "../../core/base/topic-partition.js";
import type { Digest } from "../../core/ports/index.js";
import { Apis } from "../../core/protocol/apis.js";
import { ErrorCode, errorName, isRetriable } from "../../core/protocol/errors.js";
import { onTopic } from "../access/rights.js";
import { type Admin, throwIfError } from "../admin.js";
import { callFetch } from "../records/fetch-records.js";
import { EARLIEST_LOCAL, listOffsets } from "../records/partition-offsets.js";
import { checkedBatches } from "./batches.js";
import type { CutLog } from "./cut.js";

const FETCH_TIMEOUT_MS = 15_000;
const RETRY_PAUSE_MS = 20;
/** Limits of one read of remote records: its duration in ms, and the number of errors. */
const PATIENT = { ms: 60_000, errors: 5 } as const;
/** The limits after a failed read, so that a store that is down does not delay the backup for each partition. */
const IMPATIENT = { ms: 2_000, errors: 1 } as const;

/** Thrown if a log has changed since the cut, for example by an election or by retention. */
export class OutdatedCut extends Error {}

/** Thrown if a leader cannot read records from remote storage. */
export class RemoteUnreadable extends Error {}

/** Reads logs from the leaders of a cut, and only in the cut's leader epochs. */
export class LogReader {
  private readonly admin: Admin;
  private readonly digest: Digest;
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

  /** Returns the batches from an offset below the cut's end. `isRemote` says whether it has left the leader's disk. */
  async fetch(log: CutLog, offset: number, maxBytes: number, isRemote: boolean): Promise<Iterable<Uint8Array>> {
    const { runtime } = this.admin;
    const what = `${nameOf(log)} cannot be read at offset ${offset}`;
    const deadlineNs = runtime.monotonicNs() + this.limits.ms * 1e6;
    for (let errors = 0; ; await runtime.pause(RETRY_PAUSE_MS)) {
      const { errorCode, records } = await this.request(log, offset, maxBytes);
      if (isRemote && errorCode === ErrorCode.KAFKA_STORAGE_ERROR) {
        if (++errors < this.limits.errors) continue;
        this.limits.errors = IMPATIENT.errors;
        throw new RemoteUnreadable(`${what} (${errorName(errorCode)}).`);
      }
      requireNoError(errorCode, what);
      // A leader responds without records while it loads them from the store.
      if (records.length > 0 || !log.isTiered) {
        if (isRemote) this.limits = { ...PATIENT };
        return checkedBatches(records, this.digest, what);
      }
      if (!isRemote) throw new OutdatedCut(`${what}, because the records have just left the leader's disk.`);
      if (runtime.monotonicNs() < deadlineNs) continue;
      this.limits = { ...IMPATIENT };
      throw new RemoteUnreadable(`${what}, because the remote store does not respond.`);
    }
  }

  private async request(
    { topicId, partition, leader, leaderEpoch: currentLeaderEpoch }: CutLog,
    fetchOffset: number,
    maxBytes: number,
  ): Promise<{ errorCode: number; records: Uint8Array }> {
    const partitions = [{ partition, currentLeaderEpoch, fetchOffset, partitionMaxBytes: maxBytes }];
    // With a minimum of 0, the leader would not wait for remote records.
    const request = { replicaId: -1, minBytes: 1, maxBytes, sessionEpoch: -1, topics: [{ topicId, partitions }] };
    const response = await callFetch(await this.admin.broker(leader), request, FETCH_TIMEOUT_MS, Apis.Fetch.maxVersion);
    const fetched = response.responses.at(0)?.partitions.at(0);
    return { errorCode: fetched?.errorCode ?? response.errorCode, records: fetched?.records ?? new Uint8Array(0) };
  }
}

function requireNoError(errorCode: number, what: string): void {
  if (errorCode === ErrorCode.OFFSET_OUT_OF_RANGE || isRetriable(errorCode))
    throw new OutdatedCut(`${what} (${errorName(errorCode)}).`);
  throwIfError(errorCode, null, what, onTopic("read", "*"));
}
