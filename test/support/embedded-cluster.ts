import assert from "node:assert/strict";
import { after, before, describe, test } from "node:test";
import { type BrokerHandle, Holdfast, type HoldfastError, type HoldfastEvent } from "../../src/index.ts";
import { kafkaJs } from "./kafkajs.ts";

type Kafka = ReturnType<typeof kafkaJs>;

export async function produce(kafka: Kafka, topic: string, values: readonly string[], acks = -1): Promise<void> {
  const producer = kafka.producer({ allowAutoTopicCreation: false });
  await producer.connect();
  try {
    await producer.send({ topic, acks, messages: values.map((value) => ({ value })) });
  } finally {
    await producer.disconnect();
  }
}

export async function consume(kafka: Kafka, topic: string, groupId: string, count: number): Promise<string[]> {
  const consumer = kafka.consumer({ groupId, maxWaitTimeInMs: 50 });
  const values: string[] = [];
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  await new Promise<void>((resolve, reject) => {
    consumer
      .run({
        eachMessage: async ({ message }) => {
          values.push(String(message.value));
          if (values.length === count) resolve();
        },
      })
      .catch(reject);
  });
  await consumer.disconnect();
  return values;
}

function followersOf(cluster: Holdfast, leader: BrokerHandle): BrokerHandle[] {
  return cluster.brokerList.map((_, index) => cluster.broker(index + 1)).filter(({ id }) => id !== leader.id);
}

