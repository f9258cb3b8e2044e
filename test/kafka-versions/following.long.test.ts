import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import kafkajs from "kafkajs";
import { createAcl, EVERY_ACL } from "../../src/admin/access/acls.ts";
import { onCluster, onGroup, onTopic } from "../../src/admin/access/rights.ts";
import { setPassword } from "../../src/admin/access/users.ts";
import { alterConfigs, parseResource } from "../../src/admin/configs.ts";
import { parseTopicSpec } from "../../src/admin/topics/topic-spec.ts";
import { createTopic } from "../../src/admin/topics/topics.ts";
import { clientSettings, newSecurity } from "../../src/cluster/security/cluster-security.ts";
import { until } from "../support/cluster.ts";
import { startMain } from "../support/main-process.ts";
import { newSite, StandbyNodes } from "../support/standby-nodes.ts";
import { sample } from "../support/variants.ts";
import { KafkaNode, kafkaSkipReason } from "./kafka-node.ts";

const INPUTS = Array.from({ length: 40 }, (_, index) => String(index));
const PARTITIONS = [0, 1, 2];
const createPartitioner = kafkajs.Partitioners.DefaultPartitioner;

function connect(servers: string, login: Partial<kafkajs.KafkaConfig>): kafkajs.Kafka {
  const patience = { connectionTimeout: 10_000, retry: { retries: 20, maxRetryTime: 2000 } };
  return new kafkajs.Kafka({ ...login, ...patience, brokers: servers.split(","), logLevel: kafkajs.logLevel.NOTHING });
}

async function consume(
  kafka: kafkajs.Kafka,
  groupId: string,
  topic: string,
  eachMessage: kafkajs.EachMessageHandler,
  isDone: () => boolean,
): Promise<void> {
  const consumer = kafka.consumer({ groupId, maxWaitTimeInMs: 100, sessionTimeout: 120_000 });
  try {
    await consumer.connect();
    await consumer.subscribe({ topic, fromBeginning: true });
    await consumer.run({ autoCommit: false, eachMessage });
    await until(`${groupId} is done`, 120_000, async () => isDone());
  } finally {
    await consumer.disconnect();
  }
}

/** Copies the inputs up to `last` to all partitions of the output, exactly once, and aborts some attempts. */
async function copyUpTo(
  kafka: kafkajs.Kafka,
  last: number,
  beforeCommit?: (input: number) => Promise<unknown>,
): Promise<void> {
  const producer = kafka.producer({ transactionalId: "copier", idempotent: true, createPartitioner });
  await producer.connect();
  let copied = -1;
  const copy: kafkajs.EachMessageHandler = async ({ topic, partition, message: { value, offset } }) => {
    if (copied === last) return;
    for (const commits of Number(value) % 7 === 0 ? [false, true] : [true]) {
      const transaction = await producer.transaction();
      await transaction.send({
        topic: "output",
        messages: PARTITIONS.map((each) => ({ partition: each, key: value, value })),
      });
      const partitions = [{ partition, offset: String(Number(offset) + 1) }];
      await transaction.sendOffsets({ consumerGroupId: "copier", topics: [{ topic, partitions }] });
      await beforeCommit?.(Number(value));
      await (commits ? transaction.commit() : transaction.abort());
    }
    copied = Number(value);
  };
  await consume(kafka, "copier", "input", copy, () => copied === last).finally(() => producer.disconnect());
}

/** Returns the offsets and values of each partition of the output, up to the input `last`. */
async function outputUpTo(kafka: kafkajs.Kafka, last: number): Promise<string[][][]> {
  const found: string[][][] = PARTITIONS.map(() => []);
  const add: kafkajs.EachMessageHandler = async ({ partition, message }) =>
    void found[partition].push([message.offset, String(message.value)]);
  await consume(kafka, "reader", "output", add, () => found.every((each) => each.at(-1)?.[1] === String(last)));
  return found;
}

