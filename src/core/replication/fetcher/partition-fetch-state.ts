import type { Log } from "../../storage/log.ts";
import type { Partition } from "../partition.ts";
import type { ThrottledPart } from "../throttles/follower-throttle.ts";
import { isRestarting, nextFetchOffset } from "./follower-log.ts";
import { SessionEntry } from "./follower-session.ts";
import type { ReplicaFetcher } from "./replica-fetcher.ts";

/** The fetcher's state for one partition (Kafka: PartitionFetchState). */
export class PartitionFetchState implements ThrottledPart {
  readonly partition: Partition;
  readonly fetcher: ReplicaFetcher;
  readonly sent: SessionEntry;
  throttleBytes: number = Number.POSITIVE_INFINITY;
  joiningUntilMs = 0;
  /** End of the partition's backoff after an error, in monotonic ms. */
  pausedUntilMs = 0;
  errors = 0;
  /**
   * Whether appended data is still being written (or synced, if `ack.after=fsync`). Meanwhile, the
   * partition is not fetched, because the fetch offset would report the data as written.
   */
  isWriting = false;
  /** Whether the partition is fetched although the journal has yet to commit its last records. */
  isAhead = false;
  /** Whether the offset at which to continue is being requested from the leader or remote storage. */
  isResetting = false;
  /** Whether the log needs no `ContentCheck` against this leader. */
  isCompared = false;
  isCaughtUp = false;
  /** Whether the partition has changed its fetcher since it was last in the ISR. */
  hasMoved = false;
  /** Whether the disk had no room for the last fetched records. */
  lacksRoom = false;
  /**
   * High watermark that the leader has asked this follower to truncate below; −1 otherwise. The
   * follower then fetches at that offset as a witness, to show the leader what it lacks.
   */
  witnessOffset = -1;

  constructor(partition: Partition, fetcher: ReplicaFetcher) {
    this.partition = partition;
    this.fetcher = fetcher;
    this.sent = new SessionEntry(partition.topicId, partition.index);
  }

  /** Whether the partition can change its fetcher, because no exchange with the leader is unfinished. */
  get isMovable(): boolean {
    const isCurrent = this.partition.isUsable && this.sent.leaderEpoch === this.partition.leaderEpoch;
    return isCurrent && !this.isResetting && this.witnessOffset < 0 && !this.lacksRoom;
  }

  continueFrom(former: PartitionFetchState): void {
    this.isCompared = former.isCompared;
    this.isCaughtUp = former.isCaughtUp;
    this.joiningUntilMs = former.joiningUntilMs;
    this.hasMoved = true;
  }

  canFetch(nowMs: number): boolean {
    const { log } = this.partition;
    if (log === null || isRestarting(log) || log.context.newFolders.isWithheld(log)) return false;
    return !this.isWriting && !this.isResetting && this.pausedUntilMs <= nowMs;
  }

  nextOffset(log: Log): number {
    return this.witnessOffset >= 0 ? this.witnessOffset : nextFetchOffset(this.partition, log);
  }
}
