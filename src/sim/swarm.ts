import { SeededRandom } from "../core/base/random.ts";
import { withDroppedOverrides } from "./configs/overrides.ts";
import { ELECTED_MS } from "./faults.ts";
import { drawLimits } from "./limits.ts";
import { withGrowth } from "./operator/growth-plan.ts";
import { withOperator } from "./operator/plan.ts";
import {
  DAMAGING,
  type Fault,
  type FaultKind,
  replicationOf,
  type Scenario,
  scenarioWithoutMoves,
  withDrawnGroups,
  withMoves,
  withSharedPauses,
} from "./scenario.ts";
import { forgetsUnevenly, withCompaction } from "./scenario-compaction.ts";
import { withGrayDisks } from "./scenario-gray-disks.ts";
import { withJournalFaults } from "./scenario-journal.ts";
import { withRetention } from "./scenario-retention.ts";
import { withTiers } from "./tiers/tier-plan.ts";
import { withUndo } from "./undo/undo-run.ts";
import { withDirectoryMoves } from "./workload/directory-moves.ts";

/** Features that a seed gets even if it does not draw them. */
export interface ForcedFeatures {
  /** Tiered topics. */
  readonly isTiered?: boolean;
  /** Moves of replicas between log directories. */
  readonly hasDirectoryMoves?: boolean;
  /** Durable acknowledgement and the journal's faults. */
  readonly hasJournalFaults?: boolean;
  /** Mistakes and their undos. */
  readonly hasUndo?: boolean;
}

interface Feature {
  /** Share of the fitting seeds that draw the feature. */
  readonly share: number;
  readonly add: (scenario: Scenario, random: SeededRandom) => Scenario;
  /** Returns whether the feature can be combined with those above it. */
  readonly fits?: (scenario: Scenario) => boolean;
  readonly option?: keyof ForcedFeatures;
}

/** From a warm page cache to a slow disk. A load has about ten steps for each log. */
const LOAD_STEPS_MS: readonly number[] = [0.02, 0.2, 0.2, 1, 1, 4];

const hasNoRestore = ({ restore }: Scenario): boolean => restore === undefined;
const canLoseANode = (scenario: Scenario): boolean => hasNoRestore(scenario) && scenario.nodeCount >= 3;

/**
 * What a seed can add to its topics, groups, transactions and basic faults, in this order. A restore that is drawn
 * before these may come at the end of the faults, so it leaves no time for the features that must wait for it.
 */
const FEATURES: readonly Feature[] = [
  { share: 0.5, add: withFewerKindsOfFaults },
  { share: 0.3, add: withOtherNodeCount },
  { share: 0.5, add: withServeDefaults },
  { share: 0.5, add: withExtremeConfigs, fits: ({ hasServeDefaults }) => !hasServeDefaults },
  { share: 1, add: withCompaction, fits: ({ hasServeDefaults }) => hasServeDefaults === true },
  { share: 0.5, add: withCompaction, fits: ({ hasServeDefaults }) => !hasServeDefaults },
  { share: 0.3, add: withGrayDisks, fits: hasNoRestore },
  { share: 0.15, add: withRoomyMoves, fits: canLoseANode },
  {
    share: 0.4,
    add: withJournalFaults,
    fits: (scenario) => hasNoRestore(scenario) && scenario.ackAfter === "fsync",
    option: "hasJournalFaults",
  },
  { share: 0.45, add: withRetention, fits: canLoseANode },
  { share: 0.25, add: withReturningDisk, fits: canLoseANode },
  { share: 0.25, add: withDeadMinority, fits: canLoseANode },
  { share: 0.2, add: withTiers, fits: hasNoRestore, option: "isTiered" },
  { share: 0.15, add: withDirectoryMoves, fits: hasNoRestore, option: "hasDirectoryMoves" },
  { share: 0.2, add: withUndo, fits: hasNoRestore, option: "hasUndo" },
  { share: 0.35, add: (scenario) => ({ ...scenario, hasAdminTools: true }), fits: hasNoRestore },
  { share: 0.2, add: (scenario) => ({ ...scenario, hasLogins: true }) },
  { share: 0.3, add: (scenario) => ({ ...scenario, hasTls: true }) },
  { share: 0.4, add: withOperator, fits: canLoseANode },
  { share: 0.35, add: withFaults("firewall", 4), fits: ({ nodeCount }) => nodeCount > 1 },
  { share: 0.2, add: withFaults("throw", 8) },
  { share: 0.2, add: withFaults("narrow-path", 4), fits: ({ nodeCount }) => nodeCount > 1 },
  { share: 0.8, add: (scenario, random) => ({ ...scenario, limits: drawLimits(random) }) },
  { share: 0.4, add: withFaults("late-requests", 6), fits: ({ nodeCount }) => nodeCount > 1 },
  { share: 0.12, add: withLongOutage },
  { share: 0.25, add: withFaults("moved-address", 4), fits: ({ nodeCount }) => nodeCount > 1 },
  { share: 0.5, add: withInterruptedCopy, fits: (scenario) => canLoseANode(scenario) && forgetsUnevenly(scenario) },
  { share: 0.25, add: withGrowth, fits: canLoseANode },
  { share: 0.1, add: withEarlyRestore, fits: (scenario) => hasNoRestore(scenario) && scenario.growth === undefined },
  { share: 1, add: (scenario, random) => ({ ...scenario, loadStepMs: random.pick(LOAD_STEPS_MS) }) },
  { share: 1, add: withDroppedOverrides },
];

