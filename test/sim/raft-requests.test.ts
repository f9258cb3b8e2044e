import assert from "node:assert/strict";
import { test } from "node:test";
import { METADATA_TOPIC_ID } from "../../src/core/base/uuid.ts";
import { type Api, Apis } from "../../src/core/protocol/apis.ts";
import { ErrorCode } from "../../src/core/protocol/errors.ts";
import type { Input } from "../../src/core/protocol/schema.ts";
import { CLUSTER_ID, type RaftSimNode, RaftWorld } from "./raft-world.ts";

const TOPIC = "__cluster_metadata";

function startQuorum(): { world: RaftWorld; leader: RaftSimNode; follower: RaftSimNode; epoch: number } {
  const world = new RaftWorld(1, { voters: 3 });
  for (const node of world.nodes) world.start(node);
  world.runUntil(() => world.leader() !== null, 5000);
  world.run(600);
  const leader = world.leader();
  const follower = world.nodes.find((node) => node !== leader);
  assert.ok(leader?.raft != null && follower !== undefined);
  return { world, leader, follower, epoch: leader.raft.epoch };
}

function request<A extends Api>(
  world: RaftWorld,
  node: RaftSimNode,
  api: A,
  version: number,
  body: Input<A["request"]>,
) {
  const pending = world.send(node, api, version, body);
  world.runUntil(() => pending.response !== null, 2000);
  return pending.response as Input<A["response"]>;
}

function lengthOf(records: Uint8Array | readonly Uint8Array[] | null | undefined): number {
  return records?.length ?? 0;
}

function voteRequest(fields: object) {
  const partition = {
    partitionIndex: 0,
    replicaEpoch: 100,
    replicaId: 9,
    lastOffsetEpoch: 99,
    lastOffset: 1000,
    preVote: false,
    ...fields,
  };
  return { clusterId: CLUSTER_ID, voterId: -1, topics: [{ topicName: TOPIC, partitions: [partition] }] };
}

function fetchRequest(fields: object, cluster: string | null = CLUSTER_ID) {
  const partition = {
    partition: 0,
    currentLeaderEpoch: 1,
    fetchOffset: 0,
    lastFetchedEpoch: 0,
    partitionMaxBytes: 0,
    ...fields,
  };
  return {
    clusterId: cluster,
    replicaState: { replicaId: 77, replicaEpoch: -1 },
    maxWaitMs: 0,
    minBytes: 0,
    topics: [{ topicId: METADATA_TOPIC_ID, partitions: [partition] }],
  };
}

test("malformed requests and requests for another cluster or node are rejected with Kafka's error codes", () => {
  const { world, leader, follower, epoch } = startQuorum();
  const send = (node: RaftSimNode, body: Input<typeof Apis.Vote.request>) => request(world, node, Apis.Vote, 2, body);
  const voteAt = (node: RaftSimNode, fields: object) => send(node, voteRequest(fields)).topics?.[0]?.partitions?.[0];

  assert.equal(
    send(follower, { ...voteRequest({}), clusterId: "another" }).errorCode,
    ErrorCode.INCONSISTENT_CLUSTER_ID,
  );
  assert.equal(send(follower, { topics: [] }).errorCode, ErrorCode.INVALID_REQUEST);
  assert.equal(send(follower, { topics: [{ topicName: "t", partitions: [] }] }).errorCode, ErrorCode.INVALID_REQUEST);
  assert.equal(voteAt(follower, { lastOffset: -1 })?.errorCode, ErrorCode.INVALID_REQUEST);
  assert.equal(voteAt(follower, { lastOffsetEpoch: 100 })?.errorCode, ErrorCode.INVALID_REQUEST);
  assert.equal(voteAt(follower, { replicaId: -1 })?.errorCode, ErrorCode.INVALID_REQUEST);
  assert.equal(voteAt(follower, { replicaEpoch: 2147483647 })?.errorCode, ErrorCode.INVALID_REQUEST);
  const older = voteAt(follower, { replicaEpoch: epoch - 1, lastOffsetEpoch: 0, preVote: true });
  assert.equal(older?.errorCode, ErrorCode.FENCED_LEADER_EPOCH);
  // A follower that is in contact with its leader rejects pre-votes, and its response names the
  // leader.
  const preVote = voteAt(follower, { replicaEpoch: epoch, lastOffsetEpoch: epoch, preVote: true });
  assert.equal(preVote?.voteGranted, false);
  assert.equal(preVote?.leaderId, leader.id);
  const misdirected = request(world, follower, Apis.Vote, 2, {
    ...voteRequest({ replicaEpoch: epoch, lastOffsetEpoch: epoch, preVote: true }),
    voterId: leader.id,
  });
  assert.equal(misdirected.topics?.[0]?.partitions?.[0]?.errorCode, ErrorCode.INVALID_VOTER_KEY);
  assert.equal(leader.raft?.epoch, epoch);
});

