import { SeededRandom } from "../core/base/random.ts";
import type { Limits } from "./limits.ts";
import type { NetworkBehaviour } from "./network/sim-network.ts";
import type { ChosenDamage } from "./random-damage.ts";
import { drawDamage } from "./scenario-damage.ts";
import { PLAIN_WORKER, type WorkerPlan } from "./sim-worker.ts";

/**
 * All parameters that a seed determines before a run starts. `shrink` only removes parts of a
 * scenario.
 */
export interface Scenario {
  readonly seed: number;
  readonly nodeCount: number;
  /** Replication factor of all topics that `topics` does not list; 3 by default. */
  readonly replicationFactor?: number;
  /** Whether the nodes differ from those of the guide only in sizes, intervals and the scenario's features. */
  readonly hasServeDefaults?: boolean;
  /** Names of the overrides that the nodes do not get. Only `withDroppedOverrides` sets it. */
  readonly droppedOverrides?: readonly string[];
  /** Time that each step of loading the logs takes, in ms. By default, a node loads all logs in one turn. */
  readonly loadStepMs?: number;
  /** Broker properties that override all others. */
  readonly properties?: Readonly<Record<string, string>>;
  readonly topics: readonly TopicPlan[];
  readonly ackAfter: "write" | "fsync";
  readonly segmentBytes: number;
  /** Number of bytes of new metadata records after which a node writes a snapshot. */
  readonly snapshotBytes: number;
  /**
   * Whether the brokers are configured with `heartbeatMs`, `sessionMs` and `replicaLagMs`. Setting
   * them disables the faster detection of failed brokers.
   */
  readonly setsTimeouts: boolean;
  readonly heartbeatMs: number;
  readonly sessionMs: number;
  readonly replicaLagMs: number;
  /**
   * Maximum bytes per partition in a follower's fetch. If this is small, a follower catches up in
   * many steps.
   */
  readonly fetchBytes: number;
  readonly network: NetworkBehaviour;
  /** `USUAL_LIMITS` by default. */
  readonly limits?: Limits;
  readonly disk: DiskPlan;
  readonly producers: number;
  readonly consumers: number;
  /** Batches per second across all producers. */
  readonly batchesPerSecond: number;
  /** Maximum number of unacknowledged batches per producer and partition. */
  readonly inFlight: number;
  /**
   * Start of the period in which faults are injected. All faults are healed when the period ends at
   * `chaosToMs`.
   */
  readonly chaosFromMs: number;
  readonly chaosToMs: number;
  readonly endMs: number;
  readonly faults: readonly Fault[];
  readonly groups: readonly GroupPlan[];
  /** A share group that consumes all topics; undefined if there is none. */
  readonly shareGroup?: MembersPlan;
  /** A streams group that reads the first topic; undefined if there is none. */
  readonly streamsGroup?: MembersPlan;
  /** Plan for the transactional producers; null if there are none. */
  readonly transactions: TransactionPlan | null;
  /**
   * Whether the brokers have an authorizer. If so, access control entries change during the run.
   */
  readonly hasAuthorizer: boolean;
  /** Whether client quotas change during the run. */
  readonly hasQuotas: boolean;
  /** Whether partitions are reassigned and replication is throttled during the run. */
  readonly hasMoves?: boolean;
  /** Whether replicas move between log directories. Only `withDirectoryMoves` sets it. */
  readonly hasDirectoryMoves?: boolean;
  /** Whether records expire during the run. Only `withRetention` sets it. */
  readonly hasRetention?: boolean;
  /** Whether power fails around the journal's replay. Only `withJournalFaults` sets it. */
  readonly hasJournalFaults?: boolean;
  /** Whether a client makes mistakes and undoes them. Only `withUndo` sets it. */
  readonly hasUndo?: boolean;
  /** Whether administrators describe the cluster, and add users, partitions and configs. */
  readonly hasAdminTools?: boolean;
  /** Whether nodes must log in to the controllers. */
  readonly hasLogins?: boolean;
  /** Whether nodes use TLS among themselves, and so replicate through a port of its own. */
  readonly hasTls?: boolean;
  /** Undefined if no operator acts during the faults. Only `withOperator` sets it. */
  readonly operator?: OperatorPlan;
  /** Undefined if all nodes are voters from the start. Only `withGrowth` sets it. */
  readonly growth?: GrowthPlan;
  /** Times at which a snapshot is taken and restored; undefined if there is no restore. */
  readonly restore?: { readonly takenAtMs: number; readonly atMs: number };
  /** Behaviour of the brokers' worker threads. */
  readonly worker: WorkerPlan;
  /** Number of log directories of each node: 1 (the default) or 2. */
  readonly logDirectories?: number;
  /** Number of partitions to which a producer writes at once; 1 by default. */
  readonly partitionsPerRequest?: number;
  /** Whether the brokers have `holdfast.strict`; false by default. */
  readonly isStrict?: boolean;
  /** The brokers' `holdfast.placement`; by default, they have none. */
  readonly placement?: number;
  /** Tiered storage for all topics; undefined without it. Only `withTiers` sets it. */
  readonly tiers?: TierPlan;
  /** Undefined if nothing is compacted. Only `withCompaction` sets it. */
  readonly compaction?: CompactionPlan;
}

