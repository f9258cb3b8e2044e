import assert from "node:assert/strict";
import { test } from "node:test";
import { listUndoable } from "../../../src/admin/undo.ts";
import { Apis } from "../../../src/core/protocol/apis.ts";
import { StoryCluster } from "../story/cluster.ts";
import { NO_UNDO } from "../story/options.ts";
import { ALL_BROKERS } from "../story/topics.ts";
import { undoNewest } from "./undo-steps.ts";

const WINDOW = "holdfast.undo.window.ms";

async function assertUndoesDeletion(cluster: StoryCluster): Promise<void> {
  cluster.write("precious");
  cluster.deleteTopic();
  cluster.run(5000);
  await undoNewest(cluster);
  assert.deepEqual(cluster.read().values, ["precious"]);
}

async function assertKeepsNothing(cluster: StoryCluster): Promise<void> {
  cluster.write("secret");
  cluster.deleteTopic();
  assert.deepEqual(await cluster.admin(listUndoable), { windowMs: 0, missingBrokers: [], entries: [] });
}

test("a cluster without a saved window, like one that began on Apache Kafka, can undo a deletion", async () => {
  const cluster = new StoryCluster().open();
  cluster.setConfigs({ [WINDOW]: null, "holdfast.ack.after": null }, ALL_BROKERS);
  await assertUndoesDeletion(cluster);
});

test("a client that replaces all of the cluster's configs keeps the undo on", async () => {
  const cluster = new StoryCluster().open();
  const resources = [{ resourceType: 4, resourceName: "", configs: [{ name: "min.insync.replicas", value: "2" }] }];
  assert.equal(cluster.request(1, Apis.AlterConfigs, 2, { resources }).responses[0].errorCode, 0);
  await assertUndoesDeletion(cluster);
});

test("a cluster that was founded without the undo stays without it when its files no longer say so", async () => {
  const cluster = new StoryCluster({ nodes: 1, properties: NO_UNDO }).open();
  cluster.properties = {};
  cluster.shutdown(1);
  cluster.restart(1);
  cluster.untilLeader(1);
  await assertKeepsNothing(cluster);
});

test("a file that turns the undo off counts if no window is saved", async () => {
  const cluster = new StoryCluster({ properties: NO_UNDO }).open();
  cluster.setConfigs({ [WINDOW]: null }, ALL_BROKERS);
  await assertKeepsNothing(cluster);
});

test("a temporary cluster has no undo", async () => {
  await assertKeepsNothing(new StoryCluster({ properties: { "holdfast.sync": "false" } }).open());
});
