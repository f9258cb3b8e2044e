import assert from "node:assert/strict";
import { test } from "node:test";
import { errorName } from "../../protocol/errors.ts";
import type { Log } from "../log.ts";
import { batchOf, markerOf } from "../testing/batches.ts";
import { openLog } from "../testing/opened.ts";
import type { VerificationGuard } from "./verification-guard.ts";

const TIME_MS = 1_700_000_000_000;
const HOUR_MS = 3_600_000;
const PRODUCER = 9;

/** A partition's log to which producer 9 writes transactions. */
class TransactionalLog {
  readonly log: Log;
  private readonly clock: { wall: number };
  private readonly isV2: boolean;

  constructor(isV2: boolean) {
    const { log, ports } = openLog();
    this.log = log;
    this.clock = ports.clock;
    this.isV2 = isV2;
  }

  /**
   * Returns the guard that a batch gets before the verification request is sent to the coordinator.
   */
  createGuard(sequence: number, epoch = 0): VerificationGuard {
    return this.log.producers.guardFor(PRODUCER, epoch, sequence, this.isV2, TIME_MS);
  }

  /**
   * Appends a batch with its guard, as a broker does once the coordinator has verified the
   * transaction. `guard` is null if no verification was requested. Returns the error name.
   */
  write(sequence: number, guard: VerificationGuard | null, epoch = 0): string {
    const batch = batchOf(["x"], {
      producerId: PRODUCER,
      producerEpoch: epoch,
      baseSequence: sequence,
      isTransactional: true,
    });
    return errorName(this.log.appendAsLeader(batch, 0, "client", 12, 0, guard).error);
  }

  mark(options: Parameters<typeof markerOf>[0]): string {
    const marker = markerOf({ producerId: PRODUCER, timestamp: this.clock.wall, ...options });
    return errorName(this.log.appendAsLeader(marker, 0, "coordinator", 12, this.isV2 ? 2 : 0).error);
  }

  /** Advances the clock by `ms` and returns the new time. */
  advance(ms: number): number {
    this.clock.wall += ms;
    return this.clock.wall;
  }

  get isOpen(): boolean {
    return this.log.producers.firstUndecidedOffset >= 0;
  }
}

test("a batch that arrives after its transaction was aborted does not open a new transaction", () => {
  const v1 = new TransactionalLog(false);
  assert.equal(v1.write(0, v1.createGuard(0)), "NONE");
  assert.equal(v1.mark({ commit: false }), "NONE");
  assert.equal(v1.write(1, null), "INVALID_TXN_STATE");
  const v2 = new TransactionalLog(true);
  assert.equal(v2.write(0, v2.createGuard(0)), "NONE");
  assert.equal(v2.mark({ commit: false, producerEpoch: 1 }), "NONE");
  assert.equal(v2.write(1, null), "INVALID_PRODUCER_EPOCH");
  assert.deepEqual([v1.isOpen, v2.isOpen], [false, false]);
});

test("a transaction marker invalidates earlier verifications", () => {
  for (const isV2 of [false, true]) {
    const partition = new TransactionalLog(isV2);
    const guard = partition.createGuard(0);
    // The transaction has ended, although it had no records in this partition.
    assert.equal(partition.mark({ commit: false, producerEpoch: isV2 ? 1 : 0 }), "NONE");
    assert.equal(partition.write(0, guard), isV2 ? "INVALID_PRODUCER_EPOCH" : "INVALID_TXN_STATE");
    assert.equal(partition.isOpen, false);
    const epoch = isV2 ? 1 : 0;
    assert.equal(
      partition.write(0, partition.createGuard(0, epoch), epoch),
      "NONE",
      "the next transaction is accepted",
    );
  }
});

test("a transaction marker does not invalidate the verification of the next transaction", () => {
  const partition = new TransactionalLog(true);
  assert.equal(partition.write(0, partition.createGuard(0)), "NONE");
  // EndTxn returns before the markers are written, so the producer continues immediately with the
  // epoch of the markers.
  const guard = partition.createGuard(0, 1);
  assert.equal(partition.mark({ producerEpoch: 1 }), "NONE");
  assert.equal(partition.write(0, guard, 1), "NONE");
});

test("a batch that overtakes an earlier batch is rejected until the earlier batch arrives", () => {
  for (const isV2 of [false, true]) {
    const partition = new TransactionalLog(isV2);
    // The verification of the first batch failed, because the coordinator did not respond. The
    // verification of the second batch succeeded.
    partition.createGuard(0);
    const guard = partition.createGuard(1);
    assert.equal(partition.write(1, guard), "OUT_OF_ORDER_SEQUENCE_NUMBER");
    assert.equal(partition.write(0, partition.createGuard(0)), "NONE");
    assert.equal(partition.write(1, null), "NONE");
  }
});

test("a repeated or late transaction marker does not end a later transaction", () => {
  const partition = new TransactionalLog(true);
  partition.write(0, partition.createGuard(0));
  assert.equal(partition.mark({ producerEpoch: 1 }), "NONE");
  assert.equal(partition.mark({ producerEpoch: 1 }), "NONE", "the response was lost");
  assert.equal(partition.mark({ producerEpoch: 1, coordinatorEpoch: 2 }), "NONE", "another coordinator took over");
  partition.write(0, partition.createGuard(0, 1), 1);
  assert.equal(partition.mark({ producerEpoch: 1, coordinatorEpoch: 2 }), "INVALID_PRODUCER_EPOCH");
  assert.ok(partition.isOpen);
  assert.equal(partition.mark({ producerEpoch: 2, coordinatorEpoch: 1 }), "TRANSACTION_COORDINATOR_FENCED");
});

function clockAt(nowMs: number) {
  return { wallMs: () => nowMs, clusterTimeOf: (timestamp: number) => timestamp };
}

test("a recent marker keeps a producer with old records from expiring, so that an old coordinator stays fenced", () => {
  const partition = new TransactionalLog(false);
  partition.write(0, partition.createGuard(0));
  const endedMs = partition.advance(30 * HOUR_MS);
  assert.equal(partition.mark({ commit: false, coordinatorEpoch: 5 }), "NONE");
  partition.log.producers.removeExpired(clockAt(endedMs + HOUR_MS), 24 * HOUR_MS);
  assert.equal(partition.mark({ coordinatorEpoch: 4 }), "TRANSACTION_COORDINATOR_FENCED");
  partition.log.producers.removeExpired(clockAt(endedMs + 24 * HOUR_MS), 24 * HOUR_MS);
  assert.equal(partition.log.producers.size, 0);
});