export type OperatorAction =
  | "set the minimum ISR of a topic"
  | "set the default minimum ISR"
  | "set ack.after"
  | "elect"
  | "reassign"
  | "unregister a broker"
  | "change the voters";

export interface OperatorPlan {
  readonly actions: readonly OperatorAction[];
  /** Whether faults that destroy data are skipped, even if the promise covers them. No seed sets it. */
  readonly sparesDisks?: boolean;
}

/** A dynamic quorum whose first voter is node 1, formatted with `--standalone`. */
export interface GrowthPlan {
  /** Time from which an operator adds the other nodes, unless they join by themselves. */
  readonly atMs: number;
  readonly hasAutoJoin: boolean;
  /** Whether the bootstrap servers of node 1 still name only itself. */
  readonly isFirstUnaware: boolean;
}

export interface CompactionPlan {
  /** The topics that are compacted besides the internal ones. */
  readonly topics: readonly string[];
  readonly policy: "compact" | "compact,delete";
  readonly deleteRetentionMs: number;
  readonly minLagMs: number;
  /** How readily each node cleans its logs, by node id − 1; "eager" by default. */
  readonly paces?: readonly ("eager" | "slow" | "lazy")[];
}

export interface TierPlan {
  /** Configs that all topics get. */
  readonly configs: readonly { readonly name: string; readonly value: string }[];
  readonly faults: readonly StoreFault[];
}

/** A fault of the remote store. `src/sim/tiers/store-faults.ts` describes the kinds. */
export interface StoreFault {
  readonly atMs: number;
  readonly kind: "slow" | "failing" | "down" | "kill" | "lost" | "copied" | "taken over";
  readonly durationMs: number;
}

/** The plan for the transactional producers, which write to their own topic. */
export interface TransactionPlan {
  readonly partitions: number;
  readonly timeoutMs: number;
  /**
   * Producers by transactional id. Producers with `isV2` get a new epoch for each transaction
   * (KIP-890).
   */
  readonly producers: readonly { readonly name: string; readonly isV2: boolean }[];
  /** Times at which another producer with the same transactional id starts. */
  readonly takeovers: readonly { readonly atMs: number; readonly producer: number }[];
}

/** A consumer group that subscribes to some of the topics. */
export interface GroupPlan {
  readonly name: string;
  /** Group protocol. In a mixed group, every second member uses the classic protocol. */
  readonly protocol: "classic" | "consumer" | "mixed";
  readonly topics: readonly string[];
  readonly members: number;
  /**
   * Number of static members, which have an instance id (KIP-345). They are the first members of
   * the group.
   */
  readonly staticMembers: number;
  /**
   * Whether members keep their partitions during a rebalance (KIP-429). Partitions that change
   * owner are handed over in a second rebalance. Always true for the consumer protocol.
   */
  readonly cooperative: boolean;
  readonly sessionMs: number;
  readonly rebalanceMs: number;
  readonly heartbeatMs: number;
  readonly faults: readonly MemberFault[];
}

export type MembersPlan = Pick<GroupPlan, "members" | "faults">;

/** A fault in which a member crashes, stalls or leaves, and then returns after `durationMs`. */
export interface MemberFault {
  readonly atMs: number;
  readonly kind: "crash" | "stall" | "leave";
  readonly member: number;
  readonly durationMs: number;
}

export interface TopicPlan {
  readonly name: string;
  readonly partitions: number;
  readonly replicationFactor: number;
  readonly minInsync: number;
  /** Retention time; undefined for the default, which is longer than any run. */
  readonly retentionMs?: number;
}

