// The methods of `StoryCluster` for topics and configs. By default, they use partition 0 of the topic `t`.
import assert from "node:assert/strict";
import type { PartitionImage, TopicImage } from "../../../src/core/metadata/image.ts";
import { Apis, type ResponseOf } from "../../../src/core/protocol/apis.ts";
import type { Log } from "../../../src/core/storage/log.ts";
import type { StoryCluster } from "./cluster.ts";
import type { Configs } from "./options.ts";

/** The replicas of the only partition, the replicas of each partition, or counts for the controller to place. */
type Placement = readonly number[] | readonly number[][] | { partitions: number; replicationFactor?: number };
type CreatedTopic = ResponseOf<typeof Apis.CreateTopics>["topics"][number];
/** Configs to set or, with null, to delete. */
export type Changes = Readonly<Record<string, string | number | null>>;
/** A topic's name, `ALL_BROKERS`, a broker's id, or a group. */
export type Resource = string | number | { readonly groupId: string };

export const ALL_BROKERS = "";

/** Returns the body of a CreateTopics request. */
export function topicCreation(name: string, placement: Placement, configs: Configs = {}, timeoutMs = 5000) {
  const topic = { name, configs: Object.entries(configs).map(([key, value]) => ({ name: key, value })) };
  if ("partitions" in placement) {
    const { partitions: numPartitions, replicationFactor = -1 } = placement;
    return { topics: [{ ...topic, numPartitions, replicationFactor }], timeoutMs };
  }
  const replicas = (Array.isArray(placement[0]) ? placement : [placement]) as readonly number[][];
  const assignments = replicas.map((brokerIds, partitionIndex) => ({ partitionIndex, brokerIds }));
  return { topics: [{ ...topic, numPartitions: -1, replicationFactor: -1, assignments }], timeoutMs };
}

export function tryCreateTopic(this: StoryCluster, name: string, where: Placement, configs?: Configs): CreatedTopic {
  return this.request(this.contact, Apis.CreateTopics, 7, topicCreation(name, where, configs)).topics[0];
}

export function createTopic(this: StoryCluster, name: string, where: Placement, configs?: Configs): CreatedTopic {
  const created = this.tryCreateTopic(name, where, configs);
  assert.deepEqual([created.errorCode, created.errorMessage], [0, null]);
  return created;
}

export function deleteTopic(this: StoryCluster, name = "t"): void {
  const { responses } = this.request(this.contact, Apis.DeleteTopics, 6, { topics: [{ name }], timeoutMs: 5000 });
  assert.equal(responses[0].errorCode, 0);
}

/** Returns one resource of an IncrementalAlterConfigs request. */
export function configChange(changes: Changes, resource: Resource) {
  const configs = Object.entries(changes).map(([name, value]) =>
    value === null ? { name, value, configOperation: 1 } : { name, value: String(value), configOperation: 0 },
  );
  if (typeof resource === "object") return { resourceType: 32, resourceName: resource.groupId, configs };
  const isTopic = typeof resource === "string" && resource !== ALL_BROKERS;
  return { resourceType: isTopic ? 2 : 4, resourceName: String(resource), configs };
}

/** Returns the error message; null if the configs were changed. */
export function trySetConfigs(this: StoryCluster, changes: Changes, resource: Resource = "t"): string | null {
  const id = typeof resource === "number" ? resource : this.contact;
  const body = { resources: [configChange(changes, resource)] };
  const [{ errorCode, errorMessage }] = this.request(id, Apis.IncrementalAlterConfigs, 1, body).responses;
  return errorCode === 0 ? null : (errorMessage ?? `error ${errorCode}`);
}

export function setConfigs(this: StoryCluster, changes: Changes, resource?: Resource): void {
  assert.equal(this.trySetConfigs(changes, resource), null);
}

/** Starts to move a partition to these replicas. */
export function reassign(this: StoryCluster, replicas: readonly number[], name = "t"): void {
  const body = { topics: [{ name, partitions: [{ partitionIndex: 0, replicas }] }], timeoutMs: 5000 };
  const { errorCode, responses } = this.request(this.contact, Apis.AlterPartitionReassignments, 0, body);
  assert.deepEqual([errorCode, responses[0]?.partitions[0].errorCode], [0, 0]);
}

/** Requests that a partition's first replica leads, which it may already do. */
export function electPreferred(this: StoryCluster, topic = "t"): void {
  this.request(this.contact, Apis.ElectLeaders, 2, { topicPartitions: [{ topic, partitions: [0] }], timeoutMs: 3000 });
}

/** Returns a topic from the metadata of a node, by default of the first running one. */
export function topic(this: StoryCluster, name = "t", seenBy: number = this.running()[0]): TopicImage | undefined {
  return this.node(seenBy).image?.topics.byName.get(name);
}

export function partitions(this: StoryCluster, name?: string, seenBy?: number): readonly PartitionImage[] {
  return this.topic(name, seenBy)?.partitions ?? [];
}

export function partition(this: StoryCluster, name = "t", seenBy?: number): PartitionImage {
  return this.partitions(name, seenBy)[0] ?? assert.fail(`the topic ${name} is unknown`);
}

/** Returns −1 if the partition is unknown or has no leader. */
export function leaderOf(this: StoryCluster, name?: string, seenBy?: number): number {
  return this.partitions(name, seenBy)[0]?.leader ?? -1;
}

/** Returns whether a broker acts as the leader. */
export function leads(this: StoryCluster, id: number, name = "t"): boolean {
  return this.node(id).replicas?.partition(name, 0)?.isLeader === true;
}

/** Returns a replica's log, by default the leader's. The log is missing while the replica is offline. */
export function log(this: StoryCluster, id: number = this.leaderOf(), name = "t"): Log {
  return this.node(id).replicas?.partition(name, 0)?.log as Log;
}

export function untilLeader(this: StoryCluster, id: number, limitMs = 20_000, name = "t"): void {
  this.until(() => this.leaderOf(name) === id, limitMs, `broker ${id} leads ${name}`);
}

export function untilInSync(this: StoryCluster, limitMs = 20_000): void {
  this.until(() => this.partition().isr.length === this.partition().replicas.length, limitMs, "the ISR is full");
}
