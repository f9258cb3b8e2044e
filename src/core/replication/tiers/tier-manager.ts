import type { Log } from "../../storage/log.js";
import type { Partition } from "../partition.js";

/** The offsets of a partition that are in remote storage, or why they are unknown. */
export interface StoredRange {
  readonly from: number;
  readonly to: number;
  readonly lastEpoch: number;
  readonly problem: string | null;
}

/** Why a broker may not change the store. */
export interface StoreExclusion {
  readonly problem: string;
  /** Value of `holdfast.remote.store.takeover` that ends the exclusion; empty while the owner may be running. */
  readonly takeoverToken: string;
  /** Describes what the owner had and this broker may lack; empty unless the owner ran on after the copy was made. */
  readonly laterRecords: string;
}

/** The part of `Tiers` that the rest of the broker uses. */
export interface TierManager {
  /** Prepares for serving. `done` gets the reason why the broker must not start, or null. */
  start(done: (problem: string | null) => void): void;
  /** Called when a replica was opened, and when its topic's configs may have changed. */
  configure(partition: Partition): void;
  /** Why this broker may not change the store; null if it may. */
  readonly exclusion: StoreExclusion | null;
  /** Looks in the store for the records of those logs that are tiered. */
  findStored(logs: readonly Log[], done: (ranges: ReadonlyMap<Log, StoredRange>) => void): void;
  stop(): void;
}