export interface DiskPlan {
  readonly readUs: number;
  readonly writeUs: number;
  readonly syncUs: number;
}

export type FaultKind =
  | "crash"
  | "crash-all"
  | "power-loss"
  | "power-loss-all"
  | "power-loss-in-replay"
  | "damage-after-power-loss"
  | "pause"
  | "pause-all"
  | "isolate"
  | "isolate-from-peers"
  | "cut-one-way"
  | "cut-pair"
  | "moved-address"
  | "firewall"
  | "narrow-path"
  | "late-requests"
  | "reset-connections"
  | "slow-disk"
  | "freeze-disk"
  | "gray-disk"
  | "full-disk"
  | "disk-errors"
  | "wipe"
  | "empty-disk"
  | "old-copy"
  | "first-copy"
  | "interrupted-copy"
  | "old-disk-returns"
  | "death"
  | "rot"
  | "damage-running"
  | "damage-stopped"
  | "damage-in-outage"
  | "outage"
  | "clock-jump"
  | "shutdown"
  | "rolling-restart"
  | "elect-preferred"
  | "delete-records"
  | "create-topic"
  | "succession"
  | "strand"
  | "throw"
  | "skip-time"
  | "set-retention"
  | "full-disk-start"
  | "damage-on-full-disk"
  | "wrong-config"
  | "wrong-clock";

/**
 * The target of a fault: either a node given by its index, or the node that has the named role when
 * the fault is due.
 */
export type FaultTarget = "node" | "controller" | "leader" | "follower";

/** A scheduled fault. The meaning of `a` and `b` depends on its kind. */
export interface Fault {
  readonly atMs: number;
  readonly kind: FaultKind;
  readonly target: FaultTarget;
  readonly node: number;
  readonly durationMs: number;
  readonly a: number;
  readonly b: number;
  /** What a fault that damages files does; random if absent. */
  readonly damage?: ChosenDamage;
}

const COMMON: readonly FaultKind[] = [
  "crash",
  "crash",
  "crash",
  "pause",
  "pause",
  "isolate",
  "isolate-from-peers",
  "cut-one-way",
  "cut-pair",
  "reset-connections",
  "shutdown",
];
const RARE: readonly FaultKind[] = [
  "crash-all",
  "power-loss",
  "power-loss",
  "power-loss-all",
  "slow-disk",
  "freeze-disk",
  "full-disk",
  "disk-errors",
  "wipe",
  "rot",
  "rot",
  "clock-jump",
  "rolling-restart",
  "elect-preferred",
  "elect-preferred",
  "delete-records",
  "create-topic",
];

/**
 * Worker plans to choose from. Half of the seeds process all batches on the event loop. The other
 * seeds send some or all batches to the worker threads.
 */
const WORKERS: readonly WorkerPlan[] = [
  PLAIN_WORKER,
  PLAIN_WORKER,
  { loopLoad: 0, jobUs: 3000, loseOneOf: 100 },
  { loopLoad: 0.00003, jobUs: 150_000, loseOneOf: 20 },
];

/** Returns the scenario with a quarter of its pauses extended to all nodes. */
export function withSharedPauses(scenario: Scenario): Scenario {
  const extend = (fault: Fault): Fault =>
    fault.kind === "pause" && fault.b % 4 === 0 ? { ...fault, kind: "pause-all" } : fault;
  return { ...scenario, faults: scenario.faults.map(extend) };
}

/** Returns the cluster's default replication, with a majority as the minimum ISR. */
export function replicationOf({
  replicationFactor = 3,
}: Pick<Scenario, "replicationFactor">): Pick<TopicPlan, "replicationFactor" | "minInsync"> {
  return { replicationFactor, minInsync: Math.floor(replicationFactor / 2) + 1 };
}

/** Adds a share or streams group to some scenarios. Their checkers cannot be reset, so these have no restore. */
export function withDrawnGroups(scenario: Scenario): Scenario {
  const { seed, restore, chaosFromMs, chaosToMs } = scenario;
  const draw = (salt: number, probability: number): MembersPlan | undefined => {
    const random = new SeededRandom(seed + salt).fork();
    if (restore !== undefined || !random.chance(probability)) return undefined;
    const members = random.between(2, 4);
    return { members, faults: drawMemberFaults(random, members, chaosFromMs, chaosToMs) };
  };
  const shareGroup = draw(17_000_023, 0.25);
  const streamsGroup = draw(18_000_041, 0.2);
  return { ...scenario, ...(shareGroup && { shareGroup }), ...(streamsGroup && { streamsGroup }) };
}

