import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../../src/core/protocol/apis.ts";
import type { StoryCluster } from "../story/cluster.ts";
import { addPartition } from "../story/transactions.ts";
import { create, deliver, keep, lateCluster, lead, remove, testRule } from "./late-requests.ts";

const STATE = "__transaction_state";
const OFFSETS = "__consumer_offsets";
const transactionalId = "transfers";

/** A producer that keeps its epoch, as librdkafka and kafkajs do. Broker 2 coordinates it, and broker 3 leads. */
function setUp(properties?: Record<string, string>) {
  const cluster = lateCluster(properties);
  create(cluster, "credits", [3, 4, 2]);
  for (const keyType of [0, 1]) cluster.request(2, Apis.FindCoordinator, 3, { key: transactionalId, keyType });
  lead(cluster, STATE, 2);
  lead(cluster, OFFSETS, 3);
  const init = { transactionalId, transactionTimeoutMs: 600_000 };
  const { producerId, producerEpoch } = cluster.request(2, Apis.InitProducerId, 3, init);
  const producer = { transactionalId, producerId, producerEpoch };
  let sequence = 0;
  return {
    cluster,
    end(committed: boolean): void {
      assert.equal(cluster.request(cluster.leaderOf(STATE), Apis.EndTxn, 3, { ...producer, committed }).errorCode, 0);
      cluster.run(100);
    },
    /** Begins a transaction with one record, and returns its offset. */
    write(): number {
      addPartition(cluster, cluster.leaderOf(STATE), producer, "credits");
      return cluster.write("50", { ...producer, baseSequence: sequence++, topic: "credits", broker: 3 });
    },
    /** Returns what a `read_committed` consumer learns about the transaction that begins at an offset. */
    outcomeAt(fetchOffset: number): string {
      const read = cluster.fetch(fetchOffset, { topic: "credits", broker: 3, isolationLevel: 1 });
      if (read.lastStableOffset <= fetchOffset) return "open";
      return read.abortedTransactions?.some(({ firstOffset }) => firstOffset === fetchOffset) ? "aborted" : "committed";
    },
    sendOffset(committedOffset: number): void {
      cluster.request(2, Apis.AddOffsetsToTxn, 3, { ...producer, groupId: "g" });
      const topics = [{ name: "credits", partitions: [{ partitionIndex: 0, committedOffset }] }];
      const response = cluster.request(3, Apis.TxnOffsetCommit, 3, { ...producer, groupId: "g", topics });
      assert.equal(response.topics[0].partitions[0].errorCode, 0);
    },
  };
}

/** What happens between the loss of a marker's request and the next transaction. */
type Interlude = (cluster: StoryCluster, disconnect: () => void) => void;

/** The first transaction has the opposite outcome, and its marker arrives during the second. */
function secondOutcome(commits: boolean, interlude: Interlude, properties?: Record<string, string>): string {
  const { cluster, write, end, outcomeAt } = setUp(properties);
  write();
  const marker = keep(cluster, Apis.WriteTxnMarkers, () => end(!commits));
  interlude(cluster, marker.disconnectSender);
  const offset = write();
  deliver(cluster, marker);
  end(commits);
  return outcomeAt(offset);
}

const repeated: Interlude = (cluster, disconnect) => {
  disconnect();
  cluster.run(500);
};

for (const commits of [true, false]) {
  const title = `a late marker does not ${commits ? "abort" : "commit"} the next transaction`;
  const expected = commits ? "committed" : "aborted";

  testRule("order", `${title} after it was repeated`, expected, () => secondOutcome(commits, repeated));

  test(`${title} after its request has timed out`, () => {
    assert.equal(
      secondOutcome(commits, (cluster) => cluster.run(33_000)),
      expected,
    );
  });

  testRule("leaders", `${title} after the leader has moved away and back`, expected, () =>
    secondOutcome(commits, (cluster, disconnect) => {
      lead(cluster, "credits", 4);
      repeated(cluster, disconnect);
      lead(cluster, "credits", 3);
    }),
  );

  testRule("leaders", `${title} in a new topic with the same name`, expected, () =>
    secondOutcome(commits, (cluster, disconnect) => {
      remove(cluster, "credits");
      repeated(cluster, disconnect);
      create(cluster, "credits", [3, 4, 2]);
    }),
  );

  testRule(
    "leaders",
    `${title} after the coordinator has moved and the partition has forgotten the producer`,
    expected,
    () =>
      secondOutcome(commits, (cluster) => {
        lead(cluster, STATE, 4);
        cluster.skipTime(2 * 86_400_000);
      }),
  );

  testRule("order", `${title} in __consumer_offsets`, commits ? 20 : 10, () => {
    const { cluster, sendOffset, end } = setUp();
    sendOffset(10);
    const marker = keep(cluster, Apis.WriteTxnMarkers, () => end(!commits));
    repeated(cluster, marker.disconnectSender);
    sendOffset(20);
    deliver(cluster, marker);
    end(commits);
    const topics = [{ name: "credits", partitionIndexes: [0] }];
    return cluster.request(3, Apis.OffsetFetch, 7, { groupId: "g", topics }).topics[0].partitions[0].committedOffset;
  });
}

testRule("order", "a late marker is harmless with an authorizer and fsync", "committed", () =>
  secondOutcome(true, repeated, {
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "allow.everyone.if.no.acl.found": "true",
  }),
);
