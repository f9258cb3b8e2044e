import assert from "node:assert/strict";
import { test } from "node:test";
import { planMoves, setCordoned, surveyBrokers } from "../../src/admin/reassignments/brokers.ts";
import { startMoves } from "../../src/admin/reassignments/execution.ts";
import { clusterStatus } from "../../src/admin/status.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { CAUSES, type Finding, ruleOf } from "../../src/core/server/health/findings.ts";
import { fillPartitions, movesCluster, ONE_IN_SYNC } from "./moves.ts";
import { StoryCluster } from "./story/cluster.ts";
import { PER_SEGMENT, TIERED, tieredCluster, untilOffloaded } from "./story/tiers.ts";
import { ALL_BROKERS, configChange } from "./story/topics.ts";

/** Returns each finding as its cause and its node. */
function names(findings: readonly Finding[]): string[] {
  return [...new Set(findings.map(({ cause, node }) => (node === null ? cause : `${cause} ${node}`)))].sort();
}

/** Asserts what `status` finds, and that the metrics of the nodes in `scraped` agree. Returns the health line. */
async function expectFindings(
  cluster: StoryCluster,
  expected: readonly string[],
  scraped = cluster.running(),
): Promise<string> {
  const { findings, healthy, health } = await cluster.admin(clusterStatus);
  assert.deepEqual(names(findings), expected);
  assert.equal(
    healthy,
    expected.every((name) => ruleOf(name.split(" ")[0])?.level !== "problem"),
  );
  const exported: Finding[] = [];
  for (const id of scraped) {
    const { health } = cluster.node(id);
    cluster.runOn(id, () => exported.push(...(health?.findings() ?? []), ...(health?.clusterFindings() ?? [])));
  }
  assert.deepEqual(names(exported), names(findings.filter(({ cause }) => ruleOf(cause)?.alert !== null)));
  return health;
}

test("a dead separate controller is a problem until it returns", async () => {
  const cluster = new StoryCluster({ nodes: 6, controllers: 3 }).open();
  await expectFindings(cluster, []);
  const [victim] = [1, 2, 3].filter((id) => !cluster.node(id).status.isActiveController);
  cluster.kill(victim, true);
  cluster.run(6000);
  assert.match(await expectFindings(cluster, [`controller-missing ${victim}`]), /^Controller \d is down or behind/);
  cluster.start(victim);
  cluster.run(2000);
  await expectFindings(cluster, []);
});

test("a fenced broker that still reaches clients says that it is cut off, and blames no other", async () => {
  const cluster = new StoryCluster().open([2, 1, 3]);
  const heal = cluster.isolate(2);
  assert.notEqual(cluster.offer(10), "NONE");
  cluster.run(15_000);
  assert.deepEqual(names(cluster.node(2).health?.findings() ?? []), ["cut-off 2"]);
  assert.deepEqual(
    cluster.ids.map((id) => cluster.node(id).unreadiness),
    [null, "cut-off", null],
  );
  const { findings } = await cluster.admin(clusterStatus);
  assert.ok(names(findings).includes("cut-off 2"), names(findings).join());
  assert.deepEqual([...new Set(findings.flatMap(({ node }) => node ?? []))], [2]);
  heal();
  cluster.run(20_000);
  await expectFindings(cluster, []);
});

test("followers name a leader to which they cannot connect, although it reaches the controller", async () => {
  const properties = { "broker.session.timeout.ms": "600000", "replica.lag.time.max.ms": "600000" };
  const cluster = new StoryCluster({ nodes: 4, controllers: 1, properties }).open();
  const heals = [3, 4].map((follower) => cluster.cut(follower, 2));
  cluster.run(20_000);
  assert.match(
    await expectFindings(cluster, ["failover-delayed", "leader-unreachable 2", "link-broken 2"]),
    /Broker 3 cannot connect to broker 2 at /,
  );
  for (const heal of heals) heal();
  cluster.run(20_000);
  await expectFindings(cluster, ["failover-delayed"]);
});

test("an unclean election is reported beyond a restart of the controller, but not again after its time", async () => {
  const cluster = new StoryCluster({
    nodes: 3,
    controllers: 1,
    properties: { "holdfast.health.event.ms": "60000" },
  });
  cluster.open([2, 3], { "min.insync.replicas": "1", "unclean.leader.election.enable": "true" });
  const restart = (id: number): void => {
    cluster.shutdown(id);
    cluster.start(id);
    cluster.run(10_000);
  };
  cluster.shutdown(3);
  cluster.shutdown(2);
  cluster.start(3);
  cluster.run(15_000);
  cluster.start(2);
  cluster.untilInSync();
  restart(1);
  await expectFindings(cluster, ["unclean-election"]);
  cluster.run(60_000);
  restart(3);
  await expectFindings(cluster, []);
});

