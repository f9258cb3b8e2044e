import assert from "node:assert/strict";
import { test } from "node:test";
import { ErrorCode } from "../protocol/errors.ts";
import { TransactionLab } from "./testing/transaction-lab.ts";

test("a commit writes one marker to each partition before the next transaction may start", () => {
  const lab = new TransactionLab();
  assert.equal(lab.init().value, "1000/0");
  assert.equal(lab.add("1000/0", { orders: [0, 2] }).value, "NONE");
  assert.equal(lab.state, "Ongoing 1000/0");
  assert.equal(lab.end("1000/0", "commit").value, "NONE");
  assert.deepEqual(lab.markers, ["commit 1000/0 orders-0 by 1", "commit 1000/0 orders-2 by 1"]);
  assert.equal(lab.state, "CompleteCommit 1000/0");
  assert.equal(lab.add("1000/0", { payments: [0] }).value, "NONE");
  assert.equal(lab.end("1000/0", "abort").value, "NONE");
  assert.equal(lab.markers[2], "abort 1000/0 payments-0 by 1");
});

test("with KIP-890, each transaction has its own epoch, and its markers fence the previous epoch", () => {
  const lab = new TransactionLab();
  lab.init();
  lab.add("1000/0", { orders: [0] }, true);
  assert.equal(lab.end("1000/0", "commit", true).value, "1000/1");
  assert.deepEqual(lab.markers, ["commit 1000/1 orders-0 by 1"]);
  assert.equal(lab.add("1000/0", { orders: [0] }, true).value, "PRODUCER_FENCED");
  assert.equal(lab.add("1000/1", { orders: [0] }, true).value, "NONE");
});

/**
 * Expected EndTxn responses by state. Each state has three (commit, abort) pairs: versions 0–4 with
 * the current epoch, version 5 with the current epoch, and version 5 with the previous epoch.
 */
const END_TXN = {
  Ongoing: [
    ["NONE", "NONE"],
    ["1000/6", "1000/6"],
    ["PRODUCER_FENCED", "PRODUCER_FENCED"],
  ],
  Empty: [
    ["INVALID_TXN_STATE", "INVALID_TXN_STATE"],
    ["INVALID_TXN_STATE", "1000/6"],
    ["PRODUCER_FENCED", "PRODUCER_FENCED"],
  ],
  CompleteCommit: [
    ["NONE", "INVALID_TXN_STATE"],
    ["INVALID_TXN_STATE", "1000/6"],
    ["1000/5", "INVALID_TXN_STATE"],
  ],
  CompleteAbort: [
    ["INVALID_TXN_STATE", "NONE"],
    ["INVALID_TXN_STATE", "1000/6"],
    ["INVALID_TXN_STATE", "1000/5"],
  ],
} as const;

for (const [state, responses] of Object.entries(END_TXN)) {
  test(`EndTxn in state ${state} has the same result as in Apache Kafka`, () => {
    for (const [column, [isV2, epoch]] of (
      [
        [false, 5],
        [true, 5],
        [true, 4],
      ] as const
    ).entries()) {
      for (const [row, outcome] of (["commit", "abort"] as const).entries()) {
        const lab = new TransactionLab();
        for (let i = 0; i <= 5; i++) lab.init();
        if (state !== "Empty") lab.add("1000/5", { orders: [0] });
        if (state === "CompleteCommit") lab.end("1000/5", "commit");
        if (state === "CompleteAbort") lab.end("1000/5", "abort");
        assert.equal(lab.state, `${state} 1000/5`);
        assert.equal(lab.end(`1000/${epoch}`, outcome, isV2).value, responses[column][row], `${column} ${outcome}`);
      }
    }
  });
}

test("a new producer aborts its predecessor's open transaction and gets a higher epoch", () => {
  const lab = new TransactionLab();
  lab.init();
  lab.add("1000/0", { orders: [1] });
  assert.equal(lab.init().value, "1000/2");
  assert.deepEqual(lab.markers, ["abort 1000/1 orders-1 by 1"]);
  assert.equal(lab.end("1000/0", "commit").value, "PRODUCER_FENCED");
  assert.equal(lab.add("1000/0", { orders: [1] }).value, "PRODUCER_FENCED");
});

