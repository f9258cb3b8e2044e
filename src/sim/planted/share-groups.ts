import { InFlightRecords } from "../../core/shares/in-flight-records.ts";
import { SharePartition } from "../../core/shares/share-partition.ts";
import { ShareShard } from "../../core/shares/share-shard.ts";
import { DeliveryState } from "../../core/shares/state-batches.ts";
import type { StateOperation } from "../../core/shares/state-operations.ts";
import type { Fault, MemberFault } from "../scenario.ts";
import { again, type Focus, fault } from "./focus.ts";
import { type PlantedBug, replaceMethod } from "./plant.ts";

/** Returns a focus with three members on one partition, and the faults of `round` every four seconds. */
function sharedWith(round: (atMs: number, index: number) => Fault[], faults: readonly MemberFault[] = []): Focus {
  return again(4000, round, { shareGroup: { members: 3, faults } });
}

const leaderCrashes = sharedWith((atMs) => [fault(atMs, "crash")]);

export const SESSION_END_RELEASES_ALL: PlantedBug = {
  name: "session-end-releases-all",
  what: "a share session that ends also releases the records of other members",
  invariants: [36],
  within: 5,
  focus: sharedWith(
    () => [],
    Array.from({ length: 30 }, (_, i) => ({ atMs: 5000 + 1200 * i, kind: "leave", member: 0, durationMs: 50 })),
  ),
  plant: () =>
    replaceMethod(InFlightRecords, "endLocksOf", () => {
      return function endLocksOf(this: InFlightRecords): void {
        for (const range of this.all) range.lockDeadlineMs = Number.NEGATIVE_INFINITY;
      };
    }),
};

export const ACKNOWLEDGED_BEFORE_STORED: PlantedBug = {
  name: "acknowledged-before-stored",
  what: "a leader confirms an acknowledgement before the share coordinator has stored it",
  invariants: [37],
  within: 10,
  focus: sharedWith((atMs, index) => [
    fault(atMs, "isolate-from-peers", { target: "node", node: index % 3, durationMs: 600 }),
    fault(atMs + 500, "crash", { target: "node", node: index % 3 }),
  ]),
  plant: () =>
    replaceMethod(SharePartition, "write", (original) => {
      return function write(this: unknown, changes: never, done?: (rejection: null) => void): void {
        original.call(this, changes);
        done?.(null);
      };
    }),
};

/** The records between stored batches were acquired, but never finished (KAFKA-18494). */
export const GAP_SKIPPED_AFTER_RELOAD: PlantedBug = {
  name: "gap-skipped-after-reload",
  what: "a new leader takes the records between stored batches for finished",
  invariants: [38],
  within: 5,
  focus: leaderCrashes,
  plant: () =>
    replaceMethod(SharePartition, "activate", (original) => {
      return function activate(this: unknown, records: InFlightRecords): void {
        for (const range of records.all) if (range.deliveryCount === 0) range.state = DeliveryState.archived;
        original.call(this, records as never);
      };
    }),
};

export const RENEWED_LOCK_NEVER_ENDS: PlantedBug = {
  name: "renewed-lock-never-ends",
  what: "a record lock loses its timer when it is renewed",
  invariants: [38],
  within: 5,
  focus: sharedWith(() => []),
  plant: () =>
    replaceMethod(InFlightRecords, "acknowledge", (original) => {
      return function acknowledge(this: unknown, memberId: never, batches: never, config: never): unknown {
        return original.call(this, memberId, batches, config, Number.POSITIVE_INFINITY as never);
      };
    }),
};

export const ONLY_START_OFFSET_STORED: PlantedBug = {
  name: "only-start-offset-stored",
  what: "the share coordinator drops the states of the records above the start offset",
  invariants: [37],
  within: 5,
  focus: leaderCrashes,
  plant: () =>
    replaceMethod(ShareShard, "decide", (original) => {
      return function decide(this: unknown, key: never, operation: StateOperation): unknown {
        return original.call(this, key, { ...operation, stateBatches: [] } as never);
      };
    }),
};
