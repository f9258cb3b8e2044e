import assert from "node:assert/strict";
import { ProducerTransaction } from "../../../src/admin/records/producer-transaction.ts";
import {
  listUndoable,
  type RestoreOptions,
  restoreKept,
  type UndoEntry,
  type UndoResult,
} from "../../../src/admin/undo.ts";
import { Apis } from "../../../src/core/protocol/apis.ts";
import { encode } from "../../../src/core/protocol/codec.ts";
import { ConsumerProtocolSubscription } from "../../../src/core/protocol/consumer-protocol/subscription.ts";
import type { StoryCluster } from "../story/cluster.ts";
import type { Configs } from "../story/options.ts";
import type { WriteOptions } from "../story/records.ts";
import { coordinatorOf, TRANSACTIONAL } from "../story/transactions.ts";
import { HOUR_MS } from "./aged-topic.ts";
import { incidentCluster } from "./incidents.ts";

export const SESSION_MS = 10_000;
export const SMALL_SEGMENTS = { "internal.segment.bytes": "10000" };

/** Returns running brokers that keep for an hour what requests destroy. */
export function undoCluster(properties: Configs = {}, nodes = 3): StoryCluster {
  const own = {
    "holdfast.undo.window.ms": String(HOUR_MS),
    "offsets.topic.num.partitions": "3",
    "offsets.topic.replication.factor": String(Math.min(3, nodes)),
    "transaction.state.log.num.partitions": "2",
    "log.segment.delete.delay.ms": "100",
    "log.cleaner.backoff.ms": "500",
  };
  return incidentCluster({ nodes, properties: { ...own, ...properties } });
}

/** Creates the topic "t" on three brokers, and appends `count` records. */
export function withTopic(cluster: StoryCluster, count: number, configs: Record<string, string> = {}): StoryCluster {
  cluster.createTopic("t", [1, 2, 3], { ...SMALL_SEGMENTS, ...configs });
  cluster.fill(count);
  return cluster;
}

export async function undoEntries(cluster: StoryCluster): Promise<readonly UndoEntry[]> {
  return (await cluster.admin(listUndoable)).entries;
}

/** Restores the newest entry. */
export function undoNewest(cluster: StoryCluster, options: RestoreOptions = {}): Promise<UndoResult> {
  return cluster.admin(async (admin) => restoreKept(admin, (await listUndoable(admin)).entries[0], options));
}

/** Sends one batch, and returns its error code. */
export function sendValues(cluster: StoryCluster, values: readonly string[], options?: WriteOptions): number {
  return cluster.tryWrite(values, { timeoutMs: 500, ...options }).errorCode;
}

/** Begins a transaction with one record in "t". Returns a function that ends it. */
export async function beginTransaction(
  cluster: StoryCluster,
  transactionalId: string,
): Promise<(isCommit: boolean) => void> {
  const producer = await cluster.admin(async (admin) => {
    const transaction = new ProducerTransaction(admin, transactionalId);
    const identity = await transaction.begin();
    await transaction.add("t", [0]);
    return identity;
  });
  assert.equal(sendValues(cluster, [transactionalId], { transactionalId, ...producer, baseSequence: 0 }), 0);
  return (committed) => {
    const nodeId = coordinatorOf(cluster, transactionalId, TRANSACTIONAL);
    const end = (): number =>
      cluster.request(nodeId, Apis.EndTxn, 3, { transactionalId, ...producer, committed }).errorCode;
    cluster.until(() => end() === 0, 1000, "the transaction ends");
    cluster.run(100);
  };
}

/** Returns what a read_committed consumer gets from a topic, as "offset value". */
export function consume(cluster: StoryCluster, topic = "t"): string[] {
  cluster.run(200);
  const log = cluster.log(cluster.leaderOf(topic), topic);
  assert.equal(log.lastStableOffset, log.highWatermark, "no transaction is open");
  return cluster.readCommitted(log.logStartOffset, { topic }).map(({ offset, value }) => `${offset} ${value}`);
}

