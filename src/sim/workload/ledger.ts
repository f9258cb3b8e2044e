import { Violation } from "../checkers/violation.ts";

/** Name of the topic that transactional producers write to. */
export const LEDGER = "ledger";

/** A transaction from its producer's point of view. */
export interface LedgerEntry {
  readonly name: string;
  /** Number of records written so far. */
  recordCount: number;
  /**
   * Whether the producer has requested the commit. Until then, no consumer may see the transaction.
   */
  isCommitRequested: boolean;
  /** Whether the coordinator confirmed the commit. */
  isCommitted: boolean;
  /** Offset that the transaction commits for its producer's group; −1 if it commits none. */
  offset: number;
}

/** Records the transactions of all producers, and checks the offsets that they commit (invariant 21). */
export class Ledger {
  private readonly entries = new Map<string, LedgerEntry>();

  get committedCount(): number {
    let count = 0;
    for (const { isCommitted } of this.entries.values()) if (isCommitted) count++;
    return count;
  }

  begin(name: string): LedgerEntry {
    const entry = { name, recordCount: 0, isCommitRequested: false, isCommitted: false, offset: -1 };
    this.entries.set(name, entry);
    return entry;
  }

  /** Called with the committed offset of a producer's group, after all transactions have ended. */
  onCommittedOffset(producer: string, offset: number): void {
    let lastCommitted = -1;
    const possible = new Set([-1]);
    for (const entry of this.entries.values()) {
      if (!entry.name.startsWith(`${producer}.`) || entry.offset < 0) continue;
      if (entry.isCommitRequested) possible.add(entry.offset);
      if (entry.isCommitted) lastCommitted = entry.offset;
    }
    if (offset >= lastCommitted && possible.has(offset)) return;
    throw new Violation(
      21,
      `the group of ${producer} is at ${offset}, but the last committed offset is ${lastCommitted}`,
    );
  }
}
