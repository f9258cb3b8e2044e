import type { DiskError, Ports } from "../../core/ports/index.ts";
import { LogDirectory } from "../../core/storage/directories/log-directory.ts";
import { readText } from "../../core/storage/directories/meta-properties.ts";
import { Journal } from "../../core/storage/journal/journal.ts";
import { RunningCommits } from "../../core/storage/journal/running-commits.ts";
import type { LoadOptions } from "../../core/storage/loading/load-plan.ts";
import { LogLoader } from "../../core/storage/loading/log-loader.ts";
import { Log } from "../../core/storage/log.ts";
import type { LogDamage } from "../../core/storage/log-listener.ts";
import { LogSyncer } from "../../core/storage/log-syncer.ts";
import { MemoryTail } from "../../core/storage/memory-tail.ts";
import { ProducerState } from "../../core/storage/producers/producer-state.ts";
import { truncateAtHoles } from "./damage.ts";
import { again, fault } from "./focus.ts";
import { combineRemovals, type PlantedBug, replaceMethod } from "./plant.ts";

/**
 * With this bug, a follower appends replicated batches without updating its producer state. After a
 * failover, a retried batch is appended twice.
 */
export const PRODUCER_STATE_LOST: PlantedBug = {
  name: "producer-state-lost-on-failover",
  what: "a follower does not add replicated batches to its producer state",
  invariants: [16, 24],
  within: 5,
  plant: () => {
    let isReplicating = false;
    return combineRemovals([
      replaceMethod(Log, "appendAsFollower", (original) => {
        return function appendAsFollower(this: unknown, ...args: never[]): unknown {
          isReplicating = true;
          try {
            return original.apply(this, args);
          } finally {
            isReplicating = false;
          }
        };
      }),
      replaceMethod(ProducerState, "update", (original) => {
        return function update(this: unknown, ...args: never[]): unknown {
          return isReplicating ? null : original.apply(this, args);
        };
      }),
    ]);
  },
};

/** With this bug, the socket reads the next response into memory that the log still uses. */
export const MEMORY_RELEASED_EARLY: PlantedBug = {
  name: "memory-given-back-early",
  what: "a follower releases the memory of appended records while it is in use",
  // Which invariant breaks depends on what first reads the overwritten memory: a coordinator, a
  // producer snapshot, a read or a restart.
  invariants: [24, 22, 14, 31, 35, 0],
  within: 5,
  plant: () => replaceMethod(MemoryTail, "releaseWritten", () => () => true),
};

/**
 * This bug is harmful because the kernel marks the pages as clean after a failed fsync. The next
 * fsync then succeeds, although the data was never written.
 */
export const FSYNC_RETRIED: PlantedBug = {
  name: "fsync-retried-after-an-error",
  what: "a failed fsync is retried",
  // Invariant 12 breaks if the lost data is in the middle of a file, because the log has a gap
  // after the restart.
  invariants: [13, 14, 12, 35],
  within: 5,
  focus: again(5000, (atMs) => [fault(atMs, "disk-errors"), fault(atMs + 1500, "power-loss")], { ackAfter: "fsync" }),
  plant: () =>
    replaceMethod(LogSyncer, "onDiskDone", (original) => {
      return function onDiskDone(this: unknown, _error: DiskError | null): unknown {
        return original.call(this, null as never);
      };
    }),
};

/** With this bug, a lap is overwritten while its records are only in the page cache. */
export const JOURNAL_FREED_EARLY: PlantedBug = {
  name: "journal-freed-before-its-logs-are-synced",
  what: "a file of the journal is freed although its logs have not been synced",
  invariants: [14, 1, 2],
  within: 5,
  focus: again(4000, (atMs) => [fault(atMs, "power-loss-all")], { ackAfter: "fsync", hasJournalFaults: true }),
  plant: () =>
    replaceMethod(Journal, "endLap", (original) => {
      return function endLap(this: unknown, ...args: never[]): unknown {
        (args[0] as { logs: Map<unknown, number> }).logs.clear();
        return original.apply(this, args);
      };
    }),
};

