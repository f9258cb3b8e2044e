import assert from "node:assert/strict";
import { test } from "node:test";
import { DiskError } from "../../src/core/ports/index.ts";
import { StoryCluster } from "./story/cluster.ts";

/** Starts a controller, which is node 1, and the brokers 2 and 3. Broker 2 leads the only partition. */
function clusterWith(properties: Readonly<Record<string, string>>): StoryCluster {
  const cluster = new StoryCluster({ nodes: 3, controllers: 1, properties }).boot();
  cluster.createTopic("t", [2, 3]);
  return cluster;
}

test("with controlled.shutdown.enable=false, a broker stops without handing over its partitions first", () => {
  for (const isEnabled of [true, false]) {
    const cluster = clusterWith({ "controlled.shutdown.enable": String(isEnabled) });
    const stopping = cluster.node(2);
    const leaderIn = (node: typeof stopping) => node.image?.topics.byName.get("t")?.partitions[0].leader;
    assert.equal(cluster.shutdown(2), "The node was shut down.");
    assert.equal(leaderIn(stopping), isEnabled ? 3 : 2);
    cluster.until(() => leaderIn(cluster.node(3)) === 3, 15_000, "broker 3 leads");
  }
});

test("with log.dir.failure.timeout.ms, a broker stops only if it cannot report a failed directory", () => {
  const cluster = clusterWith({ "log.dirs": "/data,/more", "log.dir.failure.timeout.ms": "3000" });
  cluster.cut(3, 1);
  for (const id of [2, 3]) {
    const logs = cluster.node(id).logs!;
    const directory = logs.openDirectories.find(({ path }) => path === "/more")!;
    cluster.runOn(id, () => logs.fail(directory, new DiskError("EIO", "/more", "input/output error"), false));
  }
  cluster.run(2900);
  assert.equal(cluster.stopReason(3), null);
  cluster.run(200);
  assert.match(cluster.stopReason(3) ?? "", /failure of \/more could not be reported to the controller/);
  assert.equal(cluster.stopReason(2), null);
});