/** Declares the tests of the embedded API that must pass in both modes. */
export function clusterTests(mode: "in-process" | "processes"): void {
  describe(`a cluster (${mode})`, () => {
    let cluster: Holdfast;
    let kafka: Kafka;

    before(async () => {
      cluster = await Holdfast.start({ mode, topics: ["ready:1:3"] });
      kafka = kafkaJs(cluster.bootstrapServers);
    });
    after(() => cluster?.stop());

    test("a Kafka client produces and consumes", async () => {
      await produce(kafka, "ready", ["a", "b", "c"]);
      // The group is stable only briefly. Polling could miss that, but `waitFor` also uses events.
      const stable = cluster.waitFor("group", { group: "readers", state: "Stable", members: 1 });
      assert.deepEqual(await consume(kafka, "ready", "readers", 3), ["a", "b", "c"]);
      assert.equal((await stable).detail?.["state"], "Stable");
      const empty = await cluster.waitFor("group", { group: "readers", state: "Empty", members: 0 });
      assert.equal(empty.detail?.["state"], "Empty");
    });

    test("when the leader is killed, the client continues and no acknowledged record is lost", async () => {
      await cluster.createTopic("killed:1:3");
      await produce(kafka, "killed", ["1"]);
      const leader = await cluster.leader("killed");
      await leader.kill();
      assert.equal(leader.isUp, false);
      const { leader: next } = await cluster.waitFor("leader", { topic: "killed", not: leader.id });
      assert.notEqual(next, leader.id);
      await produce(kafka, "killed", ["2"]);
      await leader.restart();
      const { isr } = await cluster.waitFor("isr", { topic: "killed" });
      assert.deepEqual([...isr].sort(), [1, 2, 3]);
      assert.deepEqual(await consume(kafka, "killed", "killed-readers", 2), ["1", "2"]);
    });

    test("a paused broker leaves the ISR and rejoins it when resumed", async () => {
      await cluster.createTopic({ name: "paused", partitions: 1, replicationFactor: 3 });
      const leader = await cluster.leader("paused");
      const [follower] = followersOf(cluster, leader);
      const pause = await follower.pause();
      assert.equal(follower.isUp, false);
      const others = [1, 2, 3].filter((id) => id !== follower.id);
      await cluster.waitFor("isr", { topic: "paused", isr: others }, 30_000);
      await pause.heal();
      await pause.heal();
      await cluster.waitFor("isr", { topic: "paused" }, 30_000);
    });

    test("an isolated leader is replaced, and becomes a follower when the link is healed", async () => {
      await cluster.createTopic("parted:1:3");
      const leader = await cluster.leader("parted");
      const others = followersOf(cluster, leader).map(({ id }) => id);
      const fault = await cluster.partition([leader.id], others);
      assert.deepEqual(fault.spec, { type: "partition", a: [leader.id], b: others });
      await cluster.waitFor("leader", { topic: "parted", not: leader.id }, 30_000);
      // The isolated broker returns outdated metadata to its clients.
      await produce(kafkaJs(cluster.brokerList[others[0] - 1]), "parted", ["kept"]);
      await fault.heal();
      await cluster.waitFor("isr", { topic: "parted", isr: [1, 2, 3] }, 30_000);
      assert.deepEqual(await consume(kafka, "parted", "parted-readers", 1), ["kept"]);
    });

    test("with the first broker isolated, the other brokers handle admin requests", async () => {
      const namespace = await cluster.namespace("cut");
      const topic = await namespace.createTopic("orders:3:3");
      const fault = await cluster.partition([1], [2, 3]);
      for (const partition of [0, 1, 2]) await cluster.waitFor("leader", { topic, partition, not: 1 }, 30_000);
      await namespace.reset();
      const admin = kafkaJs(cluster.brokerList[1]).admin();
      await admin.connect();
      const topics = await admin.listTopics();
      await admin.disconnect();
      assert.ok(!topics.includes(topic));
      await fault.heal();
      await cluster.createTopic("whole-again:1:3");
    });

    test("a broker that lost its disk re-replicates its data from the other brokers", async () => {
      await cluster.createTopic("wiped:1:3");
      await produce(kafka, "wiped", ["x", "y"]);
      const leader = await cluster.leader("wiped");
      await leader.wipe();
      await leader.restart();
      await cluster.waitFor("isr", { topic: "wiped" }, 30_000);
      for (const other of followersOf(cluster, leader)) await other.stop();
      await Promise.all(followersOf(cluster, leader).map((other) => other.restart()));
      await cluster.waitFor("isr", { topic: "wiped" }, 30_000);
      assert.deepEqual(await consume(kafka, "wiped", "wiped-readers", 2), ["x", "y"]);
    });

    test("an injected produce error occurs the requested number of times before a retry succeeds", async () => {
      await cluster.createTopic("errors:1:1");
      const fault = await cluster.fault({ type: "error", api: "Produce", error: "NOT_LEADER_OR_FOLLOWER", times: 2 });
      await produce(kafka, "errors", ["once"]);
      await fault.heal();
      assert.equal((await cluster.waitFor("hw", { topic: "errors", hw: 1 })).hw, 1);
    });

    test("an injected non-retriable error affects only the chosen client", async () => {
      await cluster.createTopic("refused:1:1");
      const error = "TOPIC_AUTHORIZATION_FAILED";
      const fault = await cluster.fault({ type: "error", api: ["Produce"], error, clientId: "holdfast-test" });
      try {
        await assert.rejects(produce(kafka, "refused", ["no"]), { type: error });
        await cluster.fault({ type: "error", api: "Produce", error, clientId: "another" });
      } finally {
        await fault.heal();
      }
      await produce(kafka, "refused", ["yes"]);
    });

    test("an injected error that selects a topic spares other topics", async () => {
      for (const topic of ["chosen:1:1", "spared:1:1"]) await cluster.createTopic(topic);
      const error = "TOPIC_AUTHORIZATION_FAILED";
      await using _ = await cluster.fault({ type: "error", api: "Produce", error, topic: "chosen" });
      await produce(kafka, "spared", ["yes"]);
      await assert.rejects(produce(kafka, "chosen", ["no"]), { type: error });
    });

    test("a client reconnects after an injected connection reset", async () => {
      await cluster.createTopic("reset:1:1");
      await cluster.fault({ type: "reset", api: "Produce", times: 1 });
      await produce(kafka, "reset", ["again"]);
      await cluster.waitFor("hw", { topic: "reset", hw: 1 });
    });

    test("a record's events arrive in order until the abort signal ends the stream", async () => {
      await cluster.createTopic("told:1:3");
      const leader = await cluster.leader("told");
      const end = new AbortController();
      const events = cluster.events({ signal: end.signal });
      const seen: HoldfastEvent[] = [];
      const watching = (async () => {
        for await (const event of events) {
          // Only the events of one broker have a defined order.
          if (event.kind === "high-watermark" && event.broker !== leader.id) continue;
          seen.push(event);
          if (event.kind === "high-watermark" && event.topic === "told" && event.hw >= 1) end.abort();
        }
      })();
      await cluster.waitFor("isr", { topic: "told" });
      await produce(kafka, "told", ["v"]);
      await watching;
      const kinds = seen.filter((event) => "topic" in event && event.topic === "told").map(({ kind }) => kind);
      assert.ok(kinds.includes("appended"), kinds.join());
      assert.ok(kinds.indexOf("appended") < kinds.indexOf("high-watermark"), kinds.join());
      assert.ok(seen.every(({ seq }, index) => index === 0 || seq > seen[index - 1].seq));
    });

    test("a namespace deletes only its own topics and groups", async () => {
      const namespace = await cluster.namespace("file-a");
      const otherNamespace = await cluster.namespace("file-a");
      const topic = await namespace.createTopic("orders:2:1");
      const other = await otherNamespace.createTopic("orders:2:1");
      assert.notEqual(topic, other);
      await produce(kafka, topic, ["v"]);
      await consume(kafka, topic, namespace.group("readers"), 1);
      await namespace.reset();
      const admin = kafka.admin();
      await admin.connect();
      const topics = await admin.listTopics();
      const groups = (await admin.listGroups()).groups.map(({ groupId }) => groupId);
      await admin.disconnect();
      assert.ok(!topics.includes(topic));
      assert.ok(topics.includes(other));
      assert.ok(!groups.includes(namespace.group("readers")));
      assert.ok(groups.includes("readers"));
    });

    test("a produce request takes at least as long as an injected delay or a slow disk write", async () => {
      await cluster.createTopic("slow:1:1");
      const leader = await cluster.leader("slow");
      const delay = await cluster.fault({ type: "delay", api: "Produce", ms: 150 });
      let begin = performance.now();
      await produce(kafka, "slow", ["delayed"]);
      assert.ok(performance.now() - begin >= 150);
      await delay.heal();
      const slow = await leader.slowDisk({ msPerWrite: 200 });
      begin = performance.now();
      await produce(kafka, "slow", ["slow"]);
      await slow.heal();
      // The broker responds only after the data is written (and synced, if required), so the
      // latency must include the disk's delay.
      assert.ok(performance.now() - begin >= 200);
    });

    test("a `waitFor` that times out reports the last state it saw", async () => {
      await assert.rejects(cluster.waitFor("isr", { topic: "ready", isr: [1] }, 100), (error: HoldfastError) => {
        assert.equal(error.code, "TIMEOUT");
        assert.match(error.message, /ready-0 has the leader \d and the ISR/);
        return true;
      });
    });
  });
}
