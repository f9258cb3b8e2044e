import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../../src/core/protocol/apis.js";
import { buildBatch } from "../../../src/core/protocol/records/builder.js";
import { readNode } from "../../../src/core/server/recovery/node-contents.js";
import { followSurvivor, rebuildFrom } from "../../../src/core/server/recovery/quorum-rebuild.js";
import { START_WALL_MS } from "../../../src/sim/kernel/simulation.js";
import { SIM_CODECS } from "../../../src/sim/ports.js";
import { RECORDS, RetentionCluster } from "./retention-cluster.js";

test("after a rebuild from a node that had left the ISR, the most complete replica leads", () => {
  const cluster = new RetentionCluster({ "holdfast.ack.after": "fsync" }).fill({}, 0);
  cluster.kill(3);
  cluster.until(() => cluster.partition.isr.length === 2, 30_000, "node 3 has left the ISR");
  cluster.run(1000);
  const records = buildBatch({ timestamp: START_WALL_MS }, [{ key: null, value: Uint8Array.of(1) }], SIM_CODECS);
  const topicData = [{ name: "t", partitionData: [{ index: 0, records }] }];
  const body = { acks: -1, timeoutMs: 1000, topicData };
  const { responses } = cluster.request(cluster.partition.leader, Apis.Produce, 9, body);
  assert.equal(responses[0].partitionResponses[0].baseOffset, RECORDS);
  for (const id of [1, 2]) cluster.kill(id);
  for (const id of cluster.ids) {
    const files = { id, directories: ["/data"], metadataDirectory: "/data", config: null };
    cluster.prepare(id, (ports) =>
      id === 3 ? rebuildFrom(ports, readNode(ports, files)) : followSurvivor(ports, files),
    );
  }
  cluster.startAll();
  cluster.leadWithNode3();
  assert.deepEqual(
    cluster.ids.map((id) => cluster.node(id).logs?.log("t", 0)?.highWatermark),
    [RECORDS + 1, RECORDS + 1, RECORDS + 1],
  );
});
