import type { Log } from "../../storage/log.js";
import type { Partition } from "../partition.js";

/** The offsets of a partition that are in remote storage, or why they are unknown. */
export interface StoredRange {
  readonly from: number;
  readonly to: number;
  readonly lastEpoch: number;
  readonly problem: string | null;
}

/** The part of `Tiers` that the rest of the broker uses. */
export interface TierManager {
  /** Prepares for serving. `done` gets the reason why the broker must not start, or null. */
  start(done: (problem: string | null) => void): void;
  /** Called when a replica was opened, and when its topic's configs may have changed. */
  configure(partition: Partition): void;
  /** Why this broker may not change the store; null if it may. */
  readonly exclusion: {
    readonly problem: string;
    readonly takeoverToken: string;
    readonly laterRecords: string;
  } | null;
  /** Looks in the store for the records of those logs that are tiered. */
  findStored(logs: readonly Log[], done: (ranges: ReadonlyMap<Log, StoredRange>) => void): void;
  stop(): void;
}
