import assert from "node:assert/strict";
import { test } from "node:test";
import { DiskError } from "../../ports/disk.ts";
import { Apis, type RequestOf } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { FetchSession } from "../../replication/operations/fetch-session.ts";
import type { ReplicaManager } from "../../replication/replica-manager.ts";
import type { Log } from "../../storage/log.ts";
import { batchOf } from "../../storage/testing/batches.ts";
import { FrontBench } from "../front/front.test.support.ts";

test("a follower that repeatedly restarts its fetch session leaks nothing on its connection", () => {
  const bench = new FrontBench();
  bench.startReplicas();
  bench.cluster.join(2);
  const topicId = bench.cluster.createTopicWithReplicas("a", [1, 2]);
  bench.testPorts.settle();
  const follower = bench.connect();
  let sessionId = 0;
  for (let i = 0; i < 5; i++) {
    const fetched = { fetchOffset: 0, lastFetchedEpoch: -1, logStartOffset: 0, currentLeaderEpoch: 0 };
    follower.send(Apis.Fetch, 17, {
      ...{ replicaState: { replicaId: 2, replicaEpoch: 1 }, maxWaitMs: 0, minBytes: 1, maxBytes: 1000 },
      ...{ sessionId, sessionEpoch: 0, forgottenTopicsData: [] },
      topics: [{ topicId, partitions: [{ partition: 0, partitionMaxBytes: 1000, ...fetched }] }],
    });
    bench.testPorts.settle();
    const answer = follower.receive(Apis.Fetch, 17);
    assert.notEqual(answer.sessionId, sessionId);
    ({ sessionId } = answer);
  }
  const { sessions } = bench.replicas as ReplicaManager;
  const ended: number[] = [];
  const end = sessions.end.bind(sessions);
  sessions.end = (session: FetchSession) => {
    ended.push(session.id);
    end(session);
  };
  follower.close();
  bench.testPorts.settle();
  assert.deepEqual(ended, [sessionId]);
  assert.equal(sessions.size, 0);
});

const READ_COMMITTED = 1;
const MAX_WAIT_MS = 500;

/** Returns a broker that leads the empty topic "idle", along with a consumer. */
function withIdleTopic() {
  const bench = new FrontBench();
  bench.startReplicas();
  bench.cluster.join(1);
  bench.cluster.createTopicWithReplicas("idle", [1]);
  bench.testPorts.settle();
  const client = bench.connect();
  const send = (version: number, names: readonly string[], isolationLevel = 0) => {
    const partitions = [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1000 }];
    const topics = names.map((topic) => ({ topic, partitions }));
    client.send(Apis.Fetch, version, { maxWaitMs: MAX_WAIT_MS, minBytes: 1, maxBytes: 1000, isolationLevel, topics });
    bench.testPorts.settle();
  };
  const receive = (version: number) =>
    client.receive(Apis.Fetch, version).responses.map(({ topic, partitions }) => {
      const { errorCode, abortedTransactions } = partitions[0];
      return [topic, errorCode, abortedTransactions];
    });
  return { bench, client, send, receive };
}

test("an unknown partition does not shorten a consumer's wait for idle partitions", () => {
  const { bench, client, send, receive } = withIdleTopic();
  send(12, ["idle", "unknown"]);
  assert.equal(client.nextFrame(), null);
  bench.testPorts.advance(MAX_WAIT_MS);
  assert.deepEqual(receive(12), [
    ["idle", ErrorCode.NONE, null],
    ["unknown", ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, []],
  ]);
  send(12, ["unknown"]);
  assert.deepEqual(receive(12), [["unknown", ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, []]], "no partition to wait for");
});

test("deleting a topic completes the fetches that are waiting for its records", () => {
  const { bench, client, send, receive } = withIdleTopic();
  send(12, ["idle"]);
  assert.equal(client.nextFrame(), null);
  bench.cluster.send(20, 5, { topics: [], topicNames: ["idle"], timeoutMs: 1 });
  bench.testPorts.settle();
  assert.deepEqual(receive(12), [["idle", ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, null]]);
});

