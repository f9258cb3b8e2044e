import type { Task } from "../../core/base/tasks.ts";
import type { Log } from "../../core/storage/log.ts";
import { LeaderCheck } from "../../core/tiers/leader-check.ts";
import { LogRestart } from "../../core/tiers/log-restart.ts";
import { LostSegments } from "../../core/tiers/lost-segments.ts";
import { RemoteReader } from "../../core/tiers/remote-reader.ts";
import { RemoteRetention } from "../../core/tiers/remote-retention.ts";
import { TieredLog, type TierParts } from "../../core/tiers/tiered-log.ts";
import type { Scenario, StoreFault } from "../scenario.ts";
import { again, type Focus, fault } from "./focus.ts";
import { type PlantedBug, replaceMethod } from "./plant.ts";

const CONFIGS = [
  { name: "remote.storage.enable", value: "true" },
  { name: "local.retention.bytes", value: "1" },
];

/** Returns the focus with tiered topics, whose store has only these faults. */
function tiered(focus: Focus, faults: readonly StoreFault[] = [], segmentBytes = 2048): Focus {
  return (scenario: Scenario) => {
    const changed = focus(scenario);
    return { ...changed, segmentBytes, tiers: { configs: CONFIGS, faults } };
  };
}

const withoutFaults = (): never[] => [];

export const STARTED_COPY_COUNTS: PlantedBug = {
  name: "started-copy-counts",
  what: "local retention removes a segment whose copy has only started",
  invariants: [41],
  within: 5,
  focus: tiered(again(10_000, withoutFaults), [{ atMs: 5000, kind: "failing", durationMs: 30_000 }]),
  plant: () =>
    replaceMethod(TieredLog, "mayOffload", () => {
      return function mayOffload(this: { parts: TierParts; log: Log }, end: number): boolean {
        return [...this.parts.metadata.segmentsOf(this.log).byId.values()].some(
          ({ endOffset }) => endOffset + 1 >= end,
        );
      };
    }),
};

export const ABORTS_OF_ONE_SEGMENT: PlantedBug = {
  name: "aborts-of-one-segment",
  what: "the search for aborted transactions stops at the end of the remote segment that was read",
  invariants: [19],
  within: 10,
  focus: tiered(
    again(10_000, withoutFaults, {
      transactions: { partitions: 1, timeoutMs: 5000, producers: [{ name: "x0", isV2: true }], takeovers: [] },
    }),
    [],
    300,
  ),
  plant: () =>
    replaceMethod(RemoteReader, "aborts", (original) => {
      return function* aborts(this: RemoteReader, log: Log, from: number, to: number): Task<unknown> {
        const { found } = yield* (original as RemoteReader["aborts"]).call(this, log, from, to);
        return { found: found.filter(({ lastOffset }) => lastOffset < to), searchedEnd: Number.POSITIVE_INFINITY };
      };
    }),
};

export const REMOTE_SNAPSHOT_SKIPPED: PlantedBug = {
  name: "remote-snapshot-skipped",
  what: "a follower that continues after remote segments starts without their producer state",
  invariants: [16, 19, 24],
  within: 10,
  focus: tiered(
    again(10_000, (atMs) => [fault(atMs, "crash", { target: "follower", durationMs: 8000 })], { producers: 3 }),
  ),
  plant: () => replaceMethod(LogRestart, "restoreProducers", () => () => {}),
};

/** KAFKA-20732. */
export const COPIES_COUNTED_TWICE: PlantedBug = {
  name: "copies-counted-twice",
  what: "retention.bytes counts a segment twice if it is both local and remote",
  invariants: [29, 44],
  within: 10,
  focus: tiered(again(5000, (atMs) => [fault(atMs, "crash")])),
  plant: () =>
    replaceMethod(RemoteRetention, "uncopiedBytes", (original) => {
      return function uncopiedBytes(this: unknown): unknown {
        return original.call(this, 0 as never);
      };
    }),
};

export const STORE_IGNORED_IN_ELECTION: PlantedBug = {
  name: "store-ignored-in-election",
  what: "a replica that has lost its records leads without looking in the remote store",
  invariants: [48],
  within: 5,
  focus: tiered(
    again(10_000, (atMs) => [fault(atMs + 5000, "wipe")], {
      topics: [{ name: "t0", partitions: 1, replicationFactor: 1, minInsync: 1 }],
    }),
  ),
  plant: () => replaceMethod(LeaderCheck, "mayBeBehind", () => () => false),
};

export const LOST_SEGMENTS_TRUSTED: PlantedBug = {
  name: "lost-segments-trusted",
  what: "a leader does not upload its segments again to the replacement of a lost store",
  invariants: [45],
  within: 5,
  focus: tiered(again(10_000, withoutFaults), [{ atMs: 15_000, kind: "lost", durationMs: 2000 }]),
  plant() {
    const removals = (["find", "probe"] as const).map((name) =>
      replaceMethod(LostSegments, name, () => function* skip(): Task {}),
    );
    return () => {
      for (const remove of removals) remove();
    };
  },
};
