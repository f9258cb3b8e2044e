// The client plays another node of the cluster.

import { randomUuid } from "../../../../src/core/base/uuid.ts";
import { Apis } from "../../../../src/core/protocol/apis.ts";
import { DefaultPrincipalData } from "../../../../src/core/protocol/envelope/default-principal-data.ts";
import type { Client } from "../client.ts";
import { PORTS } from "../input-target.ts";
import { embedded } from "../raw-encoder.ts";

const METADATA = {
  name: "__cluster_metadata",
  topic: "__cluster_metadata",
  topicName: "__cluster_metadata",
  topicId: "AAAAAAAAAAAAAAAAAAAAAQ",
};

function registration(c: Client, name: string) {
  const names = [...(c.target.image?.features.finalized.keys() ?? []), "metadata.version", "kraft.version"];
  return {
    clusterId: c.cluster.clusterId,
    incarnationId: randomUuid(c.random),
    listeners: [{ name, host: "10.0.0.1", port: 9092 }],
    features: [...new Set(names)].map((feature) => ({ name: feature, maxSupportedVersion: 100 })),
  };
}

export function anotherBroker(c: Client): void {
  const [to, brokerId, logDirs] = [
    c.controller,
    c.random.between(10, 20),
    [randomUuid(c.random), randomUuid(c.random)],
  ];
  const brokerEpoch = c.call(
    to,
    Apis.BrokerRegistration,
    { ...registration(c, "PLAINTEXT"), brokerId, logDirs },
    { from: 2 },
  )?.brokerEpoch;
  const broker = { brokerId, brokerEpoch };
  const heartbeat = {
    ...broker,
    currentMetadataOffset: brokerEpoch,
    timeMs: c.target.wallMs,
    retentionDefaults: { retentionMs: -1, retentionBytes: -1 },
  };
  c.call(to, Apis.BrokerHeartbeat, heartbeat);
  c.call(to, Apis.AllocateProducerIds, broker);
  const name = `shared${brokerId}`;
  const assignments = [
    [brokerId, 1],
    [1, brokerId],
  ].map((brokerIds, partitionIndex) => ({ partitionIndex, brokerIds }));
  const creation = { topics: [{ name, numPartitions: -1, replicationFactor: -1, assignments }] };
  const topicId = c.call(to, Apis.CreateTopics, creation, { from: 7, isExact: true })?.topics[0].topicId;
  c.target.wait(2);
  const { partitionEpoch, leaderEpoch } = c.target.image?.topics.byName.get(name)?.partitions[0] ?? {};
  c.call(to, Apis.AlterPartition, {
    ...broker,
    topics: [
      { topicId, partitions: [{ partitionEpoch, leaderEpoch, newIsr: [brokerId], newIsrWithEpochs: [broker] }] },
    ],
  });
  c.call(to, Apis.AssignReplicasToDirs, {
    ...broker,
    directories: [{ id: logDirs[0], topics: [{ topicId, partitions: [{}] }] }],
  });
  const replicaState = { replicaId: brokerId, replicaEpoch: brokerEpoch };
  const topics = [
    { topic: name, topicId, partitions: [{ partition: 1, currentLeaderEpoch: 0, partitionMaxBytes: 1000 }] },
  ];
  for (let i = 0; i < 2; i++)
    c.call({ node: 1, port: PORTS.broker }, Apis.Fetch, { ...replicaState, replicaState, topics });
  c.call(to, Apis.BrokerHeartbeat, {
    ...heartbeat,
    wantShutDown: true,
    replicaReports: [{ topicId, directoryId: logDirs[0] }],
  });
  c.call(c.broker, Apis.DescribeCluster, { includeFencedBrokers: true });
  if (c.random.chance(0.7)) c.call(to, Apis.DeleteTopics, { topics: [{ name }], topicNames: [name] });
  c.call(c.admin, Apis.UnregisterBroker, broker);
}

export function anotherController(c: Client): void {
  const controllerId = c.random.between(30, 32);
  c.call(c.controller, Apis.ControllerRegistration, { ...registration(c, "CONTROLLER"), controllerId });
  c.call(c.controller, Apis.DescribeCluster, { endpointType: 2 }, { from: 1 });
  c.call(c.admin, Apis.UnregisterController, { controllerId });
}

