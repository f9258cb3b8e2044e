import { Apis, type ResponseOf } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import {
  attributes,
  baseOffset,
  batchFlaw,
  crc,
  DELETE_HORIZON_FLAG,
  lastOffset,
  lastOffsetDelta,
  recordCount,
} from "../../protocol/records/batch.ts";
import type { Log } from "../../storage/log.ts";
import type { LogDamage } from "../../storage/log-listener.ts";
import { LogRead } from "../../storage/log-read.ts";
import { nextFetchOffset } from "./follower-log.ts";
import type { PartitionFetchState } from "./partition-fetch-state.ts";

/** Rise of the leader epoch that shows a rebuilt quorum. `holdfast recover quorum` adds twice as much. */
const REBUILD_EPOCHS = 500;

/** Returns whether the log may differ from the leader's although their leader epochs match. */
export function needsContentCheck(fetchState: PartitionFetchState, log: Log): boolean {
  return log.segments.mayBeForeign || predatesRebuild(fetchState, log);
}

/** Returns whether the quorum was rebuilt since the log's last batch was written. */
function predatesRebuild({ partition }: PartitionFetchState, log: Log): boolean {
  const end = nextFetchOffset(partition, log);
  return end > log.localLogStartOffset && partition.leaderEpoch - log.epochs.epochForOffset(end - 1) >= REBUILD_EPOCHS;
}

/** An offset whose batch tells the segment that begins at `segmentBase` from another log's file. */
interface Probe {
  readonly offset: number;
  readonly segmentBase: number;
}

/** Returns the batches by which an inventory would recognize the segments between `start` and `end`, the last first. */
function probesOf({ segments }: Log, start: number, end: number): Probe[] {
  const probes = segments.all.flatMap((segment) => {
    const first = Math.max(segment.baseOffset, start);
    const offsets = new Set([first, Math.max(first, segment.landmark?.offset ?? first)]);
    return [...offsets]
      .filter((offset) => offset < Math.min(end, segments.endOffsetOf(segment)))
      .map((offset) => ({ offset, segmentBase: segment.baseOffset }));
  });
  return probes.reverse();
}

/**
 * Compares some of a follower's batches with the leader's. If the inventory was lost, these are the first ones of each
 * segment. After a rebuild of the quorum, it is the last one, and the log is bisected if that differs: a rebuilt quorum
 * may join replicas of two histories, which have used the same leader epochs for different records.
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
  /** The remaining probes, which come before the bisection. The current one is last. */
  private readonly probes: Probe[];
  private hasLeaderFailed = false;

  constructor(fetchState: PartitionFetchState, log: Log, leaderStartOffset: number) {
    super();
    this.fetchState = fetchState;
    this.log = log;
    this.leaderEpoch = fetchState.partition.leaderEpoch;
    this.truncations = log.truncations;
    this.end = nextFetchOffset(fetchState.partition, log);
    this.low = log.localLogStartOffset;
    this.high = this.end;
    this.probes = log.segments.mayBeForeign ? probesOf(log, Math.max(this.low, leaderStartOffset), this.end) : [];
  }

  start(): void {
    this.fetchState.isResetting = true;
    this.compareNext();
  }

  private compareNext(): void {
    const probe = this.probes.at(-1);
    if (probe !== undefined) {
      this.compareAt(probe.offset);
      return;
    }
    if (!this.hasLeaderFailed) this.log.segments.mayBeForeign = false;
    if (predatesRebuild(this.fetchState, this.log)) this.compareAt(this.end - 1);
    else this.finish();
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

  private onLeaderBatch(fetchOffset: number, { responses }: ResponseOf<typeof Apis.Fetch>): void {
    if (this.endIfOutdated()) return;
    const data = responses[0]?.partitions[0];
    const records = data?.errorCode === ErrorCode.NONE ? intact(data.records) : null;
    this.hasLeaderFailed ||= data?.errorCode !== ErrorCode.NONE;
    // If the leader has compacted a probe's batch away, its next one will do.
    const offset =
      records !== null && this.probes.length > 0 ? Math.max(fetchOffset, baseOffset(records, 0)) : fetchOffset;
    this.leaderBatch = offset < this.end ? fingerprint(records, offset) : null;
    this.startOffset = offset;
    this.maxOffset = this.end;
    this.maxBytes = 1;
    this.minOneBatch = true;
    if (this.leaderBatch === null || offset < this.log.localLogStartOffset) this.onCompared(offset, false);
    else if (this.log.read(this)) this.onLogRead();
  }

  onLogRead(): void {
    const { startOffset: offset } = this;
    const own = fingerprint(intact(this.chunks[0] ?? null), offset);
    for (const loan of this.loans) loan.release();
    this.clear();
    if (!this.endIfOutdated()) this.onCompared(offset, own !== null && own !== this.leaderBatch);
  }

  private onCompared(offset: number, isDifferent: boolean): void {
    const probe = this.probes.pop();
    if (probe === undefined) this.narrow(offset, isDifferent);
    else if (!isDifferent) this.compareNext();
    else {
      const detail = `the leader has another batch at offset ${offset}, so the segment may be another log's file`;
      this.finish({ offset: probe.segmentBase, detail });
    }
  }

  private narrow(offset: number, isDifferent: boolean): void {
    if (isDifferent) this.high = offset;
    else this.low = offset + 1;
    const detail = "the leader has other records in the same leader epoch, so the logs are of different histories";
    if (this.low < this.high) this.compareAt(Math.floor((this.low + this.high) / 2));
    else this.finish(this.high < this.end ? { offset: this.high, detail } : undefined);
  }

  private finish(difference?: Pick<LogDamage, "offset" | "detail">): void {
    const { fetchState } = this;
    fetchState.isCompared = true;
    if (difference !== undefined) this.log.markDamaged({ ...difference, reason: "bad bytes", expectedEnd: 0 });
    fetchState.fetcher.onCompared(fetchState);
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

/** Returns the bytes if they begin with an intact batch, and otherwise null. */
function intact(bytes: Uint8Array | null): Uint8Array | null {
  return bytes !== null && batchFlaw(bytes, 0, bytes.length) === null ? bytes : null;
}

/** Identifies the first batch. Returns null if it lacks `offset`, or if compaction has changed it. */
function fingerprint(bytes: Uint8Array | null, offset: number): string | null {
  if (bytes === null) return null;
  const isWhole = recordCount(bytes, 0) > lastOffsetDelta(bytes, 0) && !(attributes(bytes, 0) & DELETE_HORIZON_FLAG);
  const hasOffset = baseOffset(bytes, 0) <= offset && offset <= lastOffset(bytes, 0);
  return isWhole && hasOffset ? `${baseOffset(bytes, 0)} ${crc(bytes, 0)}` : null;
}
