import assert from "node:assert/strict";
import { Apis } from "../../src/core/protocol/apis.ts";
import { ErrorCode } from "../../src/core/protocol/errors.ts";
import { registration, TestReplicas } from "../../src/core/replication/replica-manager.test.support.ts";
import { WorldEvent } from "../../src/sim/kernel/simulation.ts";
import { SteadyLoad } from "../support/steady-load.ts";
import { StoryCluster } from "./story/cluster.ts";
import { NOT_DURABLE, type StoryOptions } from "./story/options.ts";
import { coordinatorOf, TRANSACTIONAL } from "./story/transactions.ts";

/**
 * Maximum time, in ms, from a fault until a retrying client gets a record acknowledged in each
 * partition.
 */
export const BOUND_MS = 2500;
const PARTITIONS = 6;

/** Starts a cluster with a topic `orders`. */
export function startCluster(options: StoryOptions = {}, partitions = PARTITIONS): StoryCluster {
  const cluster = new StoryCluster(options).boot();
  cluster.createTopic("orders", { partitions });
  return cluster;
}

type End = number | "clients";

function bothWays(one: End, others: readonly End[]): [from: End, to: End][] {
  return others.flatMap((other): [End, End][] => [
    [one, other],
    [other, one],
  ]);
}

/**
 * For each fault, the links that it interrupts when it affects broker `f`. A paused broker keeps
 * its links.
 */
export const FAULTS: Readonly<Record<string, (f: number, peers: readonly number[]) => [from: End, to: End][]>> = {
  "is paused": () => [],
  "is isolated from its peers": (f, peers) => bothWays(f, peers),
  "is isolated from everything": (f, peers) => bothWays(f, [...peers, "clients"]),
  "cannot send": (f, peers) => [...peers, "clients" as const].map((id) => [f, id]),
  "cannot receive": (f, peers) => [...peers, "clients" as const].map((id) => [id, f]),
  "loses its link to another broker": (f, peers) => bothWays(f, [peers[0]]),
};

export interface SilenceOptions extends StoryOptions {
  /** Whether the silent broker is also the active controller. */
  readonly isController?: boolean;
  /** Whether clients also request metadata from the silent broker. */
  readonly requestsFromAll?: boolean;
  /** Duration of the fault, in ms. Default: until the end of the test. */
  readonly healsAfterMs?: number;
  /** Maximum time without a record, in ms; by default `BOUND_MS`. */
  readonly boundMs?: number;
}

/**
 * Asserts that, after a broker goes silent, all partitions acknowledge records again within the
 * time limit.
 */
export function recordsResume(fault: string, options: SilenceOptions = {}): void {
  const cluster = startCluster(options);
  const controller = cluster.node(cluster.brokerIds[0]).raft?.leaderId as number;
  const others = cluster.brokerIds.filter((id) => id !== controller);
  const silent = options.isController === true ? controller : others[0];
  const peers = cluster.ids.filter((id) => id !== silent);
  const metadataBrokers = cluster.brokerIds.filter((id) => id !== silent || options.requestsFromAll === true);
  const load = new SteadyLoad(cluster.createClient(), "orders", PARTITIONS, { metadataBrokers });
  cluster.run(1000 + (options.seed ?? 1) * 137);
  const start = cluster.nowMs;
  if (fault === "is paused") cluster.pause(silent);
  const heal = FAULTS[fault](silent, peers).map(([from, to]) => cluster.cut(from, to));
  const { healsAfterMs = 5000, boundMs = BOUND_MS } = options;
  cluster.run(healsAfterMs);
  if (fault === "is paused") cluster.resume(silent);
  for (const each of heal) each();
  cluster.run(5000 - healsAfterMs);
  const gap = load.longestGapMs(start);
  assert.ok(gap <= boundMs, `broker ${silent} ${fault}: ${gap} ms without a record\n${cluster.transcript()}`);
}

/**
 * Asserts that a broker is fenced if it can reach the controller but no other broker. The other
 * brokers must not be fenced, and the broker must rejoin when the network is healed.
 */
