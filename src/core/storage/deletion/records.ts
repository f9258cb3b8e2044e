import { assert } from "../../base/assert.ts";
import type { Ports } from "../../ports/index.ts";
import { METADATA_TOPIC } from "../files/file-names.ts";

/** What a reason is checked against. A `Log` has these fields, and so has its entry in the inventory. */
export interface ShrinkingLog {
  readonly topic: string;
  readonly partition: number;
  readonly highWatermark: number;
}

interface Rule {
  /** The reason, for the broker's log. */
  readonly text: string;
  /** The kind of log that the reason applies to. */
  readonly of: "topic" | "metadata" | "any";
  /** The records that it may remove: only committed ones, only uncommitted ones, or both. */
  readonly removes: "committed" | "uncommitted" | "any";
}

/** Reasons for which the log start offset rises. Followers then delete the same records. */
const START_RULES = {
  retention: { text: "they exceed the agreed retention limits", of: "topic", removes: "committed" },
  "delete-records": { text: "a client requested it", of: "topic", removes: "committed" },
  "share-state-pruned": { text: "later snapshots of share groups replace them", of: "topic", removes: "committed" },
  "remote-deleted": { text: "an earlier leader deleted their remote segments", of: "topic", removes: "committed" },
  "tiering-disabled": { text: "they are only remote, and the topic is not tiered", of: "topic", removes: "any" },
  "leader-start": { text: "the leader has deleted them", of: "topic", removes: "any" },
  "replica-start": { text: "they are damaged, and another replica has deleted them", of: "topic", removes: "any" },
  "restored-start": { text: "they precede the restored ones", of: "topic", removes: "committed" },
  "metadata-snapshot": { text: "a snapshot replaces them", of: "metadata", removes: "any" },
} as const satisfies Record<string, Rule>;

/** Reasons for which a replica removes the end of its log. It sets committed records aside. */
const END_RULES = {
  diverged: { text: "the leader has other records or none there", of: "topic", removes: "any" },
  "unclean-election": { text: "the leader of an unclean election lacks them", of: "topic", removes: "any" },
  "unknown-epoch": { text: "their leader epoch is unknown or wrong", of: "topic", removes: "any" },
  damaged: { text: "they follow damage, and are fetched again", of: "any", removes: "any" },
  "missed-tombstones": {
    text: "tombstones for them may be gone, so they are fetched again",
    of: "topic",
    removes: "any",
  },
  "metadata-diverged": { text: "the quorum's leader has other records there", of: "metadata", removes: "uncommitted" },
} as const satisfies Record<string, Rule>;

/** Reasons for which records leave this disk, without any effect on the other replicas. */
const LOCAL_RULES = {
  offloaded: { text: "their copies are in the remote store", of: "topic", removes: "committed" },
  "remote-restart": { text: "the replica continues after the remote records", of: "topic", removes: "any" },
  "remote-lost": {
    text: "the replica continues after the remote records, and sets its own aside",
    of: "topic",
    removes: "any",
  },
  compaction: { text: "later records have the same keys", of: "topic", removes: "committed" },
  "made-room": { text: "the disk is full, and another replica was in sync", of: "topic", removes: "committed" },
  "made-room-alone": { text: "the disk is full, and they have expired", of: "topic", removes: "committed" },
  "topic-deleted": { text: "their topic was deleted", of: "topic", removes: "any" },
  "replica-moved": { text: "the partition was moved to other brokers", of: "topic", removes: "any" },
  "directory-moved": { text: "the log was moved to another directory", of: "topic", removes: "any" },
  "undo-expired": { text: "they were kept for an undo, and its window has ended", of: "topic", removes: "any" },
  "undo-purged": { text: "they are in a retained copy, which a client purged", of: "any", removes: "any" },
  "undo-gave-way": { text: "they were kept for an undo, and the disk is filling", of: "topic", removes: "any" },
  "set-aside-limit": { text: "they were set aside, and exceed the limits for that", of: "any", removes: "any" },
} as const satisfies Record<string, Rule>;

export type StartReason = keyof typeof START_RULES;
export type EndReason = keyof typeof END_RULES;
export type DeletionReason = StartReason | EndReason | keyof typeof LOCAL_RULES;

/** Every reason for which a broker removes records. docs/development/deletion.md gives the evidence. */
export const DELETION_RULES: Readonly<Record<DeletionReason, Rule>> = { ...START_RULES, ...END_RULES, ...LOCAL_RULES };

/**
 * Asserts that `reason` can justify the removal of the offsets `[from, to)`, and logs it. Call this
 * function before the first step that cannot be undone. Both offsets are −1 if they are unknown.
 */
export function announceDeletion(
  { logger, observer }: Ports,
  log: ShrinkingLog,
  from: number,
  to: number,
  reason: DeletionReason,
): void {
  if (from >= to && from >= 0) return;
  const { topic, partition, highWatermark } = log;
  const { text, of, removes } = DELETION_RULES[reason];
  const what = `${reason} must not remove offsets ${from} to ${to - 1} of ${topic}-${partition}`;
  assert(of === "any" || (of === "metadata") === (topic === METADATA_TOPIC), what);
  assert(removes !== "committed" || to <= highWatermark, `${what}, which are committed only below ${highWatermark}`);
  assert(removes !== "uncommitted" || from >= highWatermark, `${what}, which are committed below ${highWatermark}`);
  // A node that makes room has not asked anyone, which an operator should know.
  const level = reason === "made-room" || reason === "made-room-alone" ? "warn" : "info";
  logger[level](`Removing records, because ${text}.`, { topic, partition, from, to, reason });
  observer?.onDeletion?.(log, reason);
}
