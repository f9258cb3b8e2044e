import { CompactedCopy } from "../../core/replication/fetcher/compacted-copy.ts";
import { Partition } from "../../core/replication/partition.ts";
import { CleanedTransactions } from "../../core/storage/compaction/cleaned-transactions.ts";
import { ALL_RELEASED, NOTHING_RELEASED } from "../../core/storage/compaction/tombstone-waits.ts";
import { LEDGER } from "../workload/ledger.ts";
import { again, fault } from "./focus.ts";
import { combineRemovals, type PlantedBug, replaceMethod } from "./plant.ts";

/** With this bug, a key loses its committed value to one that was never committed. */
export const ABORTED_RECORD_REPLACES: PlantedBug = {
  name: "aborted-record-replaces-committed",
  what: "compaction takes an aborted record for the latest one of its key",
  invariants: [63, 30],
  within: 2,
  focus: again(8000, (atMs) => [fault(atMs, "crash")], {
    transactions: { partitions: 1, timeoutMs: 5000, producers: [{ name: "x0", isV2: true }], takeovers: [] },
    compaction: { topics: [LEDGER], policy: "compact", deleteRetentionMs: 5000, minLagMs: 0 },
  }),
  plant: () =>
    replaceMethod(CleanedTransactions, "onBatch", (original) => {
      return function onBatch(this: unknown, ...args: never[]): unknown {
        const isCollectingKeys = args[3] === null;
        return original.apply(this, args) && !isCollectingKeys;
      };
    }),
};

/** With this bug, a copy has a deleted record from one leader, and lacks the tombstone that the next had removed. */
export const REPLICAS_FORGET_ALONE: PlantedBug = {
  name: "replicas-forget-alone",
  what: "a replica removes tombstones whenever the ISR is full, and a copy continues with any leader",
  invariants: [63, 30],
  within: 10,
  focus: again(
    20_000,
    (atMs) => [
      fault(atMs + 14_000, "wipe", { target: "follower", durationMs: 100 }),
      ...[15_000, 16_500].map((afterMs) => fault(atMs + afterMs, "crash")),
    ],
    {
      fetchBytes: 1,
      network: { latencyMinUs: 3000, latencySpreadUs: 1000, splitOneOf: 0, spikeOneOf: 0, spikeUs: 0 },
      compaction: {
        topics: ["t0"],
        policy: "compact",
        deleteRetentionMs: 1000,
        minLagMs: 0,
        paces: ["lazy", "eager", "lazy"],
      },
    },
  ),
  plant: () =>
    combineRemovals([
      replaceMethod(Partition, "tombstoneAgreement", () => {
        return function tombstoneAgreement(this: Partition): unknown {
          return this.isr.length < this.image.replicas.length ? NOTHING_RELEASED : ALL_RELEASED;
        };
      }),
      replaceMethod(CompactedCopy, "fits", (original) => {
        return function fits(this: unknown, log: never, _leaderEpoch: never, data: never): unknown {
          return original.call(this, log, 0 as never, data);
        };
      }),
    ]),
};
