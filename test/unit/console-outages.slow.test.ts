import assert from "node:assert/strict";
import { test } from "node:test";
import type { Admin } from "../../src/admin/admin.ts";
import { commitOffsets, committedOffsets, coordinatorOf } from "../../src/admin/groups/groups.ts";
import { clientAbilities } from "../../src/admin/health/abilities.ts";
import { describeIncident, findIncidents } from "../../src/admin/health/incidents.ts";
import { fetchFrom } from "../../src/admin/records/fetch-records.ts";
import type { ClusterStatus } from "../../src/admin/reports.ts";
import { clusterStatus } from "../../src/admin/status.ts";
import { createTopic, describeTopics } from "../../src/admin/topics/topics.ts";
import { abilitiesOf } from "../../src/console/outage.ts";
import type { Status } from "../../src/console/shapes.ts";
import { SimulatedConsole } from "../support/simulated-console.ts";

// test/interop/kcat.outages.test.ts compares the same sentences with what real clients achieve.

const BROKERS = [1, 2, 3];

function commit(admin: Admin, after: number): Promise<void> {
  return commitOffsets(admin, "billing", [{ topic: "orders", partition: 0, before: null, after }]);
}

async function withGroup(): Promise<SimulatedConsole> {
  const simulated = await SimulatedConsole.start();
  await simulated.admin(async (admin) => {
    await createTopic(admin, { name: "orders", partitions: 3, replicationFactor: 3 }, {}, false);
    await commit(admin, 0);
  });
  await simulated.pass(1000);
  return simulated;
}

async function statusOf(simulated: SimulatedConsole): Promise<ClusterStatus> {
  const { status, problem } = await simulated.route<Status>("/api/status");
  return status ?? assert.fail(problem);
}

function sentences(status: ClusterStatus): string[] {
  return clientAbilities(status).map(({ text }) => text);
}

test("requests that a coordinator holds delay neither the status nor the topics, and no disk is blamed", async () => {
  const simulated = await withGroup();
  const { id } = await simulated.admin((admin) => coordinatorOf(admin, "billing"));
  const others = BROKERS.filter((each) => each !== id);
  for (const other of others) simulated.cluster.broker(other).kill();
  for (let round = 0; round < 6; round++) {
    await simulated.admin(async (admin) => {
      // These requests fail or time out, long after the round has ended.
      void Promise.allSettled([commit(admin, 1), committedOffsets(admin, "billing")]);
      await admin.runtime.pause(200);
    });
    await simulated.route("/api/topics");
    for (const status of [await statusOf(simulated), await simulated.admin(clusterStatus)])
      for (const incident of findIncidents(status.findings))
        assert.match(describeIncident(incident).next, new RegExp(`^Start brokers ${others.join(" and ")}\\.`));
  }
  assert.deepEqual(sentences(await statusOf(simulated)), [
    "Consumers without a group can read every partition.",
    "Producers with acks=all cannot write to any partition.",
    "Groups cannot join or commit.",
    "Topics and leaders cannot change.",
  ]);
});

test("a held request of any kind does not delay the status", async () => {
  const simulated = await withGroup();
  await simulated.admin(async (admin) => {
    const [{ partitions }] = await describeTopics(admin, ["orders"]);
    for (const { partition, leader } of partitions) {
      const places = [{ partition, offset: 0, bytes: 1000 }];
      // This fetch waits for records until the test has ended.
      void Promise.allSettled([
        fetchFrom(await admin.broker(leader ?? -1), "orders", places, { bytes: 1000, waitMs: 25_000 }),
      ]);
    }
  });
  await simulated.pass(200);
  assert.equal((await statusOf(simulated)).healthy, true);
});

for (const fault of ["kill", "pause"] as const)
  test(`a controller whose followers were both sent a ${fault} promises no writes`, async () => {
    for (const isLocal of [true, false]) {
      const simulated = await withGroup();
      const { controller } = await statusOf(simulated);
      const [first, second] = BROKERS.filter((id) => id !== controller);
      simulated.cluster.broker(first)[fault]();
      await simulated.pass(10_000);
      assert.deepEqual(sentences(await statusOf(simulated)), [
        "Consumers can read every partition.",
        "Producers can write to every partition.",
        "Groups can join and commit.",
      ]);
      simulated.cluster.broker(second)[fault]();
      // Only the console that runs the brokers knows the state of their processes.
      const status = await (isLocal ? statusOf(simulated) : simulated.admin(clusterStatus));
      assert.equal(status.hasController, false);
      assert.match(sentences(status).join(" "), /cannot write to any partition\. Groups cannot join or commit\./);
    }
  });

test("what depends on a failover, or on brokers that the console cannot reach, is unknown", async () => {
  const simulated = await withGroup();
  const { controller } = await statusOf(simulated);
  simulated.cluster.broker(BROKERS.find((id) => id !== controller) ?? 0).pause();
  assert.deepEqual(sentences(await statusOf(simulated)), [
    "It is unknown whether consumers can read 1 of 3 non-internal partitions.",
    "It is unknown whether producers with acks=all can write to any partition.",
    "It is unknown whether groups can join and commit.",
  ]);
  assert.equal(abilitiesOf({ status: null, processes: [] })[0].works, "unknown");
});
