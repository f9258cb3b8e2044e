import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../../src/core/protocol/apis.ts";
import { FILLER_CONFIGS, FILLERS, fill, PARTITIONS, range, StateClient, TOPIC } from "../../support/state/fillers.ts";
import { StoryCluster } from "../story/cluster.ts";
import { NOT_DURABLE } from "../story/options.ts";

const LIMIT = "holdfast.memory.limit.bytes";
const REPORT_MS = 8000;
const SHARDS = 6;

/** Returns a cluster whose replicas are all on broker 1. Broker 2 is as large, and broker 3 is small. */
function openCluster(): StoryCluster {
  const properties = { ...FILLER_CONFIGS, ...NOT_DURABLE, "transaction.state.log.num.partitions": "1" };
  const cluster = new StoryCluster({ properties: { ...properties, [LIMIT]: String(2 ** 30) } }).boot();
  cluster.shutdown(3);
  cluster.start(3, { [LIMIT]: String(256 << 20) });
  cluster.untilReady();
  assert.deepEqual([create(cluster, TOPIC, PARTITIONS, 1), create(cluster, "__consumer_offsets", SHARDS, 1)], ["", ""]);
  return cluster;
}

function create(cluster: StoryCluster, name: string, count: number, id: number): string {
  const replicas = range(count).map(() => [id]);
  return cluster.tryCreateTopic(name, replicas).errorMessage ?? "";
}

function move(cluster: StoryCluster, name: string, indexes: readonly number[], id: number): string {
  const topics = [{ name, partitions: indexes.map((partitionIndex) => ({ partitionIndex, replicas: [id] })) }];
  return cluster.request(1, Apis.AlterPartitionReassignments, 0, { topics, timeoutMs: 5000 }).errorMessage ?? "";
}

test("replicas move only to a broker that has room for their groups and producers", async () => {
  const cluster = openCluster();
  await cluster.admin(async (admin) => {
    const client = await StateClient.open(admin);
    await fill(client, FILLERS.groups, 340, 30_000);
    await fill(client, FILLERS.producers, 240);
  });
  cluster.run(REPORT_MS);
  const noRoom = /^Broker 3 has no room for another .* MB of replicas, with their producers, groups/;
  const moveShards = (indexes: number[], id: number): string => move(cluster, "__consumer_offsets", indexes, id);
  assert.match(moveShards(range(SHARDS), 3), noRoom);
  assert.equal(moveShards(range(4), 3), "");
  assert.match(moveShards([4], 3), noRoom);
  assert.match(move(cluster, TOPIC, range(PARTITIONS), 3), noRoom);
  cluster.run(REPORT_MS);
  assert.match(moveShards([4, 5], 3), noRoom);
  assert.deepEqual([moveShards(range(SHARDS), 2), move(cluster, TOPIC, range(PARTITIONS), 2)], ["", ""]);
});

test("a topic is rejected if one of its brokers has less room than the controller", () => {
  const cluster = openCluster();
  cluster.run(REPORT_MS);
  assert.match(create(cluster, "wide", 3000, 3), /^Broker 3 has no room for another .* of topics/);
  assert.equal(create(cluster, "narrow", 3, 3), "");
});