/** Returns the scenario of a seed, which has its own subset of all features and faults. */
export function scenarioFromSeed(seed: number, forced: ForcedFeatures = {}): Scenario {
  const source = new SeededRandom(seed + 30_000_001).fork();
  let scenario = withSharedPauses(withDrawnGroups(scenarioWithoutMoves(seed)));
  for (const { share, add, fits, option } of FEATURES) {
    const random = source.fork();
    const isDrawn = random.chance(share) && (fits?.(scenario) ?? true);
    if (isDrawn || (option !== undefined && forced[option])) scenario = add(scenario, random);
  }
  return {
    ...scenario,
    faults: scenario.faults.map((fault) => survivable(fault, scenario)).sort((x, y) => x.atMs - y.atMs),
  };
}

/** Replaces some kinds of faults with the others, because one fault can keep another from doing its worst. */
function withFewerKindsOfFaults(scenario: Scenario, random: SeededRandom): Scenario {
  const isFixed = (kind: FaultKind): boolean => kind === "skip-time" || kind === "succession";
  const kinds = new Set(scenario.faults.map(({ kind }) => kind).filter((kind) => !isFixed(kind)));
  const kept = random.shuffle([...kinds]).slice(0, random.between(3, 5));
  const faults = scenario.faults.map((fault) =>
    isFixed(fault.kind) || kept.includes(fault.kind) ? fault : { ...fault, kind: random.pick(kept) },
  );
  return { ...scenario, faults };
}

function withOtherNodeCount(scenario: Scenario, random: SeededRandom): Scenario {
  const [nodeCount, replicationFactor] = random.pick([
    [1, 1],
    [1, 1],
    [2, 2],
    [4, 3],
    [5, 3],
    [5, 5],
  ]);
  const replication = replicationOf({ replicationFactor });
  return {
    ...scenario,
    nodeCount,
    replicationFactor,
    topics: scenario.topics.map((topic) => (replicationFactor === 3 ? topic : { ...topic, ...replication })),
    faults: scenario.faults.map((fault) => ({ ...fault, node: random.below(nodeCount) })),
  };
}

/** Replaces a fault that needs more nodes than there are. */
function survivable(fault: Fault, { nodeCount, ackAfter }: Scenario): Fault {
  const { kind } = fault;
  const isDurable = ackAfter === "fsync";
  const needsThree = kind === "succession" || (DAMAGING.has(kind) && !(isDurable && kind.startsWith("power-loss")));
  const needsTwo = kind === "isolate-from-peers" || kind === "cut-pair" || kind === "cut-one-way";
  return nodeCount < (needsThree ? 3 : needsTwo ? 2 : 1)
    ? { ...fault, kind: isDurable ? "power-loss" : "crash" }
    : fault;
}

/** Without a spare broker, a partition can only move by shrinking and growing again. */
function withRoomyMoves(scenario: Scenario, random: SeededRandom): Scenario {
  return withMoves({ ...scenario, nodeCount: Math.max(scenario.nodeCount, random.pick([3, 4, 4])) });
}

/** Restores the cluster soon after the faults begin. Groups, transactions, tiers and administrators start afterwards. */
function withEarlyRestore(scenario: Scenario, random: SeededRandom): Scenario {
  const takenAtMs = scenario.chaosFromMs + random.between(-1000, 2000);
  return { ...scenario, restore: { takenAtMs, atMs: takenAtMs + random.between(500, 3000) } };
}

function withServeDefaults(scenario: Scenario): Scenario {
  return { ...scenario, hasServeDefaults: true, hasTls: true, ackAfter: "fsync", setsTimeouts: false };
}

const MAX_INT = "2147483647";
const MAX_LONG = "9223372036854775807";