test("an empty or unknown FetchSnapshot is rejected harmlessly", () => {
  const { world, leader, follower, epoch } = startQuorum();
  const send = (node: RaftSimNode, body: Input<typeof Apis.FetchSnapshot.request>) =>
    request(world, node, Apis.FetchSnapshot, 1, body);
  const body = (fields: object, name = TOPIC) => {
    const partition = {
      partition: 0,
      currentLeaderEpoch: epoch,
      snapshotId: { endOffset: 5, epoch: 1 },
      position: 0,
      ...fields,
    };
    return { clusterId: CLUSTER_ID, topics: [{ name, partitions: [partition] }] };
  };
  assert.equal(send(leader, { topics: [] }).errorCode, ErrorCode.INVALID_REQUEST);
  assert.equal(send(leader, { topics: [{ name: TOPIC, partitions: [] }] }).errorCode, ErrorCode.INVALID_REQUEST);
  const errorOf = (node: RaftSimNode, fields: object, name?: string) =>
    send(node, body(fields, name)).topics?.[0]?.partitions?.[0]?.errorCode;
  assert.equal(errorOf(leader, {}, "t"), ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  assert.equal(errorOf(leader, {}), ErrorCode.SNAPSHOT_NOT_FOUND);
  assert.equal(errorOf(leader, { snapshotId: { endOffset: 0, epoch: 0 } }), ErrorCode.SNAPSHOT_NOT_FOUND);
  assert.equal(errorOf(leader, { currentLeaderEpoch: epoch - 1 }), ErrorCode.FENCED_LEADER_EPOCH);
  assert.equal(errorOf(leader, { currentLeaderEpoch: epoch + 1 }), ErrorCode.UNKNOWN_LEADER_EPOCH);
  assert.equal(errorOf(follower, {}), ErrorCode.NOT_LEADER_OR_FOLLOWER);
});

test("a snapshot is served in chunks until it is complete", () => {
  const { world, leader, epoch } = startQuorum();
  world.propose(50);
  world.run(200);
  const { raft, process } = leader;
  assert.ok(raft !== null && process !== null);
  const offset = leader.next;
  const records = function* () {
    for (let i = 0; i < 3000; i++) yield { kind: "NoOpRecord" as const, version: 0, value: {} };
  };
  world.simulation.runAs(process, () => assert.ok(raft.writeSnapshot(records(), offset, epoch, 123)));
  world.runUntil(() => raft.snapshots.latest !== null, 2000);
  const snapshot = raft.snapshots.latest;
  assert.ok(snapshot !== null);
  const send = (position: number, maxBytes: number) => {
    const partition = { partition: 0, currentLeaderEpoch: epoch, snapshotId: { endOffset: offset, epoch }, position };
    const body = { clusterId: CLUSTER_ID, replicaId: 77, maxBytes, topics: [{ name: TOPIC, partitions: [partition] }] };
    return request(world, leader, Apis.FetchSnapshot, 1, body).topics?.[0]?.partitions?.[0];
  };
  const first = send(0, 1000);
  assert.equal(first?.size, snapshot.bytes);
  assert.equal(lengthOf(first?.unalignedRecords), 1000);
  assert.equal(lengthOf(send(snapshot.bytes - 10, 1000)?.unalignedRecords), 10);
  assert.equal(send(snapshot.bytes, 1000)?.errorCode, ErrorCode.POSITION_OUT_OF_RANGE);
  assert.equal(send(-1, 1000)?.errorCode, ErrorCode.POSITION_OUT_OF_RANGE);
});

test("a metadata fetch response names the leader and contains an error, a diverging epoch, a snapshot id or records", () => {
  const { world, leader, follower, epoch } = startQuorum();
  world.propose(20);
  world.run(200);
  const send = (node: RaftSimNode, body: Input<typeof Apis.Fetch.request>) =>
    request(world, node, Apis.Fetch, 18, body);
  const fetchFrom = (node: RaftSimNode, fields: object) =>
    send(node, fetchRequest(fields)).responses?.[0]?.partitions?.[0];
  assert.equal(send(leader, fetchRequest({}, "another")).errorCode, ErrorCode.INCONSISTENT_CLUSTER_ID);
  assert.equal(send(leader, { ...fetchRequest({}), topics: [] }).errorCode, ErrorCode.INVALID_REQUEST);
  assert.equal(fetchFrom(leader, { fetchOffset: -1 })?.errorCode, ErrorCode.INVALID_REQUEST);
  assert.equal(fetchFrom(leader, { currentLeaderEpoch: epoch - 1 })?.errorCode, ErrorCode.FENCED_LEADER_EPOCH);
  assert.equal(fetchFrom(leader, { currentLeaderEpoch: epoch + 1 })?.errorCode, ErrorCode.UNKNOWN_LEADER_EPOCH);
  const elsewhere = fetchFrom(follower, { currentLeaderEpoch: epoch });
  assert.equal(elsewhere?.errorCode, ErrorCode.NOT_LEADER_OR_FOLLOWER);
  assert.equal(elsewhere?.currentLeader?.leaderId, leader.id);

  const all = fetchFrom(leader, { currentLeaderEpoch: epoch });
  assert.ok(lengthOf(all?.records) > 0);
  assert.equal(all?.highWatermark, leader.raft?.highWatermark);
  const beyond = fetchFrom(leader, { currentLeaderEpoch: epoch, fetchOffset: 1000, lastFetchedEpoch: epoch });
  assert.deepEqual(beyond?.divergingEpoch, { epoch, endOffset: leader.raft?.logEndOffset });
  const end = fetchFrom(leader, {
    currentLeaderEpoch: epoch,
    fetchOffset: leader.raft?.logEndOffset,
    lastFetchedEpoch: epoch,
  });
  assert.deepEqual(end?.records, []);

  const { raft, process } = leader;
  assert.ok(raft !== null && process !== null);
  world.simulation.runAs(process, () => assert.ok(raft.writeSnapshot([], leader.next, epoch, 0)));
  world.runUntil(() => raft.snapshots.latest !== null, 2000);
  const withSnapshot = fetchFrom(leader, { currentLeaderEpoch: epoch });
  assert.deepEqual(withSnapshot?.snapshotId, { endOffset: leader.next, epoch });
});

test("a fetch waits up to 250 ms for new records", () => {
  const { world, leader, epoch } = startQuorum();
  const { raft } = leader;
  assert.ok(raft !== null);
  const at = (highWatermark: number) => ({
    ...fetchRequest({
      currentLeaderEpoch: epoch,
      fetchOffset: raft.logEndOffset,
      lastFetchedEpoch: epoch,
      highWatermark,
    }),
    maxWaitMs: 60_000,
  });
  // If the follower's high watermark is outdated, the leader responds immediately.
  assert.notEqual(world.send(leader, Apis.Fetch, 18, at(-1)).response, null);
  const idle = world.send(leader, Apis.Fetch, 18, at(raft.highWatermark));
  assert.equal(idle.response, null);
  const ms = world.runUntil(() => idle.response !== null, 2000);
  assert.ok(ms > 240 && ms < 270, `${ms} ms`);
  const waiting = world.send(leader, Apis.Fetch, 18, at(raft.highWatermark));
  assert.equal(waiting.response, null);
  world.propose();
  assert.notEqual(waiting.response, null);
});

test("DescribeQuorum returns voters and observers with their log end offsets", () => {
  const { world, leader, follower, epoch } = startQuorum();
  request(world, leader, Apis.Fetch, 18, fetchRequest({ currentLeaderEpoch: epoch }));
  const topics = [{ topicName: TOPIC, partitions: [{ partitionIndex: 0 }] }];
  for (const version of [0, 1, 2]) {
    const described = request(world, leader, Apis.DescribeQuorum, version, { topics });
    const partition = described.topics?.[0]?.partitions?.[0];
    assert.equal(partition?.leaderId, leader.id);
    assert.equal(partition?.highWatermark, leader.raft?.highWatermark);
    assert.deepEqual(
      partition?.currentVoters?.map((voter) => voter.replicaId),
      [1, 2, 3],
    );
    assert.ok(partition?.currentVoters?.every((voter) => voter.logEndOffset === leader.raft?.logEndOffset));
    assert.deepEqual(
      partition?.observers?.map((observer) => observer.replicaId),
      [77],
    );
  }
  const elsewhere = request(world, follower, Apis.DescribeQuorum, 2, { topics });
  assert.equal(elsewhere.topics?.[0]?.partitions?.[0]?.errorCode, ErrorCode.NOT_LEADER_OR_FOLLOWER);
  const other = request(world, leader, Apis.DescribeQuorum, 2, {
    topics: [{ topicName: "t", partitions: [{ partitionIndex: 3 }] }],
  });
  assert.equal(other.topics?.[0]?.partitions?.[0]?.errorCode, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
});
