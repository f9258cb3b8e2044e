import type { RetainedCopy } from "../core/storage/retained/retained-copy.ts";
import type { MissingRecords } from "../core/undo/missing.ts";

/** Something that a request has destroyed, and that can be restored. */
export interface UndoEntry {
  readonly id: string;
  readonly topic: string;
  readonly topicId: string;
  /** The kind of the last request that added to the entry, and its principal and address. */
  readonly cause: "delete-topic" | "delete-records" | "retention" | "compaction";
  readonly by: string;
  /** Time of the first removal, and the time until which all its records are kept, in ms since 1970. */
  readonly timeMs: number;
  readonly untilMs: number;
  /** Number of offsets. Markers and compacted records count too. */
  readonly offsets: number;
  /** Size on the disk of one replica, without remote segments. */
  readonly bytes: number;
  /** The offsets `[from, to)` of each partition. */
  readonly partitions: readonly {
    readonly partition: number;
    readonly from: number;
    readonly to: number;
    readonly isComplete: boolean;
  }[];
  /** Whether the available copies are known to have all acknowledged records. If not, a restore needs `acceptLoss`. */
  readonly isComplete: boolean;
  /** The partitions that are not complete. */
  readonly missing: readonly MissingRecords[];
  /** Whether a topic has the entry's name now. */
  readonly isNameTaken: boolean;
  /** The topic of a restore that has not finished; null if there is none. Restoring under that name continues it. */
  readonly restoringAs: string | null;
  /** The topic of a finished restore; null if there is none. */
  readonly restoredAs: string | null;
}

export interface UndoList {
  /** Value of `holdfast.undo.window.ms`; 0 if nothing is being kept. */
  readonly windowMs: number;
  /** The entries of the topics that the client may describe, newest first. */
  readonly entries: readonly UndoEntry[];
  /** The brokers that did not respond, and may keep more. */
  readonly missingBrokers: readonly number[];
}

/** The arguments of `holdfast` that handle a copy; null if there is no such command. */
export interface CopyCommands {
  /** To be run on the broker's machine. */
  readonly export: readonly string[] | null;
  readonly restore: readonly string[] | null;
  readonly erase: readonly string[] | null;
}

export interface ListedCopy extends RetainedCopy {
  readonly broker: number;
  /** Time at which its first records expire, in ms since 1970; null if none is set. */
  readonly untilMs: number | null;
  /** Whether it may be the last copy of acknowledged records, and so never gives way to a filling disk. */
  readonly mayBeLast: boolean;
  readonly commands: CopyCommands;
}

export interface CopyList {
  /** The largest comes first. */
  readonly copies: readonly ListedCopy[];
  readonly missingBrokers: readonly number[];
  /** The brokers of Apache Kafka or of earlier releases, which list at most their `-stray` folders, without `untilMs`. */
  readonly olderBrokers: readonly number[];
}

/** A restore waits for `total` open transactions to end, and then has copied `done` of `total` offsets. */
export interface UndoProgress {
  readonly step: "transactions" | "records";
  readonly done: number;
  readonly total: number;
}

export interface UndoResult {
  readonly topic: string;
  readonly partitions: number;
  readonly offsets: number;
  /** The groups that got their positions back, as far as the client may describe them. */
  readonly groups: readonly string[];
  /** Number of times that a transaction was aborted in a partition, because nothing showed how it ended. */
  readonly undecidedTransactions: number;
  /** The loss that `acceptLoss` has accepted. */
  readonly missing: readonly MissingRecords[];
}
