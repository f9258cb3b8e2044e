// What a suite for Apache Kafka 3 meets in a stand-in.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { once } from "node:events";
import { test } from "node:test";
import { promisify } from "node:util";
import { Admin } from "../../src/admin/admin.ts";
import { reportApplications } from "../../src/admin/applications/applications.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { Holdfast } from "../../src/index.ts";
import { kafkaJs } from "../support/kafkajs.ts";
import { OLD_CLIENT_PROGRAM, sendOldRequest } from "../support/old-client.ts";
import { repositoryRoot } from "../support/repository.ts";

const ADVICE = /Upgrade the client, or set its protocol version to Kafka 2\.1 or later/;

test("each removed version of a request is a warning and an incident, from its first use", async (context) => {
  const removed = Object.values(Apis).filter(
    ({ minVersion, listeners }) => minVersion > 0 && listeners.includes("broker"),
  );
  assert.ok(removed.length >= 10);
  // A broker keeps 20 such incidents.
  for (const apis of [removed.slice(0, 12), removed.slice(12)]) {
    const cluster = await Holdfast.start({ brokers: 1 });
    context.after(() => cluster.stop());
    for (const { key, minVersion } of [...apis, ...apis])
      await sendOldRequest(cluster.bootstrapServers, key, minVersion - 1, "shop");
    const admin = await Admin.connect(cluster.bootstrapServers);
    context.after(() => admin.close());
    const { incidents } = await reportApplications(admin);
    assert.deepEqual([cluster.warnings.length, incidents.length], [apis.length, apis.length]);
    for (const [at, { name, minVersion }] of apis.entries()) {
      const request = `sends version ${minVersion - 1} of ${name}, `;
      assert.ok(cluster.warnings[at].startsWith(`Client "shop" at 127.0.0.1 ${request}`), cluster.warnings[at]);
      assert.match(cluster.warnings[at], ADVICE);
      const incident = incidents.find(({ message }) => message.startsWith(`Client shop ${request}`));
      assert.match(`${incident?.message} ${incident?.advice}`, /Seen 2 times.*Upgrade the client/);
    }
  }
});

test("a record format from before Kafka 0.11 is a warning too", async (context) => {
  const cluster = await Holdfast.start({ brokers: 1, topics: ["orders"] });
  context.after(() => cluster.stop());
  const admin = await Admin.connect(cluster.bootstrapServers);
  context.after(() => admin.close());
  const records = Buffer.alloc(34);
  records.writeInt32BE(22, 8);
  records[16] = 1;
  const { topicId } = (await admin.metadata(["orders"])).topics[0];
  const topicData = [{ name: "orders", topicId, partitionData: [{ index: 0, records }] }];
  await (await admin.broker(1)).call(Apis.Produce, { acks: 1, timeoutMs: 30_000, topicData });
  assert.match(cluster.warnings.join(), /sends Produce with the record format 1, .*Upgrade/);
});

test("a broker's process reports a client too, whose id stays text", async (context) => {
  const cluster = await Holdfast.start({ brokers: 1, mode: "processes" });
  context.after(() => cluster.stop());
  const warned = once(process, "warning");
  await sendOldRequest(cluster.bootstrapServers, Apis.Fetch.key, 0, 'a"\n\u001b[2J\u009b');
  const [{ message }] = await warned;
  assert.match(message, /^Client "a\\"\\n\\u001b\[2J\\u009b" at 127\.0\.0\.1 sends version 0 of Fetch/);
});

test("the stand-in for Testcontainers names a client on standard error, also if it is never stopped", async () => {
  const program = `import { KafkaContainer } from "holdfast/testcontainers";
    const { sendOldRequest } = await import(${JSON.stringify(OLD_CLIENT_PROGRAM)});
    const { cluster } = await new KafkaContainer("confluentinc/cp-kafka:7.6.0").start();
    await sendOldRequest(cluster.bootstrapServers, 0, 2, "lua");
    console.log(cluster.warnings.join());`;
  const args = ["--input-type=module", "-e", program];
  const { stdout, stderr } = await promisify(execFile)(process.execPath, args, { cwd: repositoryRoot() });
  for (const text of [stdout, stderr]) assert.match(text, /Client "lua" .* version 2 of Produce.*Upgrade/);
});

for (const [image, version] of [
  ["bitnami/kafka:3.5", 3],
  ["apache/kafka:4.0.1", 3],
  ["confluentinc/cp-kafka:8.1.0", 4],
] as const)
  test(`in place of ${image}, committed offsets have version ${version} and survive a restart`, async (context) => {
    const kafkaConfig = { "offsets.topic.num.partitions": "1" };
    const cluster = await Holdfast.start({ brokers: 1, topics: ["orders"], kafkaConfig, container: { image } });
    const admin = kafkaJs(cluster.bootstrapServers).admin();
    context.after(() => admin.disconnect().then(() => cluster.stop()));
    await cluster.produce("orders", ["tea"]);
    await admin.setOffsets({ groupId: "billing", topic: "orders", partitions: [{ partition: 0, offset: "1" }] });
    const commits = (await cluster.records("__consumer_offsets")).filter(({ key }) => key?.[1] === 1);
    assert.deepEqual([...new Set(commits.map(({ value }) => value?.[1]))], [version]);
    await cluster.broker(1).restart();
    const [{ partitions }] = await admin.fetchOffsets({ groupId: "billing", topics: ["orders"] });
    assert.equal(partitions[0].offset, "1");
  });

test("a config for records that Apache Kafka 4 has removed is not dropped silently", async () => {
  const kafkaConfig = {
    KAFKA_LOG_MESSAGE_TIMESTAMP_DIFFERENCE_MAX_MS: "1000",
    KAFKA_INTER_BROKER_PROTOCOL_VERSION: "3.5",
  };
  await using cluster = await Holdfast.start({ brokers: 1, kafkaConfig });
  assert.deepEqual(cluster.warnings, ["KAFKA_LOG_MESSAGE_TIMESTAMP_DIFFERENCE_MAX_MS has no effect."]);
});
