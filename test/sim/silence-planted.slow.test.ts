import assert from "node:assert/strict";
import { test } from "node:test";
import { StallDetector } from "../../src/core/client/liveness-probe.ts";
import { ControllerState } from "../../src/core/metadata/controller/state.ts";
import { AwakeClock } from "../../src/core/raft/awake-clock.ts";
import { MajorityGate } from "../../src/core/raft/majority-gate.ts";
import { EpochElection } from "../../src/core/raft/states/epoch-election.ts";
import { FollowerContacts } from "../../src/core/replication/follower-contacts.ts";
import { Partition } from "../../src/core/replication/partition.ts";
import { combineRemovals, replaceMethod } from "../../src/sim/planted/plant.ts";
import {
  completesWhenFollowerIsFenced,
  distrustsIsolatedController,
  doesNotFenceProducers,
  keepsDeafBrokerFenced,
  redirectsProducers,
  replacesSilentQuorumLeader,
  toleratesCommonStall,
} from "./silence-stories.ts";

/** Replaces a property of `FollowerContacts` with a fixed value. */
function replaceContact(name: "isIsolated" | "silentBrokers", value: unknown): () => void {
  const original = Object.getOwnPropertyDescriptor(FollowerContacts.prototype, name) as PropertyDescriptor;
  Object.defineProperty(FollowerContacts.prototype, name, { configurable: true, get: () => value });
  return () => Object.defineProperty(FollowerContacts.prototype, name, original);
}

/** Keeps leaders from noticing that they lost contact with the controllers. */
const neverIsolated = (): (() => void) => replaceContact("isIsolated", false);

/**
 * Bugs that violate no invariant, but delay clients or disturb healthy brokers. Each bug is paired
 * with a scenario that fails if the bug is planted.
 */
const BUGS: Readonly<Record<string, readonly [plant: () => () => void, story: () => void]>> = {
  "a controller counts its own stall as silence of others": [
    () =>
      combineRemovals([
        replaceMethod(StallDetector, "hasStalled", () => () => false),
        replaceMethod(AwakeClock, "nowMs", () => {
          return function nowMs(this: { ports: { clock: { monotonicMs(): number } } }): number {
            return this.ports.clock.monotonicMs();
          };
        }),
      ]),
    toleratesCommonStall,
  ],
  "a heartbeat unfences a broker that has not read its own fencing": [
    () =>
      combineRemovals([
        replaceMethod(ControllerState, "replay", (original) => {
          return function replay(this: ControllerState, ...args: never[]): void {
            original.apply(this, args);
            this.fencingOffsets.clear();
          };
        }),
        // Disable reports about silent brokers, because they would keep the broker fenced even with
        // this bug.
        replaceContact("silentBrokers", []),
      ]),
    keepsDeafBrokerFenced,
  ],
  "a silent leader is counted as a possible vote": [
    () => replaceMethod(EpochElection, "markUnreachable", () => () => {}),
    replacesSilentQuorumLeader,
  ],
  "an isolated leader validates sequences before it is in contact with a controller again": [
    neverIsolated,
    redirectsProducers,
  ],
  "an isolated coordinator fences producers before it is in contact with a controller again": [
    neverIsolated,
    doesNotFenceProducers,
  ],
  "an isolated controller keeps responding to its brokers": [
    () => replaceMethod(MajorityGate, "isOpen", () => () => true),
    distrustsIsolatedController,
  ],
  "the high watermark is not updated after a fencing": [
    () => replaceMethod(Partition, "onBrokersChanged", () => () => {}),
    completesWhenFollowerIsFenced,
  ],
};

for (const [name, [plant, story]] of Object.entries(BUGS)) {
  test(`a planted bug is found: ${name}`, () => {
    const remove = plant();
    try {
      assert.throws(story, assert.AssertionError);
    } finally {
      remove();
    }
  });
}
