import type { Ports } from "../../core/ports/index.ts";
import { RetentionAgreement } from "../../core/server/broker/retention-agreement.ts";
import { ownRetention, type RetainedLog } from "../../core/storage/deletion/retention-limits.ts";
import { RoomMaker } from "../../core/storage/directories/free-space.ts";
import type { ListedLog } from "../../core/storage/inventory/inventory.ts";
import type { Fault, Scenario } from "../scenario.ts";
import { fault, only } from "./focus.ts";
import { type PlantedBug, replaceMethod } from "./plant.ts";

function withExpiry(...faults: Fault[]): (scenario: Scenario) => Scenario {
  return (scenario) => ({ ...only(...faults)(scenario), hasRetention: true, segmentBytes: 2048 });
}

export const FULL_DISK_MOVES_START: PlantedBug = {
  name: "full-disk-moves-start",
  what: "a node that starts on a full disk applies its outdated retention, and raises its log start offset",
  invariants: [29],
  within: 5,
  // After a clean stop, the inventory lists even the latest segments.
  focus: withExpiry(
    fault(14_000, "shutdown", { target: "node", durationMs: 9000 }),
    fault(14_200, "set-retention", { a: 2 }),
    fault(15_000, "full-disk-start", { target: "node", durationMs: 8000 }),
  ),
  plant: () =>
    replaceMethod(RoomMaker, "removeSegments", (original) => {
      return function removeSegments(this: unknown, log: ListedLog, count: number): unknown {
        return original.call(this, log as never, count as never, false as never);
      };
    }),
};

/** Makes each broker apply its own clock and configs. */
export function plantOwnRetention(): () => void {
  return replaceMethod(RetentionAgreement, "limitsOf", () => {
    return function limitsOf(this: { ports: Ports }, log: RetainedLog): unknown {
      return ownRetention(this.ports.clock).limitsOf(log);
    };
  });
}

export const OWN_CONFIG_DELETES: PlantedBug = {
  name: "own-config-deletes",
  what: "a broker applies its own default retention, although the other replicas have another",
  invariants: [29],
  within: 5,
  focus: withExpiry(fault(15_000, "wrong-config")),
  plant: plantOwnRetention,
};

export const OUTDATED_CONFIG_DELETES: PlantedBug = {
  name: "outdated-config-deletes",
  what: "a broker that is cut off keeps applying a retention that has been raised since",
  invariants: [29],
  within: 5,
  focus: withExpiry(fault(15_000, "isolate", { durationMs: 12_000 }), fault(15_000, "set-retention", { a: 2 })),
  plant: plantOwnRetention,
};