test("a fenced producer cannot abort its successor's transaction with InitProducerId", () => {
  const lab = new TransactionLab();
  lab.init();
  lab.init();
  lab.add("1000/1", { orders: [0] });
  assert.equal(lab.init({ producerId: 1000, epoch: 0 }).value, "PRODUCER_FENCED");
  assert.equal(lab.state, "Ongoing 1000/1");
});

test("a retried InitProducerId bumps the epoch only once, and is fenced if the coordinator has failed over", () => {
  const lab = new TransactionLab();
  lab.init();
  assert.equal(lab.init({ producerId: 1000, epoch: 0 }).value, "1000/1");
  assert.equal(lab.init({ producerId: 1000, epoch: 0 }).value, "1000/1");
  assert.equal(lab.init({ producerId: 999, epoch: 0 }).value, "PRODUCER_FENCED");
  lab.moveCoordinator();
  assert.equal(lab.init({ producerId: 1000, epoch: 0 }).value, "PRODUCER_FENCED");
  assert.equal(lab.init({ producerId: 1000, epoch: 1 }).value, "1000/2");
});

test("invalid transaction timeouts and unknown producer ids are rejected", () => {
  const lab = new TransactionLab();
  assert.equal(lab.init({ timeoutMs: 0 }).value, "INVALID_TRANSACTION_TIMEOUT");
  assert.equal(lab.init({ timeoutMs: 900_001 }).value, "INVALID_TRANSACTION_TIMEOUT");
  assert.equal(lab.init({ producerId: 1000 }).value, "INVALID_REQUEST");
  assert.equal(lab.add("1/0", { orders: [0] }).value, "INVALID_PRODUCER_ID_MAPPING");
  assert.equal(lab.end("1/0", "commit").value, "INVALID_PRODUCER_ID_MAPPING");
});

test("a request waits until the previous transaction's markers are written", () => {
  const lab = new TransactionLab();
  lab.init();
  lab.add("1000/0", { orders: [0] });
  lab.markerError = null;
  assert.equal(lab.end("1000/0", "commit").value, "NONE", "the response follows the decision");
  const next = lab.add("1000/0", { orders: [1] });
  assert.equal(next.value, undefined);
  lab.heldResponses.pop()?.();
  lab.logs.settle();
  assert.equal(next.value, "NONE");
  assert.equal(lab.state, "Ongoing 1000/0");
});

test("a request that waits too long fails exactly once with CONCURRENT_TRANSACTIONS", () => {
  const lab = new TransactionLab();
  lab.init();
  lab.add("1000/0", { orders: [0] });
  lab.markerError = null;
  lab.end("1000/0", "commit");
  const next = lab.add("1000/0", { orders: [1] });
  lab.logs.advance(1100);
  assert.equal(next.value, "CONCURRENT_TRANSACTIONS");
  next.value = undefined;
  lab.heldResponses.pop()?.();
  lab.logs.settle();
  assert.equal(next.value, undefined);
  assert.equal(lab.state, "CompleteCommit 1000/0");
});

test("no marker is sent before the decision is committed, not even by the next coordinator", () => {
  const lab = new TransactionLab();
  lab.init();
  lab.add("1000/0", { orders: [0] });
  lab.logs.autoCommits = false;
  const ending = lab.end("1000/0", "commit");
  assert.equal(ending.value, undefined);
  assert.deepEqual(lab.markers, []);
  lab.moveCoordinator();
  assert.equal(ending.value, "NOT_COORDINATOR");
  assert.deepEqual(lab.markers, [], "the new coordinator has loaded the decision, but it is not committed");
  lab.logs.autoCommits = true;
  lab.logs.settle();
  assert.deepEqual(lab.markers, ["commit 1000/0 orders-0 by 2"]);
  assert.equal(lab.state, "CompleteCommit 1000/0");
});

test("a partition without a leader gets its marker later, unless its topic is deleted", () => {
  const lab = new TransactionLab();
  lab.init();
  lab.add("1000/0", { orders: [0, 1], payments: [0] });
  lab.setLeaders("orders", [1, -1, 1]);
  lab.setLeaders("payments", []);
  lab.end("1000/0", "commit");
  assert.deepEqual(lab.markers, ["commit 1000/0 orders-0 by 1"]);
  assert.equal(lab.state, "PrepareCommit 1000/0");
  lab.setLeaders("orders", [1, 1, 1]);
  lab.logs.settle();
  assert.deepEqual(lab.markers.slice(1), ["commit 1000/0 orders-1 by 1"]);
  assert.equal(lab.state, "CompleteCommit 1000/0");
});

