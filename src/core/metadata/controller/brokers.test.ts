import assert from "node:assert/strict";
import { test } from "node:test";
import { DIRECTORY_LOST } from "../../base/uuid.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { controllerRequest, registration, TestCluster, testUuid } from "../controller.test.support.ts";

function createThreeBrokers(options: ConstructorParameters<typeof TestCluster>[0] = {}): TestCluster {
  const cluster = new TestCluster(options);
  for (const id of [1, 2, 3]) cluster.join(id);
  return cluster;
}

const restarted = (id: number) => ({ incarnationId: testUuid("restarted", id) });

test("a broker registers as fenced and is unfenced once it has caught up", () => {
  const cluster = new TestCluster();
  const { errorCode, brokerEpoch } = cluster.register(1);
  assert.equal(errorCode, ErrorCode.NONE);
  assert.equal(cluster.image.cluster.brokers.get(1)?.fenced, true);
  assert.equal(cluster.image.cluster.brokers.get(1)?.epoch, brokerEpoch);

  const behind = cluster.heartbeat(1, { currentMetadataOffset: brokerEpoch - 1 });
  assert.deepEqual([behind.isCaughtUp, behind.isFenced], [false, true]);
  const waiting = cluster.heartbeat(1, { wantFence: true });
  assert.deepEqual([waiting.isCaughtUp, waiting.isFenced], [true, true]);
  const served = cluster.heartbeat(1);
  assert.deepEqual([served.isCaughtUp, served.isFenced, served.shouldShutDown], [true, false, false]);
  assert.equal(cluster.image.cluster.brokers.get(1)?.fenced, false);
});

test("each registration gets a higher broker epoch than all earlier registrations", () => {
  const cluster = new TestCluster();
  const epochs = [1, 2, 3].map((id) => cluster.join(id));
  assert.ok(epochs[0] < epochs[1] && epochs[1] < epochs[2]);
  cluster.ports.nowMs += 10_000;
  assert.ok(cluster.join(1, restarted(1)) > epochs[2]);
});

test("an invalid registration is rejected with Kafka's error", () => {
  const cluster = createThreeBrokers();
  const code = (id: number, change: Parameters<TestCluster["register"]>[1]) => cluster.register(id, change).errorCode;
  const [first, ...rest] = registration(4).features;
  assert.equal(code(4, { clusterId: "another" }), ErrorCode.INCONSISTENT_CLUSTER_ID);
  assert.equal(code(4, { logDirs: [] }), ErrorCode.INVALID_REGISTRATION);
  assert.equal(code(4, { logDirs: ["AAAAAAAAAAAAAAAAAAAAAQ"] }), ErrorCode.INVALID_REGISTRATION);
  assert.equal(code(4, { logDirs: [testUuid("directory", 1)] }), ErrorCode.INVALID_REGISTRATION);
  assert.equal(code(4, { logDirs: [testUuid("d", 9), testUuid("d", 9)] }), ErrorCode.INVALID_REGISTRATION);
  assert.equal(code(4, { features: rest }), ErrorCode.INVALID_REGISTRATION);
  assert.equal(code(4, { features: [{ ...first, maxSupportedVersion: 20 }, ...rest] }), ErrorCode.UNSUPPORTED_VERSION);
  assert.equal(code(4, { features: [first] }), ErrorCode.UNSUPPORTED_VERSION);
  assert.equal(code(4, { isMigratingZkBroker: true }), ErrorCode.BROKER_ID_NOT_REGISTERED);
  assert.equal(code(1, restarted(1)), ErrorCode.DUPLICATE_BROKER_REGISTRATION);
  assert.equal(cluster.image.cluster.brokers.has(4), false);
});

test("a broker can update its registration without losing its epoch and state", () => {
  const cluster = createThreeBrokers();
  const before = cluster.image.cluster.brokers.get(1);
  const { brokerEpoch } = cluster.register(1, { rack: "r9" });
  const after = cluster.image.cluster.brokers.get(1);
  assert.equal(brokerEpoch, before?.epoch);
  assert.deepEqual([after?.rack, after?.fenced], ["r9", false]);
});

test("a heartbeat with the wrong epoch or from an unregistered broker fails with STALE_BROKER_EPOCH", () => {
  const cluster = createThreeBrokers();
  assert.equal(cluster.heartbeat(1, { brokerEpoch: 0 }).errorCode, ErrorCode.STALE_BROKER_EPOCH);
  assert.equal(cluster.heartbeat(7).errorCode, ErrorCode.STALE_BROKER_EPOCH);
});

