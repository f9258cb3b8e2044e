import assert from "node:assert/strict";
import { test } from "node:test";
import { filled, leadWithNode3, RECORDS, retentionCluster } from "./aged-topic.ts";
import { rebuildQuorum } from "./incidents.ts";

test("after a rebuild from a node that had left the ISR, the most complete replica leads", () => {
  const cluster = filled(retentionCluster(), {}, 0);
  cluster.kill(3);
  cluster.until(() => cluster.partition().isr.length === 2, 30_000, "node 3 has left the ISR");
  cluster.run(1000);
  assert.equal(cluster.write("x"), RECORDS);
  for (const id of [1, 2]) cluster.kill(id);
  rebuildQuorum(cluster, 3);
  cluster.startAll();
  leadWithNode3(cluster);
  assert.deepEqual(
    cluster.ids.map((id) => cluster.node(id).logs?.log("t", 0)?.highWatermark),
    [RECORDS + 1, RECORDS + 1, RECORDS + 1],
  );
});
