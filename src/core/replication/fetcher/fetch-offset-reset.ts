import type { CallHandler } from "../../client/peer-link.ts";
import { Apis, type ResponseOf } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { PartitionFetchState } from "./partition-fetch-state.ts";
import type { ReplicaFetcher } from "./replica-fetcher.ts";

type ListOffsets = typeof Apis.ListOffsets;

const LATEST = -1;
const EARLIEST = -2;
const VERSION = 7;

/**
 * Resets a follower whose fetch offset is outside the leader's log (OFFSET_OUT_OF_RANGE), after
 * requesting the start and end of that log. If the follower's log ends above the leader's, which is
 * possible after an unclean election, it is truncated. If it ends below the leader's log start
 * offset, its records are deleted and fetching resumes at that offset.
 */
export class FetchOffsetReset implements CallHandler<ListOffsets> {
  private readonly fetcher: ReplicaFetcher;
  private readonly fetchState: PartitionFetchState;
  private readonly leaderEpoch: number;
  private leaderEndOffset = -1;

  constructor(fetcher: ReplicaFetcher, fetchState: PartitionFetchState) {
    this.fetcher = fetcher;
    this.fetchState = fetchState;
    this.leaderEpoch = fetchState.partition.leaderEpoch;
  }

  start(): void {
    this.requestOffset(LATEST);
  }

  private requestOffset(timestamp: number): void {
    const { topic: name, index: partitionIndex } = this.fetchState.partition;
    this.fetcher.link.call(
      Apis.ListOffsets,
      VERSION,
      {
        replicaId: this.fetcher.manager.nodeId,
        topics: [{ name, partitions: [{ partitionIndex, currentLeaderEpoch: this.leaderEpoch, timestamp }] }],
      },
      this,
    );
  }

  onNoResponse(): void {
    this.giveUp(ErrorCode.NETWORK_EXCEPTION);
  }

  onResponse(response: ResponseOf<ListOffsets>): void {
    const { partition } = this.fetchState;
    const { log } = partition;
    const result = response.topics[0]?.partitions[0];
    const isCurrent = partition.fetchState === this.fetchState && partition.leaderEpoch === this.leaderEpoch;
    if (!isCurrent || log === null || log.failure !== null) {
      this.giveUp(ErrorCode.NONE);
      return;
    }
    if (result === undefined || result.errorCode !== ErrorCode.NONE || result.offset < 0) {
      this.giveUp(result?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR);
      return;
    }
    const endBefore = log.appendEndOffset;
    if (this.leaderEndOffset < 0) {
      this.leaderEndOffset = result.offset;
      if (this.leaderEndOffset >= log.appendEndOffset) {
        this.requestOffset(EARLIEST);
        return;
      }
      this.warn("truncated to the leader's end", this.leaderEndOffset);
      log.truncateTo(this.leaderEndOffset, "diverged");
    } else if (result.offset > log.appendEndOffset) {
      this.warn("restarted from the leader's start", result.offset);
      log.truncateFullyAndStartAt(result.offset, "leader-start");
    } else if (result.offset > log.logStartOffset) {
      log.advanceStart(result.offset, "leader-start");
    }
    if (log.appendEndOffset !== endBefore) this.fetcher.manager.onTruncated(partition, log);
    this.fetcher.onReset(this.fetchState);
  }

  private giveUp(error: number): void {
    if (error !== ErrorCode.NONE) this.fetcher.fetched.pause(this.fetchState, error);
    this.fetcher.onReset(this.fetchState);
  }

  private warn(action: string, offset: number): void {
    const { topic, index: partition } = this.fetchState.partition;
    const message = "The follower's fetch offset was outside the leader's log.";
    this.fetcher.manager.ports.logger.warn(message, {
      topic,
      partition,
      action,
      offset,
      leader: this.fetcher.brokerId,
    });
  }
}
