import { PeerLink, type PeerLinkOptions } from "../../core/client/peer-link.ts";
import type { WrongPeer } from "../../core/ports/index.ts";
import { ElectionStore } from "../../core/raft/election/election-store.ts";
import { Quorum } from "../../core/raft/quorum.ts";
import { CallerCheck } from "../../core/raft/voters/caller-check.ts";
import { scenarioFromSeed } from "../swarm.ts";
import { combineRemovals, type PlantedBug, replaceMethod } from "./plant.ts";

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

/** With this bug, two nodes that swap their addresses get each other's votes and heartbeats. Ordinary seeds find it. */
export const PEER_NOT_IDENTIFIED: PlantedBug = {
  name: "peer-not-identified",
  what: "a node takes whoever responds at a controller's address for that controller",
  invariants: [70],
  within: 20,
  focus: ({ seed }) => scenarioFromSeed(seed),
  plant: () =>
    combineRemovals([
      replaceMethod(Quorum, "isAddressee", () => () => true),
      replaceMethod(PeerLink, "onIdentified", (original) => {
        return function onIdentified(this: { options: PeerLinkOptions }, wrong: WrongPeer | null): void {
          original.call(this, (this.options.incarnationId === undefined ? null : wrong) as never);
        };
      }),
    ]),
};

/** With this bug, the first controller of a grown quorum leads alone again on an outdated disk. Ordinary seeds find it. */
export const OWN_VOTERS_TRUSTED: PlantedBug = {
  name: "own-voters-trusted",
  what: "a node whose files may be outdated ignores what other nodes report about the voters",
  invariants: [5, 6, 26, 31],
  within: 20,
  focus: ({ seed }) => scenarioFromSeed(seed),
  plant: () =>
    combineRemovals(
      ["admits", "admitsView", "admitsPresumed"].map((name) => replaceMethod(CallerCheck, name, () => () => true)),
    ),
};