test("a rejected marker is resent", () => {
  const lab = new TransactionLab();
  lab.init();
  lab.add("1000/0", { orders: [0] });
  lab.markerError = ErrorCode.NOT_LEADER_OR_FOLLOWER;
  lab.end("1000/0", "abort");
  assert.equal(lab.state, "PrepareAbort 1000/0");
  lab.markerError = 0;
  lab.logs.advance(200);
  assert.equal(lab.state, "CompleteAbort 1000/0");
});

test("a fenced marker is not resent until the coordinator's epoch increases", () => {
  const lab = new TransactionLab();
  lab.init();
  lab.add("1000/0", { orders: [0] });
  lab.markerError = null;
  lab.end("1000/0", "commit");
  const waiting = lab.add("1000/0", { orders: [1] });
  assert.equal(waiting.value, undefined);
  lab.markerError = ErrorCode.TRANSACTION_COORDINATOR_FENCED;
  lab.heldResponses.pop()?.();
  lab.logs.settle();
  assert.equal(waiting.value, "CONCURRENT_TRANSACTIONS");
  assert.equal(lab.add("1000/0", { orders: [1] }).value, "CONCURRENT_TRANSACTIONS", "without waiting");
  lab.logs.advance(60_000);
  assert.deepEqual(lab.markers, ["commit 1000/0 orders-0 by 1"]);
  const logged = lab.logs.ports.logger.lines.filter(({ level }) => level === "error");
  assert.deepEqual(
    logged.map(({ fields }) => [fields.transactionalId, fields.topic, fields.partition]),
    [["transfers", "orders", 0]],
  );

  lab.markerError = 0;
  lab.lead();
  lab.setLeaders("orders", [1, 1, 1]);
  lab.logs.settle();
  assert.deepEqual(lab.markers.slice(1), ["commit 1000/0 orders-0 by 2"]);
  assert.equal(lab.state, "CompleteCommit 1000/0");
});

test("a timed-out transaction is aborted, but under transaction.version 2 its producer may continue", () => {
  for (const level of [0, 1, 2]) {
    const lab = new TransactionLab(level);
    lab.init({ timeoutMs: 5_000 });
    lab.add("1000/0", { orders: [0] });
    lab.logs.advance(21_000);
    assert.equal(lab.state, "CompleteAbort 1000/1", `level ${level}`);
    assert.equal(lab.end("1000/0", "commit").value, "PRODUCER_FENCED");
    assert.equal(lab.end("1000/0", "commit", true).value, "INVALID_TXN_STATE");
    assert.equal(lab.end("1000/0", "abort", true).value, "1000/1");
    const again = lab.init({ producerId: 1000, epoch: 0 }).value;
    assert.equal(again, level === 2 ? "1000/1" : "PRODUCER_FENCED", `level ${level}`);
  }
});

test("an unused transactional id expires", () => {
  const lab = new TransactionLab();
  lab.init();
  lab.logs.ports.clock.wall += 604_800_000;
  lab.logs.advance(3_600_100);
  assert.equal(lab.state, "none");
  assert.equal(lab.add("1000/0", { orders: [0] }).value, "INVALID_PRODUCER_ID_MAPPING");
});

test("a producer that exhausts its epochs gets a new id, with or without KIP-890", () => {
  for (const isV2 of [false, true]) {
    const lab = new TransactionLab();
    lab.setEpoch(32766);
    lab.add("1000/32766", { orders: [0] }, isV2);
    if (isV2) {
      assert.equal(lab.end("1000/32766", "commit", true).value, "1001/0");
      assert.deepEqual(lab.markers, ["commit 1000/32767 orders-0 by 1"]);
      assert.equal(lab.end("1000/32766", "commit", true).value, "1001/0", "the response was lost");
    } else {
      assert.equal(lab.end("1000/32766", "commit").value, "NONE");
      assert.equal(lab.init({ producerId: 1000, epoch: 32766 }).value, "1001/0");
      assert.equal(lab.init({ producerId: 1000, epoch: 32766 }).value, "1001/0", "the response was lost");
    }
    assert.equal(lab.init().value, "1001/1");
  }
});

