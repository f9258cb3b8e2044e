import assert from "node:assert/strict";
import { test } from "node:test";
import { StoryCluster } from "./story/cluster.ts";

const FAULTS: Record<string, (cluster: StoryCluster, id: number) => void> = {
  "is killed": (cluster, id) => cluster.kill(id),
  "loses power": (cluster, id) => cluster.kill(id, true),
  hangs: (cluster, id) => cluster.pause(id),
  "begins to shut down": (cluster, id) => cluster.beginShutdown(id),
};
for (const [name, fault] of Object.entries(FAULTS))
  test(`no node may stop from the moment that another one ${name}`, () => {
    for (const victim of [1, 2, 3]) {
      const cluster = new StoryCluster().open();
      const asked = (victim % 3) + 1;
      assert.equal(cluster.stopObstacles(asked), "");
      fault(cluster, victim);
      assert.notEqual(cluster.stopObstacles(asked, true), "");
    }
  });

test("an isolated node does not answer from its outdated metadata", () => {
  for (const id of [1, 2, 3]) {
    const cluster = new StoryCluster().open();
    for (const other of cluster.ids) if (other !== id) cluster.cut(other, id);
    assert.match(cluster.stopObstacles(id), /controller/);
  }
});

test("a dead broker counts as missing while the metadata still lists it as in sync", () => {
  const properties = { "broker.session.timeout.ms": "60000", "replica.lag.time.max.ms": "60000" };
  const cluster = new StoryCluster({ nodes: 4, controllers: 1, properties }).open();
  cluster.kill(4, true);
  assert.equal(cluster.stopObstacles(2), "Broker 4 does not respond: t-0.");
  assert.equal(cluster.partition().isr.length, 3);
});

test("a restarted broker that is ready but behind keeps every node from stopping", () => {
  const cluster = new StoryCluster({ properties: { "replica.fetch.max.bytes": "1" } }).open();
  cluster.shutdown(3);
  for (let i = 0; i < 200; i++) cluster.offer(10);
  cluster.disk(3).behaviour.writeUs = 30_000;
  cluster.start(3);
  cluster.untilReady();
  for (const id of cluster.ids) assert.equal(cluster.stopObstacles(id), "Broker 3 is not in sync: t-0.");
  cluster.untilInSync();
  for (const id of cluster.ids) assert.equal(cluster.stopObstacles(id), "");
});

test("a missing controller keeps the other controllers from stopping, but not the brokers", () => {
  const cluster = new StoryCluster({ nodes: 6, controllers: 3 }).open();
  const [victim, other] = [1, 2, 3].filter((id) => !cluster.node(id).status.isActiveController);
  assert.equal(cluster.stopObstacles(other), "");
  cluster.kill(victim, true);
  assert.equal(cluster.stopObstacles(other), `Controller ${victim} is down or behind the metadata log.`);
  assert.equal(cluster.stopObstacles(4), "");
});

test("an in-sync replica with a bad batch does not count", () => {
  const cluster = new StoryCluster().open();
  cluster.offer();
  const log = cluster.node(3).logs?.log("t", 0);
  // Without a listener, the hole is not repaired.
  log?.setListener(null);
  log?.holes.add(log.segments.first, { from: 0, to: 1, detail: "bad CRC" }, false);
  assert.equal(cluster.stopObstacles(1), "Broker 3 has damaged replicas: t-0.");
});

test("a topic or quorum that can never spare a node needs allow-downtime", () => {
  const cluster = new StoryCluster().open([1, 2]);
  assert.match(cluster.stopObstacles(1), /^The replication factor is too low.*: t-0\.$/);
  assert.deepEqual([cluster.stopObstacles(1, true), cluster.stopObstacles(3)], ["", ""]);
  const single = new StoryCluster({ nodes: 1 }).open();
  assert.match(single.stopObstacles(1), /^A quorum of 1 controller cannot spare one/);
  assert.equal(single.stopObstacles(1, true), "");
});
