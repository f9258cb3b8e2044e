import assert from "node:assert/strict";
import { test } from "node:test";
import { TRANSACTION_COORDINATOR } from "../../core/metadata/coordinator-types.ts";
import { buildBatch } from "../../core/protocol/records/builder.ts";
import { markerOf } from "../../core/storage/testing/batches.ts";
import { type TransactionState, transactionRecord } from "../../core/transactions/transaction.ts";
import { SIM_CODECS } from "../ports.ts";
import type { ClusterChecker } from "./cluster-checker.ts";
import { MarkerChecker } from "./marker-checker.ts";
import type { LogProbe } from "./probes.ts";
import { Violation } from "./violation.ts";

/**
 * A checker for one transactional id, on a cluster that commits every record as soon as it is
 * appended.
 */
class TransactionHistory {
  private readonly markers: MarkerChecker;
  private offset = 0;

  constructor() {
    const log = { tainted: false, trueHighWatermark: Number.POSITIVE_INFINITY, truth: { find: () => ({ epoch: 0 }) } };
    const cluster = { checkerOf: () => log, checkerNamed: () => log };
    this.markers = new MarkerChecker(cluster as unknown as ClusterChecker);
  }

  decide(state: TransactionState, producerEpoch: number): void {
    const fields = {
      ...{ state, producerId: 9, producerEpoch, previousProducerId: -1, nextProducerId: -1, timeoutMs: 1000 },
      ...{ partitions: new Map([["ledger", new Set([0])]]), startMs: 1, updatedMs: 1, clientVersion: 2 },
    };
    const options = { timestamp: 1, baseOffset: this.offset++, leaderEpoch: 0 };
    this.append(TRANSACTION_COORDINATOR.topic, buildBatch(options, [transactionRecord("id", fields, 2)], SIM_CODECS));
  }

  mark(producerEpoch: number, commit = true): void {
    const marker = markerOf({ producerEpoch, commit });
    // Set the batch's leader epoch, as the partition leader would.
    new DataView(marker.buffer, marker.byteOffset).setInt32(12, 0);
    this.append("ledger", marker);
  }

  private append(topic: string, bytes: Uint8Array): void {
    this.markers.onAppended({ topic, partition: 0, topicId: topic } as LogProbe, bytes);
    this.markers.afterEvent();
  }
}

const breaksInvariant18 = (error: unknown): boolean => error instanceof Violation && error.invariant === 18;

test("a marker without a matching decision breaks invariant 18", () => {
  const history = new TransactionHistory();
  assert.throws(() => history.mark(1), breaksInvariant18);
  history.decide("PrepareCommit", 1);
  history.mark(1);
  assert.throws(() => history.mark(1, false), breaksInvariant18);
});

test("an isolated leader may write a marker long after later transactions are decided", () => {
  const history = new TransactionHistory();
  for (const epoch of [1, 2, 3]) {
    history.decide("PrepareCommit", epoch);
    history.mark(epoch);
    history.decide("CompleteCommit", epoch);
  }
  history.mark(1);
  assert.throws(() => history.mark(4), breaksInvariant18);
});