test("writes that wait for a follower name that follower, whose replicas then do not count", async () => {
  const properties = { "broker.session.timeout.ms": "600000", "replica.lag.time.max.ms": "600000" };
  const cluster = new StoryCluster({ nodes: 4, controllers: 1, properties }).open();
  cluster.run(20_000);
  const heal = cluster.cut(2, 4);
  await expectFindings(cluster, ["failover-delayed"]);
  assert.equal(cluster.offer(10), "REQUEST_TIMED_OUT");
  await expectFindings(cluster, ["failover-delayed"]);
  cluster.run(10_000);
  assert.match(
    await expectFindings(cluster, ["failover-delayed", "link-broken", "partitions-stalled 4"]),
    /Writes to t-0 have waited for broker 4/,
  );
  assert.equal(cluster.stopObstacles(3).split("\n").at(-1), `Broker 4 ${CAUSES["partitions-stalled"].unfit}: t-0.`);
  heal();
  cluster.run(40_000);
  await expectFindings(cluster, ["failover-delayed"]);
});

for (const [cause, extraUs] of [
  ["disk-hung", Number.POSITIVE_INFINITY],
  ["disk-slow", 800_000],
] as const)
  test(`a node that steps aside for ${cause} says so, is not ready, and keeps the others from stopping`, async () => {
    const cluster = new StoryCluster().open();
    const untilUs = (cluster.nowMs + 40_000) * 1000;
    cluster.disk(2).behaviour.gray = { operations: ["sync"], directory: "", extraUs, untilUs };
    while (cluster.partition().isr.includes(2) && cluster.nowMs * 1000 < untilUs) cluster.offer(10);
    cluster.run(5000);
    const health = await expectFindings(cluster, ["broker-missing 2", `${cause} 2`, "under-replicated"]);
    assert.match(health, /^The disk of node 2 .*: a sync in \/data /);
    assert.deepEqual(
      cluster.ids.map((id) => cluster.node(id).unreadiness),
      [null, cause, null],
    );
    assert.equal(cluster.stopObstacles(2), `Node 2 is not ready: ${cause}.`);
    assert.match(cluster.stopObstacles(1), /Broker 2 is not in the cluster/);
    cluster.run(60_000);
    await expectFindings(cluster, []);
    assert.deepEqual([cluster.node(2).unreadiness, cluster.stopObstacles(1)], [null, ""]);
  });

test("a broker without replicas is missing, although its hung disk keeps it from learning that it is fenced", async () => {
  const cluster = new StoryCluster().open([2, 3]);
  const untilUs = (cluster.nowMs + 40_000) * 1000;
  cluster.disk(1).behaviour.gray = { operations: ["write"], directory: "", extraUs: Number.POSITIVE_INFINITY, untilUs };
  const resources = [configChange({ "retention.ms": 86_400_000 }, "t")];
  assert.equal(cluster.request(2, Apis.IncrementalAlterConfigs, 1, { resources }).responses[0].errorCode, 0);
  cluster.run(12_000);
  await expectFindings(cluster, ["broker-missing 1", "disk-hung 1"]);
});

test("a hung disk is a problem even if its node cannot step aside", async () => {
  const cluster = new StoryCluster({ nodes: 1 }).open();
  const untilUs = (cluster.nowMs + 60_000) * 1000;
  const extraUs = Number.POSITIVE_INFINITY;
  cluster.disk(1).behaviour.gray = { operations: ["sync"], directory: "", extraUs, untilUs };
  cluster.offer(10);
  cluster.run(10_000);
  await expectFindings(cluster, ["disk-hung 1", "partitions-stalled 1"]);
  assert.equal(cluster.stopObstacles(1, true), "Node 1 is not ready: disk-hung.");
});

test("a separate controller whose disk hangs is not ready, and counts as missing", async () => {
  const cluster = new StoryCluster({ nodes: 6, controllers: 3 }).open();
  const [victim, other] = [1, 2, 3].filter((id) => !cluster.node(id).status.isActiveController);
  const untilUs = (cluster.nowMs + 60_000) * 1000;
  cluster.disk(victim).behaviour.gray = {
    operations: ["sync"],
    directory: "",
    extraUs: Number.POSITIVE_INFINITY,
    untilUs,
  };
  cluster.setConfigs({ "retention.ms": "86400000" });
  cluster.run(8000);
  const healthy = cluster.ids.filter((id) => id !== victim);
  await expectFindings(cluster, [`controller-missing ${victim}`], healthy);
  assert.equal(cluster.node(victim).unreadiness, "disk-hung");
  assert.equal(cluster.stopObstacles(other), `Controller ${victim} is down or behind the metadata log.`);
});

