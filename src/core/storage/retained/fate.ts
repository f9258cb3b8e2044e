import { COPY_KINDS, type CopyKind } from "./retained-copy.ts";

/** What the committed metadata says about a copy's topic. */
export type TopicStanding =
  /** The node has not caught up with the metadata, or the copy is of the metadata log. */
  | "unknown"
  /** The partition has a leader, and all its replicas are in sync. */
  | "healthy"
  | "degraded"
  /** It was deleted, and that can still be undone. */
  | "deleted"
  /** It was deleted, and then purged or kept for the whole window. */
  | "erased"
  /** There is no trace of it. It was deleted, or a rebuilt quorum has forgotten it. */
  | "absent";

export interface CopyFacts {
  readonly kind: CopyKind;
  readonly isUnreadable: boolean;
  readonly topic: TopicStanding;
  /** Whether a client has purged the topic since the records were removed. */
  readonly isPurged: boolean;
  /** Whether the copy exceeds its kind's limit of age or size. */
  readonly isOverLimit: boolean;
  readonly isHeld: boolean;
  /** The disk is "short" when it nears its alert, and "full" when it nears its reserve. */
  readonly space: "enough" | "short" | "full";
}

/** Every fate but "stays" erases records. An "orphaned" copy goes with its topic. */
export type Fate = "stays" | "purged" | "orphaned" | "expired" | "gives-way";

/** Decides what happens to a retained copy. The first rule that applies counts. */
export function fateOf({ kind, isUnreadable, topic, isPurged, isOverLimit, isHeld, space }: CopyFacts): Fate {
  const { isForUndo, mayBeLast } = COPY_KINDS[kind];
  if (kind === "unassigned") return "stays";
  if (topic === "erased") return isPurged ? "purged" : "orphaned";
  // A purge is meant for removed records, so it waits while the copy may be needed for the others.
  if (isPurged && (!mayBeLast || (topic === "healthy" && !isHeld))) return "purged";
  // A rebuilt quorum, which holds retention, may have forgotten a topic, its deletion or a config.
  const isCertain = !isHeld && !isUnreadable;
  if (isCertain && !mayBeLast) {
    if (topic === "absent" || (topic === "deleted" && !isForUndo)) return "orphaned";
    if (kind === "deleted" && (topic === "healthy" || topic === "degraded")) return "orphaned";
  }
  // The controller ends a deleted topic's window, and a stray log waits for an operator.
  if (isCertain && isOverLimit && kind !== "deleted" && kind !== "stray") return "expired";
  if (mayBeLast) return "stays";
  return space === "full" || (space === "short" && isCertain && topic !== "unknown") ? "gives-way" : "stays";
}