export function reachesNoBroker(options: SilenceOptions): void {
  const cluster = startCluster(options);
  const controller = cluster.node(cluster.brokerIds[0]).raft?.leaderId as number;
  const [silent, ...others] = cluster.brokerIds.filter((id) => id !== controller);
  const metadataBrokers = cluster.brokerIds.filter((id) => id !== silent);
  const load = new SteadyLoad(cluster.createClient(), "orders", PARTITIONS, { metadataBrokers });
  cluster.run(1000 + (options.seed ?? 1) * 137);
  const start = cluster.nowMs;
  const heal = bothWays(silent, others).map(([from, to]) => cluster.cut(from, to));
  const fenced = () => {
    const brokers = cluster.node(controller).image?.cluster.brokers.values() ?? [];
    return [...brokers].filter((broker) => broker.fenced).map(({ id }) => id);
  };
  cluster.until(() => fenced().length > 0, BOUND_MS, "a broker is fenced");
  for (let i = 0; i < 40; i++) {
    cluster.run(100);
    assert.deepEqual(fenced(), [silent], cluster.transcript());
  }
  const gap = load.longestGapMs(start);
  assert.ok(gap <= BOUND_MS, `${gap} ms without a record\n${cluster.transcript()}`);
  for (const each of heal) each();
  const isFullyReplicated = () =>
    cluster.topic("orders", controller)?.partitions.every(({ isr, replicas }) => isr.length === replicas.length) ===
    true;
  cluster.until(isFullyReplicated, 3000, "all are in sync again");
  assert.deepEqual(fenced(), []);
}

/**
 * Asserts that leaders notice when a follower stops fetching from them, even if the last metadata
 * change was that follower's return after downtime.
 */
export function noticesReturnedFollower(): void {
  const cluster = startCluster();
  const controller = cluster.node(1).raft?.leaderId as number;
  const [one, other] = cluster.ids.filter((id) => id !== controller);
  cluster.kill(one);
  cluster.run(5000);
  cluster.start(one);
  cluster.run(5000);
  const load = new SteadyLoad(cluster.createClient(), "orders", PARTITIONS);
  cluster.run(1000);
  const start = cluster.nowMs;
  for (const [from, to] of bothWays(one, [other])) cluster.cut(from, to);
  cluster.run(5000);
  const gap = load.longestGapMs(start);
  assert.ok(gap <= BOUND_MS, `${gap} ms without a record\n${cluster.transcript()}`);
}

/** Asserts that a pending produce completes when a follower that is catching up dies. */
export function completesWhenFollowerDies(): void {
  // Small fetches make the follower catch up in many steps, so that it dies before it has finished.
  const cluster = startCluster({ properties: { ...NOT_DURABLE, "replica.fetch.max.bytes": "100" } }, 24);
  const controller = cluster.node(1).raft?.leaderId as number;
  const follower = cluster.ids.find((id) => id !== controller) as number;
  const load = new SteadyLoad(cluster.createClient(), "orders", 24, { responseTimeoutMs: 30_000 });
  cluster.run(500);
  cluster.pause(follower);
  cluster.run(10_000);
  cluster.resume(follower);
  cluster.run(26);
  cluster.kill(follower);
  const start = cluster.nowMs;
  cluster.run(2000);
  const gap = load.longestGapMs(start + 500);
  assert.ok(gap < 500, `${gap} ms without a record\n${cluster.transcript()}`);
}

/**
 * Asserts that a pending produce completes when a follower that was about to join the ISR is
 * fenced. By then, the controller has rejected the request to add the follower to the ISR.
 */
export function completesWhenFollowerIsFenced(): void {
  const replicas = new TestReplicas();
  const partition = replicas.create({ leader: 1, isr: [1, 2] });
  replicas.replicaFetch(3, 0);
  replicas.ports.settle();
  replicas.controller.respond({ errorCode: ErrorCode.INELIGIBLE_REPLICA });
  replicas.append(-1);
  replicas.ports.settle();
  replicas.replicaFetch(2, 1);
  assert.equal(partition.highWatermark, 0, "the high watermark waits for the follower that is about to join");
  replicas.apply([registration(3, { fenced: true })]);
  assert.equal(partition.highWatermark, 1);
}

/**
 * Asserts that all replicas are in sync within 2 s after a network partition heals, even though the
 * old connections retransmit at growing intervals.
 */
export function rejoinsQuickly(): void {
  for (const [seed, cutMs] of [
    [2, 7000],
    [3, 8500],
  ]) {
    const cluster = startCluster({ seed });
    cluster.network.retransmitUsMax = 60_000_000;
    const controller = cluster.node(1).raft?.leaderId as number;
    const silent = cluster.ids.find((id) => id !== controller) as number;
    cluster.run(1000 + 433 * seed);
    const heal = cluster.isolate(silent);
    cluster.run(cutMs);
    heal();
    const isFullyReplicated = () =>
      cluster.topic("orders", controller)?.partitions.every(({ isr }) => isr.length === 3) === true;
    cluster.until(isFullyReplicated, 2000, `all are in sync after a cut of ${cutMs} ms`);
  }
}

