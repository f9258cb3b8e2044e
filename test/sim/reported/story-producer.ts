import assert from "node:assert/strict";
import { Apis } from "../../../src/core/protocol/apis.ts";
import type { StoryCluster } from "../story/cluster.ts";
import { addPartition } from "../story/transactions.ts";
import { OFFSETS, TRANSACTIONS, tryWriteKeyed } from "./coordinators.ts";

/** A transactional producer. With `isV2`, each of its transactions has a new epoch (KIP-890). */
export class StoryProducer {
  private readonly cluster: StoryCluster;
  private readonly isV2: boolean;
  private readonly identity: { transactionalId: string; producerId: number; producerEpoch: number };
  private readonly sequences = new Map<string, number>();

  constructor(cluster: StoryCluster, transactionalId: string, { isV2 = false, transactionTimeoutMs = 60_000 } = {}) {
    this.cluster = cluster;
    this.isV2 = isV2;
    const body = { transactionalId, transactionTimeoutMs };
    const { errorCode, producerId, producerEpoch } = cluster.request(this.coordinator, Apis.InitProducerId, 4, body);
    assert.equal(errorCode, 0);
    this.identity = { transactionalId, producerId, producerEpoch };
  }

  private get coordinator(): number {
    return this.cluster.leaderOf(TRANSACTIONS);
  }

  /** Sends a batch, and returns the error code. */
  trySend(values: string[], topic = "t"): number {
    const { cluster, identity, isV2 } = this;
    const rejection = isV2 ? 0 : addPartition(cluster, this.coordinator, identity, topic);
    if (rejection !== 0) return rejection;
    const baseSequence = this.sequences.get(topic) ?? 0;
    this.sequences.set(topic, baseSequence + values.length);
    return tryWriteKeyed(cluster, values, { ...identity, topic, baseSequence, version: isV2 ? 12 : 9 }).errorCode;
  }

  send(...values: string[]): void {
    assert.equal(this.trySend(values), 0);
  }

  sendOffset(groupId: string, committedOffset: number): void {
    const { cluster, identity } = this;
    assert.equal(cluster.request(this.coordinator, Apis.AddOffsetsToTxn, 3, { ...identity, groupId }).errorCode, 0);
    const body = {
      ...identity,
      groupId,
      topics: [{ name: "t", partitions: [{ partitionIndex: 0, committedOffset }] }],
    };
    const [topic] = cluster.request(cluster.leaderOf(OFFSETS), Apis.TxnOffsetCommit, 3, body).topics;
    assert.equal(topic.partitions[0].errorCode, 0);
  }

  /** Ends the transaction, lets its markers arrive, and returns the error code. */
  tryEnd(committed: boolean): number {
    const { cluster, identity, isV2 } = this;
    const { errorCode, producerEpoch } = cluster.request(this.coordinator, Apis.EndTxn, isV2 ? 5 : 3, {
      ...identity,
      committed,
    });
    if (isV2 && errorCode === 0) {
      identity.producerEpoch = producerEpoch;
      this.sequences.clear();
    }
    cluster.run(20);
    return errorCode;
  }

  end(committed: boolean): void {
    assert.equal(this.tryEnd(committed), 0);
  }
}
