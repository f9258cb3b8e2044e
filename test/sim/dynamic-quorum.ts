// A dynamic quorum on simulated nodes, which grows as in docs/guide/moving-partitions.md.
import assert from "node:assert/strict";
import { Apis } from "../../src/core/protocol/apis.ts";
import { ErrorCode } from "../../src/core/protocol/errors.ts";
import { formatNode } from "../../src/core/server/format.ts";
import { CONTROLLER_PORT } from "../../src/sim/broker-program.ts";
import { readRecords } from "../../src/sim/workload/records.ts";
import { StoryCluster } from "./story/cluster.ts";
import { topicCreation } from "./story/topics.ts";

export const SERVERS = "controller.quorum.bootstrap.servers";

export function addressesOf(ids: readonly number[]): string {
  return ids.map((id) => `10.0.0.${id}:${CONTROLLER_PORT}`).join();
}

/** Returns machines on which nothing runs yet. The configs name the controllers `servers`. */
export function dynamicCluster(nodes: number, servers: readonly number[], seed = 1): StoryCluster {
  const properties = {
    "controller.quorum.voters": "",
    [SERVERS]: addressesOf(servers),
    "controller.quorum.auto.join.enable": "true",
  };
  return new StoryCluster({ nodes, seed, properties });
}

/** Empties and formats a disk. `founders` is `--standalone`, or the nodes in `--initial-controllers`. */
export function format(cluster: StoryCluster, id: number, founders: "standalone" | readonly number[] = []): void {
  cluster.disk(id).wipe();
  const voters = (founders === "standalone" ? [id] : founders).map((each) => {
    const directoryId = founders === "standalone" ? "" : `aW5pdGlhbC12b3Rlci0w${each}A`;
    return { id: each, directoryId, host: `10.0.0.${each}`, port: CONTROLLER_PORT };
  });
  const initialVoters = voters.length === 0 ? null : { listenerName: "CONTROLLER", voters };
  const ids = { clusterId: cluster.clusterId, nodeId: id, release: "test" };
  const places = { directories: ["/data"], metadataDirectory: "/data", ignoreFormatted: false };
  cluster.prepare(id, (ports) => formatNode({ ...ids, ...places, initialVoters, timestamp: 0 }, ports));
}

export function votersOf(cluster: StoryCluster, id: number): string {
  return cluster.node(id).raft?.voterIds().join() ?? "";
}

export function stop(cluster: StoryCluster, id: number): void {
  cluster.shutdown(id);
  cluster.kill(id);
}

/** Formats and starts a controller, and waits until it is a voter. */
export function addController(cluster: StoryCluster, id: number): void {
  format(cluster, id);
  cluster.start(id);
  untilVoter(cluster, id);
}

export function untilVoter(cluster: StoryCluster, id: number): void {
  const isVoter = (): boolean => {
    const { raft, status } = cluster.node(id);
    return status.ready && raft?.quorum.isVoter === true && (raft.history.votersOffset ?? 0) < raft.highWatermark;
  };
  cluster.until(isVoter, 40_000, `node ${id} is a voter`);
}

/** Removes a stopped voter through another node. */
export function removeController(cluster: StoryCluster, id: number, through: number): void {
  const voterDirectoryId = cluster.node(through).raft?.history.voters.find(id)?.directoryId;
  cluster.untilReady(20_000);
  const hasController = (): boolean => cluster.running().some((each) => cluster.node(each).status.isActiveController);
  cluster.until(hasController, 20_000, "a controller is active");
  const body = { clusterId: cluster.clusterId, voterId: id, voterDirectoryId };
  assert.equal(cluster.request(through, Apis.RemoveRaftVoter, 0, body).errorCode, ErrorCode.NONE);
}

export function createTopic(cluster: StoryCluster, brokerIds: readonly number[]): void {
  const creation = topicCreation("t", brokerIds);
  assert.equal(cluster.request(brokerIds[0], Apis.CreateTopics, 7, creation).topics[0].errorCode, 0);
  cluster.run(100);
}

export function reassign(cluster: StoryCluster, replicas: readonly number[]): void {
  cluster.reassign(replicas);
  const isDone = (): boolean => cluster.partition().isr.toSorted().join() === replicas.toSorted().join();
  cluster.until(isDone, 20_000, "the partition has moved");
}

/** Writes one record for each key. */
export function write(cluster: StoryCluster, keys: readonly string[]): void {
  for (const key of keys) assert.equal(cluster.offer(10, Buffer.from(key)), "NONE");
}

/** Returns the keys that a consumer gets from the partition's leader. */
export function read(cluster: StoryCluster): string[] {
  cluster.until(() => cluster.partition().leader > 0, 20_000, "the partition has a leader");
  const { errorCode, records } = cluster.fetch(0, { partitionMaxBytes: 1 << 20, maxWaitMs: 5000 });
  assert.equal(errorCode, 0);
  return readRecords(records ?? new Uint8Array(0), []).map(({ key }) => String(key));
}
