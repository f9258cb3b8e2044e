import { GroupOffsets } from "../../core/groups/offsets/group-offsets.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import { StampCheck } from "../../core/server/front/stamp-check.ts";
import { Log } from "../../core/storage/log.ts";
import { ProducerState } from "../../core/storage/producers/producer-state.ts";
import type { Ending } from "../../core/transactions/ending.ts";
import { MarkerSender } from "../../core/transactions/marker-sender.ts";
import type { Outcome } from "../../core/transactions/rules.ts";
import type { Transaction } from "../../core/transactions/transaction.ts";
import { TransactionCoordinator } from "../../core/transactions/transaction-coordinator.ts";
import { TransactionShard } from "../../core/transactions/transaction-shard.ts";
import { withContestedTransactions, withFailingCoordinators, withLateRequests } from "./contest-transactions.ts";
import { type PlantedBug, replaceMethod } from "./plant.ts";

/**
 * With this bug, a transaction stays open on a partition forever. Apache Kafka 4.3.1 has this bug.
 */
export const NO_LEADER_TAKEN_FOR_DELETED: PlantedBug = {
  name: "no-leader-taken-for-deleted",
  what: "a partition without a leader counts as if it had the transaction's marker",
  invariants: [17, 18, 19, 20, 31],
  within: 10,
  focus: withFailingCoordinators,
  plant: () =>
    replaceMethod(MarkerSender, "delay", () => {
      return function delay(wanted: { ending: Ending; topic: string; partition: number }): void {
        wanted.ending.onMarked(wanted.topic, wanted.partition);
      };
    }),
};

export const ABORTED_OFFSETS_APPLIED: PlantedBug = {
  name: "aborted-positions-count",
  what: "offsets in a transaction take effect even if it is aborted",
  invariants: [21, 24],
  within: 5,
  plant: () =>
    replaceMethod(GroupOffsets, "replayEndTransaction", (original) => {
      return function replayEndTransaction(this: unknown, producerId: number): unknown {
        return original.call(this, producerId as never, true as never);
      };
    }),
};

export const ABORTED_NOT_REPORTED: PlantedBug = {
  name: "aborted-not-told",
  what: "read_committed consumers do not learn which transactions were aborted",
  invariants: [19],
  within: 5,
  plant: () =>
    replaceMethod(Log, "abortedTransactions", () => {
      return function abortedTransactions(): readonly unknown[] {
        return [];
      };
    }),
};

/** Apache Kafka 4.3.1 has this bug. */
export const LATE_MARKER_APPLIED: PlantedBug = {
  name: "late-marker-applied",
  what: "a marker that its coordinator has given up on ends the producer's next transaction",
  invariants: [17, 18, 19, 21],
  within: 10,
  focus: withLateRequests,
  plant: () => replaceMethod(StampCheck, "admit", () => () => true),
};

interface EndRequest {
  readonly producerId: number;
  readonly producerEpoch: number;
}

/** With this bug, a fenced producer can end a transaction that its successor started. */
export const LATE_END_NOT_FENCED: PlantedBug = {
  name: "late-end-not-fenced",
  what: "a fenced producer can still end the open transaction",
  // Invariant 10 breaks if both producers get the same epoch, and one's batch is taken for the other's retry.
  invariants: [16, 17, 19, 31, 10],
  within: 20,
  focus: withContestedTransactions,
  plant: () =>
    replaceMethod(TransactionCoordinator, "endTransaction", (original) => {
      return function endTransaction(
        this: TransactionCoordinator,
        id: string,
        request: EndRequest,
        reply: unknown,
      ): unknown {
        const shard = this.shardOf(id);
        const fields = typeof shard === "number" ? undefined : shard.transactions.get(id)?.fields;
        const { producerId, producerEpoch } = fields?.state === "Ongoing" ? fields : request;
        return original.call(this, id as never, { ...request, producerId, producerEpoch } as never, reply as never);
      };
    }),
};

/**
 * With this bug, a new coordinator acts on all records in its log, although the last ones may be
 * uncommitted and can still be lost. The next coordinator can then make a different decision.
 */
export const MARKERS_BEFORE_DECISION: PlantedBug = {
  name: "markers-before-decision",
  what: "a new coordinator sends the markers of an uncommitted decision",
  invariants: [18, 19],
  within: 10,
  focus: withFailingCoordinators,
  plant: () =>
    replaceMethod(TransactionShard, "endWhenCommitted", () => {
      return function endWhenCommitted(this: { end(transaction: Transaction): void }, transaction: Transaction): void {
        this.end(transaction);
      };
    }),
};

/**
 * With this bug, the producer does not notice that its transaction was aborted. Its next writes
 * open another transaction, which contains only the remaining records.
 */
export const TIMEOUT_KEEPS_EPOCH: PlantedBug = {
  name: "timeout-keeps-epoch",
  what: "a transaction that timed out is aborted without a new producer epoch",
  invariants: [16, 17, 18, 19],
  within: 20,
  focus: withContestedTransactions,
  plant: () =>
    replaceMethod(TransactionShard, "decide", (original) => {
      return function decide(this: unknown, id: string, outcome: Outcome): unknown {
        const { next, producerId, errorCode } = outcome;
        const isFenced = next?.state === "PrepareAbort" && producerId < 0 && errorCode !== ErrorCode.NONE;
        const kept = isFenced ? { ...outcome, next: { ...next, producerEpoch: next.producerEpoch - 1 } } : outcome;
        return original.call(this, id as never, kept as never);
      };
    }),
};

/**
 * This bug is harmful because a producer continues as soon as it receives the EndTxn response. The
 * markers of that transaction are written later, when the next transaction may already have
 * started.
 */
export const MARKER_DROPS_NEXT_GUARD: PlantedBug = {
  name: "marker-drops-next-guard",
  what: "the marker of a transaction undoes the verification of the next one",
  invariants: [31],
  within: 2000,
  isRare: true,
  plant: () =>
    replaceMethod(ProducerState, "dropGuard", () => {
      return function dropGuard(this: { guards: Map<number, unknown> }, producerId: number): void {
        this.guards.delete(producerId);
      };
    }),
};
