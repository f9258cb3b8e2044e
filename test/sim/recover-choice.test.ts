import assert from "node:assert/strict";
import { test } from "node:test";
import { applyRecovery, surveyCluster } from "../../src/admin/recovery/recovery.ts";
import { StoryCluster } from "./story/cluster.ts";
import { NOT_DURABLE } from "./story/options.ts";

test("recover keeps the committed records of a single holder, although another replica has a later epoch", async () => {
  const properties = { ...NOT_DURABLE, "replica.lag.time.max.ms": "30000" };
  const cluster = new StoryCluster({ controllers: 1, properties }).open([2, 3], { "min.insync.replicas": "1" });
  assert.equal(cluster.offer(10), "NONE");
  cluster.reassign([3, 2]);
  const repairs = [cluster.cut(2, 3), cluster.cut(3, 2)];
  cluster.write("committed later", { broker: 2, acks: 1 });
  cluster.electPreferred();
  cluster.run(100);
  cluster.write("never committed", { broker: 3, acks: 1 });
  cluster.run(100);
  cluster.kill(3);
  cluster.untilLeader(2);
  cluster.run(100);
  assert.match(cluster.read().values.join(), /committed later/);

  // The records survive the power loss, and so does the name of their file.
  cluster.disk(2).writeBack();
  cluster.disk(2).parentOf("/data/t-0/segment").sync();
  cluster.kill(2, true);
  for (const repair of repairs) repair();
  cluster.disconnect();
  for (const id of [2, 3]) cluster.start(id);
  cluster.run(15_000);
  assert.equal(cluster.partition().leader, -1, "the partition waits for an operator");

  const scope = { topics: null, without: [] };
  const [plan] = await cluster.admin(async (admin) =>
    applyRecovery(admin, scope, (await surveyCluster(admin, scope)).partitions),
  );
  assert.deepEqual([plan.elects, plan.leader], [2, 2]);
  assert.match(plan.says, /may lack records of broker 3/);
  cluster.untilInSync();
  assert.match(cluster.read().values.join(), /committed later/);
});
