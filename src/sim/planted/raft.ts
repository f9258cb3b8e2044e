import { ElectionStore } from "../../core/raft/election/election-store.js";
import { type PlantedBug, replaceMethod } from "./plant.js";

/**
 * With this bug, a vote is sent before it is on disk. After a power loss, the voter may vote again
 * in the same epoch.
 */
export const VOTE_BEFORE_FSYNC: PlantedBug = {
  name: "vote-before-fsync",
  what: "a voter responds before quorum-state is durable",
  invariants: [25],
  within: 5,
  plant: () =>
    replaceMethod(ElectionStore, "whenDurable", () => {
      return function whenDurable(this: unknown, release: () => void): void {
        release();
      };
    }),
};
