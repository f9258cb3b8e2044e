import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { TestCluster } from "../controller.test.support.ts";

function createCluster(placement: number, seed = 1, brokers = [1, 2, 3]): TestCluster {
  const cluster = new TestCluster({ seed, options: { placement } });
  for (const id of brokers) cluster.join(id);
  return cluster;
}

/** Creates a topic, and returns the replicas of its partitions, such as "213". */
function place(cluster: TestCluster, name: string, numPartitions = 1, replicationFactor = 3): string[] {
  assert.equal(cluster.createTopic(name, { numPartitions, replicationFactor }).errorCode, ErrorCode.NONE);
  return replicasOf(cluster, name);
}

function replicasOf(cluster: TestCluster, name: string): string[] {
  return cluster.topic(name).partitions.map(({ replicas }) => replicas.join(""));
}

function countLeaders(replicas: readonly string[]): number[] {
  return ["1", "2", "3"].map((id) => replicas.filter(([leader]) => leader === id).length);
}

test("placement 0 is the one that the manual shows, and that users' tests rely on", () => {
  const cluster = createCluster(0);
  const topics = ["orders", "invoices", "__consumer_offsets", "__transaction_state"];
  assert.deepEqual(
    topics.flatMap((name) => place(cluster, name)),
    ["213", "123", "321", "321"],
  );
});

test("a topic's replicas depend neither on chance, nor on other topics, nor on the order in which brokers joined", () => {
  const [first, second] = [createCluster(7, 1), createCluster(7, 2, [3, 1, 2])];
  place(second, "earlier", 5);
  second.failOver();
  assert.deepEqual(place(second, "orders", 8, 2), place(first, "orders", 8, 2));
});

test("leaders are spread over the partitions of a topic, and over topics with one partition", () => {
  for (const placement of [0, 1, 999_999]) {
    const cluster = createCluster(placement);
    assert.deepEqual(countLeaders(place(cluster, "orders", 6)), [2, 2, 2]);
    const counts = countLeaders(Array.from({ length: 150 }, (_, index) => place(cluster, `topic-${index}`)[0]));
    assert.ok(Math.min(...counts) >= 35, `placement ${placement}: ${counts}`);
  }
});

test("other placements reach every order of a topic's replicas, with every coordinator", () => {
  const seen = new Set<string>();
  for (let placement = 1; placement <= 100; placement++) {
    const cluster = createCluster(placement);
    seen.add(`${place(cluster, "orders")} ${place(cluster, "__consumer_offsets")[0][0]}`);
  }
  assert.equal(seen.size, 6 * 3);
});

test("all groups have the same coordinator and the same successors", () => {
  assert.equal(new Set(place(createCluster(7), "__consumer_offsets", 50)).size, 1);
  assert.deepEqual(countLeaders(place(createCluster(-1), "__consumer_offsets", 48)), [16, 16, 16]);
});

test("a topic that grows gets the replicas that it would have had from the start", () => {
  const cluster = createCluster(7);
  place(cluster, "orders", 2);
  cluster.send(Apis.CreatePartitions.key, 3, { topics: [{ name: "orders", count: 7, assignments: null }] });
  assert.deepEqual(replicasOf(cluster, "orders"), place(createCluster(7), "orders", 7));
});

test("a topic on all brokers gets the same replicas and leaders before and after a dead broker is fenced", () => {
  const [before, after] = [createCluster(7), createCluster(7)];
  after.controller.fenceDead(2);
  assert.deepEqual(place(after, "orders", 6), place(before, "orders", 6));
  before.controller.fenceDead(2);
  before.commit();
  const leadersOf = (cluster: TestCluster): number[] => cluster.topic("orders").partitions.map(({ leader }) => leader);
  assert.deepEqual(leadersOf(after), leadersOf(before));
});

test("a topic with fewer replicas avoids a fenced broker, and one with too many is rejected", () => {
  const cluster = createCluster(7);
  cluster.controller.fenceDead(2);
  assert.doesNotMatch(place(cluster, "orders", 6, 2).join(), /2/);
  assert.equal(cluster.createTopic("wide", { replicationFactor: 4 }).errorCode, ErrorCode.INVALID_REPLICATION_FACTOR);
});
