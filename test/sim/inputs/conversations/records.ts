import { Apis } from "../../../../src/core/protocol/apis.ts";
import { TRANSACTIONAL_FLAG } from "../../../../src/core/protocol/records/batch.ts";
import { type BatchInput, batch } from "../batches.ts";
import type { CallOptions, Client, Topic } from "../client.ts";
import { INTERNAL_TOPICS } from "../edge-values.ts";

/** Produces two records, some of which are tombstones. Returns the first offset, or 0 after an error. */
export function produce(
  c: Client,
  topic: Topic,
  header: BatchInput = {},
  transactionalId: string | null = null,
  options: CallOptions = {},
): number {
  const { random } = c;
  const records = batch({
    baseTimestamp: c.target.wallMs,
    attributes: random.pick([0, 0, 0, 1, 2, 3, 4]) | (transactionalId === null ? 0 : TRANSACTIONAL_FLAG),
    records: [0, 1].map(() => ({
      key: Uint8Array.of(random.below(12)),
      value: random.chance(0.3) ? null : new Uint8Array(40),
    })),
    ...header,
  });
  const topicData = [{ ...topic, partitionData: [{ index: 0, records }] }];
  const response = c.call(
    topic.leader,
    Apis.Produce,
    { transactionalId, acks: -1, timeoutMs: 100, topicData },
    options,
  );
  return Math.max(0, response?.responses[0]?.partitionResponses[0]?.baseOffset ?? 0);
}

export function read(c: Client, topic: Topic): void {
  const { name, topicId, leader } = topic;
  const isolationLevel = c.random.below(2);
  const [, fetchOffset] = [c.random.pick([-6, -5, -4, -3, -1, 0, c.target.wallMs]), -2].map((timestamp) => {
    const topics = [{ name, partitions: [{ timestamp }] }];
    return c.call(
      leader,
      Apis.ListOffsets,
      { replicaId: -1, isolationLevel, topics, timeoutMs: 100 },
      timestamp < -2 ? { from: 11 } : {},
    )?.topics[0]?.partitions[0]?.offset;
  });
  const topics = [{ topic: name, topicId, partitions: [{ fetchOffset, partitionMaxBytes: 2000 }] }];
  const fetch = { maxWaitMs: 10, minBytes: 1, isolationLevel, topics };
  const versions = c.random.pick([{ upTo: 12 }, { from: 13 }]);
  const sessionId = c.call(leader, Apis.Fetch, { ...fetch, sessionEpoch: 0 }, versions)?.sessionId;
  const forgottenTopicsData = [{ topic: name, topicId, partitions: [1] }];
  c.call(leader, Apis.Fetch, { ...fetch, sessionId, sessionEpoch: 1, forgottenTopicsData }, versions);
  c.call(leader, Apis.OffsetForLeaderEpoch, { topics: [{ topic: name, partitions: [{}] }] });
  c.call(leader, Apis.DescribeProducers, { topics: [{ name, partitionIndexes: [0] }] });
}

export function produceAndRead(c: Client, topic: Topic = c.topic()): void {
  const { name, leader } = topic;
  const offset = produce(c, topic);
  produce(c, topic);
  const producer = c.call(leader, Apis.InitProducerId, { transactionalId: null });
  for (const baseSequence of [0, 2, 2, 4]) produce(c, topic, { ...producer, baseSequence });
  read(c, topic);
  if (c.random.chance(0.3))
    c.call(leader, Apis.DeleteRecords, { topics: [{ name, partitions: [{ offset }] }], timeoutMs: 100 });
}

export function transaction(c: Client): void {
  const [transactionalId, groupId, topic, to] = [c.name("txn"), c.name("simple"), c.topic(), c.transactionCoordinator];
  const { name } = topic;
  // From these versions on, partitions join implicitly, and each transaction has its own epoch (KIP-890).
  const isImplicit = c.random.chance(0.5);
  const since = (from: number): CallOptions => (isImplicit ? { from } : { upTo: from - 1 });
  c.call(c.broker, Apis.FindCoordinator, { keyType: 1, key: transactionalId, coordinatorKeys: [transactionalId] });
  const init = { transactionalId, transactionTimeoutMs: 10_000 };
  const given = c.call(to, Apis.InitProducerId, init);
  const { producerId, producerEpoch } = given?.errorCode === 0 ? given : { producerId: 7, producerEpoch: 0 };
  const producer = { transactionalId, producerId, producerEpoch };
  const topics = [{ name, partitions: [0] }];
  if (!isImplicit) {
    c.call(to, Apis.AddPartitionsToTxn, {
      transactions: [{ ...producer, topics }],
      v3AndBelowTransactionalId: transactionalId,
      v3AndBelowProducerId: producerId,
      v3AndBelowProducerEpoch: producerEpoch,
      v3AndBelowTopics: topics,
    });
    c.call(to, Apis.AddOffsetsToTxn, { ...producer, groupId });
  }
  for (const baseSequence of [0, 2]) produce(c, topic, { ...producer, baseSequence }, transactionalId, since(12));
  const offsets = [{ ...topic, partitions: [{ committedOffset: 1 }] }];
  c.call(c.groupCoordinator, Apis.TxnOffsetCommit, { ...producer, groupId, topics: offsets }, since(5));
  c.call(to, Apis.DescribeTransactions, { transactionalIds: [transactionalId] });
  c.call(to, Apis.ListTransactions, {
    stateFilters: ["Ongoing"],
    producerIdFilters: [producerId],
    transactionalIdPattern: "t.*",
  });
  if (c.random.chance(0.3)) {
    const marked = c.random.pick([topic, topic, ...INTERNAL_TOPICS.map((each) => c.topic(each))]);
    c.call(marked.leader, Apis.WriteTxnMarkers, {
      markers: [{ ...producer, topics: [{ ...marked, partitionIndexes: [0] }] }],
    });
  }
  if (c.random.chance(0.85)) c.call(to, Apis.EndTxn, { ...producer, committed: c.random.chance(0.6) }, since(5));
  if (c.random.chance(0.3)) c.call(to, Apis.InitProducerId, { ...init, ...producer });
}
