import type { TopicPartition } from "../../base/topic-partition.ts";
import type { RemotePartition } from "../../ports/remote-store.ts";
import type { EpochEntry } from "../../storage/leader-epochs.ts";
import type { Log } from "../../storage/log.ts";
import type { Partition } from "../partition.ts";

/** The offsets of a partition that are in remote storage, or why they are unknown. */
export interface StoredRange {
  readonly from: number;
  readonly to: number;
  readonly lastEpoch: number;
  readonly problem: string | null;
}

/** The remote offsets `[from, to)` of a partition whose topic a rebuilt quorum has forgotten. */
export interface ForgottenLog {
  readonly topic: string;
  readonly topicId: string;
  readonly partition: number;
  readonly from: number;
  readonly to: number;
}

/** Why a broker may not change the store. */
export interface StoreExclusion {
  readonly problem: string;
  /** Value of `holdfast.remote.store.takeover` that ends the exclusion; empty while the owner may be running. */
  readonly takeoverToken: string;
  /** Describes what the owner had and this broker may lack; empty unless the owner ran on after the copy was made. */
  readonly laterRecords: string;
}

/** What keeps a broker's tiered storage from working. */
export interface TierTrouble {
  /** Why an operation of the store failed; null if the store works. */
  readonly storeProblem: string | null;
  /** Partitions with a closed segment that has waited `lateMs` for its upload. */
  readonly lateUploads: readonly TopicPartition[];
  /** Whether the saved state for a recovery is older than `lateMs`. */
  readonly isStateLate: boolean;
  readonly lateMs: number;
}

/** Whole batches, and the offset at which the next read continues. */
export interface KeptRecords {
  readonly records: Uint8Array;
  readonly nextOffset: number;
}

/** The leader epochs of a replica, which decide whose remote segments belong to its log. */
export interface Lineage {
  readonly epochs: { readonly entries: readonly EpochEntry[] };
  readonly appendEndOffset: number;
}

/** The part of `Tiers` that the rest of the broker uses. */
export interface TierManager {
  /** Prepares for serving. `done` gets the reason why the broker must not start, or null. */
  start(done: (problem: string | null) => void): void;
  /** Called when a replica was opened, and when its topic's configs may have changed. */
  configure(partition: Partition): void;
  readonly storeLocation: string;
  /** Why this broker may not change the store; null if it may. */
  readonly exclusion: StoreExclusion | null;
  readonly trouble: TierTrouble;
  /** Looks in the store for the records of those logs that are tiered. */
  findStored(logs: readonly Log[], done: (ranges: ReadonlyMap<Log, StoredRange>) => void): void;
  /** Looks in the store for forgotten topics. `done` gets none if the store cannot be read. */
  findForgotten(done: (logs: readonly ForgottenLog[]) => void): void;
  /** Reads remote records that are kept for an undo. `done` gets them, or the reason why it cannot. */
  readKept(name: RemotePartition, lineage: Lineage, offset: number, done: (read: KeptRecords | string) => void): void;
  stop(): void;
}
