import assert from "node:assert/strict";
import { mkdtemp, readdir, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";
import { Admin } from "../../src/admin/admin.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { Holdfast } from "../../src/index.ts";
import { until } from "../support/cluster.ts";
import { clusterTests, consume, produce } from "../support/embedded-cluster.ts";
import { kafkaJs } from "../support/kafkajs.ts";

clusterTests("in-process");

describe("a cluster's data", () => {
  let directory: string;

  before(async () => {
    directory = await mkdtemp(join(tmpdir(), "holdfast-embedded-"));
  });
  after(() => rm(directory, { recursive: true, force: true }));

  test("a cluster restarts from its data directory on the same ports", async () => {
    const dataDir = join(directory, "kept");
    const first = await Holdfast.start({ brokers: 1, dataDir, topics: ["orders:1:1"] });
    await produce(kafkaJs(first.bootstrapServers), "orders", ["kept"]);
    await assert.rejects(Holdfast.start({ dataDir }), { code: "FAILED", message: /is in use/ });
    await first.stop();
    const second = await Holdfast.start({ dataDir });
    assert.equal(second.bootstrapServers, first.bootstrapServers);
    assert.equal(second.clusterId, first.clusterId);
    assert.deepEqual(await consume(kafkaJs(second.bootstrapServers), "orders", "readers", 1), ["kept"]);
    await second.stop();
    await assert.rejects(Holdfast.start({ dataDir, brokers: 3 }), {
      message: /number of brokers in the data directory .* is 1, not 3/,
    });
    const third = await Holdfast.start({ dataDir });
    await third.stop({ keepData: false });
    assert.deepEqual(await readdir(directory), []);
  });
});

test("`waitFor` does not mistake a follower that serves reads for a newly elected leader", async () => {
  await using cluster = await Holdfast.start({ brokers: 4, topics: ["orders:1:4"] });
  await cluster.produce("orders", ["kept"]);
  const leader = await cluster.leader("orders");
  // With two of four voters dead, there is no controller that could elect a leader.
  const follower = cluster.broker((leader.id % 4) + 1);
  await follower.kill();
  await leader.kill();
  const admin = await Admin.connect(cluster.bootstrapServers);
  await until("the followers serve reads instead of the leader", 30_000, async () => {
    const responses = await admin.queryBrokers(Apis.Metadata, { topics: [{ name: "orders" }] });
    return responses.every(({ response }) => response.topics[0].partitions[0].leaderId !== leader.id);
  }).finally(() => admin.close());
  const elected = { topic: "orders", not: leader.id };
  await assert.rejects(cluster.waitFor("leader", elected, 100), { code: "TIMEOUT", message: /orders-0 has no leader/ });
  await follower.restart();
  const { epoch } = await cluster.waitFor("leader", elected);
  assert.ok((epoch ?? 0) > 0);
});

test("the console of an in-process cluster receives events and can inject and heal faults", async () => {
  await using cluster = await Holdfast.start({ topics: ["watched:1:3"], console: { port: 0 } });
  const url = cluster.consoleUrl ?? "";
  const story = async () => {
    const response = await fetch(`${url}api/story?topic=watched`);
    return (await response.json()) as {
      source: string;
      noFaults: string | null;
      processes: { state: string; pid: null }[];
    };
  };
  const fault = async (verb: string) => {
    const headers = { "Content-Type": "application/json" };
    const body = JSON.stringify({ verb, broker: 2 });
    return (await fetch(`${url}api/fault`, { method: "POST", headers, body })).status;
  };
  const before = await story();
  assert.deepEqual([before.source, before.noFaults], ["events", null]);
  // Brokers in this process have no process id of their own.
  assert.equal(before.processes[1].pid, null);
  for (const [verb, state] of [
    ["kill", "killed"],
    ["wipe", "killed"],
    ["restart", "running"],
    ["pause", "paused"],
    ["heal", "running"],
  ]) {
    assert.equal(await fault(verb), 200, verb);
    assert.equal((await story()).processes[1].state, state, verb);
  }
});

test("`healAll` ends every kind of fault, and resolves when all replicas are in sync", async () => {
  await using cluster = await Holdfast.start({ topics: ["orders:1:3"] });
  await cluster.fault({ type: "error", api: "Produce", error: "TOPIC_AUTHORIZATION_FAILED" });
  await cluster.broker(1).wipe();
  await cluster.waitFor("isr", { topic: "orders", isr: [2, 3] });
  await cluster.partition([1], [2, 3]);
  await cluster.broker(2).pause();
  await cluster.healAll();
  assert.equal((await cluster.waitFor("isr", { topic: "orders" }, 0)).isr.length, 3);
  await produce(kafkaJs(cluster.bootstrapServers), "orders", ["healed"]);
});
