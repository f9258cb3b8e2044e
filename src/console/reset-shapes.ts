// The responses of the routes that reset a group's offsets, and undo that.

import type { PartitionReading } from "../admin/reports.ts";

/** What a reset does in one partition. */
export interface OffsetMove extends Omit<PartitionReading, "owners" | "next"> {
  readonly target: number;
  /** Present if the group had no offset here. `committed` is then the log's start. */
  readonly isNew?: true;
}

export interface ResetPlan {
  readonly plan: readonly OffsetMove[];
  readonly done: boolean;
  /** Warnings about saved offsets that are outside their logs. */
  readonly notes?: readonly string[];
}

/** A reset that this console has made. */
export interface PastReset {
  readonly id: number;
  readonly group: string;
  /** Time of the reset, in ms since 1970. */
  readonly atMs: number;
  readonly plan: readonly OffsetMove[];
  /** Sentences about what the undo has achieved; null if the reset has not been undone. */
  readonly undone: readonly string[] | null;
}

export interface UndoOfReset {
  /** Reasons why nothing was changed, which the user may accept. Empty if the reset was undone. */
  readonly objections: readonly string[];
}
