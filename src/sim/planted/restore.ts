import type { MetadataImage } from "../../core/metadata/image.ts";
import { MetadataFloors } from "../../core/metadata/restored-metadata.ts";
import type { MetadataRecord } from "../../core/protocol/metadata-records.ts";
import { type Fault, withRestore } from "../scenario.ts";
import { type PlantedBug, replaceMethod } from "./plant.ts";

/** Returns a fault that crashes a partition leader. `choice` selects the partition. */
function leaderCrash(atMs: number, choice: number): Fault {
  return { atMs, kind: "crash", target: "leader", node: 0, durationMs: 2000, a: choice, b: 0 };
}

/**
 * With this bug, a restored partition's leader epoch is only one higher than in the snapshot.
 * Clients that stayed connected have seen a higher epoch and ignore the new leader.
 */
export const EPOCHS_FALL_IN_A_RESTORE: PlantedBug = {
  name: "leader-epochs-fall-in-a-restore",
  what: "a restore ignores the leader epochs that were reached after the snapshot",
  invariants: [32],
  within: 5,
  focus: (scenario) => {
    const faults = [10_000, 15_000, 20_000].map((atMs, index) => leaderCrash(atMs, index));
    return withRestore({ ...scenario, faults }, 8_000, 25_000);
  },
  plant: () => replaceMethod(MetadataFloors, "raiseTo", () => () => {}),
};

/** A fault that pauses one follower until after the snapshot. */
const FOLLOWER_PAUSE: Fault = {
  atMs: 5_000,
  kind: "pause",
  target: "follower",
  node: 0,
  durationMs: 20_000,
  a: 0,
  b: 0,
};

/**
 * With this bug, a replica that lagged behind at the time of the snapshot may become leader after a
 * restore.
 */
export const RESTORED_ISR_IGNORED: PlantedBug = {
  name: "isr-ignored-in-a-restore",
  what: "every replica of a restored partition counts as in sync",
  invariants: [1, 2, 9, 15],
  within: 10,
  focus: (scenario) => withRestore({ ...scenario, faults: [FOLLOWER_PAUSE] }, 20_000, 22_000),
  plant: () =>
    replaceMethod(MetadataFloors, "restore", (original) => {
      return function* restore(this: unknown, image: MetadataImage): Generator<MetadataRecord> {
        for (const record of original.call(this, image as never) as Iterable<MetadataRecord>) {
          if (record.kind !== "PartitionRecord") yield record;
          else {
            const { replicas, isr } = record.value;
            const members = isr.length > 0 ? { isr: replicas } : { eligibleLeaderReplicas: replicas };
            yield { ...record, value: { ...record.value, ...members } };
          }
        }
      };
    }),
};
