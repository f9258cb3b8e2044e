import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { parseTopicSpec } from "../../src/admin/topics/topic-spec.ts";
import { createTopic, describeTopics } from "../../src/admin/topics/topics.ts";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { leaderOf, makeTopic, startCluster, untilInSync, withAdmin } from "../support/cluster.ts";
import { kafkaJs } from "../support/kafkajs.ts";

// Tests a cluster in which one of three brokers was stopped cleanly, as in each step of a rolling
// restart.

let cluster: LocalCluster;

before(async () => {
  cluster = await startCluster();
});
after(() => cluster.stopNow());

test("a topic with three replicas can be created while a broker is stopped, and that broker later joins the ISR", async () => {
  // The stopped broker must lead a partition, because it would otherwise skip the controlled
  // shutdown.
  await makeTopic(cluster, "before:3:3");
  const stopped = cluster.broker(await leaderOf(cluster, "before"));
  await stopped.stop();

  await withAdmin(cluster, (admin) => createTopic(admin, parseTopicSpec("created:2:3"), {}, false));
  const producer = kafkaJs(cluster.bootstrapServers).producer({
    transactionalId: "billing",
    maxInFlightRequests: 1,
    idempotent: true,
  });
  await producer.connect();
  const transaction = await producer.transaction();
  await transaction.send({ topic: "created", messages: [{ value: "1" }] });
  await transaction.send({ topic: "automatic", messages: [{ value: "1" }] });
  await transaction.commit();
  await producer.disconnect();

  const others = [1, 2, 3].filter((id) => id !== stopped.plan.id);
  const topics = ["created", "automatic", "__transaction_state"];
  for (const { name, partitions } of await withAdmin(cluster, (admin) => describeTopics(admin, topics))) {
    for (const { replicas, isr } of partitions) {
      assert.deepEqual(replicas.slice().sort(), [1, 2, 3], name);
      assert.deepEqual(isr.slice().sort(), others, name);
    }
  }
  await stopped.start();
  for (const topic of topics) await untilInSync(cluster, topic);
});