test("if a transaction times out in the last epoch, the next producer gets a new producer id", () => {
  for (const level of [0, 2]) {
    const lab = new TransactionLab(level);
    lab.setEpoch(32766);
    lab.add("1000/32766", { orders: [0] });
    lab.logs.advance(71_000);
    assert.deepEqual(lab.markers, ["abort 1000/32767 orders-0 by 1"]);
    assert.equal(lab.init().value, level === 2 ? "1001/1" : "1001/0");
  }
});

test("the event feed reports each transaction state change and its cause", () => {
  const lab = new TransactionLab();
  const events: string[] = [];
  lab.events.subscribe({
    onEvent: ({ kind, cause, detail }) => events.push(`${kind} ${detail?.state} ${detail?.partitions}: ${cause}`),
  });
  const takeEvents = (): string[] => events.splice(0);
  lab.init();
  lab.add("1000/0", { orders: [0] });
  lab.add("1000/0", { orders: [2] });
  lab.end("1000/0", "commit");
  assert.deepEqual(takeEvents(), [
    "transaction Empty : a producer starts with this id",
    "transaction Ongoing orders-0: it starts",
    "transaction Ongoing orders-0,orders-2: it writes to more partitions",
    "transaction PrepareCommit orders-0,orders-2: its producer commits",
    "transaction CompleteCommit : all its partitions have their marker",
  ]);
  lab.add("1000/0", { payments: [0] });
  lab.end("1000/0", "abort");
  assert.equal(takeEvents()[1], "transaction PrepareAbort payments-0: its producer aborts");
  lab.add("1000/0", { payments: [0] });
  lab.init();
  assert.equal(takeEvents()[1], "transaction PrepareAbort payments-0: another producer starts with its id");
  lab.add("1000/2", { payments: [0] });
  lab.logs.advance(71_000);
  assert.equal(takeEvents()[1], "transaction PrepareAbort payments-0: it was open for longer than its 60000 ms");
});

test("partitions are verified against the open transaction", () => {
  const lab = new TransactionLab();
  lab.init();
  lab.add("1000/0", { orders: [0] });
  assert.equal(lab.verify("1000/0", "orders", 0).value, "NONE");
  assert.equal(lab.verify("1000/0", "orders", 1).value, "TRANSACTION_ABORTABLE");
  assert.equal(lab.verify("1000/1", "orders", 0).value, "PRODUCER_FENCED");
  assert.equal(lab.verify("1/0", "orders", 0).value, "INVALID_PRODUCER_ID_MAPPING");
});

test("a transaction's state survives failed writes below the minimum ISR and a coordinator failover", () => {
  const lab = new TransactionLab();
  lab.init();
  lab.add("1000/0", { orders: [0] });
  lab.moveCoordinator();
  assert.equal(lab.state, "Ongoing 1000/0");
  lab.logs.appendErrorCode = ErrorCode.NOT_ENOUGH_REPLICAS;
  for (let i = 0; i < 5; i++) assert.equal(lab.init().value, "COORDINATOR_NOT_AVAILABLE");
  lab.logs.appendErrorCode = 0;
  assert.equal(lab.state, "Ongoing 1000/0");
  assert.equal(lab.init().value, "1000/2");
});

test("a KIP-890 transaction can end after transaction.version is lowered to 0, even in the producer's last epoch", () => {
  const lab = new TransactionLab();
  lab.init();
  lab.add("1000/0", { orders: [0] }, true);
  lab.setLevel(0);
  assert.equal(lab.add("1000/0", { orders: [1] }, true).value, "NONE");
  lab.moveCoordinator();
  assert.equal(lab.end("1000/0", "commit", true).value, "1000/1");
  assert.deepEqual(lab.markers, ["commit 1000/1 orders-0 by 2", "commit 1000/1 orders-1 by 2"]);
  lab.setEpoch(32766);
  lab.add("1000/32766", { orders: [0] }, true);
  // Under `transaction.version` 0, log records cannot store the next producer id, so the producer
  // keeps its current id, like older clients.
  assert.equal(lab.end("1000/32766", "commit", true).value, "NONE");
  assert.equal(lab.add("1000/32766", { orders: [0] }, true).value, "NONE");
  assert.equal(lab.end("1000/32766", "abort", true).value, "NONE");
  assert.equal(lab.init({ producerId: 1000, epoch: 32766 }).value, "1001/0");
});

