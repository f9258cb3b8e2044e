import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { pause } from "../../src/admin/readiness.ts";
import { describeTopics } from "../../src/admin/topics/topics.ts";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { barrier } from "../support/barrier.ts";
import { makeTopic, startCluster, untilInSync, withAdmin } from "../support/cluster.ts";
import { kcat as runKcat } from "../support/kcat.ts";

// Tests kcat, which includes an older librdkafka, as an idempotent producer, a consumer and a group
// member.

const CODECS = ["none", "gzip", "snappy", "lz4", "zstd"];
let cluster: LocalCluster;

before(async () => {
  cluster = await startCluster();
});
after(() => cluster.stop());

const kcat = (args: readonly string[], input: Iterable<string> | AsyncIterable<string> = []) =>
  runKcat(["-b", cluster.bootstrapServers, ...args], input);
const lines = (count: number) => Array.from({ length: count }, (_, i) => `${i} ${"and so on ".repeat(10)}`);
const producer = (topic: string, codec: string, partition = 0) => [
  ...["-q", "-P", "-t", topic, "-p", String(partition), "-z", codec],
  ...["-X", "enable.idempotence=true", "-X", "acks=all", "-X", "linger.ms=5"],
];
const reader = (topic: string) => ["-q", "-C", "-t", topic, "-o", "beginning", "-e", "-f", "%o %s\\n"];

test("with every codec, every line arrives once and in order, even if the leader is killed", async () => {
  const topics = CODECS.map((codec) => `lines-${codec}`);
  for (const topic of topics) await makeTopic(cluster, `${topic}:3:3`);
  const described = await withAdmin(cluster, (admin) => describeTopics(admin, topics));
  // Every producer writes to the partition that broker 1 leads.
  const partitionOf = (topic: string) =>
    described.find(({ name }) => name === topic)?.partitions.findIndex(({ leader }) => leader === 1);
  const typed = lines(900);
  const halfway = barrier(topics.length, () => cluster.broker(1).kill());
  async function* typing(): AsyncGenerator<string> {
    for (const [i, line] of typed.entries()) {
      if (i === 450) await halfway();
      if (i % 30 === 0) await pause(20);
      yield line;
    }
  }
  await Promise.all(topics.map((topic, i) => kcat(producer(topic, CODECS[i], partitionOf(topic)), typing())));
  const expected = typed.map((line, offset) => `${offset} ${line}`);
  for (const topic of topics) assert.deepEqual(await kcat(reader(topic)), expected, topic);
  await cluster.restart(1);
  for (const topic of topics) {
    await untilInSync(cluster, topic);
    assert.deepEqual(await kcat(reader(topic)), expected, topic);
  }
});

test("a new group member resumes from the offsets that the previous member committed", async () => {
  const topic = await makeTopic(cluster, "grouped:1:3");
  await kcat(producer(topic, "none"), lines(100));
  const member = ["-q", "-X", "auto.offset.reset=earliest", "-e", "-f", "%o\\n", "-G", "kcat-group", topic];
  assert.deepEqual(
    await kcat(member),
    lines(100).map((_, offset) => String(offset)),
  );
  await kcat(producer(topic, "none"), lines(3));
  assert.deepEqual(await kcat(member), ["100", "101", "102"]);
});

test("kcat lists the cluster metadata as JSON", async () => {
  const topic = await makeTopic(cluster, "listed:2:3");
  const { brokers, topics } = JSON.parse((await kcat(["-L", "-J", "-t", topic])).join(""));
  assert.deepEqual(brokers.map(({ id }: { id: number }) => id).sort(), [1, 2, 3]);
  assert.deepEqual(
    topics[0].partitions.map(({ isrs }: { isrs: unknown[] }) => isrs.length),
    [3, 3],
  );
});
