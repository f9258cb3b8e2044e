/** Ways in which `corrupt` can damage a log. */
export const DAMAGES: readonly Damage[] = [
  "flip-bit",
  "cut-segment",
  "remove-segment",
  "remove-folder",
  "garble-index",
];

/**
 * The damage to a log:
 *
 * - `flip-bit`: flips one bit in the last byte of the batch that contains the offset
 * - `cut-segment`: truncates the segment in the middle of that batch
 * - `remove-segment`: removes the segment file that contains the offset
 * - `remove-folder`: removes the log's whole folder
 * - `garble-index`: overwrites the offset index of that segment with garbage
 */
export type Damage = "flip-bit" | "cut-segment" | "remove-segment" | "remove-folder" | "garble-index";

/** The damage to do to one log on one broker. */
export interface CorruptionSpec {
  /** Kind of damage. */
  readonly damage: Damage;
  /** Topic of the log; `__cluster_metadata` for the metadata log. */
  readonly topic: string;
  /** Partition of the log. Default: 0. */
  readonly partition?: number;
  /** Offset of a record in the batch or segment. Default: the oldest. Not for `remove-folder`. */
  readonly offset?: number;
}

/** The damage that was done to a log. */
export interface Corruption {
  /** Id of the broker. */
  readonly broker: number;
  /** Kind of damage. */
  readonly damage: Damage;
  /** Topic of the log. */
  readonly topic: string;
  /** Partition of the log. */
  readonly partition: number;
  /** Path of the file or folder. For a cluster in memory, the path does not exist on the machine. */
  readonly path: string;
  /** First and last offset of the records that were damaged or removed; null if there are none. */
  readonly offsets: { readonly first: number; readonly last: number } | null;
  /** One sentence that says exactly what was changed. */
  readonly description: string;
}
