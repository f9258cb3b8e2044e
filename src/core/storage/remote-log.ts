import type { LogRead, OffsetLookup } from "./log-read.ts";

/** The part of a remote segment that belongs to the log. */
export interface RemoteExtent {
  /** Offset after the last record. */
  readonly end: number;
  readonly bytes: number;
  readonly maxTimestamp: number;
}

/** The records of a tiered log that are in remote storage. */
export interface RemoteLog {
  /** Whether the local retention limits apply, and remove only segments that have been copied. */
  readonly isOffloading: boolean;
  /** Returns whether the oldest local segment, which ends at `end`, may leave this disk. */
  mayOffload(end: number, ageMs: () => number, laterBytes: number): boolean;
  /**
   * Reads below the local log start offset, without waiting. If the records are not in memory, the
   * result is empty, and the partition's waiting fetches are woken once they are.
   */
  read(read: LogRead): void;
  /** Returns the known remote segments from the log start offset on, and refreshes them for the next call. */
  extents(): RemoteExtent[];
  /** Runs a ListOffsets query over both tiers. Returns whether it is already complete. */
  lookUp(lookup: OffsetLookup): boolean;
  /** Returns whether an elected replica may lead yet. If not, its partition is updated once it may. */
  mayLead(): boolean;
  /** Restarts a follower's log where the leader's local records start. Calls `done` in a later turn. */
  restartFollower(done: (isRestarted: boolean) => void): void;
}