test("a read_committed fetch at the end of the log returns no aborted transactions", () => {
  const { bench, send, receive } = withIdleTopic();
  send(12, ["idle"], READ_COMMITTED);
  bench.testPorts.advance(MAX_WAIT_MS);
  assert.deepEqual(receive(12), [["idle", ErrorCode.NONE, []]]);
});

/** Returns a function that fetches from a broker whose topic "a" has two records. */
function withRecords() {
  const bench = new FrontBench();
  bench.startReplicas();
  bench.cluster.join(1);
  bench.cluster.createTopicWithReplicas("a", [1]);
  bench.testPorts.settle();
  const client = bench.connect();
  for (let i = 0; i < 2; i++) {
    const partitionData = [{ index: 0, records: batchOf(["value"]) }];
    client.send(Apis.Produce, 9, { acks: -1, timeoutMs: 1000, topicData: [{ name: "a", partitionData }] });
    bench.testPorts.settle();
    client.receive(Apis.Produce, 9);
  }
  const fetch = (
    request: Partial<RequestOf<typeof Apis.Fetch>>,
    offsets: readonly number[],
    partitionMaxBytes = 1000,
    lastFetchedEpoch = -1,
  ) => {
    const partitions = offsets.map((fetchOffset) => ({
      partition: 0,
      fetchOffset,
      partitionMaxBytes,
      lastFetchedEpoch,
    }));
    const topics = [{ topic: "a", partitions }];
    client.send(Apis.Fetch, 12, { maxWaitMs: 0, minBytes: 1, maxBytes: 1000, sessionEpoch: -1, ...request, topics });
    bench.testPorts.settle();
    return client.receive(Apis.Fetch, 12);
  };
  return fetch;
}

test("a consumer beyond the end of the log learns where its epoch ends, if it names that epoch", () => {
  const fetch = withRecords();
  const { errorCode, divergingEpoch } = fetch({}, [9], 1000, 0).responses[0].partitions[0];
  assert.deepEqual([errorCode, divergingEpoch.epoch, divergingEpoch.endOffset], [ErrorCode.NONE, 0, 2]);
  assert.equal(fetch({}, [9]).responses[0].partitions[0].errorCode, ErrorCode.OFFSET_OUT_OF_RANGE);
});

test("a fetch with an unknown isolation level fails", () => {
  const fetch = withRecords();
  const { responses } = fetch({ isolationLevel: 7 }, [0]);
  assert.equal(responses[0].partitions[0].errorCode, ErrorCode.UNKNOWN_SERVER_ERROR);
});

test("fetching a partition with a negative byte limit fails if there are records to return", () => {
  const fetch = withRecords();
  assert.equal(fetch({}, [0], -5).responses[0].partitions[0].errorCode, ErrorCode.UNKNOWN_SERVER_ERROR);
  assert.equal(fetch({}, [2], -5).responses[0].partitions[0].errorCode, ErrorCode.NONE);
});

test("if a fetch lists a partition twice, the last entry's offset is used", () => {
  const fetch = withRecords();
  const { partitions } = fetch({}, [2, 0]).responses[0];
  assert.equal(partitions.length, 1);
  assert.ok((partitions[0].records?.length ?? 0) > 0);
  assert.equal(fetch({}, [0, 2]).responses[0].partitions[0].records?.length ?? 0, 0);
});

test("Fetch versions 4 and 5 report a failed log directory as NOT_LEADER_OR_FOLLOWER", () => {
  const { bench, send, receive } = withIdleTopic();
  const log = bench.replicas?.partition("idle", 0)?.log as Log;
  log.failure = new DiskError("EIO", "/data", "broken");
  for (const version of [4, 5, 6]) {
    send(version, ["idle"]);
    const expected = version < 6 ? ErrorCode.NOT_LEADER_OR_FOLLOWER : ErrorCode.KAFKA_STORAGE_ERROR;
    assert.deepEqual(receive(version), [["idle", expected, null]], `version ${version}`);
  }
});