/** With this bug, a commit is acknowledged when an earlier sync ends, which began before its frame was written. */
export const COMMIT_OUT_OF_ORDER: PlantedBug = {
  name: "commit-acknowledged-out-of-order",
  what: "the end of a sync acknowledges the journal's newest commit instead of its own",
  invariants: [14, 1, 2],
  within: 5,
  focus: again(4000, (atMs) => [fault(atMs + 2000, "power-loss-all")], {
    ackAfter: "fsync",
    hasJournalFaults: true,
    // A log does not count a commit before its own earlier ones.
    topics: [{ name: "t0", partitions: 8, replicationFactor: 3, minInsync: 2 }],
    segmentBytes: 1 << 20,
    batchesPerSecond: 60,
    producers: 3,
    inFlight: 5,
    disk: { readUs: 100, writeUs: 100, syncUs: 10_000 },
  }),
  plant: () =>
    replaceMethod(RunningCommits, "onSynced", (original) => {
      return function onSynced(this: { running: never[] }): unknown {
        this.running.unshift(this.running.pop() as never);
        return original.call(this, this.running[0]);
      };
    }),
};

/** With this bug, a volume that fails and is mounted again without a reboot loses what only its journal had. */
export const BOOT_ID_TRUSTED: PlantedBug = {
  name: "journal-skipped-after-a-remount",
  what: "a start takes an unchanged boot id as proof that nothing was lost, and does not replay the journal",
  invariants: [14, 1, 2, 35],
  within: 5,
  focus: again(6000, (atMs) => [fault(atMs + 3000, "power-loss", { a: 300, b: 1 })], {
    ackAfter: "fsync",
    hasJournalFaults: true,
  }),
  plant: () =>
    replaceMethod(LogLoader, "findJournalTail", (original) => {
      return function findJournalTail(this: { options: LoadOptions }): unknown {
        return this.options.knownEnd === undefined ? original.call(this) : null;
      };
    }),
};

/** The part of `LogDirectory` that `ISR_KEPT_AFTER_POWER_LOSS` uses. */
interface DirectoryState {
  readonly path: string;
  readonly ports: Ports;
  previousBrokerEpoch: number;
  verdict: LogDirectory["verdict"];
}

/**
 * With this bug, the broker reports no data loss, although a power loss discarded data that was
 * written but not synced.
 */
export const ISR_KEPT_AFTER_POWER_LOSS: PlantedBug = {
  name: "isr-seat-kept-after-a-loss-of-power",
  what: "a broker that lost written data reports its previous broker epoch, so it stays in the ISR and ELR",
  invariants: [15, 1, 2],
  within: 5,
  // With a minimum ISR of 3, a replica that leaves the ISR enters the ELR.
  focus: again(4000, (atMs) => [fault(atMs, "power-loss", { durationMs: 20 })], {
    ackAfter: "write",
    topics: [{ name: "t0", partitions: 1, replicationFactor: 3, minInsync: 3 }],
  }),
  plant: () =>
    replaceMethod(LogDirectory, "loadPreviousRun", (original) => {
      return function loadPreviousRun(this: DirectoryState, ...args: never[]): unknown {
        const result = original.apply(this, args);
        // Otherwise its replicas would still be compared with the others before they lead.
        this.verdict = { ...this.verdict, isUnverified: false };
        const epoch = readText(this.ports.disk, `${this.path}/holdfast.broker-epoch`)?.split("\n")[0] ?? "";
        if (/^\d+$/.test(epoch)) this.previousBrokerEpoch = Number(epoch);
        return result;
      };
    }),
};

/**
 * With this bug, corruption of durable bytes is treated like a torn tail. Damage that other
 * replicas could repair becomes a permanent loss.
 */
export const TRUNCATED_AT_BAD_CRC: PlantedBug = {
  name: "log-cut-at-first-bad-crc",
  what: "a log is truncated at the first batch with a wrong CRC, wherever it is",
  invariants: [14, 9, 33],
  within: 10,
  focus: again(3000, (atMs) => [fault(atMs, "rot", { durationMs: 20 })], { segmentBytes: 1 << 20 }),
  plant: () =>
    combineRemovals([
      truncateAtHoles(),
      replaceMethod(LogLoader, "endAt", (original) => {
        return function endAt(this: { plan: { durableEnd: number } }, ...args: never[]): unknown {
          this.plan.durableEnd = 0;
          return original.apply(this, args);
        };
      }),
      replaceMethod(Log, "markDamaged", () => {
        return function markDamaged(this: Log, damage: LogDamage): void {
          this.truncateTo(damage.offset, "damaged");
        };
      }),
    ]),
};