/** Commits an offset without a generation, and returns the error code. */
export function tryCommit(cluster: StoryCluster, groupId: string, committedOffset: number): number {
  const topics = [{ name: "t", partitions: [{ partitionIndex: 0, committedOffset, committedMetadata: "mine" }] }];
  return cluster.request(coordinatorOf(cluster, groupId), Apis.OffsetCommit, 8, { groupId, topics }).topics[0]
    .partitions[0].errorCode;
}

export function commit(cluster: StoryCluster, groupId: string, committedOffset: number): void {
  cluster.until(() => tryCommit(cluster, groupId, committedOffset) === 0, 10_000, "the offset is committed");
}

/** Adds a member that subscribes to "t". Returns a function that sends its heartbeat, and returns the error code. */
export function joinGroup(
  cluster: StoryCluster,
  groupId: string,
  protocol: "classic" | "consumer" | "streams",
): () => number {
  if (protocol === "classic") return joinClassic(cluster, groupId);
  const topology = { epoch: 1, subtopologies: [{ subtopologyId: "0", sourceTopics: ["t"] }] };
  const first =
    protocol === "consumer"
      ? { subscribedTopicNames: ["t"], topicPartitions: [] }
      : { topology, processId: "process", activeTasks: [], standbyTasks: [], warmupTasks: [] };
  let memberEpoch = 0;
  const heartbeat = (): number => {
    const id = coordinatorOf(cluster, groupId);
    const member = { groupId, memberId: "member", memberEpoch, rebalanceTimeoutMs: 30_000 };
    const body = { ...member, ...(memberEpoch === 0 && first) };
    const response =
      protocol === "consumer"
        ? cluster.request(id, Apis.ConsumerGroupHeartbeat, 1, body)
        : cluster.request(id, Apis.StreamsGroupHeartbeat, 0, body);
    memberEpoch = response.memberEpoch;
    return response.errorCode;
  };
  assert.equal(heartbeat(), 0);
  return heartbeat;
}

function joinClassic(cluster: StoryCluster, groupId: string): () => number {
  const id = coordinatorOf(cluster, groupId);
  const metadata = Buffer.concat([Buffer.alloc(2), encode(ConsumerProtocolSubscription, 0, { topics: ["t"] })]);
  const protocols = [{ name: "range", metadata }];
  const timeouts = { sessionTimeoutMs: SESSION_MS, rebalanceTimeoutMs: 30_000 };
  const body = { groupId, protocolType: "consumer", protocols, ...timeouts };
  const { memberId, generationId } = cluster.request(id, Apis.JoinGroup, 3, body);
  const member = { groupId, memberId, generationId };
  assert.equal(cluster.request(id, Apis.SyncGroup, 3, member).errorCode, 0);
  return () => cluster.request(coordinatorOf(cluster, groupId), Apis.Heartbeat, 3, member).errorCode;
}

/** Returns a group's committed offsets, as "topic offset metadata". */
export function committedOffsets(cluster: StoryCluster, groupId: string): string[] {
  const body = { groupId, topics: null };
  const { errorCode, topics } = cluster.request(coordinatorOf(cluster, groupId), Apis.OffsetFetch, 7, body);
  assert.equal(errorCode, 0);
  return topics.flatMap(({ name, partitions }) =>
    partitions.map((each) => `${name} ${each.committedOffset} ${each.metadata}`),
  );
}

/** Returns the folders of a node that await their deletion or were set aside. */
export function leftovers(cluster: StoryCluster, id: number): string[] {
  return cluster.files(id, "/data").filter((name) => /-(delete|stray)$/.test(name));
}

/** Waits until no node has such a folder. */
export function untilErased(cluster: StoryCluster): void {
  const isErased = (): boolean => cluster.running().every((id) => leftovers(cluster, id).length === 0);
  cluster.until(isErased, 20_000, "the kept data is erased");
}