test("a broker that can reach the controller but not most other brokers is fenced until it can reach them", () => {
  const unreachable = new Set<number>();
  const cluster = createThreeBrokers({ options: { isFetching: (id) => !unreachable.has(id) } });
  cluster.createTopicWithReplicas("t", [1, 2, 3]);
  assert.equal(
    cluster.heartbeat(1, { silentBrokers: [2] }).isFenced,
    false,
    "a single broken link may be the other broker's fault",
  );
  unreachable.add(3);
  assert.equal(
    cluster.heartbeat(1, { silentBrokers: [2, 3] }).isFenced,
    false,
    "broker 3 is also silent to the controller",
  );
  unreachable.clear();
  assert.equal(cluster.heartbeat(1, { silentBrokers: [2, 3] }).isFenced, true);
  assert.equal(cluster.image.topics.byName.get("t")?.partitions[0].leader, 2);
  assert.equal(cluster.heartbeat(1, { silentBrokers: [2, 3] }).isFenced, true, "it still cannot reach them");
  assert.equal(
    cluster.heartbeat(2, { silentBrokers: [1, 3] }).isFenced,
    false,
    "otherwise all would be fenced one by one",
  );
  assert.equal(cluster.heartbeat(1).isFenced, false);
});

test("a broker that stops sending heartbeats is fenced, and other brokers take over its partitions", () => {
  const cluster = createThreeBrokers();
  cluster.createTopicWithReplicas("t", [1, 2, 3], [2, 3, 1]);
  for (let i = 0; i < 10; i++) {
    cluster.ports.nowMs += 1000;
    cluster.heartbeat(2);
    cluster.heartbeat(3);
    cluster.controller.tick();
    cluster.commit();
  }
  assert.equal(cluster.image.cluster.brokers.get(1)?.fenced, true);
  assert.equal(cluster.image.cluster.brokers.get(2)?.fenced, false);
  assert.equal(cluster.describe("t", 0), "2 | isr 2,3 | elr - | last -");
  assert.equal(cluster.describe("t", 1), "2 | isr 2,3 | elr - | last -");
});

test("stalls of the controller itself do not expire sessions", () => {
  const cluster = createThreeBrokers();
  cluster.ports.nowMs += 60_000;
  cluster.ports.stalled += 55_000;
  cluster.controller.tick();
  assert.deepEqual(cluster.controller.unfencedBrokers(), [1, 2, 3]);
  cluster.ports.nowMs += 5_000;
  cluster.controller.tick();
  assert.deepEqual(cluster.controller.unfencedBrokers(), []);
});

test("`untilDueMs` returns the exact time until a session expires", () => {
  const cluster = new TestCluster({ options: { maxIdleIntervalMs: 0 } });
  for (const id of [1, 2, 3]) cluster.join(id);
  const unfenced = (): number[] => {
    cluster.controller.tick();
    return cluster.controller.unfencedBrokers();
  };
  cluster.ports.nowMs += 4000;
  cluster.heartbeat(2);
  cluster.heartbeat(3);
  assert.equal(cluster.controller.untilDueMs(), 5001);
  cluster.ports.nowMs += 5000;
  assert.deepEqual(unfenced(), [1, 2, 3]);
  cluster.ports.nowMs += cluster.controller.untilDueMs();
  assert.deepEqual(unfenced(), [2, 3]);
});

test("`untilDueMs` accounts for the timeout of a request whose records are not committed", () => {
  const cluster = createThreeBrokers();
  cluster.autoCommit = false;
  const topics = [{ name: "t", numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }];
  const replies: unknown[] = [];
  cluster.controller.handle(controllerRequest(19, 7, { topics, timeoutMs: 120, validateOnly: false }, 120), (reply) =>
    replies.push(reply),
  );
  assert.equal(cluster.controller.untilDueMs(), 120);
  cluster.ports.nowMs += 120;
  cluster.controller.tick();
  assert.equal(replies.length, 1);
});