test("with KIP-890, a late EndTxn does not end the next transaction", () => {
  const lab = new TransactionLab();
  lab.init();
  lab.add("1000/0", { orders: [0] }, true);
  assert.equal(lab.end("1000/0", "commit", true).value, "1000/1");
  lab.add("1000/1", { orders: [0] }, true);
  assert.equal(lab.end("1000/0", "commit", true).value, "PRODUCER_FENCED");
  assert.equal(lab.state, "Ongoing 1000/1");
});

test("a new coordinator resends all markers, so that late markers from the old coordinator are fenced", () => {
  const lab = new TransactionLab();
  lab.init();
  lab.add("1000/0", { orders: [0], payments: [0] });
  lab.setLeaders("orders", [-1, 1, 1]);
  lab.end("1000/0", "commit");
  assert.deepEqual(lab.markers, ["commit 1000/0 payments-0 by 1"]);
  lab.moveCoordinator();
  lab.setLeaders("orders", [1, 1, 1]);
  lab.logs.settle();
  assert.deepEqual(lab.markers.slice(1), ["commit 1000/0 payments-0 by 2", "commit 1000/0 orders-0 by 2"]);
  assert.equal(lab.state, "CompleteCommit 1000/0");
});

test("acknowledging a marker sent in an earlier coordinator epoch does not complete the transaction", () => {
  const lab = new TransactionLab();
  lab.init();
  lab.add("1000/0", { orders: [0] });
  lab.markerError = null;
  lab.end("1000/0", "commit");
  lab.loseAndRegainPartition();
  assert.deepEqual(lab.markers, ["commit 1000/0 orders-0 by 1", "commit 1000/0 orders-0 by 2"]);
  const [former, present] = lab.heldResponses;
  former();
  lab.logs.settle();
  assert.equal(lab.state, "PrepareCommit 1000/0");
  present();
  lab.logs.settle();
  assert.equal(lab.state, "CompleteCommit 1000/0");
});

test("a producer can continue as soon as EndTxn returns, even before the transaction is complete", () => {
  for (const epoch of [0, 32766]) {
    const lab = new TransactionLab();
    if (epoch > 0) lab.setEpoch(epoch);
    else lab.init();
    lab.add(`1000/${epoch}`, { orders: [0] }, true);
    lab.markerError = null;
    const producer = lab.end(`1000/${epoch}`, "commit", true).value as string;
    assert.equal(producer, epoch === 0 ? "1000/1" : "1001/0");
    const added = lab.add(producer, { orders: [0] }, true);
    assert.equal(added.value, undefined);
    lab.logs.advance(200);
    assert.equal(added.value, "CONCURRENT_TRANSACTIONS", "this error is retriable");
    const aborted = lab.end(producer, "abort", true);
    lab.logs.autoCommits = false;
    lab.heldResponses.pop()?.();
    lab.logs.settle();
    assert.equal(aborted.value, undefined, "the completion is not committed yet");
    lab.logs.autoCommits = true;
    lab.markerError = 0;
    lab.logs.settle();
    assert.equal(aborted.value, epoch === 0 ? "1000/2" : "1001/1");
  }
});

test("a request to add partitions succeeds only once the change is committed", () => {
  for (const isV2 of [false, true]) {
    const lab = new TransactionLab();
    lab.init();
    lab.logs.autoCommits = false;
    const first = lab.add("1000/0", { orders: [0] }, isV2);
    const again = lab.add("1000/0", { orders: [0] }, isV2);
    const verified = lab.verify("1000/0", "orders", 0);
    assert.deepEqual([first.value, again.value, verified.value], [undefined, undefined, undefined]);
    lab.logs.autoCommits = true;
    lab.logs.settle();
    assert.deepEqual([first.value, again.value, verified.value], ["NONE", "NONE", "NONE"]);
  }
});