for (const release of sample(["2.8", "4.4"] as const)) {
  test(`an exactly-once application moves in from Apache Kafka ${release}`, {
    skip: kafkaSkipReason(release),
  }, async (context) => {
    const node = new KafkaNode();
    context.after(() => node.stop());
    await node.start(release, true);
    const {
      admin,
      options: { bootstrapServers, directory },
    } = node.target;
    await node.target.grantOnly([
      onTopic("read", "*"),
      onTopic("describe-configs", "*"),
      onGroup("describe", "*"),
      onCluster("describe"),
    ]);
    const grant = { ...EVERY_ACL, principal: "User:shop", host: "*", resourceName: "*", patternType: "literal" };
    for (const resourceType of ["topic", "group", "transactional-id"])
      await createAcl(admin, { ...grant, resourceType, operation: "all", permission: "allow" });
    await setPassword(await admin.anyWithController(), "shop", "old", "SCRAM-SHA-512");
    await alterConfigs(admin, parseResource("broker"), [{ name: "log.retention.ms", value: "987654321" }]);
    await createTopic(admin, parseTopicSpec("input:1:1"), {}, false);
    await createTopic(admin, parseTopicSpec("output:3:1"), { "cleanup.policy": "compact" }, false);
    const old = connect(bootstrapServers, { sasl: { mechanism: "plain", username: "admin", password: "secret" } });
    const producer = old.producer({ createPartitioner });
    await producer.connect();
    await producer
      .send({ topic: "input", messages: INPUTS.map((value) => ({ value })) })
      .finally(() => producer.disconnect());
    await copyUpTo(old, 9);

    const place = join(directory, "move");
    assert.match((await node.target.run(`backup run ${place}`)).stderr, /--new-brokers/);
    const access = ["--bootstrap-server", bootstrapServers, "--command-config", join(directory, "tester.properties")];
    const run = startMain([
      "backup",
      "run",
      place,
      "--new-brokers",
      "1,2,3",
      "--every",
      "1s",
      "--base-every",
      "3s",
      "--json",
      ...access,
    ]);
    context.after(() => run.child.kill("SIGKILL"));
    await run.lines(1);
    const security = newSecurity(["127.0.0.1"]);
    const standby = new StandbyNodes(await newSite(security), place);
    context.after(() => standby.end());
    for (const follower of standby.followers.values()) await follower.lines(1);
    await copyUpTo(old, 29, async (input) => {
      for (let count = 1; input === 20 && !(await run.lines(count)).join().includes("a transaction was open");) count++;
    });
    const before = await outputUpTo(old, 29);
    run.child.kill("SIGTERM");
    const { code, stderr } = await run.ended;
    assert.equal(code, 0, stderr);
    assert.match(stderr, /sees 2 topics, 1 group and 7 ACLs.*SCRAM users again, with --add-scram: shop\./s);

    await standby.promote("--add-scram", "SCRAM-SHA-512=[name=shop,password=new]");
    const sasl = { mechanism: "scram-sha-512", username: "shop", password: "new" } as const;
    const moved = connect(standby.group.bootstrapServers, { ...clientSettings(security).kafkajs, sasl });
    const client = moved.admin();
    context.after(() => client.disconnect());
    await until("the nodes are ready", 120_000, async () =>
      client.connect().then(async () => (await client.describeCluster()).brokers.length === 3),
    );
    await copyUpTo(moved, 39);
    const after = await outputUpTo(moved, 39);
    assert.deepEqual(
      after.map((records) => records.slice(0, 30)),
      before,
    );
    assert.deepEqual(
      after.map((records) => records.map(([, value]) => value)),
      [INPUTS, INPUTS, INPUTS],
    );
    const resources = [{ type: kafkajs.ConfigResourceTypes.TOPIC, name: "input", configNames: ["retention.ms"] }];
    assert.match(JSON.stringify(await client.describeConfigs({ resources, includeSynonyms: false })), /987654321/);
  });
}