test("a dead broker is fenced immediately and can register again without waiting", () => {
  const cluster = createThreeBrokers();
  cluster.createTopicWithReplicas("t", [1, 2, 3]);
  cluster.controller.fenceDead(1);
  cluster.commit();
  assert.equal(cluster.describe("t"), "2 | isr 2,3 | elr - | last -");
  assert.equal(cluster.register(1, restarted(1)).errorCode, ErrorCode.NONE);
  assert.equal(cluster.heartbeat(1).isFenced, false);
});

test("a live broker that was fenced is unfenced by its next heartbeat", () => {
  const cluster = createThreeBrokers();
  cluster.controller.fenceDead(1);
  cluster.commit();
  assert.equal(cluster.heartbeat(1).isFenced, false);
  assert.equal(cluster.image.cluster.brokers.get(1)?.fenced, false);
});

test("after a broker's connection breaks, a new incarnation with the same directories can register immediately", () => {
  const cluster = createThreeBrokers();
  cluster.controller.onBrokerConnectionBroken(1);
  const elsewhere = { ...restarted(1), logDirs: [testUuid("other", 1)] };
  assert.equal(cluster.register(1, elsewhere).errorCode, ErrorCode.DUPLICATE_BROKER_REGISTRATION);
  assert.equal(cluster.register(1, restarted(1)).errorCode, ErrorCode.NONE);
  assert.equal(cluster.image.cluster.brokers.get(1)?.fenced, true);
});

test("after a heartbeat on a new connection, a new incarnation of the broker cannot register", () => {
  const cluster = createThreeBrokers();
  cluster.controller.onBrokerConnectionBroken(1);
  cluster.heartbeat(1);
  assert.equal(cluster.register(1, restarted(1)).errorCode, ErrorCode.DUPLICATE_BROKER_REGISTRATION);
});

test("a new controller gives every broker a full session, but a restarted broker can register immediately", () => {
  const cluster = createThreeBrokers();
  cluster.ports.nowMs += 8_000;
  cluster.failOver();
  assert.equal(cluster.register(1, restarted(1)).errorCode, ErrorCode.NONE);
  cluster.ports.nowMs += 8_000;
  cluster.controller.tick();
  assert.deepEqual(cluster.controller.unfencedBrokers(), [2, 3]);
});

test("a new controller accepts a broker with a wiped disk only if its old incarnation was silent for a quarter of the session timeout", () => {
  const cluster = createThreeBrokers();
  cluster.failOver();
  const emptied = { ...restarted(1), logDirs: [testUuid("emptied", 1)] };
  cluster.ports.nowMs += 2_000;
  assert.equal(cluster.register(1, emptied).errorCode, ErrorCode.DUPLICATE_BROKER_REGISTRATION);
  cluster.heartbeat(2);
  cluster.ports.nowMs += 500;
  assert.equal(cluster.register(1, emptied).errorCode, ErrorCode.NONE);
  const other = { ...restarted(2), logDirs: [testUuid("emptied", 2)] };
  assert.equal(cluster.register(2, other).errorCode, ErrorCode.DUPLICATE_BROKER_REGISTRATION);
});

test("a controlled shutdown ends once the broker leads no partitions and all other brokers know this", () => {
  const cluster = createThreeBrokers();
  cluster.createTopicWithReplicas("t", [1, 2, 3], [2, 1, 3]);
  const first = cluster.heartbeat(1, { wantShutDown: true });
  assert.deepEqual([first.isFenced, first.shouldShutDown], [false, false]);
  assert.equal(cluster.image.cluster.brokers.get(1)?.inControlledShutdown, true);
  assert.equal(cluster.describe("t", 0), "2 | isr 2,3 | elr - | last -");
  assert.equal(cluster.describe("t", 1), "2 | isr 2,3 | elr - | last -");

  assert.equal(cluster.heartbeat(1, { wantShutDown: true }).shouldShutDown, false);
  cluster.heartbeat(2);
  assert.equal(cluster.heartbeat(1, { wantShutDown: true }).shouldShutDown, false);
  cluster.heartbeat(3);
  const last = cluster.heartbeat(1, { wantShutDown: true });
  assert.deepEqual([last.isFenced, last.shouldShutDown], [true, true]);
  assert.equal(cluster.image.cluster.brokers.get(1)?.fenced, true);
});