test("a broker that clients cannot reach is a problem, although the cluster counts on it", async () => {
  const cluster = new StoryCluster().open();
  cluster.cut("clients", 3);
  assert.match(
    await expectFindings(cluster, ["broker-unreachable 3"]),
    /^Broker 3 does not respond at 10\.0\.0\.3:9092/,
  );
});

test("a drain is progress, but a failure during it is a problem", async () => {
  const cluster = movesCluster();
  cluster.createTopic(
    "t",
    [
      [2, 3, 4],
      [4, 2, 3],
    ],
    ONE_IN_SYNC,
  );
  const bytes = fillPartitions(cluster, "t", 10, 10_000);
  await cluster.admin(async (admin) => {
    await setCordoned(admin, 4, true);
    await startMoves(admin, await planMoves(admin, await surveyBrokers(admin), 4), 100);
  });
  await expectFindings(cluster, []);
  const { cordoned, moves, progress, underReplicated } = await cluster.admin(clusterStatus);
  assert.deepEqual([cordoned, underReplicated], [[4], []]);
  assert.deepEqual(
    moves.map(({ partition, from, to }) => `${partition}: ${from} to ${to}`),
    ["0: 4 to 5", "1: 4 to 5"],
  );
  assert.match(progress.map(({ message }) => message).join(), /^Draining broker 4: 2 partitions and \d+ kB left\.$/);
  assert.ok(progress[0].remainingBytes <= bytes);
  cluster.kill(3);
  cluster.run(3000);
  await expectFindings(cluster, ["broker-missing 3", "under-replicated"]);
});

test("a failing store is a problem at once, and uploads are behind a minute later", async () => {
  const cluster = tieredCluster();
  cluster.createTopic("t", [1], TIERED);
  cluster.fill(PER_SEGMENT + 1);
  untilOffloaded(cluster, PER_SEGMENT);
  cluster.run(70_000);
  await expectFindings(cluster, []);
  cluster.store.isDown = true;
  cluster.fill(PER_SEGMENT);
  cluster.run(2000);
  assert.match(await expectFindings(cluster, ["store-failing 1"]), /^Broker 1 cannot use the remote store: the store/);
  cluster.run(60_000);
  await expectFindings(cluster, ["store-failing 1", "uploads-behind 1"]);
  cluster.store.isDown = false;
  cluster.run(11_000);
  await expectFindings(cluster, []);
});

test("uploads are behind if they are slower than the producers, although the store works", async () => {
  const cluster = tieredCluster({
    nodes: 1,
    properties: { "remote.log.manager.copy.max.bytes.per.second": "300" },
  });
  cluster.createTopic("t", [1], TIERED);
  cluster.fill(8 * PER_SEGMENT);
  cluster.run(30_000);
  await expectFindings(cluster, []);
  cluster.run(70_000);
  await expectFindings(cluster, ["uploads-behind 1"]);
  cluster.run(200_000);
  await expectFindings(cluster, []);
});

for (const minutes of [-30, 30])
  test(`only the broker whose clock is off by ${minutes} minutes is named`, async () => {
    const cluster = new StoryCluster().open();
    const [victim] = cluster.ids.filter((id) => !cluster.node(id).status.isActiveController);
    cluster.disk(victim).machine.wallOffsetMs += minutes * 60_000;
    cluster.run(5000);
    await expectFindings(cluster, [`clock-wrong ${victim}`]);
    cluster.disk(victim).machine.wallOffsetMs = 0;
    cluster.run(5000);
    await expectFindings(cluster, []);
  });

test("only the broker with another retention is named, and a hold is a notice", async () => {
  const cluster = new StoryCluster().open();
  cluster.shutdown(2);
  cluster.start(2, { "log.retention.ms": "1" });
  cluster.run(30_000);
  await expectFindings(cluster, ["retention-differs 2"]);
  cluster.setConfigs({ "log.retention.ms": "86400000" }, ALL_BROKERS);
  cluster.setConfigs({ "holdfast.retention.hold": "true" }, ALL_BROKERS);
  cluster.run(5000);
  await expectFindings(cluster, ["retention-held"]);
});

test("brokers warn while the cluster-wide min.insync.replicas, as the first controller saved it, is below theirs", async () => {
  const cluster = new StoryCluster({ properties: { "min.insync.replicas": "1" } }).open();
  await expectFindings(cluster, []);
  cluster.shutdown(2);
  cluster.start(2, { "min.insync.replicas": "2" });
  cluster.run(30_000);
  await expectFindings(cluster, ["min-isr-lowered 2"]);
  cluster.setConfigs({ "min.insync.replicas": "2" }, ALL_BROKERS);
  cluster.run(5000);
  await expectFindings(cluster, []);
});

