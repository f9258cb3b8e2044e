import { Apis, type ResponseOf } from "../../protocol/apis.js";
import { ErrorCode } from "../../protocol/errors.js";
import {
  attributes,
  baseOffset,
  batchFlaw,
  crc,
  DELETE_HORIZON_FLAG,
  lastOffset,
  lastOffsetDelta,
  recordCount,
} from "../../protocol/records/batch.js";
import type { Log } from "../../storage/log.js";
import { LogRead } from "../../storage/log-read.js";
import { nextFetchOffset } from "./follower-log.js";
import type { PartitionFetchState } from "./partition-fetch-state.js";

/** Rise of the leader epoch that shows a rebuilt quorum. `holdfast recover quorum` adds twice as much. */
const REBUILD_EPOCHS = 500;

/** Returns whether the quorum was rebuilt since the log's last batch was written. */
export function predatesRebuild({ partition }: PartitionFetchState, log: Log): boolean {
  const end = nextFetchOffset(partition, log);
  return end > log.localLogStartOffset && partition.leaderEpoch - log.epochs.epochForOffset(end - 1) >= REBUILD_EPOCHS;
}

/**
 * Compares a follower's last batch with the leader's, and bisects the log if they differ. A rebuilt quorum may
 * join replicas of two histories, which have used the same leader epochs for different records.
 */
export class ContentCheck extends LogRead {
  private readonly fetchState: PartitionFetchState;
  private readonly log: Log;
  private readonly leaderEpoch: number;
  private readonly truncations: number;
  private readonly end: number;
  /** The logs count as equal below `low`, and differ at `high`, unless that is `end`. */
  private low: number;
  private high: number;
  private leaderBatch: string | null = null;

  constructor(fetchState: PartitionFetchState, log: Log) {
    super();
    this.fetchState = fetchState;
    this.log = log;
    this.leaderEpoch = fetchState.partition.leaderEpoch;
    this.truncations = log.truncations;
    this.end = nextFetchOffset(fetchState.partition, log);
    this.low = log.localLogStartOffset;
    this.high = this.end;
  }

  start(): void {
    this.fetchState.isResetting = true;
    this.compareAt(this.end - 1);
  }

  private compareAt(fetchOffset: number): void {
    const { fetcher, partition } = this.fetchState;
    const { manager } = fetcher;
    const partitions = [{ partition: partition.index, fetchOffset, partitionMaxBytes: 1 }];
    const body = {
      replicaState: { replicaId: manager.nodeId, replicaEpoch: manager.options.controller.brokerEpoch },
      maxWaitMs: 0,
      minBytes: 0,
      topics: [{ topicId: partition.topicId, partitions }],
      isRepair: true,
    };
    fetcher.link.call(Apis.Fetch, manager.fetchVersion, body, {
      onResponse: (response) => this.onLeaderBatch(fetchOffset, response),
      onNoResponse: () => fetcher.onReset(this.fetchState),
    });
  }

  private onLeaderBatch(offset: number, { responses }: ResponseOf<typeof Apis.Fetch>): void {
    if (this.endIfOutdated()) return;
    const data = responses[0]?.partitions[0];
    this.leaderBatch = data?.errorCode === ErrorCode.NONE ? fingerprint(data.records, offset) : null;
    this.startOffset = offset;
    this.maxOffset = this.end;
    this.maxBytes = 1;
    this.minOneBatch = true;
    if (this.leaderBatch === null || offset < this.log.localLogStartOffset) this.narrow(offset, false);
    else if (this.log.read(this)) this.onLogRead();
  }

  onLogRead(): void {
    const { startOffset: offset } = this;
    const own = fingerprint(this.chunks[0] ?? null, offset);
    for (const loan of this.loans) loan.release();
    this.clear();
    if (!this.endIfOutdated()) this.narrow(offset, own !== null && own !== this.leaderBatch);
  }

  private narrow(offset: number, isDifferent: boolean): void {
    const { fetchState } = this;
    if (isDifferent) this.high = offset;
    else this.low = offset + 1;
    if (this.low < this.high) {
      this.compareAt(Math.floor((this.low + this.high) / 2));
      return;
    }
    fetchState.isCompared = true;
    if (this.high < this.end) {
      const detail = "the leader has other records in the same leader epoch, so the logs are of different histories";
      this.log.markDamaged({ offset: this.high, reason: "bad bytes", expectedEnd: 0, detail });
    }
    fetchState.fetcher.onReset(fetchState);
  }

  /** Returns true if the partition or its log has changed. The next fetch then begins a new check. */
  private endIfOutdated(): boolean {
    const { fetchState, log } = this;
    const { partition } = fetchState;
    const isSameRole = partition.fetchState === fetchState && partition.leaderEpoch === this.leaderEpoch;
    if (isSameRole && partition.log === log && log.failure === null && log.truncations === this.truncations)
      return false;
    fetchState.fetcher.onReset(fetchState);
    return true;
  }
}

/** Identifies the first batch. Returns null if it lacks `offset`, or if compaction has changed it. */
function fingerprint(bytes: Uint8Array | null, offset: number): string | null {
  if (bytes === null || batchFlaw(bytes, 0, bytes.length) !== null) return null;
  const isWhole = recordCount(bytes, 0) > lastOffsetDelta(bytes, 0) && !(attributes(bytes, 0) & DELETE_HORIZON_FLAG);
  const hasOffset = baseOffset(bytes, 0) <= offset && offset <= lastOffset(bytes, 0);
  return isWhole && hasOffset ? `${baseOffset(bytes, 0)} ${crc(bytes, 0)}` : null;
}