test("a broker in controlled shutdown gets no new partitions and cannot join an ISR", () => {
  const cluster = createThreeBrokers();
  cluster.createTopicWithReplicas("t", [2, 1, 3], [1, 2, 3]);
  cluster.heartbeat(1, { wantShutDown: true });
  assert.equal(cluster.alterPartition("t", 0, [2, 3, 1]).errorCode, ErrorCode.INELIGIBLE_REPLICA);
  assert.equal(cluster.createTopic("u", { replicationFactor: 3 }).errorCode, ErrorCode.INVALID_REPLICATION_FACTOR);
  assert.equal(cluster.createTopic("u", { replicationFactor: 2 }).errorCode, ErrorCode.NONE);
  assert.deepEqual(cluster.partition("u").replicas.slice().sort(), [2, 3]);
});

test("a fenced broker is assigned replicas of new partitions but is left out of their ISRs", () => {
  const cluster = createThreeBrokers();
  cluster.createTopicWithReplicas("t", [1, 2, 3]);
  cluster.heartbeat(1, { wantShutDown: true });
  cluster.heartbeat(2);
  cluster.heartbeat(3);
  assert.equal(cluster.heartbeat(1, { wantShutDown: true }).shouldShutDown, true);
  assert.equal(cluster.createTopic("u", { replicationFactor: 3 }).errorCode, ErrorCode.NONE);
  const { replicas, isr } = cluster.partition("u");
  assert.deepEqual(
    [replicas.slice().sort(), isr.slice().sort()],
    [
      [1, 2, 3],
      [2, 3],
    ],
  );
  cluster.send(37, 3, { topics: [{ name: "t", count: 2, assignments: null }], timeoutMs: 1, validateOnly: false });
  assert.deepEqual(cluster.partition("t", 1).replicas.slice().sort(), [1, 2, 3]);
});

test("a broker that leads no partitions can shut down immediately", () => {
  const cluster = createThreeBrokers();
  assert.equal(cluster.heartbeat(1, { wantShutDown: true }).shouldShutDown, true);
  assert.equal(cluster.image.cluster.brokers.get(1)?.fenced, true);
});

test("a broker stays in the ELR after a clean restart, but not after an unclean restart", () => {
  for (const clean of [true, false]) {
    const cluster = createThreeBrokers();
    cluster.createTopicWithReplicas("t", [1, 2, 3]);
    cluster.controller.fenceDead(3);
    cluster.controller.fenceDead(2);
    cluster.commit();
    assert.equal(cluster.describe("t"), "1 | isr 1 | elr 2 | last -");
    const previousBrokerEpoch = clean ? (cluster.image.cluster.brokers.get(2)?.epoch ?? -1) : -1;
    cluster.register(2, { ...restarted(2), previousBrokerEpoch });
    assert.equal(cluster.describe("t"), clean ? "1 | isr 1 | elr 2 | last -" : "1 | isr 1 | elr - | last 2");
  }
});

test("a replica in an offline directory loses leadership, but its broker stays unfenced", () => {
  const cluster = new TestCluster();
  const logDirs = [testUuid("a", 1), testUuid("b", 1)];
  cluster.join(1, { logDirs });
  cluster.join(2);
  cluster.join(3);
  const topicId = cluster.createTopicWithReplicas("t", [1, 2, 3], [1, 2, 3]);
  const reply = cluster.send(73, 0, {
    brokerId: 1,
    brokerEpoch: cluster.image.cluster.brokers.get(1)?.epoch,
    directories: logDirs.map((id, i) => ({ id, topics: [{ topicId, partitions: [{ partitionIndex: i }] }] })),
  }) as { errorCode: number; directories: { topics: { partitions: { errorCode: number }[] }[] }[] };
  assert.deepEqual([reply.errorCode, reply.directories[1].topics[0].partitions[0].errorCode], [0, 0]);
  assert.equal(cluster.partition("t", 1).directories[0], logDirs[1]);

  assert.equal(cluster.heartbeat(1, { offlineLogDirs: [logDirs[0]] }).isFenced, false);
  const readmission = cluster.alterPartition("t", 0, [2, 3, 1]);
  assert.equal(readmission.errorCode, ErrorCode.INELIGIBLE_REPLICA, "a late fetch must not bring the replica back");
  assert.equal(cluster.describe("t", 0), "2 | isr 2,3 | elr - | last -");
  assert.equal(cluster.describe("t", 1), "1 | isr 1,2,3 | elr - | last -");
  assert.deepEqual(cluster.image.cluster.brokers.get(1)?.directories, [logDirs[1]]);
});