/** Returns the scenario with reassignments and throttles added. */
export function withMoves(scenario: Scenario): Scenario {
  return { ...scenario, hasMoves: true };
}

/** Returns the scenario of a seed for callers that add faults of their own. */
export function scenarioWithoutMoves(seed: number): Scenario {
  const scenario = baseScenario(seed);
  const skips = drawSkips(seed, scenario.chaosFromMs, scenario.chaosToMs);
  if (skips.length > 0) return withSkippedTime(scenario, skips);
  const random = new SeededRandom(seed + 12_000_017).fork();
  if (!random.chance(0.06)) return scenario;
  const takenAtMs = random.between(scenario.chaosFromMs, scenario.chaosToMs - 15_000);
  return withRestore(scenario, takenAtMs, takenAtMs + random.between(500, 14_000));
}

function baseScenario(seed: number): Scenario {
  const random = new SeededRandom(seed).fork();
  const topics: TopicPlan[] = [];
  const topicCount = random.between(1, 3);
  for (let i = 0; i < topicCount; i++) {
    const replicationFactor = random.chance(0.85) ? 3 : random.between(1, 2);
    const majority = Math.floor(replicationFactor / 2) + 1;
    topics.push({
      name: `t${i}`,
      partitions: random.between(1, 3),
      replicationFactor,
      minInsync: replicationFactor === 3 && random.chance(0.1) ? 3 : majority,
    });
  }
  const ackAfter = random.chance(0.5) ? "fsync" : "write";
  const hasShortTimeouts = random.chance(0.6);
  const isNetworkFast = random.chance(0.5);
  const chaosFromMs = 4_000;
  const chaosToMs = 45_000;
  return {
    seed,
    nodeCount: 3,
    topics,
    ackAfter,
    segmentBytes: random.pick([4096, 16_384, 131_072, 1 << 20]),
    snapshotBytes: random.pick([4000, 20_000, 20_971_520]),
    setsTimeouts: new SeededRandom(seed + 4_000_003).fork().chance(0.3),
    heartbeatMs: hasShortTimeouts ? 500 : 2000,
    sessionMs: hasShortTimeouts ? 4000 : 9000,
    replicaLagMs: random.pick([1500, 3000, 10_000]),
    fetchBytes: random.pick([200, 2000, 1_048_576]),
    network: {
      latencyMinUs: random.pick([50, 200, 1000]),
      latencySpreadUs: isNetworkFast ? random.between(50, 1000) : random.between(1000, 20_000),
      splitOneOf: random.pick([0, 3, 20]),
      spikeOneOf: random.pick([0, 50, 200]),
      spikeUs: random.pick([20_000, 300_000, 1_500_000]),
    },
    disk: {
      readUs: random.between(20, 300),
      writeUs: random.between(20, 1000),
      syncUs: random.pick([200, 2000, 15_000]),
    },
    producers: random.between(1, 3),
    consumers: random.between(1, 2),
    batchesPerSecond: random.between(9, 12),
    inFlight: random.pick([1, 1, 3, 5]),
    chaosFromMs,
    chaosToMs,
    endMs: 60_500,
    faults: [
      ...drawFaults(random, chaosFromMs, chaosToMs),
      ...drawLeaderSuccessions(seed, chaosFromMs, chaosToMs),
      ...drawDamage(seed, chaosFromMs, chaosToMs),
    ].sort((x, y) => x.atMs - y.atMs),
    groups: [
      ...drawGroups(seed, topics, chaosFromMs, chaosToMs),
      ...drawConsumerGroup("consumer", seed, topics, chaosFromMs, chaosToMs),
      ...drawConsumerGroup("mixed", seed, topics, chaosFromMs, chaosToMs),
    ],
    transactions: drawTransactions(seed, chaosFromMs, chaosToMs),
    hasAuthorizer: new SeededRandom(seed + 6_000_003).fork().chance(0.2),
    hasQuotas: new SeededRandom(seed + 7_000_003).fork().chance(0.2),
    worker: new SeededRandom(seed + 5_000_011).fork().pick(WORKERS),
    logDirectories: new SeededRandom(seed + 14_000_029).fork().chance(0.3) ? 2 : 1,
    partitionsPerRequest: new SeededRandom(seed + 15_000_017).fork().pick([1, 1, 2, 4]),
  };
}