/**
 * Asserts that the quorum replaces a paused leader soon after its response is overdue, even if one
 * voter sent its request later than the other.
 */
export function replacesSilentQuorumLeader(): void {
  for (let seed = 1; seed <= 8; seed++) {
    const cluster = new StoryCluster({ seed }).boot();
    cluster.run(137 * seed);
    const leader = cluster.node(1).raft?.leaderId as number;
    const others = cluster.ids.filter((id) => id !== leader);
    cluster.pause(others[seed % 2]);
    cluster.run(450);
    cluster.pause(leader);
    cluster.run(300);
    cluster.resume(others[seed % 2]);
    const hasSuccessor = () => others.some((id) => cluster.node(id).raft?.isLeader === true);
    const tookMs = cluster.until(hasSuccessor, 20_000, "another controller leads the quorum");
    assert.ok(tookMs <= 900, `seed ${seed}: ${tookMs} ms\n${cluster.transcript()}`);
  }
}

/** Returns the leader epochs and ISR sizes, which change when a broker is fenced. */
function partitionStates(cluster: StoryCluster): string {
  return cluster
    .partitions("orders", 1)
    .map(({ leaderEpoch, isr }) => `${leaderEpoch}:${isr.length}`)
    .join(" ");
}

/** Asserts that no broker is fenced if all nodes stall together and then resume one at a time. */
export function toleratesCommonStall(): void {
  const cluster = startCluster();
  cluster.run(1000);
  const before = partitionStates(cluster);
  for (const [stallMs, skewMs] of [
    [300, 100],
    [900, 700],
    [3000, 650],
    [8000, 700],
  ]) {
    for (const first of cluster.ids) {
      for (const id of cluster.ids) cluster.pause(id);
      cluster.run(stallMs);
      cluster.resume(first);
      cluster.run(skewMs);
      for (const id of cluster.ids) if (id !== first) cluster.resume(id);
      cluster.run(1700);
      const what = `${stallMs} ms, ${first} awake ${skewMs} ms before`;
      assert.equal(partitionStates(cluster), before, `${what}\n${cluster.transcript()}`);
    }
  }
  // The controller must already be probing one broker when all nodes stall.
  const controller = cluster.node(1).raft?.leaderId as number;
  const others = cluster.ids.filter((id) => id !== controller);
  cluster.pause(others[0]);
  cluster.run(1200);
  for (const id of cluster.ids) cluster.pause(id);
  cluster.run(1500);
  cluster.resume(controller);
  cluster.run(650);
  for (const id of others) cluster.resume(id);
  cluster.run(1700);
  assert.equal(partitionStates(cluster), before, cluster.transcript());
}

/**
 * Asserts that a broker that can send but not receive stays fenced, although its heartbeats still
 * arrive.
 */
export function keepsDeafBrokerFenced(): void {
  for (let seed = 1; seed <= 6; seed++) {
    const cluster = startCluster({ seed, properties: { "broker.heartbeat.interval.ms": "5000" } });
    const controller = cluster.node(1).raft?.leaderId as number;
    const deaf = cluster.ids.find((id) => id !== controller) as number;
    cluster.run(900 * seed);
    for (const other of cluster.ids) if (other !== deaf) cluster.cut(other, deaf);
    const isFenced = () => cluster.node(controller).image?.cluster.brokers.get(deaf)?.fenced === true;
    cluster.until(isFenced, BOUND_MS, "the deaf broker is fenced");
    for (let i = 0; i < 400; i++) {
      cluster.run(10);
      assert.ok(isFenced(), cluster.transcript());
    }
  }
}

/** Asserts that no broker is fenced when a broker or the controller stalls briefly. */
export function toleratesSingleStalls(): void {
  const cluster = startCluster();
  cluster.run(1000);
  const before = partitionStates(cluster);
  for (const stallMs of [50, 450, 700, 1200]) {
    for (const id of cluster.ids) {
      cluster.pause(id);
      cluster.run(stallMs);
      cluster.resume(id);
      cluster.run(1500 + 97 * id);
      assert.equal(partitionStates(cluster), before, `${id} stalled for ${stallMs} ms\n${cluster.transcript()}`);
    }
  }
}

