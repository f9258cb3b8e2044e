import assert from "node:assert/strict";
import { test } from "node:test";
import { clusterStatus } from "../../src/admin/status.ts";
import { checkStaticConfigs } from "../../src/cli/doctor/config-checks.ts";
import { BROKER_PORT } from "../../src/sim/broker-program.ts";
import { StoryCluster } from "./story/cluster.ts";

const TIMEOUTS = {
  "broker.session.timeout.ms": "8000",
  "controller.quorum.fetch.timeout.ms": "3000",
  "replica.lag.time.max.ms": "10000",
  "replica.socket.timeout.ms": "12000",
};
const SETTINGS = Object.entries(TIMEOUTS).map(([name, value]) => `${name}=${value}`);

/** Faults of broker 2, which leads the only partition and follows none. Node 1 is the controller. */
const FAULTS: Readonly<Record<string, (cluster: StoryCluster, peer: number) => unknown>> = {
  "whose replication port drops packets": (cluster, peer) => cluster.block(peer, 2, "drop", BROKER_PORT),
  "whose replication port resets connections": (cluster, peer) => cluster.block(peer, 2, "reset", BROKER_PORT),
  "that reaches only the controller": (cluster, peer) => [cluster.cut(peer, 2), cluster.cut(2, peer)],
};

for (const properties of [...Object.entries(TIMEOUTS).map((each) => Object.fromEntries([each])), TIMEOUTS])
  for (const [fault, inject] of Object.entries(FAULTS))
    test(`a leader ${fault} is replaced with ${Object.keys(properties).join(", ")}`, () => {
      const cluster = new StoryCluster({ nodes: 4, controllers: 1, properties }).open();
      cluster.run(5000);
      for (const peer of [3, 4]) inject(cluster, peer);
      assert.equal(cluster.offer(10), "REQUEST_TIMED_OUT");
      const ms = 1000 + cluster.until(() => cluster.partition().leader > 2, 30_000, "another broker leads");
      if ("broker.session.timeout.ms" in properties) assert.ok(ms >= 8000, `fenced after only ${ms} ms`);
      cluster.run(3000);
      assert.equal(cluster.offer(10), "NONE");
    });

for (const shape of [{}, { nodes: 5, controllers: 3 }])
  test(`status names each timeout that is set once, with ${shape.controllers ?? "no"} separate controllers`, async () => {
    const cluster = new StoryCluster({ ...shape, properties: TIMEOUTS }).open();
    cluster.run(5000);
    const { findings, healthy } = await cluster.admin(clusterStatus);
    const named = findings.flatMap(({ cause, message }) => (cause === "failover-delayed" ? message.split(" ")[0] : []));
    assert.deepEqual(named.sort(), SETTINGS);
    assert.equal(healthy, true);
  });

test("status names no timeout of a single node, which has no failover", async () => {
  const { findings } = await new StoryCluster({ nodes: 1, properties: TIMEOUTS }).open().admin(clusterStatus);
  assert.ok(findings.every(({ cause }) => cause !== "failover-delayed"));
});

test("doctor names each timeout that is set, with its cost", () => {
  const { properties } = new StoryCluster({ properties: TIMEOUTS }).open().node(1).config;
  const { findings } = checkStaticConfigs({ properties: new Map(), overrides: properties, workingDirectory: "/" });
  const text = JSON.stringify(findings);
  for (const setting of SETTINGS) assert.ok(text.includes(setting), setting);
  assert.match(text, /fenced after 8 s instead of 1.3 s/);
});
