import type { RemoteReplica } from "./remote-replica.ts";

/** A batch whose producer is waiting for an acknowledgement. */
export interface AppendWait {
  /** Offset after the last record of the batch. */
  readonly endOffset: number;
  /** Called once when the wait ends. `error` is `NONE` on success. */
  onAppendDone(error: number): void;
}

/** Appended batches that wait until an offset is written or committed, sorted by that offset. */
export class AppendWaits {
  private readonly waits: AppendWait[] = [];

  get length(): number {
    return this.waits.length;
  }

  /**
   * Inserts the wait in offset order. A retried batch may wait for a lower offset than newer
   * batches.
   */
  add(wait: AppendWait): void {
    const { waits } = this;
    let at = waits.length;
    while (at > 0 && waits[at - 1].endOffset > wait.endOffset) at--;
    if (at === waits.length) waits.push(wait);
    else waits.splice(at, 0, wait);
  }

  remove(wait: AppendWait): void {
    const at = this.waits.indexOf(wait);
    if (at >= 0) this.waits.splice(at, 1);
  }

  /** Completes the waits for offsets up to `offset`. */
  completeTo(offset: number, error: number): void {
    const { waits } = this;
    let done = 0;
    while (done < waits.length && waits[done].endOffset <= offset) waits[done++].onAppendDone(error);
    if (done > 0) waits.splice(0, done);
  }

  /** Fails all waits with `error`. */
  fail(error: number): void {
    for (const wait of this.waits.splice(0)) wait.onAppendDone(error);
  }
}

/**
 * A DeleteRecords request that waits until the logs of all live replicas start at or above
 * `offset`.
 */
export interface DeleteWait {
  readonly offset: number;
  finish(error: number): void;
}

/** A fetch that waits for changes in its partitions. */
export interface WaitingFetch {
  isWoken: boolean;
  /** Called at the end of a turn in which one of the partitions changed. */
  resume(): void;
}

export interface FollowerFetch extends WaitingFetch {
  /** Responds within `ms`, even without new data; with 0, at the end of this turn. */
  completeWithin(ms: number): void;
}

/** A partition's entry in a fetch session. */
export interface SessionPart {
  readonly watched: { readonly operation: WaitingFetch | null } | null;
  /** Marks the partition as changed, so that the waiting fetch or the next fetch checks it. */
  markStale(): void;
}

/** A partition's entry in a follower's fetch session. */
export interface FollowerPart extends SessionPart {
  readonly watched: { readonly operation: FollowerFetch | null } | null;
  readonly replica: RemoteReplica | null;
  /** Called when records have been appended at `offset`. */
  onAppended(offset: number): void;
}

/** A partition's entry in the fetcher that follows its leader. */
export interface FetcherPart {
  readonly fetcher: LeaderFetcher;
  readonly sent: { readonly leaderEpoch: number };
  readonly isCaughtUp: boolean;
  readonly isWriting: boolean;
}

/** The part of `ReplicaFetcher` that a partition uses. */
export interface LeaderFetcher {
  readonly brokerId: number;
  /**
   * Whether the last connection attempt was refused, meaning that the leader's process has ended.
   */
  readonly isRefused: boolean;
  /** Marks a partition for inclusion in the next fetch. */
  markStale(part: FetcherPart): void;
  /** Called when the partition's log has been written (or synced, if `ack.after=fsync`). */
  onWritten(part: FetcherPart): void;
  /** Called when the journal has taken a write to the partition's log. */
  onJournaling(part: FetcherPart): void;
  unfollow(part: FetcherPart): void;
}
