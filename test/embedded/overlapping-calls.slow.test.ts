// Calls that overlap a restore, as when a test that timed out is followed by its cleanup.

import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { Holdfast, type Snapshot } from "../../src/index.ts";
import { sample } from "../support/variants.ts";

const RESTORED = { code: "FAILED", message: /^The cluster was restored during the call\./ };

let cluster: Holdfast;
let seeded: Snapshot;

before(async () => {
  cluster = await Holdfast.start({ topics: ["orders"] });
  await cluster.produce("orders", ["tea"]);
  seeded = await cluster.snapshot();
});
afterEach(async () => {
  await cluster.restore(seeded);
  await cluster.healAll();
});
after(() => cluster?.stop());

async function values(): Promise<(string | null)[]> {
  return (await cluster.records("orders")).map((record) => record.text());
}

/** Starts a write that the brokers reject until the fault is healed. Resolves after another request's round trip. */
async function startStuckWrite(target: Holdfast, client: Pick<Holdfast, "produce">, error: object) {
  // A fault affects Holdfast's own client only if it names that client.
  await target.fault({ type: "error", api: "Produce", clientId: "holdfast-cli", error: "NOT_ENOUGH_REPLICAS" });
  const rejection = assert.rejects(client.produce("orders", ["stuck"]), error);
  await target.records("orders");
  return { rejection };
}

test("a restore fails a write that is in progress, which does not reach the restored data", async () => {
  const { rejection } = await startStuckWrite(cluster, cluster, RESTORED);
  await Promise.all([cluster.restore(seeded), cluster.healAll(), rejection]);
  assert.deepEqual(await values(), ["tea"]);
});

test("a write that is in progress fails when its cluster stops or its connection closes", async () => {
  const connection = await Holdfast.connect(cluster.bootstrapServers);
  const remote = await startStuckWrite(cluster, connection, { code: "STOPPED" });
  await Promise.all([connection.close(), remote.rejection]);
  await using other = await Holdfast.start({ brokers: 1, topics: ["orders"] });
  const own = await startStuckWrite(other, other, { code: "STOPPED" });
  await Promise.all([other.stop(), own.rejection]);
});

test("calls that are made during a restore run after it, in order", async () => {
  await cluster.produce("orders", ["coffee"]);
  const [, snapshot] = await Promise.all([cluster.restore(seeded), cluster.snapshot(), cluster.broker(1).kill()]);
  assert.equal(cluster.broker(1).isUp, false);
  await cluster.restore(snapshot);
  assert.deepEqual(await values(), ["tea"]);
});

for (const turns of sample([3, 0, 1, 10, 100])) {
  test(`reads, waits, restarts and healing succeed if restores begin ${turns} turns later`, async () => {
    await cluster.broker(3).kill();
    const restoreLater = async (): Promise<void> => {
      for (let turn = 0; turn < turns; turn++) await setImmediate();
      await Promise.all([cluster.restore(seeded), cluster.healAll(), cluster.restore(seeded)]);
    };
    const [read] = await Promise.all([
      values(),
      cluster.healAll(),
      cluster.broker(1).restart(),
      assert.rejects(cluster.waitFor("caught-up", { group: "none" }, 100), { code: "TIMEOUT" }),
      restoreLater(),
    ]);
    assert.deepEqual(read, ["tea"]);
    await cluster.produce("orders", ["coffee"]);
    assert.deepEqual(await values(), ["tea", "coffee"]);
  });
}
