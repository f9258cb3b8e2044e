/**
 * A violated invariant. `invariant` is its number in `checkers/invariants.ts`; 0 means that a
 * handler threw an error.
 */
export class Violation extends Error {
  readonly invariant: number;
  /**
   * Affected partition, as "topic-partition"; null if the violation is not limited to one
   * partition.
   */
  readonly partition: string | null;
  /** Offset of the affected record; null if there is none. */
  readonly offset: number | null;
  constructor(invariant: number, message: string, partition: string | null = null, offset: number | null = null) {
    super(message);
    this.name = "Violation";
    this.invariant = invariant;
    this.partition = partition;
    this.offset = offset;
  }
}