test("a replica in a lost directory leaves the ELR and is not elected when its broker returns", () => {
  const cluster = createThreeBrokers();
  const topicId = cluster.createTopicWithReplicas("t", [1, 2, 3]);
  for (const id of [3, 2, 1]) cluster.controller.fenceDead(id);
  cluster.commit();
  assert.equal(cluster.describe("t"), "- | isr - | elr 1,2 | last 1");
  const previousBrokerEpoch = cluster.image.cluster.brokers.get(2)?.epoch ?? -1;
  const { brokerEpoch } = cluster.register(2, { ...restarted(2), previousBrokerEpoch });
  assert.equal(cluster.describe("t"), "- | isr - | elr 1,2 | last 1");
  const directories = [{ id: DIRECTORY_LOST, topics: [{ topicId, partitions: [{ partitionIndex: 0 }] }] }];
  cluster.send(73, 0, { brokerId: 2, brokerEpoch, directories });
  assert.equal(cluster.heartbeat(2).isFenced, false);
  assert.equal(cluster.describe("t"), "- | isr - | elr 1 | last 1,2");
});

test("cordoned directories get no new replicas", () => {
  const cluster = createThreeBrokers();
  cluster.join(4);
  cluster.heartbeat(4, { cordonedLogDirs: [testUuid("directory", 4)] });
  assert.deepEqual(cluster.image.cluster.brokers.get(4)?.cordonedDirectories, [testUuid("directory", 4)]);
  assert.equal(cluster.createTopic("t", { replicationFactor: 4 }).errorCode, ErrorCode.INVALID_REPLICATION_FACTOR);
  cluster.createTopic("t", { numPartitions: 6 });
  for (const { replicas } of cluster.topic("t").partitions) assert.ok(!replicas.includes(4));
});

test("an unregistered broker leaves the ISR and cannot be unregistered again", () => {
  const cluster = createThreeBrokers();
  cluster.createTopicWithReplicas("t", [1, 2, 3]);
  assert.deepEqual(cluster.send(64, 0, { brokerId: 1 }), { errorCode: 0, errorMessage: null });
  assert.equal(cluster.describe("t"), "2 | isr 2,3 | elr - | last -");
  assert.equal(cluster.image.cluster.brokers.has(1), false);
  const again = cluster.send(64, 0, { brokerId: 1 }) as { errorCode: number };
  assert.equal(again.errorCode, ErrorCode.BROKER_ID_NOT_REGISTERED);
});

test("an unregistered broker does not stay in the ELR, because the next broker with its id may have an empty disk", () => {
  const cluster = createThreeBrokers();
  cluster.createTopicWithReplicas("t", [1, 2, 3]);
  cluster.controller.fenceDead(3);
  cluster.controller.fenceDead(2);
  cluster.commit();
  assert.equal(cluster.describe("t"), "1 | isr 1 | elr 2 | last -");
  cluster.send(64, 0, { brokerId: 2 });
  assert.equal(cluster.describe("t"), "1 | isr 1 | elr - | last 2");
  cluster.send(64, 0, { brokerId: 1 });
  assert.equal(cluster.describe("t"), "- | isr - | elr - | last 1,2");
});

test("after a controlled shutdown, the broker can register again immediately", () => {
  const cluster = createThreeBrokers();
  assert.equal(cluster.heartbeat(1, { wantShutDown: true }).shouldShutDown, true);
  assert.equal(cluster.register(1, restarted(1)).errorCode, ErrorCode.NONE);
});

test("producer ids are allocated in blocks of 1000 that never overlap", () => {
  const cluster = createThreeBrokers();
  const allocate = (id: number) =>
    cluster.send(67, 0, { brokerId: id, brokerEpoch: cluster.image.cluster.brokers.get(id)?.epoch ?? -1 });
  assert.deepEqual(allocate(1), { errorCode: 0, producerIdStart: 0, producerIdLen: 1000 });
  assert.deepEqual(allocate(2), { errorCode: 0, producerIdStart: 1000, producerIdLen: 1000 });
  cluster.failOver();
  assert.deepEqual(allocate(1), { errorCode: 0, producerIdStart: 2000, producerIdLen: 1000 });
  assert.deepEqual(allocate(9), { errorCode: ErrorCode.STALE_BROKER_EPOCH });
});