/**
 * Generates the classic groups. Uses a separate random source, so that the groups do not affect the
 * rest of the scenario.
 */
function drawGroups(seed: number, topics: readonly TopicPlan[], fromMs: number, toMs: number): GroupPlan[] {
  const random = new SeededRandom(seed + 1_000_003).fork();
  if (!random.chance(0.35)) return [];
  const groups: GroupPlan[] = [];
  const count = random.chance(0.7) ? 1 : 2;
  for (let i = 0; i < count; i++) {
    const consumed = drawTopics(random, topics);
    const members = random.between(2, 4);
    const faults = drawMemberFaults(random, members, fromMs, toMs);
    groups.push({
      name: `g${i}`,
      protocol: "classic",
      topics: consumed,
      members,
      staticMembers: random.chance(0.4) ? random.between(1, members) : 0,
      cooperative: random.chance(0.4),
      sessionMs: random.pick([3000, 5000]),
      rebalanceMs: random.pick([3000, 5000]),
      heartbeatMs: random.pick([500, 1000]),
      faults,
    });
  }
  return groups;
}

const CONSUMER_GROUPS = {
  consumer: { name: "c0", seedOffset: 7_000_003, chance: 0.4 },
  mixed: { name: "x0", seedOffset: 9_000_003, chance: 0.2 },
};

/**
 * Generates a group that uses the consumer protocol. A mixed group also has classic members, so its
 * type changes as members come and go. Like `drawGroups`, it uses a separate random source.
 */
function drawConsumerGroup(
  protocol: "consumer" | "mixed",
  seed: number,
  topics: readonly TopicPlan[],
  fromMs: number,
  toMs: number,
): GroupPlan[] {
  const { name, seedOffset, chance } = CONSUMER_GROUPS[protocol];
  const random = new SeededRandom(seed + seedOffset).fork();
  if (!random.chance(chance)) return [];
  const members = random.between(2, 4);
  const group: GroupPlan = {
    name,
    protocol,
    topics: drawTopics(random, topics),
    members,
    staticMembers: protocol === "consumer" && random.chance(0.4) ? random.between(1, members) : 0,
    cooperative: true,
    sessionMs: 4000,
    rebalanceMs: random.pick([3000, 5000]),
    heartbeatMs: random.pick([300, 500]),
    faults: drawMemberFaults(random, members, fromMs, toMs),
  };
  return [group];
}

function drawTopics(random: SeededRandom, topics: readonly TopicPlan[]): string[] {
  const consumed = topics.filter(() => random.chance(0.6)).map(({ name }) => name);
  if (consumed.length === 0) consumed.push(random.pick(topics).name);
  return consumed;
}

function drawMemberFaults(random: SeededRandom, members: number, fromMs: number, toMs: number): MemberFault[] {
  const faults: MemberFault[] = [];
  for (let n = random.between(0, 6); n > 0; n--) {
    faults.push({
      atMs: random.between(fromMs, toMs - 1),
      kind: random.pick(["crash", "stall", "leave"] as const),
      member: random.below(members),
      durationMs: random.pick([50, 1000, 4000, 8000]),
    });
  }
  return faults.sort((x, y) => x.atMs - y.atMs);
}

/** Generates the transactional producers. Like `drawGroups`, it uses a separate random source. */
function drawTransactions(seed: number, fromMs: number, toMs: number): TransactionPlan | null {
  const random = new SeededRandom(seed + 3_000_003).fork();
  if (!random.chance(0.4)) return null;
  const producers = Array.from({ length: random.between(1, 3) }, (_, i) => ({
    name: `x${i}`,
    isV2: random.chance(0.6),
  }));
  const takeovers = Array.from({ length: random.between(0, 4) }, () => ({
    atMs: random.between(fromMs, toMs - 1),
    producer: random.below(producers.length),
  }));
  return { partitions: random.between(1, 4), timeoutMs: random.pick([2000, 5000]), producers, takeovers };
}

