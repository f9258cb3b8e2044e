import assert from "node:assert/strict";
import { test } from "node:test";
import { makeTopic, startCluster } from "../support/cluster.ts";
import { holdfast } from "../support/node-group.ts";

test("a topic that the cluster depends on is deleted or extended only with --internal", async (t) => {
  const cluster = await startCluster({ brokers: 1 });
  t.after(() => cluster.stopNow());
  const topic = (...words: string[]) => holdfast(["topic", ...words, "--bootstrap-server", cluster.bootstrapServers]);
  const other = await makeTopic(cluster, "other:1:1");
  await topic("create", "_schemas", "--if-not-exists");
  const refused = await topic("delete", other, "_schemas");
  assert.match(refused.stderr, /_schemas has the only copy of all schemas.*Nothing was deleted.*--internal/s);
  assert.match((await topic("alter", "_schemas", "--partitions", "7")).stderr, /Nothing was changed.*--internal/s);
  assert.match((await topic("delete", other, "_schemas", "--internal")).stdout, /^Deleted other.*, _schemas\./);
});
