import { Violation } from "../checkers/violation.js";

/** Name of the topic that transactional producers write to. */
export const LEDGER = "ledger";

/** A transaction from its producer's point of view. */
export interface LedgerEntry {
  readonly name: string;
  /** Values written to each partition, in order. */
  readonly values: Map<number, string[]>;
  /**
   * Whether the producer has requested the commit. Until then, no consumer may see the transaction.
   */
  isCommitRequested: boolean;
  /** Whether the coordinator confirmed the commit. */
  isCommitted: boolean;
  /** Offset that the transaction commits for its producer's group; −1 if it commits none. */
  offset: number;
}

/**
 * Records the transactions of all producers, and checks what read_committed consumers see of them
 * (invariants 16, 17, 19 and 21).
 */
export class Ledger {
  private readonly entries = new Map<string, LedgerEntry>();

  get committedCount(): number {
    let count = 0;
    for (const { isCommitted } of this.entries.values()) if (isCommitted) count++;
    return count;
  }

  begin(name: string): LedgerEntry {
    const entry = { name, values: new Map(), isCommitRequested: false, isCommitted: false, offset: -1 };
    this.entries.set(name, entry);
    return entry;
  }

  /** Returns the transaction that wrote `value`. Values have the form `<transaction>/<number>`. */
  private findEntry(value: string): LedgerEntry {
    const entry = this.entries.get(value.slice(0, value.indexOf("/")));
    if (entry === undefined) throw new Violation(30, `ledger: ${value} is served but was never sent`);
    return entry;
  }

  /** Called when a read_committed consumer reads a value. */
  onRead(partition: number, value: string): void {
    const entry = this.findEntry(value);
    if (!entry.isCommitRequested) {
      throw new Violation(
        19,
        `ledger-${partition}: ${value} is visible, although its producer has not committed ${entry.name}`,
      );
    }
  }

  /**
   * Called when all committed records have been read. `read` contains the values of each partition.
   */
  onReadToEnd(read: readonly (readonly string[])[]): void {
    const seen = new Map<LedgerEntry, number>();
    read.forEach((values, partition) => {
      const byEntry = new Map<LedgerEntry, string[]>();
      for (const value of values) {
        const entry = this.findEntry(value);
        const found = byEntry.get(entry);
        if (found === undefined) byEntry.set(entry, [value]);
        else found.push(value);
      }
      for (const [entry, found] of byEntry) {
        const sent = entry.values.get(partition) ?? [];
        if (found.join() !== sent.join()) {
          throw new Violation(
            16,
            `ledger-${partition}: ${entry.name} has ${found.join(", ")}, but sent ${sent.join(", ")}`,
          );
        }
        seen.set(entry, (seen.get(entry) ?? 0) + 1);
      }
    });
    for (const entry of this.entries.values()) {
      const partitionCount = seen.get(entry) ?? 0;
      if (partitionCount === entry.values.size || (partitionCount === 0 && !entry.isCommitted)) continue;
      const what = entry.isCommitted ? "was committed" : "may have been committed";
      throw new Violation(
        17,
        `ledger: ${entry.name} ${what}, but is in ${partitionCount} of its ${entry.values.size} partitions`,
      );
    }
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