function drawFaults(random: SeededRandom, fromMs: number, toMs: number): Fault[] {
  const faults: Fault[] = [];
  // Each seed prefers a few kinds of faults, so that some runs have many faults of one kind.
  const preferred = [random.pick(COMMON), random.pick(COMMON), random.pick(RARE), random.pick(RARE)];
  const count = random.between(7, 16);
  for (let i = 0; i < count; i++) {
    const kind = random.chance(0.5)
      ? random.pick(preferred)
      : random.chance(0.75)
        ? random.pick(COMMON)
        : random.pick(RARE);
    faults.push({
      atMs: random.between(fromMs, toMs - 1),
      kind,
      target: random.pick(["node", "node", "controller", "leader", "leader", "follower"] as const),
      node: random.below(3),
      durationMs: random.pick([20, 100, 500, 2000, 5000, 8000, 12_000]),
      a: random.below(1000),
      b: random.below(1000),
    });
  }
  // Occasionally, several faults occur within 1.5 seconds.
  if (random.chance(0.3)) {
    const at = random.between(fromMs, toMs - 1);
    for (let i = 0; i < faults.length; i++) {
      if (random.chance(0.4)) faults[i] = { ...faults[i], atMs: Math.min(toMs - 1, at + random.below(1500)) };
    }
  }
  return faults.sort((x, y) => x.atMs - y.atMs);
}

/**
 * Generates faults in which two leaders fail in a row, the second one before any follower has
 * fetched its records. The rules for leader epochs exist for this case, but random faults rarely
 * cause it. Like `drawGroups`, this function uses a separate random source.
 */
function drawLeaderSuccessions(seed: number, fromMs: number, toMs: number): Fault[] {
  const random = new SeededRandom(seed + 2_000_003).fork();
  const faults: Fault[] = [];
  for (let n = random.chance(0.15) ? random.between(1, 2) : 0; n > 0; n--) {
    faults.push({
      atMs: random.between(fromMs, toMs - 10_000),
      kind: "succession",
      target: "leader",
      node: random.below(3),
      durationMs: random.pick([20, 100, 500, 2000]),
      a: random.below(1000),
      b: random.below(1000),
    });
  }
  return faults;
}

/** The faults that can destroy data. */
export const DAMAGING: ReadonlySet<FaultKind> = new Set([
  "wipe",
  "empty-disk",
  "old-copy",
  "first-copy",
  "interrupted-copy",
  "rot",
  "damage-running",
  "damage-stopped",
  "damage-in-outage",
  "disk-errors",
  "power-loss",
  "power-loss-all",
  "power-loss-in-replay",
  "damage-after-power-loss",
]);

/**
 * Returns the scenario with a restore added. Removes groups and transactions, because their
 * checkers cannot be reset to an earlier state, and a late restore leaves no time to start them afterwards.
 */
export function withRestore(scenario: Scenario, takenAtMs: number, atMs: number): Scenario {
  return {
    ...scenario,
    groups: [],
    shareGroup: undefined,
    streamsGroup: undefined,
    transactions: null,
    hasAuthorizer: false,
    hasQuotas: false,
    restore: { takenAtMs, atMs },
  };
}

/** Retention time of the topics in runs that skip time, in ms. */
const SHORT_RETENTION_MS = 3_600_000;

/**
 * Generates faults that skip time on all brokers. `a` is the time to skip, in minutes. The total is
 * less than a day, because brokers expire idle producers after a day. Like `drawGroups`, this
 * function uses a separate random source.
 */
function drawSkips(seed: number, fromMs: number, toMs: number): Fault[] {
  const random = new SeededRandom(seed + 11_000_003).fork();
  if (!random.chance(0.1)) return [];
  return Array.from({ length: random.between(2, 4) }, () => ({
    atMs: random.between(fromMs, toMs - 1),
    kind: "skip-time" as const,
    target: "node" as const,
    node: 0,
    durationMs: 0,
    a: random.pick([5, 40, 70, 300]),
    b: 0,
  }));
}

/**
 * Returns the scenario with `skips` added and with a retention time short enough for records to
 * expire. Removes clock jumps on individual machines, because skipping time assumes that the clocks
 * of all programs roughly agree.
 */
export function withSkippedTime(scenario: Scenario, skips: readonly Fault[]): Scenario {
  const others = scenario.faults.filter(({ kind }) => kind !== "clock-jump");
  return {
    ...scenario,
    topics: scenario.topics.map((topic) => ({ ...topic, retentionMs: SHORT_RETENTION_MS })),
    faults: [...others, ...skips].sort((x, y) => x.atMs - y.atMs),
  };
}
