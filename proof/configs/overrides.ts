import type { EngineName } from "../../src/cluster/engine.ts";
import type { SeededRandom } from "../../src/core/base/random.ts";
import { CLIENT_TIMEOUT_MS } from "../clients/load.ts";
import type { Settings } from "./node-config.ts";

export const SOAK_MEMORY_MEGABYTES = 384;
/** Share of the seeds in which a run does without a convenience. */
const DROPPED_SHARE = 1 / 2;

export interface Override {
  readonly settings: Settings;
  readonly reason: string;
  /** The only engine that gets the settings; both do by default. */
  readonly engine?: EngineName;
  /** Names of the faults, scenarios or kinds of run that cannot do without the settings. */
  readonly neededBy: "all" | readonly string[];
  /** Whether the other runs get the settings too, in a share of the seeds. */
  readonly isConvenient?: boolean;
}

/** Every config that the proof adds to the guide's, other than addresses, paths and those that a fault consists of. */
export const OVERRIDES: readonly Override[] = [
  {
    settings: { "offsets.topic.num.partitions": "3", "transaction.state.log.num.partitions": "3" },
    reason: "Fewer logs start sooner, and fit on the small disks.",
    neededBy: ["full-disk", "full-disk-start"],
    isConvenient: true,
  },
  {
    settings: {
      "group.consumer.session.timeout.ms": String(CLIENT_TIMEOUT_MS),
      "group.consumer.min.session.timeout.ms": String(CLIENT_TIMEOUT_MS),
      "group.consumer.heartbeat.interval.ms": "500",
      "group.consumer.min.heartbeat.interval.ms": "500",
    },
    reason: "KIP-848 members time out as soon as classic ones. Otherwise a dead one would do so in a soak's calm.",
    neededBy: ["soak"],
    isConvenient: true,
  },
  {
    settings: { "group.initial.rebalance.delay.ms": "0" },
    reason: "Groups start three seconds sooner.",
    neededBy: [],
    isConvenient: true,
  },
  {
    settings: { "auto.leader.rebalance.enable": "false" },
    reason: "Only the faults and the proof move leaders, which makes a history easier to read.",
    neededBy: [],
    isConvenient: true,
  },
  {
    settings: { "log.retention.check.interval.ms": "500" },
    reason: "Retention has to run while a fault lasts.",
    neededBy: ["clock-ahead", "clock-back", "wrong-retention", "full-disk-start", "flaky-store", "soak"],
    isConvenient: true,
  },
  {
    settings: { "holdfast.health.event.ms": "12000", "holdfast.set.aside.retention.ms": "12000" },
    reason: "Findings have to clear, but repaired damage is reported for an hour, and set-aside records for a month.",
    engine: "holdfast",
    neededBy: "all",
  },
  {
    settings: { "holdfast.ack.after": "write" },
    reason: "The control has to lose records.",
    engine: "holdfast",
    neededBy: ["power-loss-control"],
  },
  {
    settings: { "holdfast.memory.limit.bytes": String(SOAK_MEMORY_MEGABYTES * 2 ** 20) },
    reason: "The soak checks that a broker keeps to its limit.",
    engine: "holdfast",
    neededBy: ["soak"],
  },
  {
    settings: { "log.cleaner.backoff.ms": "300" },
    reason: "Compaction has to run between two cuts of a volume.",
    neededBy: ["volumes"],
  },
  {
    settings: { "log.index.size.max.bytes": "131072" },
    reason: "Apache Kafka preallocates its indexes, which would bloat the evidence of a failure.",
    engine: "kafka",
    neededBy: "all",
  },
  {
    settings: { "broker.heartbeat.interval.ms": "500", "broker.session.timeout.ms": "4000" },
    reason: "Apache Kafka fences a dead broker after four seconds instead of nine.",
    engine: "kafka",
    neededBy: [],
    isConvenient: true,
  },
];

/** Returns the overrides of a run. `names` are those of `Override.neededBy` that describe the run. */
export function chooseOverrides(engine: EngineName, names: readonly string[], random: SeededRandom): Settings {
  const chosen = OVERRIDES.filter(({ engine: only = engine, neededBy, isConvenient }) => {
    // Every row draws, so that a row's fate does not depend on which others are needed.
    const isDropped = random.chance(DROPPED_SHARE);
    const isNeeded = neededBy === "all" || neededBy.some((name) => names.includes(name));
    return only === engine && (isNeeded || (isConvenient === true && !isDropped));
  });
  return Object.assign({}, ...chosen.map(({ settings }) => settings));
}