/** Allowed values at which a cluster must still make progress. */
const EXTREME_CONFIGS: Readonly<Record<string, readonly string[]>> = {
  "fetch.max.bytes": [MAX_INT],
  "leader.imbalance.check.interval.seconds": ["1", MAX_LONG],
  "log.cleaner.io.buffer.size": ["0"],
  "log.cleaner.io.max.bytes.per.second": ["20000"],
  "log.cleaner.min.cleanable.ratio": ["0", "1"],
  "log.flush.interval.messages": ["1"],
  "log.index.interval.bytes": ["0", MAX_INT],
  "log.roll.jitter.ms": [MAX_LONG],
  "log.roll.ms": ["3000", MAX_LONG],
  "log.segment.delete.delay.ms": ["0"],
  "max.incremental.fetch.session.cache.slots": ["0", "1"],
  "metadata.log.max.snapshot.interval.ms": ["0", "1000"],
  "metadata.max.idle.interval.ms": ["0"],
  "metadata.max.retention.bytes": ["0"],
  "replica.fetch.response.max.bytes": ["4096", MAX_INT],
  "replica.high.watermark.checkpoint.interval.ms": ["1", MAX_LONG],
};

function withExtremeConfigs(scenario: Scenario, random: SeededRandom): Scenario {
  const drawn = Object.entries(EXTREME_CONFIGS).filter(() => random.chance(0.3));
  return { ...scenario, properties: Object.fromEntries(drawn.map(([name, values]) => [name, random.pick(values)])) };
}

function withFaults(kind: FaultKind, most: number): Feature["add"] {
  return (scenario, random) => {
    const drawn = Array.from({ length: random.between(most / 2, most) }, () => drawFault(kind, scenario, random));
    return { ...scenario, faults: [...scenario.faults, ...drawn] };
  };
}

const LONG_FAULTS: readonly FaultKind[] = [
  "cut-pair",
  "cut-one-way",
  "isolate",
  "isolate-from-peers",
  "pause",
  "pause-all",
  "crash",
  "freeze-disk",
];
/** These outlast the timeouts of a request (30 s), of forwarding and registering (60 s), and of TCP's backoff (120 s). */
const LONG_OUTAGES_MS: readonly number[] = [33_000, 33_000, 65_000, 125_000];

/** Makes the run longer by one outage. The faults after its start move to its end, or are spread over it. */
function withLongOutage(scenario: Scenario, random: SeededRandom): Scenario {
  const durationMs = random.pick(LONG_OUTAGES_MS);
  const outage = { ...drawFault(random.pick(LONG_FAULTS), scenario, random), durationMs };
  const postpone = (fault: Fault): Fault => ({
    ...fault,
    atMs: fault.atMs + (random.chance(0.8) ? durationMs : random.below(durationMs)),
  });
  return {
    ...scenario,
    faults: [outage, ...scenario.faults.map((fault) => (fault.atMs < outage.atMs ? fault : postpone(fault)))],
    batchesPerSecond: Math.ceil((scenario.batchesPerSecond * scenario.endMs) / (scenario.endMs + durationMs)),
    chaosToMs: scenario.chaosToMs + durationMs,
    endMs: scenario.endMs + durationMs,
  };
}

/**
 * The copy begins late, when there is something to forget, and small fetches let it stop at any offset. Other faults
 * spare the disks and end before it, because they would prevent the copy or replace its result.
 */
function withInterruptedCopy(scenario: Scenario, random: SeededRandom): Scenario {
  const copy = { ...drawFault("interrupted-copy", scenario, random), atMs: scenario.chaosToMs - 6000 };
  const others = scenario.faults.filter(
    ({ kind, atMs, durationMs }) => !DAMAGING.has(kind) && atMs + durationMs < copy.atMs,
  );
  return { ...scenario, fetchBytes: 200, faults: [...others, copy] };
}

function withReturningDisk(scenario: Scenario, random: SeededRandom): Scenario {
  return { ...scenario, faults: [...scenario.faults, drawFault("old-disk-returns", scenario, random)] };
}

/** The dead nodes are the faulty minority, so the others have good clocks and configs, and suffice for each topic. */
function withDeadMinority(scenario: Scenario, random: SeededRandom): Scenario {
  const replication = replicationOf(scenario);
  const deaths = Array.from({ length: replication.replicationFactor - replication.minInsync }, () =>
    drawFault("death", scenario, random),
  );
  const others = scenario.faults.filter(({ kind }) => kind !== "clock-jump" && !kind.startsWith("wrong-"));
  return {
    ...scenario,
    topics: scenario.topics.map((topic) => ({ ...topic, ...replication })),
    faults: [...others, ...deaths],
    // A new controller waits a whole session for a broker that it has never heard from.
    // Only then can an allowed wait for the dead be noticed and ended.
    endMs: scenario.endMs + Math.max(...ELECTED_MS),
  };
}

function drawFault(kind: FaultKind, { chaosFromMs, chaosToMs, nodeCount }: Scenario, random: SeededRandom): Fault {
  return {
    atMs: random.between(chaosFromMs + 4000, chaosToMs - 10_000),
    kind,
    target: random.pick(["controller", "leader", "node"] as const),
    node: random.below(nodeCount),
    durationMs: random.pick([2000, 5000, 9000]),
    a: random.below(1000),
    b: random.below(1000),
  };
}
