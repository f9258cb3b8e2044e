import assert from "node:assert/strict";
import { test } from "node:test";
import kafkajs from "kafkajs";
import { GroupReader } from "../../src/admin/backup/kafka-groups.ts";
import { KafkaSource } from "../../src/admin/backup/kafka-source.ts";
import { commitOffsets, deleteGroup, listGroups } from "../../src/admin/groups/groups.ts";
import { createTopic } from "../../src/admin/topics/topics.ts";
import { until } from "../support/cluster.ts";
import { KafkaNode, kafkaSkipReason } from "./kafka-node.ts";

const GROUPS = ["audit", "billing", "fraud", "mail", "search", "stock"];
const WAIT_MS = 120_000;

test("a cut of Apache Kafka is incomplete while it omits groups or positions without an error", {
  skip: kafkaSkipReason(),
}, async (context) => {
  const node = new KafkaNode({ "offsets.topic.num.partitions": "2" });
  context.after(() => node.stop());
  await node.start("4.4", false);
  const second = await node.addBroker();
  const { admin, options } = node.target;
  const brokerCount = async (): Promise<number> => (await admin.metadata([])).brokers.length;
  await until("broker 2 has joined", WAIT_MS, async () => (await brokerCount()) === 2);
  const create = (name: string, replicas: number[][]) =>
    createTopic(admin, { name, partitions: null, replicationFactor: null }, {}, false, replicas);
  await create("orders", [[1]]);
  const notes: string[] = [];
  const source = new KafkaSource(admin, [1], { patienceMs: 0, onNote: (text) => void notes.push(text) });
  const look = async (): Promise<[string | null, string[]]> => {
    const { flaw, logs } = await source.take();
    const positions = Buffer.concat(logs.flatMap(({ batches }) => batches ?? []));
    return [flaw, GROUPS.filter((group) => positions.includes(group))];
  };
  const untilComplete = (): Promise<void> =>
    until("a cut is complete", WAIT_MS, async () => (await look())[0] === null);
  await untilComplete();
  // This fails if the cuts have created the topic.
  await create("__consumer_offsets", [[1], [2]]);
  for (const group of GROUPS)
    await commitOffsets(admin, group, [{ topic: "orders", partition: 0, before: null, after: 0 }]);
  await untilComplete();
  assert.deepEqual([await look(), notes], [[null, GROUPS], []]);

  const kafka = new kafkajs.Kafka({ brokers: [options.bootstrapServers], logLevel: kafkajs.logLevel.NOTHING });
  const retry = { retries: 20, maxRetryTime: 2000 };
  const createPartitioner = kafkajs.Partitioners.DefaultPartitioner;
  const producer = kafka.producer({ transactionalId: "payer", transactionTimeout: 600_000, retry, createPartitioner });
  context.after(() => producer.disconnect());
  await producer.connect();
  const transaction = await producer.transaction();
  const topics = [{ topic: "orders", partitions: [{ partition: 0, offset: "0" }] }];
  await transaction.sendOffsets({ consumerGroupId: "newcomer", topics });
  assert.match((await look())[0] ?? "", /a transaction was open/);
  await transaction.abort();
  await untilComplete();

  await deleteGroup(admin, "stock");
  const remaining = GROUPS.slice(0, -1);
  assert.deepEqual(await look(), [null, remaining]);
  assert.deepEqual(notes, ["These groups have lost their positions, which earlier restore points have: stock."]);

  second.kill("SIGTERM");
  await until("broker 2 has left", WAIT_MS, async () => (await brokerCount()) === 1);
  const listed = (await listGroups(admin)).map(({ group }) => group);
  assert.ok(remaining.some((group) => !listed.includes(group)));
  assert.deepEqual(await look(), ["__consumer_offsets-1 had no leader", remaining]);
  // The probes alone find it too, for a user who may not describe that topic.
  const { flaw } = await new GroupReader(admin, () => undefined).read({ brokers: [1], partitions: "denied" }, false);
  assert.match(flaw ?? "", /some groups may have had no coordinator/);
});
