import { FetchedPartitions } from "../../core/replication/fetcher/fetched-partitions.ts";
import type { PartitionFetchState } from "../../core/replication/fetcher/partition-fetch-state.ts";
import { ReplicaFetcher } from "../../core/replication/fetcher/replica-fetcher.ts";
import { AppendPart } from "../../core/replication/operations/append-operation.ts";
import { FetchOperation } from "../../core/replication/operations/fetch-operation.ts";
import { FetchPart } from "../../core/replication/operations/fetch-part.ts";
import { Partition } from "../../core/replication/partition.ts";
import { type EpochEndOffset, LeaderEpochs } from "../../core/storage/leader-epochs.ts";
import type { Log } from "../../core/storage/log.ts";
import { PLACE_NAMES } from "../injected-errors.ts";
import { again, fault, isolatedLeaders } from "./focus.ts";
import { combineRemovals, type PlantedBug, replaceMethod } from "./plant.ts";

/**
 * With this bug, a producer with acks=all gets its response as soon as the leader has appended the
 * records, as with acks=1.
 */
export const ACK_BEFORE_HIGH_WATERMARK: PlantedBug = {
  name: "ack-before-high-watermark",
  what: "acks=all does not wait for the high watermark",
  invariants: [1],
  within: 1,
  plant: () => replaceMethod(AppendPart, "waitIn", () => function doNotWait(): void {}),
};

/**
 * This bug reintroduces the behaviour before KIP-101: when the leader changes, followers truncate
 * to their high watermark.
 */
export const TRUNCATE_TO_HIGH_WATERMARK: PlantedBug = {
  name: "truncate-to-high-watermark",
  what: "a follower of a new leader truncates its log to its own high watermark",
  invariants: [1, 5, 9],
  within: 10,
  plant: () =>
    replaceMethod(Partition, "update", (original) => {
      return function update(this: Partition, ...args: never[]): unknown {
        const epoch = this.leaderEpoch;
        const result = original.apply(this, args);
        const { log } = this;
        if (log !== null && this.leaderEpoch !== epoch && !this.isLeader) log.truncateTo(log.highWatermark, "diverged");
        return result;
      };
    }),
};

/**
 * With this bug, the leader accepts fetches with any leader epoch, and does not check whether the
 * follower's log diverges.
 */
export const EPOCH_IGNORED_IN_FETCH: PlantedBug = {
  name: "leader-epoch-ignored-in-fetch",
  what: "a leader ignores the epochs in followers' fetches",
  // Invariant 10 breaks when a follower with a diverging log learns the leader's high watermark
  // before it truncates.
  invariants: [3, 5, 10],
  within: 2,
  focus: isolatedLeaders,
  plant: () =>
    replaceMethod(FetchOperation, "begin", (original) => {
      return function begin(this: FetchOperation, ...args: never[]): unknown {
        for (const part of this.parts) {
          part.currentLeaderEpoch = -1;
          part.lastFetchedEpoch = -1;
        }
        return original.apply(this, args);
      };
    }),
};

/**
 * This bug is harmful because a new leader's high watermark may lag behind the committed records,
 * whereas the start offset of its epoch does not.
 */
export const EXPANSION_BEFORE_EPOCH_START: PlantedBug = {
  name: "isr-expansion-before-epoch-start",
  what: "a follower enters the ISR at the leader's high watermark, before it has reached the start of the leader's epoch",
  invariants: [2, 11],
  within: 20,
  // A follower with a slow disk is a few batches behind when the leader fails.
  focus: again(
    5000,
    (atMs, index) => [
      fault(atMs, "slow-disk", { target: "follower", durationMs: 3000, a: 24 }),
      fault(atMs, "crash", { target: "follower", a: 24, durationMs: 100 }),
      fault(atMs + 100 + index * 20, "crash", { durationMs: 3000 }),
    ],
    {
      batchesPerSecond: 40,
      producers: 3,
      inFlight: 5,
      fetchBytes: 200,
      ackAfter: "fsync",
      setsTimeouts: false,
      disk: { readUs: 100, writeUs: 500, syncUs: 5000 },
    },
  ),
  plant: () =>
    replaceMethod(Partition, "startLeading", (original) => {
      return function startLeading(this: Partition, log: Log): unknown {
        const result = original.call(this, log as never);
        this.epochStartOffset = 0;
        return result;
      };
    }),
};

/**
 * This bug is harmful because the controller may have added the follower to the ISR before the
 * leader receives the response.
 */
export const PENDING_ISR_IGNORED: PlantedBug = {
  name: "high-watermark-ignores-pending-isr",
  what: "the high watermark moves past a follower whose entry into the ISR is pending",
  invariants: [8, 13],
  within: 10,
  plant: () =>
    combineRemovals([
      replaceMethod(Partition, "markMaximalIsr", () => {
        return function markMaximalIsr(this: Partition): void {
          for (const replica of this.replicas) replica.inMaximalIsr = this.isr.includes(replica.brokerId);
        };
      }),
      replaceMethod(
        Partition,
        "isJoining",
        () =>
          function isJoining(): boolean {
            return false;
          },
      ),
    ]),
};

