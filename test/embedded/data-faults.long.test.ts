import assert from "node:assert/strict";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { Holdfast } from "../../src/index.ts";
import { dataFaultTests, produceEach, restartAll, valuesOf } from "../support/embedded-data-faults.ts";

dataFaultTests("processes");

test("a secured cluster keeps its skipped time through a power loss, and a snapshot undoes all damage", async () => {
  const properties = { "holdfast.ack.after": "fsync" };
  await using cluster = await Holdfast.start({ topics: ["orders:1:3"], secure: true, properties });
  await produceEach(cluster, ["a"]);
  await cluster.advance({ days: 1 });
  const skippedTo = cluster.now();
  await cluster.powerLoss();
  await restartAll(cluster);
  await produceEach(cluster, ["b"]);
  assert.deepEqual(await valuesOf(cluster), ["a", "b"]);
  assert.ok(cluster.now() >= skippedTo);
  const snapshot = await cluster.snapshot();
  for (const id of [1, 2, 3]) await cluster.broker(id).corrupt({ damage: "flip-bit", topic: "orders" });
  await cluster.powerLoss();
  await cluster.restore(snapshot);
  assert.deepEqual(await valuesOf(cluster), ["a", "b"]);
  await cluster.powerLoss();
  await restartAll(cluster);
  assert.deepEqual(await valuesOf(cluster), ["a", "b"]);
});

test("a broker that lost power still refetches its records after the whole cluster was restarted", async (context) => {
  const dataDir = await mkdtemp(join(tmpdir(), "holdfast-power-"));
  context.after(() => rm(dataDir, { recursive: true, force: true }));
  const options = { dataDir, topics: ["orders:1:3"], properties: { "holdfast.ack.after": "write" } };
  {
    await using cluster = await Holdfast.start(options);
    await produceEach(cluster, ["a", "b"]);
    const leader = await cluster.leader("orders");
    for (const id of [1, 2, 3]) if (id !== leader.id) await cluster.broker(id).kill();
    assert.ok((await leader.powerLoss()).discardedBytes > 0);
  }
  await using cluster = await Holdfast.start(options);
  assert.deepEqual(await valuesOf(cluster), ["a", "b"]);
});

test("secured processes that started from a snapshot with skipped time survive damage and a power loss", async () => {
  await using source = await Holdfast.start({ topics: ["orders:1:3"] });
  await produceEach(source, ["a"]);
  await source.advance({ days: 1 });
  const from = await source.snapshot();
  await source.stop();
  const properties = { "holdfast.ack.after": "fsync" };
  await using cluster = await Holdfast.start({ mode: "processes", from, secure: true, properties });
  await produceEach(cluster, ["b"]);
  await cluster.powerLoss();
  await cluster.broker(1).corrupt({ damage: "remove-folder", topic: "orders" });
  await restartAll(cluster);
  assert.deepEqual(await valuesOf(cluster), ["a", "b"]);
});