test("damage is a problem until it is repaired, and a warning for a while after its first report", async () => {
  const cluster = new StoryCluster({ properties: { "holdfast.health.event.ms": "10000" } }).open();
  cluster.offer();
  const log = cluster.node(3).logs?.log("t", 0);
  cluster.runOn(3, () => log?.holes.add(log.segments.first, { from: 0, to: 1, detail: "bad CRC" }, false));
  assert.deepEqual(names(cluster.node(3).health?.findings() ?? []), ["damage-found 3", "replica-damaged 3"]);
  cluster.run(5000);
  await expectFindings(cluster, ["damage-found 3"]);
  cluster.run(5000);
  await expectFindings(cluster, []);
});

test("a filling disk and a scrubber that cannot keep up are warnings", async () => {
  const cluster = new StoryCluster({ nodes: 1, properties: { "holdfast.scrub.bytes.per.second": "1" } }).open();
  await expectFindings(cluster, []);
  for (let i = 0; i < 13; i++) cluster.offer();
  await expectFindings(cluster, ["scrubber-behind 1"]);
  cluster.disk(1).behaviour.capacityBytes = Math.round(cluster.disk(1).usedBytes / 0.84);
  await expectFindings(cluster, ["disk-space-low 1", "scrubber-behind 1"]);
});

test("a pause of the whole cluster makes no controller count as missing", () => {
  const cluster = new StoryCluster().open();
  const active = cluster.ids.find((id) => cluster.node(id).status.isActiveController) as number;
  for (const id of cluster.ids) cluster.pause(id);
  cluster.run(8000);
  cluster.resume(active);
  cluster.run(1);
  cluster.runOn(active, () => assert.deepEqual(names(cluster.node(active).health?.clusterFindings() ?? []), []));
});

test("a connection that its producer has replaced without closing it is a notice, but an idle or fenced one is not", async () => {
  const cluster = new StoryCluster({ properties: { "connections.max.idle.ms": "40000" } }).open();
  const produce = (clientId: string, producerId: number, baseSequence: number, producerEpoch = 0) => {
    cluster.beginWrite("x", { producerId, producerEpoch, baseSequence, clientId });
    cluster.run(11_000);
  };
  produce("fenced", 8, 0);
  produce("first", 7, 0);
  produce("successor", 8, 0, 1);
  await expectFindings(cluster, []);
  produce("second", 7, 1);
  await expectFindings(cluster, ["connections-abandoned 1"]);
  cluster.run(20_000);
  await expectFindings(cluster, []);
});

test("responses that a client does not receive are a notice until it does", async () => {
  const cluster = new StoryCluster().open();
  for (let i = 0; i < 10; i++) cluster.offer();
  const heal = cluster.cut(1, "clients");
  const topics = [{ topic: "t", partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 2 ** 20 }] }];
  cluster.tryRequest(1, Apis.Fetch, 4, { replicaId: -1, maxWaitMs: 0, minBytes: 0, maxBytes: 2 ** 20, topics }, 11_000);
  assert.deepEqual(names(cluster.node(1).health?.findings() ?? []), ["responses-unread 1"]);
  heal();
  cluster.run(20_000);
  await expectFindings(cluster, []);
});

test("a group member's timeout is a notice for five minutes", async () => {
  const cluster = new StoryCluster({ nodes: 1, properties: { "offsets.topic.replication.factor": "1" } }).open();
  cluster.request(1, Apis.FindCoordinator, 1, { key: "g", keyType: 0 });
  cluster.run(2000);
  const member = { groupId: "g", memberId: "m", memberEpoch: 0, rebalanceTimeoutMs: 60_000 };
  const join = { ...member, subscribedTopicNames: ["t"], topicPartitions: [] };
  assert.equal(cluster.request(1, Apis.ConsumerGroupHeartbeat, 1, join).errorCode, 0);
  await expectFindings(cluster, []);
  cluster.run(46_000);
  await expectFindings(cluster, ["members-timed-out"]);
  assert.match(cluster.transcript(), /A group member timed out.*the session of m expired/);
  cluster.run(300_000);
  await expectFindings(cluster, []);
});

test("an internal topic that one broker's config has given a single replica is a warning", async () => {
  const cluster = new StoryCluster().open();
  cluster.shutdown(2);
  cluster.start(2, { "offsets.topic.replication.factor": "1", "offsets.topic.num.partitions": "1" });
  cluster.run(10_000);
  await expectFindings(cluster, []);
  cluster.request(2, Apis.FindCoordinator, 1, { key: "g", keyType: 0 });
  cluster.run(1000);
  await expectFindings(cluster, ["few-internal-replicas"]);
});
