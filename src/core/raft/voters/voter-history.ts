import type { VoterSet } from "./voter-set.ts";

interface Entry<T> {
  readonly offset: number;
  readonly value: T;
}

/**
 * The voters and kraft.version at each offset of the log (Kafka: KRaftControlRecordStateMachine).
 * The latest entries apply even before they are committed, and are reverted if the log is
 * truncated.
 */
export class VoterHistory {
  private voterSets: Entry<VoterSet>[] = [];
  private levels: Entry<number>[] = [];
  private readonly staticVoters: VoterSet;

  /**
   * Creates an empty history. `staticVoters` are the voters in `controller.quorum.voters`. They
   * apply until the log contains voters.
   */
  constructor(staticVoters: VoterSet) {
    this.staticVoters = staticVoters;
  }

  get voters(): VoterSet {
    return this.voterSets.at(-1)?.value ?? this.staticVoters;
  }

  /**
   * Offset of the record with the latest voters; −1 if they come from a snapshot at offset 0, or
   * null if the log contains no voters.
   */
  get votersOffset(): number | null {
    return this.voterSets.at(-1)?.offset ?? null;
  }

  get kraftVersion(): number {
    return this.levels.at(-1)?.value ?? 0;
  }

  votersAt(offset: number): VoterSet {
    return this.voterSets.findLast((entry) => entry.offset <= offset)?.value ?? this.staticVoters;
  }

  kraftVersionAt(offset: number): number {
    return this.levels.findLast((entry) => entry.offset <= offset)?.value ?? 0;
  }

  addVoters(offset: number, voters: VoterSet): void {
    this.voterSets.push({ offset, value: voters });
  }

  addKraftVersion(offset: number, level: number): void {
    this.levels.push({ offset, value: level });
  }

  /** Removes all entries at or above `endOffset`. */
  truncateTo(endOffset: number): void {
    this.voterSets = this.voterSets.filter((entry) => entry.offset < endOffset);
    this.levels = this.levels.filter((entry) => entry.offset < endOffset);
  }

  /** Removes the entries that no longer apply at `startOffset`. */
  trimTo(startOffset: number): void {
    this.voterSets = trimEntries(this.voterSets, startOffset);
    this.levels = trimEntries(this.levels, startOffset);
  }

  clear(): void {
    this.voterSets = [];
    this.levels = [];
  }
}

function trimEntries<T>(entries: Entry<T>[], startOffset: number): Entry<T>[] {
  let first = 0;
  while (first + 1 < entries.length && entries[first + 1].offset <= startOffset) first++;
  return entries.slice(first);
}
