import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../src/core/protocol/apis.ts";
import { ErrorCode } from "../../src/core/protocol/errors.ts";
import { startCluster } from "./silence-stories.ts";
import type { StoryCluster } from "./story/cluster.ts";
import { addPartition } from "./story/transactions.ts";

/**
 * Sends transactional batches to a leader that must verify them with a coordinator on another
 * broker.
 */
class Transfers {
  readonly leader: number;
  readonly coordinator: number;
  private readonly cluster: StoryCluster;
  private readonly id: string;
  private readonly producer: { readonly producerId: number; readonly producerEpoch: number };

  constructor(cluster: StoryCluster) {
    this.cluster = cluster;
    this.leader = cluster.leaderOf("orders");
    const ids = Array.from({ length: 9 }, (_, i) => `transfers-${i}`);
    const find = () => cluster.request(1, Apis.FindCoordinator, 4, { keyType: 1, coordinatorKeys: ids }).coordinators;
    cluster.until(() => find().every(({ errorCode }) => errorCode === 0), 5000, "there are coordinators");
    const remote = find().find(({ nodeId }) => nodeId !== this.leader);
    assert.ok(remote !== undefined);
    this.id = remote.key;
    this.coordinator = remote.nodeId;
    const request = { transactionalId: this.id, transactionTimeoutMs: 60_000, producerId: -1, producerEpoch: -1 };
    const begin = () => cluster.request(this.coordinator, Apis.InitProducerId, 4, request);
    let response = begin();
    cluster.until(() => (response = begin()).errorCode === 0, 5000, "the producer begins");
    this.producer = response;
  }

  addPartition(): void {
    const producer = { ...this.producer, transactionalId: this.id };
    assert.equal(addPartition(this.cluster, this.coordinator, producer, "orders"), 0);
  }

  /**
   * Sends each batch in its own request without waiting for responses, and then calls `meanwhile`.
   * Returns the names of the batches' error codes, in order.
   */
  send(sequences: readonly number[], meanwhile = () => {}): string[] {
    const errors: string[] = [];
    sequences.forEach((baseSequence, i) => {
      const options = { ...this.producer, transactionalId: this.id, topic: "orders", broker: this.leader, version: 11 };
      this.cluster.beginWrite(`${baseSequence}`, { ...options, baseSequence }, ({ error }) => {
        errors[i] = error;
      });
    });
    meanwhile();
    const isComplete = () => errors.filter((error) => error !== undefined).length === sequences.length;
    this.cluster.until(isComplete, 10_000, "all batches got a response");
    return errors;
  }

  abort(): void {
    const { cluster, id: transactionalId } = this;
    const request = { transactionalId, ...this.producer, committed: false };
    assert.equal(cluster.request(this.coordinator, Apis.EndTxn, 4, request).errorCode, ErrorCode.NONE);
    cluster.until(() => this.isStable, 1000, "the marker is written");
  }

  get isStable(): boolean {
    const log = this.cluster.node(this.leader).logs?.log("orders", 0);
    return log !== undefined && log !== null && log.lastStableOffset === log.appendEndOffset;
  }
}

test("batches that wait for an unreachable coordinator are appended in order and never after their transaction ends", () => {
  const cluster = startCluster({}, 1);
  const transfers = new Transfers(cluster);
  const { leader, coordinator } = transfers;
  transfers.addPartition();
  assert.deepEqual(transfers.send([0]), ["NONE"]);
  transfers.abort();
  transfers.addPartition();
  const heal = cluster.cut(leader, coordinator);
  const [first, second] = transfers.send([1, 2], () => {
    cluster.run(5);
    cluster.reset(leader, coordinator);
    heal();
  });
  assert.equal(first, "NOT_ENOUGH_REPLICAS");
  assert.ok(["NOT_ENOUGH_REPLICAS", "OUT_OF_ORDER_SEQUENCE_NUMBER"].includes(second), second);
  assert.deepEqual(transfers.send([1, 2]), ["NONE", "NONE"]);
  transfers.abort();
  assert.deepEqual(transfers.send([3]), ["TRANSACTION_ABORTABLE"]);
  assert.ok(transfers.isStable, "no unknown transaction holds back the last stable offset");
});