export function forwarding(c: Client): void {
  const inner = { topics: [{ name: c.name("topic"), numPartitions: 1, replicationFactor: 1 }], validateOnly: true };
  const identity = { forwarderId: randomUuid(c.random), controllerEpoch: c.cluster.node(1).raft?.epoch };
  const envelope = {
    requestData: embedded(Apis.CreateTopics.request, 7, inner, c.header(Apis.CreateTopics, 7)),
    requestPrincipal: embedded(DefaultPrincipalData, 0, { type: "User", name: "alice" }),
    clientHostAddress: Uint8Array.of(10, 0, 1, 1),
    identity,
  };
  for (let i = 0; i < 2; i++) c.call(c.controller, Apis.Envelope, envelope);
}

export function features(c: Client): void {
  const levels = [...(c.target.image?.features.finalized ?? [])];
  if (levels.length === 0) return;
  const [feature, level] = c.random.pick(levels);
  c.call(c.admin, Apis.UpdateFeatures, {
    featureUpdates: [{ feature, maxVersionLevel: level - 1, allowDowngrade: true, upgradeType: 2 }],
  });
  c.call(c.admin, Apis.UpdateFeatures, { featureUpdates: [{ feature, maxVersionLevel: level }] });
}

export function observer(c: Client): void {
  const { clusterId } = c.cluster;
  const { controllerId } = c.target;
  const { raft, appliedOffset } = c.cluster.node(controllerId);
  const replica = { clusterId, replicaId: 40, replicaState: { replicaId: 40 }, maxBytes: 1000 };
  const partition = {
    currentLeaderEpoch: raft?.epoch,
    lastFetchedEpoch: raft?.epoch,
    fetchOffset: appliedOffset,
    partitionMaxBytes: 1000,
  };
  c.call(
    c.controller,
    Apis.Fetch,
    { ...replica, voterReport: { timeMs: c.target.wallMs }, topics: [{ ...METADATA, partitions: [partition] }] },
    { from: 12 },
  );
  const files = c.cluster.files(controllerId, "/data/__cluster_metadata-0");
  const [endOffset, epoch] =
    files
      .findLast((file) => /^[\d-]+\.checkpoint$/.test(file))
      ?.match(/\d+/g)
      ?.map(Number) ?? [];
  c.call(c.controller, Apis.FetchSnapshot, {
    ...replica,
    topics: [{ ...METADATA, partitions: [{ ...partition, snapshotId: { endOffset, epoch } }] }],
  });
  c.call(c.admin, Apis.DescribeQuorum, { topics: [{ ...METADATA, partitions: [{}] }] });
}

export function voterChanges(c: Client): void {
  const { clusterId } = c.cluster;
  const { controllerId, voters } = c.target;
  const { id, directoryId, host, port } = voters[controllerId % voters.length];
  const voter = {
    clusterId,
    voterId: id,
    voterDirectoryId: directoryId,
    listeners: [{ name: "CONTROLLER", host, port }],
  };
  const currentLeaderEpoch = c.cluster.node(controllerId).raft?.epoch;
  c.call(c.controller, Apis.UpdateRaftVoter, {
    ...voter,
    currentLeaderEpoch,
    kRaftVersionFeature: { maxSupportedVersion: 1 },
  });
  c.call(c.admin, Apis.RemoveRaftVoter, voter);
  c.call(c.admin, Apis.AddRaftVoter, { ...voter, timeoutMs: 1000 }, { patienceMs: 1100 });
}

export function election(c: Client): void {
  const { clusterId } = c.cluster;
  const { controllerId, voters } = c.target;
  const { id: voterId, directoryId: voterDirectoryId } = voters[controllerId % voters.length];
  const { host, port, directoryId } = voters[controllerId - 1];
  const { raft, appliedOffset: lastOffset } = c.cluster.node(controllerId);
  const leaderId = voters.length > 1 ? controllerId : 2;
  const epoch = raft?.epoch ?? 0;
  const partition = {
    ...{ voterDirectoryId, leaderId, leaderEpoch: epoch, preferredSuccessors: [voterId] },
    ...{
      replicaId: leaderId,
      replicaDirectoryId: directoryId,
      replicaEpoch: epoch + 1,
      lastOffsetEpoch: epoch,
      lastOffset,
      preVote: true,
    },
    preferredCandidates: [{ candidateId: voterId, candidateDirectoryId: voterDirectoryId }],
  };
  const body = {
    clusterId,
    voterId,
    topics: [{ ...METADATA, partitions: [partition] }],
    leaderEndpoints: [{ name: "CONTROLLER", host, port }],
  };
  for (const api of c.random.shuffle([Apis.Vote, Apis.BeginQuorumEpoch, Apis.EndQuorumEpoch]))
    c.call({ node: voterId, port }, api, body);
}