/**
 * Asserts that a leader that was replaced while isolated redirects producers, because its successor
 * may have batches that the old leader lacks.
 */
export function redirectsProducers(): void {
  const cluster = startCluster();
  const leaderOf = (node: number) => cluster.leaderOf("orders", node);
  const { producerId } = cluster.request(1, Apis.InitProducerId, 4, { transactionTimeoutMs: 60_000 });
  const produce = (broker: number, baseSequence: number) =>
    cluster.tryWrite("x", { topic: "orders", broker, producerId, producerEpoch: 0, baseSequence }).errorCode;
  const deposed = leaderOf(1);
  assert.equal(produce(deposed, 0), ErrorCode.NONE);
  const [other] = cluster.ids.filter((id) => id !== deposed);
  cluster.isolate(deposed);
  cluster.until(() => ![deposed, -1].includes(leaderOf(other)), 3000, "another broker leads");
  assert.equal(produce(leaderOf(other), 1), ErrorCode.NONE);
  // The old leader stalls briefly, so that the request is already in its socket when it resumes.
  cluster.pause(deposed);
  cluster.simulation.schedule(new WorldEvent(() => cluster.resume(deposed)), 20_000);
  assert.equal(produce(deposed, 2), ErrorCode.NOT_LEADER_OR_FOLLOWER);
}

/**
 * Asserts that a coordinator that was replaced while isolated does not fence a producer that has
 * moved on to the new coordinator.
 */
export function doesNotFenceProducers(): void {
  const cluster = startCluster();
  const transactionalId = "transfers";
  const find = (node: number) =>
    cluster.request(node, Apis.FindCoordinator, 3, { keyType: TRANSACTIONAL, key: transactionalId }).nodeId;
  const deposed = coordinatorOf(cluster, transactionalId, TRANSACTIONAL);
  const begin = (node: number) => {
    const body = { transactionalId, transactionTimeoutMs: 60_000, producerId: -1, producerEpoch: -1 };
    return cluster.request(node, Apis.InitProducerId, 5, body);
  };
  cluster.until(() => begin(deposed).errorCode === ErrorCode.NONE, 5000, "a producer begins");
  const [other] = cluster.ids.filter((id) => id !== deposed);
  cluster.isolate(deposed);
  cluster.until(() => ![deposed, -1].includes(find(other)), 3000, "another broker coordinates");
  let producer = begin(find(other));
  cluster.until(() => (producer = begin(find(other))).errorCode === ErrorCode.NONE, 3000, "a producer begins there");
  const { producerId, producerEpoch } = producer;
  const end = cluster.request(deposed, Apis.EndTxn, 5, {
    transactionalId,
    producerId,
    producerEpoch,
    committed: false,
  });
  assert.equal(end.errorCode, ErrorCode.NOT_COORDINATOR);
  const transactions = [
    { transactionalId, producerId, producerEpoch, verifyOnly: true, topics: [{ name: "orders", partitions: [0] }] },
  ];
  const { resultsByTransaction } = cluster.request(deposed, Apis.AddPartitionsToTxn, 5, { transactions });
  const [{ partitionErrorCode }] = resultsByTransaction[0].topicResults[0].resultsByPartition;
  assert.equal(partitionErrorCode, ErrorCode.NOT_COORDINATOR);
}

/**
 * Asserts that a broker that is isolated together with a controller stops considering itself the
 * leader.
 */
export function distrustsIsolatedController(): void {
  const cluster = startCluster({ nodes: 6, controllers: 3 });
  const controller = cluster.node(4).raft?.leaderId as number;
  const [broker] = cluster.brokerIds;
  const leaders = () => {
    const body = { topics: [{ name: "orders" }], allowAutoTopicCreation: false };
    return cluster.request(broker, Apis.Metadata, 12, body).topics[0].partitions.map(({ leaderId }) => leaderId);
  };
  cluster.run(1000);
  assert.ok(leaders().includes(broker));
  const others = cluster.ids.filter((id) => id !== controller && id !== broker);
  for (const [from, to] of [...bothWays(controller, others), ...bothWays(broker, others)]) cluster.cut(from, to);
  cluster.run(BOUND_MS);
  assert.ok(!leaders().includes(broker), cluster.transcript());
}
