import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis, type RequestOf } from "../../protocol/apis.ts";
import { FrontBench } from "../front/front.test.support.ts";

test("the first FindCoordinator request creates __consumer_offsets and waits for its leaders", () => {
  const bench = new FrontBench({ "offsets.topic.num.partitions": "5", "offsets.topic.replication.factor": "3" });
  for (const id of [1, 2, 3]) bench.cluster.join(id);
  const client = bench.connect();
  client.send(Apis.FindCoordinator, 4, { coordinatorKeys: ["g", "h"] });
  assert.equal(client.nextFrame(), null);
  assert.equal(bench.calls.length, 1);
  const [created] = (bench.lastCall().body as RequestOf<typeof Apis.CreateTopics>).topics ?? [];
  assert.deepEqual([created.name, created.numPartitions, created.replicationFactor], ["__consumer_offsets", 5, 3]);
  assert.ok(created.configs?.some(({ name, value }) => name === "cleanup.policy" && value === "compact"));
  bench.forwardCalls();
  // The group "g" hashes to 103, "h" to 104.
  const leaders = bench.cluster.topic("__consumer_offsets").partitions.map(({ leader }) => leader);
  const { coordinators } = client.receive(Apis.FindCoordinator, 4);
  assert.deepEqual(
    coordinators.map(({ key, errorCode, nodeId, port }) => [key, errorCode, nodeId, port]),
    [
      ["g", 0, leaders[3], 9092 + leaders[3]],
      ["h", 0, leaders[4], 9092 + leaders[4]],
    ],
  );
  const old = client.call(Apis.FindCoordinator, 0, { key: "g" });
  assert.deepEqual([old.errorCode, old.nodeId], [0, leaders[3]]);
});

test("a fenced coordinator is reported as not available", () => {
  const bench = new FrontBench({ "offsets.topic.num.partitions": "1", "offsets.topic.replication.factor": "1" });
  bench.cluster.join(1);
  const client = bench.connect();
  client.send(Apis.FindCoordinator, 3, { key: "g" });
  bench.forwardCalls();
  assert.equal(client.receive(Apis.FindCoordinator, 3).errorCode, 0);
  bench.cluster.controller.fenceDead([1]);
  bench.cluster.commit();
  const gone = client.call(Apis.FindCoordinator, 3, { key: "g" });
  assert.deepEqual([gone.errorCode, gone.nodeId, gone.host, gone.port], [15, -1, "", -1]);
});

test("FindCoordinator supports the transaction key type and rejects unknown key types", () => {
  const properties = { "transaction.state.log.num.partitions": "1", "transaction.state.log.replication.factor": "1" };
  const bench = new FrontBench(properties);
  bench.cluster.join(1);
  const client = bench.connect();
  const ask = () => client.call(Apis.FindCoordinator, 3, { key: "t", keyType: 1 });
  client.send(Apis.FindCoordinator, 3, { key: "t", keyType: 1 });
  bench.forwardCalls();
  assert.equal(client.receive(Apis.FindCoordinator, 3).errorCode, 0);
  assert.deepEqual([ask().errorCode, ask().nodeId], [0, 1]);
  const other = client.call(Apis.FindCoordinator, 6, { coordinatorKeys: ["t"], keyType: 7 });
  assert.equal(other.coordinators[0].errorCode, 42);
});

test("FindCoordinator returns COORDINATOR_NOT_AVAILABLE after a second if __consumer_offsets cannot be created", () => {
  const bench = new FrontBench();
  bench.cluster.join(1);
  const client = bench.connect();
  client.send(Apis.FindCoordinator, 3, { key: "g" });
  bench.testPorts.advance(999);
  assert.equal(client.nextFrame(), null);
  bench.testPorts.advance(1);
  assert.equal(client.receive(Apis.FindCoordinator, 3).errorCode, 15);
});