/**
 * With this bug, the leader ignores a lagging follower as soon as it proposes an ISR without that
 * follower. But the controller may still elect the follower until it accepts the proposal.
 */
export const ISR_SHRUNK_WITHOUT_CONTROLLER: PlantedBug = {
  name: "isr-shrunk-before-the-controller-agrees",
  what: "a leader drops a follower from the ISR before the controller has committed the change",
  // Invariant 2 breaks if the controller has already elected another leader, whose ISR still
  // contains the follower.
  invariants: [8, 1, 2],
  within: 2,
  focus: isolatedLeaders,
  plant: () =>
    replaceMethod(Partition, "propose", (original) => {
      return function propose(this: Partition, isr: readonly number[], _maximal: unknown, cause: string): unknown {
        return original.call(this, isr as never, isr as never, cause as never);
      };
    }),
};

/**
 * If a leader's log contains no records of the follower's last epoch, the leader returns the end
 * offset of the latest earlier epoch. With this bug, the leader does not report that earlier epoch,
 * a gap that KIP-101 left and KIP-279 closed.
 */
export const LARGEST_EPOCH_NOT_REPORTED: PlantedBug = {
  name: "kip-101-without-kip-279",
  what: "a leader that lacks the follower's epoch responds as if it had that epoch",
  invariants: [5, 3, 10],
  within: 1000,
  isRare: true,
  plant: () => {
    // Plant the bug only for partitions, because the metadata quorum uses the same method.
    let isOfPartition = false;
    return combineRemovals([
      replaceMethod(FetchOperation, "readNextParts", (original) => {
        return function readNextParts(this: unknown): unknown {
          isOfPartition = true;
          try {
            return original.call(this);
          } finally {
            isOfPartition = false;
          }
        };
      }),
      replaceMethod(LeaderEpochs, "endOffsetFor", (original) => {
        return function endOffsetFor(this: LeaderEpochs, epoch: number, logEnd: number): EpochEndOffset {
          const result = original.call(this, epoch as never, logEnd as never) as EpochEndOffset;
          return isOfPartition && result.epoch >= 0 ? { epoch, endOffset: result.endOffset } : result;
        };
      }),
    ]);
  },
};

/**
 * With this bug, a follower sends its next fetch before its records are fsynced, although the
 * leader treats all records below the fetch offset as durable.
 */
export const REPORT_BEYOND_FLUSH: PlantedBug = {
  name: "report-beyond-the-flush-point",
  what: "a follower reports what it has written as if it were fsynced",
  invariants: [13],
  within: 5,
  plant: () => replaceMethod(ReplicaFetcher, "startWriting", () => function doNotWait(this: unknown): void {}),
};

/** With this bug, a notice about a follower's first sync also counts for the records that it has fetched since. */
export const NOTICE_COUNTS_ALL_FETCHED: PlantedBug = {
  name: "notice-counts-all-fetched-records",
  what: "a leader takes a follower's notice to mean that all it has fetched is durable",
  invariants: [13],
  within: 5,
  focus: (scenario) => ({ ...scenario, ackAfter: "fsync", hasJournalFaults: true, batchesPerSecond: 60 }),
  plant: () =>
    replaceMethod(FetchPart, "onDurable", (original) => {
      return function onDurable(this: FetchPart, _durableOffset: number, follower: never): unknown {
        return original.call(this, this.fetchOffset as never, follower);
      };
    }),
};

/**
 * This bug is harmful because a follower that has not truncated yet may have diverging records
 * below the leader's high watermark.
 */
export const WATERMARK_BEFORE_TRUNCATION: PlantedBug = {
  name: "high-watermark-before-truncation",
  what: "a follower adopts the leader's high watermark before it truncates diverging records",
  invariants: [10],
  within: 2,
  focus: isolatedLeaders,
  plant: () =>
    replaceMethod(FetchedPartitions, "onPartition", (original) => {
      return function onPartition(
        this: unknown,
        followed: PartitionFetchState,
        data: { highWatermark: number },
      ): unknown {
        if (followed.partition.log !== null) followed.partition.followHighWatermark(data.highWatermark);
        return original.call(this, followed as never, data as never);
      };
    }),
};

/** With this bug, a leader goes on committing with whatever state the error has left. */
export const COMMIT_ERROR_CONTAINED: PlantedBug = {
  name: "commit-error-contained",
  what: "an error while the high watermark advances ends only the follower's request",
  invariants: [65],
  within: 1,
  focus: again(3000, (atMs) => [fault(atMs, "throw", { durationMs: 3000, a: PLACE_NAMES.indexOf("commit") })]),
  plant: () => replaceMethod(Partition, "broken", () => (error: unknown) => error),
};
