import type { Uuid } from "../../base/uuid.ts";

/** The kinds of copy. One that may be the last copy of live, committed records never gives way to a filling disk. */
export const COPY_KINDS = {
  /** The log of a deleted topic. */
  deleted: { isForUndo: true, mayBeLast: false },
  /** Records that a request has removed from the start of a log. */
  removed: { isForUndo: true, mayBeLast: false },
  /** A log as it was before a request enabled compaction. */
  compacted: { isForUndo: true, mayBeLast: false },
  /** The end of a log that is not known to be committed. Any failover can leave one. */
  "cut-tail": { isForUndo: false, mayBeLast: false },
  /** A log whose records the other replicas should have. */
  spare: { isForUndo: false, mayBeLast: false },
  /** Committed records that were cut from a log. */
  "set-aside": { isForUndo: false, mayBeLast: true },
  /** A whole log that the metadata does not assign to this node. */
  stray: { isForUndo: false, mayBeLast: true },
  /** A stray log that stays open while retention is held. */
  unassigned: { isForUndo: false, mayBeLast: true },
} as const;

export type CopyKind = keyof typeof COPY_KINDS;

/** A folder with records that are no longer part of a replica. */
export interface RetainedCopy {
  readonly kind: CopyKind;
  readonly path: string;
  readonly topic: string;
  /** `ZERO_UUID` if unknown. */
  readonly topicId: Uuid;
  readonly partition: number;
  /** The offsets `[fromOffset, toOffset)` of the records; −1 if unknown. */
  readonly fromOffset: number;
  readonly toOffset: number;
  readonly bytes: number;
  /** Time at which the copy was made; without a description, at which it was last written. */
  readonly timeMs: number;
  /** Why the copy exists, for people. */
  readonly reason: string;
  /** Whether its description is damaged. The other fields then come from the names and sizes of its files. */
  readonly isUnreadable: boolean;
}

/** A copy, and what it takes to erase it. */
export interface StoredCopy extends RetainedCopy {
  /** Path of the log directory. */
  readonly directory: string;
  /** Purges of the topic up to this time came before the copy, and do not concern it. */
  readonly purgedMs: number;
  /** The files, each of which has records only below `to`. */
  readonly segments: readonly { readonly path: string; readonly to: number; readonly bytes: number }[];
}

export function summaryOf(copy: RetainedCopy): RetainedCopy {
  const { kind, path, topic, topicId, partition, fromOffset, toOffset, bytes, timeMs, reason, isUnreadable } = copy;
  return { kind, path, topic, topicId, partition, fromOffset, toOffset, bytes, timeMs, reason, isUnreadable };
}

/** Returns whether only an export can bring the records back. */
export function isSetAside({ kind, isUnreadable }: RetainedCopy): boolean {
  return isUnreadable || !COPY_KINDS[kind].isForUndo;
}

/** Returns whether an export has anything to print. A stray log may have been empty. */
export function hasSetAsideRecords(copy: RetainedCopy): boolean {
  return isSetAside(copy) && copy.bytes > 0;
}

export function needsAttention({ kind, isUnreadable }: RetainedCopy): boolean {
  return isUnreadable || COPY_KINDS[kind].mayBeLast;
}
