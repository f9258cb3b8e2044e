import { Apis } from "../../../../src/core/protocol/apis.ts";
import type { Configs } from "../../story/options.ts";
import type { Client } from "../client.ts";
import { DIRECTORIES } from "../input-target.ts";
import { configList, extremeConfig, Resource, setConfigs, TOPIC_CONFIGS } from "./configs.ts";
import { produce, produceAndRead } from "./records.ts";

const ROLLING = { "segment.ms": "500" };
const TOPICS: Readonly<Record<string, Configs>> = {
  plain: {},
  compacted: { ...ROLLING, "cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0" },
  tiered: { ...ROLLING, "remote.storage.enable": "true", "local.retention.bytes": "1" },
  "dlq.letters": { "errors.deadletterqueue.group.enable": "true" },
};

/** Creates the topics and coordinators that the other conversations use. */
export function setUp(c: Client): void {
  const topics = Object.entries(TOPICS).map(([name, configs]) => ({
    name,
    numPartitions: 1,
    replicationFactor: -1,
    configs: configList(configs),
  }));
  c.call(c.broker, Apis.CreateTopics, { topics });
  const coordinatorKeys = [`group:${c.topic().topicId}:0`];
  for (const keyType of [0, 1, 2]) c.call(c.broker, Apis.FindCoordinator, { keyType, coordinatorKeys }, { from: 6 });
  c.target.wait(100);
}

/** Leaves closed segments in a topic with several extreme configs, for the jobs that run later. */
export function extremeTopic(c: Client): void {
  const kind = c.random.pick(["compacted", "tiered"]);
  const name = `extreme-${kind}`;
  const topics = [{ name, numPartitions: 1, replicationFactor: -1, configs: configList(TOPICS[kind]) }];
  c.call(c.broker, Apis.CreateTopics, { topics }, { isExact: true });
  for (let i = 0; i < 6; i++) setConfigs(c, Resource.topic, name, extremeConfig(c, TOPIC_CONFIGS));
  for (const ageMs of [2000, 2000, 1000, 0]) produce(c, c.topic(name), { baseTimestamp: c.target.wallMs - ageMs });
}

export function topicLifecycle(c: Client): void {
  const name = c.name("topic");
  const brokerIds = c.random.shuffle(c.cluster.ids);
  const placement = c.random.pick([
    { numPartitions: 1, replicationFactor: brokerIds.length },
    { numPartitions: -1, replicationFactor: -1, assignments: [{ brokerIds }] },
  ]);
  c.call(c.admin, Apis.CreateTopics, {
    topics: [{ name, ...placement, configs: configList(extremeConfig(c, TOPIC_CONFIGS)) }],
  });
  c.call(c.admin, Apis.CreatePartitions, {
    topics: [{ name, count: 2, assignments: c.random.pick([null, [{ brokerIds }]]) }],
    timeoutMs: 100,
  });
  const topic = c.topic(name);
  c.call(c.broker, Apis.Metadata, { topics: [{ name }] });
  c.call(c.broker, Apis.DescribeTopicPartitions, { topics: [{ name }], cursor: { topicName: name } });
  produceAndRead(c, topic);
  const topics = [{ name, topic: name, partitions: [0], partitionIndexes: [0] }];
  c.call(topic.leader, Apis.AlterReplicaLogDirs, { dirs: [{ path: c.random.pick(DIRECTORIES), topics }] });
  c.call(topic.leader, Apis.DescribeLogDirs, { topics });
  const replicas = brokerIds.toReversed().slice(0, c.random.between(2, 3));
  c.call(c.admin, Apis.AlterPartitionReassignments, { topics: [{ name, partitions: [{ replicas }] }] });
  c.call(c.admin, Apis.ListPartitionReassignments, { topics });
  c.call(c.admin, Apis.ElectLeaders, { topicPartitions: c.random.pick([null, topics]) });
  if (c.random.chance(0.2)) return;
  const target = c.random.pick([{ name }, { name: null, topicId: topic.topicId }]);
  c.call(c.admin, Apis.DeleteTopics, { topics: [target], topicNames: [name], timeoutMs: 100 });
}

/** Sends the requests of `holdfast undo`, and those that nodes send each other for it. */
export function undo(c: Client): void {
  const [to, version] = [c.broker, { from: 2 }];
  const entries = c.call(to, Apis.DescribeCluster, { undo: { action: "list" } }, version)?.undo?.entries ?? [];
  if (entries.length === 0) return;
  const { id, topicId } = c.random.pick(entries);
  const kind = c.target.image?.topics.byId.has(topicId) ? "removed" : "deleted";
  const order = { id, topicId, name: c.name("restored"), attempt: c.name("attempt", 1000) };
  c.call(to, Apis.DescribeCluster, { listKept: { topicId } }, version);
  c.call(to, Apis.DescribeCluster, { readKept: { topicId, kind } }, version);
  if (c.random.chance(0.5)) {
    for (let i = 0; i < 2; i++) c.call(to, Apis.DescribeCluster, { undo: { ...order, action: "restore" } }, version);
  } else {
    const range = { from: 0, to: 4 };
    const beginRestore = { ...order, kind, sourceId: topicId, replicationFactor: 1, ranges: [range] };
    c.call(c.controller, Apis.DescribeCluster, { beginRestore }, version);
    c.target.wait(20);
    const target = c.topic(order.name);
    c.call(
      target.leader,
      Apis.DescribeCluster,
      { copyKept: { ...target, ...range, sources: [{ brokerId: 1, ...range }] } },
      version,
    );
    c.call(c.groupCoordinator, Apis.DescribeCluster, { restorePositions: target }, version);
    c.call(c.controller, Apis.DescribeCluster, { noteOutcome: { topicId } }, version);
    c.call(c.controller, Apis.DescribeCluster, { finishRestore: target }, version);
  }
  if (c.random.chance(0.3)) c.call(to, Apis.DescribeCluster, { undo: { ...order, action: "purge" } }, version);
}
