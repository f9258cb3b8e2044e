import { MetPairs } from "./feature-pairs.ts";
import { meetsMinimum, runSeed, type SeedResult } from "./run.ts";
import type { WorldParts } from "./world.ts";

/** Summarizes the results of all seeds in a batch. */
export class BatchSummary {
  seeds = 0;
  counted = 0;
  simulatedMs = 0;
  acknowledged = 0;
  faults = 0;
  events = 0;
  readonly counters = new Map<string, number>();
  /** Number of seeds in which each kind of event occurred. */
  readonly seedsMet = new Map<string, number>();
  /** The sum of `SeedResult.records`. */
  readonly records = new Map<string, number>();
  readonly failures: SeedResult[] = [];
  readonly notDeterministic: number[] = [];
  readonly notCounted: number[] = [];
  readonly pairs: MetPairs = new MetPairs();

  add(result: SeedResult & { deterministic: boolean }): void {
    this.seeds++;
    this.pairs.addRun(result.counters);
    this.simulatedMs += result.simulatedMs;
    this.acknowledged += result.acknowledged;
    this.faults += result.faults;
    this.events += result.events;
    for (const [name, times] of result.counters) {
      this.counters.set(name, (this.counters.get(name) ?? 0) + times);
      this.seedsMet.set(name, (this.seedsMet.get(name) ?? 0) + 1);
    }
    for (const [name, count] of result.records ?? []) this.records.set(name, (this.records.get(name) ?? 0) + count);
    if (!result.deterministic) this.notDeterministic.push(result.scenario.seed);
    if (result.violation !== null) this.failures.push(result);
    else if (meetsMinimum(result)) this.counted++;
    else this.notCounted.push(result.scenario.seed);
  }

  /**
   * Returns the required events that never occurred. A batch of fewer than 200 seeds is not
   * required to cover all of them.
   */
  neverMet(): string[] {
    if (this.seeds < 200) return [];
    return REQUIRED_EVENTS.filter((name) => !this.counters.has(name));
  }

  /** Whether too many runs were too short, idle or without faults. Smaller batches may be unlucky. */
  get isTooQuiet(): boolean {
    return this.seeds >= 20 && this.notCounted.length > this.seeds / 4;
  }

  get clean(): boolean {
    const isCovered = this.neverMet().length === 0 && !this.isTooQuiet;
    return this.failures.length === 0 && this.notDeterministic.length === 0 && isCovered;
  }
}

/**
 * Events that must occur in a large batch of seeds. If one is missing, the batch has less coverage
 * than intended.
 */
export const REQUIRED_EVENTS: readonly string[] = [
  "leader change",
  "new leader crashed early",
  "ISR election",
  "ELR election",
  "ELR grew",
  "ISR shrank",
  "ISR grew",
  "broker fenced",
  "broker unfenced",
  "truncation",
  "log recovered",
  "log tail lost in a restart",
  "retry acknowledged",
  "clean shutdown",
  "quorum leader elected",
  "vote granted",
  "high watermark advanced",
  "records deleted",
  "extra topic created",
  "extra topic deleted",
  "group rebalanced",
  "coordinator moved",
  "coordinator compared",
  "controller compared",
  "commit accepted",
  "commit: ILLEGAL_GENERATION",
  "position read",
  "member fenced",
  "member left",
  "consumer group assigned",
  "consumer member fenced",
  "consumer member left",
  "share acknowledgement: NONE",
  "share record delivered again",
  "share member fenced",
  "streams task revoked",
  "streams member fenced",
  "transaction committed",
  "transaction aborted",
  "transactional producer fenced",
  "ACL created",
  "ACL deleted",
  "quota set",
  "user survived",
  "added partition survived",
  "group config survived",
  "cluster described",
  "offset found for a timestamp",
  "client throttled",
  "worker job done",
  "worker job lost",
  "due work done after a skip",
  "cluster restored",
  "produce to several partitions",
  "fault: outage",
  "fault: death",
  "fault: moved-address",
  "fault: firewall",
  "late request: WriteTxnMarkers",
  "late request: AlterPartition",
  "late request: Envelope",
  "injected error contained",
  "injected error stopped its node",
  "operator: set the minimum ISR of a topic",
  "operator: set the default minimum ISR",
  "operator: set ack.after",
  "operator: elect",
  "operator: reassign",
  "operator: unregister a broker",
  "operator: change the voters",
  "operator acted while a partition had no leader",
  "quorum grew to three voters",
  "fault: empty-disk",
  "old copy of its disk",
  "old copy from when the quorum had one voter",
  "old disk returned",
  "segment uploaded",
  "log directory requested",
  "undone in the place of another topic",
  "fault: power-loss-in-replay",
  "fault: damage-after-power-loss",
  "records restored from the journal",
  "files damaged while running",
  "files damaged while stopped",
  "corruption found",
  "committed records set aside",
  "damaged node recovered",
  "fault: wrong-config",
  "fault: wrong-clock",
  "records removed: retention",
  "records removed: compaction",
  "compacted batch copied",
  "records removed: made-room",
  "records removed: replica-start",
];

/** Seeds that are multiples of this number run twice to detect nondeterminism. */
const REPEAT_INTERVAL = 5;

/** Runs `count` seeds, starting at `from`. Stops early if `onSeed` returns false. */
export function runBatch(
  from: number,
  count: number,
  parts: WorldParts,
  onSeed: (result: SeedResult & { deterministic: boolean }) => boolean,
  isTiered = false,
  hasDirectoryMoves = false,
  hasJournalFaults = false,
  hasUndo = false,
): BatchSummary {
  const summary = new BatchSummary();
  for (let seed = from; seed < from + count; seed++) {
    const result = runSeed(
      seed,
      parts,
      { verbose: false, isTiered, hasDirectoryMoves, hasJournalFaults, hasUndo },
      ({ violation }) => violation !== null || seed % REPEAT_INTERVAL === 0,
    );
    summary.add(result);
    if (!onSeed(result)) break;
  }
  return summary;
}
