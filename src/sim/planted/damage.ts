import { Standing } from "../../core/raft/standing.ts";
import { BatchPlacement } from "../../core/storage/batch-placement.ts";
import { LogHoles } from "../../core/storage/damage/log-holes.ts";
import type { LogHole } from "../../core/storage/holes.ts";
import { ListedSegments } from "../../core/storage/loading/listed-segments.ts";
import { Log } from "../../core/storage/log.ts";
import { LogManager } from "../../core/storage/log-manager.ts";
import { Truncation } from "../../core/storage/log-truncation.ts";
import type { ChosenDamage } from "../random-damage.ts";
import { type Focus, fault, only } from "./focus.ts";
import { combineRemovals, type PlantedBug, replaceMethod } from "./plant.ts";

const FIRST_SEGMENT = "/t0-0/0{20}\\.log$";
const LATER_SEGMENT = "/t0-0/0+[1-9]\\d?\\.log$";

/** Returns a focus in which the partition's leader is damaged while all nodes are down. */
function damageLeader(damage: ChosenDamage): Focus {
  return only(fault(12_000, "damage-in-outage", { damage }));
}

/**
 * Returns a focus in which one voter lags, the other two stop, and one of them is damaged. The
 * damaged and the lagging voter return first.
 */
function damageWhileOneLags(damage: ChosenDamage): Focus {
  const focus = only(
    fault(4000, "crash", { target: "node", node: 0, durationMs: 8000 }),
    fault(11_000, "crash", { target: "node", node: 1, durationMs: 10_000 }),
    fault(11_000, "damage-stopped", { target: "node", node: 2, damage }),
  );
  // With one segment, a cut is likely to leave less than the lagging voter has.
  return (scenario) => ({ ...focus(scenario), segmentBytes: 131_072 });
}

export function createMissingLogsEmpty(): () => void {
  return replaceMethod(LogManager, "create", (original) => {
    return function create(this: unknown, ...args: never[]): unknown {
      const [topic, topicId, partition, options] = args;
      return original.call(this, topic, topicId, partition, { ...(options as object), missingEnd: undefined } as never);
    };
  });
}

/** Treats a hole as the end of the log, so that everything after it is fetched again. */
export function truncateAtHoles(): () => void {
  return replaceMethod(LogHoles, "add", () => {
    return function add(this: { log: Log }, _segment: unknown, { from, detail }: LogHole): void {
      const { log } = this;
      log.markDamaged({ offset: from, reason: "bad bytes", expectedEnd: log.appendEndOffset, detail });
    };
  });
}

export const MISSING_LOG_CREATED_EMPTY: PlantedBug = {
  name: "missing-log-created-empty",
  what: "a broker creates an empty log in place of a missing one, and stays eligible",
  invariants: [15, 1, 2, 9],
  within: 10,
  focus: damageLeader({ kind: "remove", path: "/t0-0$" }),
  plant: createMissingLogsEmpty,
};

/** With this bug, the other replicas delete the same records as soon as the damaged one leads. */
export const MISSING_FIRST_SEGMENT_ACCEPTED: PlantedBug = {
  name: "missing-first-segment-accepted",
  what: "a log whose oldest segment is missing starts at the next one",
  invariants: [34, 29],
  within: 5,
  focus: damageLeader({ kind: "remove", path: FIRST_SEGMENT }),
  plant: () =>
    combineRemovals([
      replaceMethod(ListedSegments, "reconcile", () => (found: readonly number[]) => [...found]),
      replaceMethod(ListedSegments, "startsBelow", () => () => false),
    ]),
};

export const GAP_SKIPPED_BY_READER: PlantedBug = {
  name: "gap-skipped-by-a-reader",
  what: "a read continues with the next segment if a segment's records are missing",
  invariants: [30, 34, 12],
  within: 5,
  focus: damageLeader({ kind: "empty", path: LATER_SEGMENT }),
  plant: () =>
    combineRemovals([
      replaceMethod(Log, "mayHaveGapAt", () => () => true),
      replaceMethod(LogHoles, "add", () => () => {}),
    ]),
};

export const BATCH_HEADER_TRUSTED: PlantedBug = {
  name: "batch-header-trusted",
  what: "a read does not check the offset and the epoch of a batch, which no CRC covers",
  invariants: [34, 30, 31, 10, 16, 5],
  within: 10,
  focus: damageLeader({ kind: "flipInHeader", path: FIRST_SEGMENT }),
  plant: () =>
    combineRemovals([
      replaceMethod(BatchPlacement, "check", () => () => null),
      replaceMethod(BatchPlacement, "isIncomplete", () => () => false),
      replaceMethod(Log, "mayHaveGapAt", () => () => true),
    ]),
};

export const INTACT_RECORDS_DELETED: PlantedBug = {
  name: "intact-records-deleted-in-a-repair",
  what: "a replica deletes everything after a bad batch, and sets nothing aside",
  invariants: [33],
  within: 5,
  focus: only(fault(12_000, "damage-running", { damage: { kind: "flip", path: FIRST_SEGMENT } })),
  plant: () =>
    combineRemovals([
      truncateAtHoles(),
      replaceMethod(Truncation, "setAside", () => {
        return function setAside(this: { discard(): void }): void {
          this.discard();
        };
      }),
    ]),
};

export const SHORT_VOTER_VOTES: PlantedBug = {
  name: "voter-with-a-cut-log-votes",
  what: "a voter whose metadata log is damaged votes as if it had never had the lost records",
  invariants: [26],
  within: 10,
  focus: damageWhileOneLags({ kind: "cut", path: "/__cluster_metadata-0/.*\\.log$" }),
  plant: () => replaceMethod(Standing, "raiseClaim", () => () => {}),
};

export const EMPTY_VOTER_VOTES: PlantedBug = {
  name: "voter-with-a-new-disk-votes",
  what: "a voter with an empty directory votes without asking the others what it may have promised",
  invariants: [26, 25],
  within: 5,
  focus: damageWhileOneLags({ kind: "empty", path: "^/data$" }),
  plant: () => replaceMethod(Standing, "forget", () => () => {}),
};
