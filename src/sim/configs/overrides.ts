import type { SeededRandom } from "../../core/base/random.ts";
import { DATA_DIRECTORIES } from "../data-directories.ts";
import { replicationOf, type Scenario } from "../scenario.ts";
import { cleanerProperties } from "../scenario-compaction.ts";
import { journalBytesOf } from "../scenario-journal.ts";
import { SHARE_PROPERTIES, STREAMS_PROPERTIES } from "./group-properties.ts";

export type Properties = Readonly<Record<string, string>>;

/** A way in which simulated nodes differ from those of docs/guide/three-machines.md. */
interface Override {
  readonly reason: string;
  /** Share of the seeds that drop it on its own. Only a convenience has one. */
  readonly dropped?: number;
  /** Returns its properties; false if the scenario does not have it. */
  readonly of: (scenario: Scenario) => Properties | false | undefined;
}

/** Share of the seeds that drop every convenience. */
const ALL_DROPPED = 0.1;

const OVERRIDES = {
  "write acknowledgements": {
    reason: "some seeds test clusters that do not wait for fsync",
    of: ({ ackAfter }) => ackAfter === "write" && { "holdfast.ack.after": "write" },
  },
  "two directories": {
    reason: "some seeds test nodes with several disks",
    of: ({ logDirectories = 1 }) => ({ "log.dirs": DATA_DIRECTORIES.slice(0, logDirectories).join(",") }),
  },
  "other replication": {
    reason: "some seeds have another number of replicas than three",
    of: (scenario) => replicationOf(scenario).replicationFactor !== 3 && replicationProperties(scenario),
  },
  "no reserve": {
    reason: "without a reserve, the fault `full-disk` makes writes fail halfway",
    of: ({ hasServeDefaults, seed }) => !hasServeDefaults && seed % 2 === 1 && { "holdfast.disk.reserve.bytes": "0" },
  },
  "no undo": {
    reason: "some seeds test clusters whose requests destroy data immediately",
    of: ({ hasServeDefaults, hasUndo }) => !hasServeDefaults && !hasUndo && { "holdfast.undo.window.ms": "0" },
  },
  "configured timeouts": {
    reason: "some seeds test failover by Kafka's timeouts alone",
    of: ({ setsTimeouts, heartbeatMs, sessionMs, replicaLagMs }) =>
      setsTimeouts && {
        "broker.heartbeat.interval.ms": String(heartbeatMs),
        "broker.session.timeout.ms": String(sessionMs),
        "replica.lag.time.max.ms": String(replicaLagMs),
      },
  },
  "test clusters": {
    reason: "a caller can ask for the configs of temporary clusters",
    of: ({ isStrict, placement }) => ({
      ...(isStrict && { "holdfast.strict": "true" }),
      ...(placement !== undefined && { "holdfast.placement": String(placement) }),
    }),
  },
  "long life": {
    reason:
      "after skipped days, replicas would expire idle producers at different times and then accept any sequence " +
      "number, and the records and offsets that are read at the end would have expired",
    of: ({ faults }) =>
      faults.reduce((minutes, { kind, a }) => minutes + (kind === "skip-time" ? a : 0), 0) >= 24 * 60 && {
        "producer.id.expiration.ms": String(2 ** 31 - 1),
        "log.retention.ms": "-1",
        "offsets.retention.minutes": String(365 * 24 * 60),
      },
  },
  "fast scrubber": {
    reason: "damage that no client reads must be found before the run ends",
    of: ({ faults }) =>
      faults.some(({ kind }) => kind === "rot" || kind.startsWith("damage-")) && {
        "holdfast.scrub.interval.ms": "5000",
      },
  },
  "fast deletion": {
    reason: "expired and purged records must be gone before the run ends",
    of: ({ hasRetention, hasUndo }) =>
      (hasRetention || hasUndo) && { "log.retention.check.interval.ms": "500", "log.segment.delete.delay.ms": "1000" },
  },
  "fast pruning": {
    reason: "the seeds with retention must also reach the other deletions, which take hours",
    of: ({ hasRetention }) =>
      hasRetention && {
        "holdfast.set.aside.retention.ms": "15000",
        "share.coordinator.state.topic.prune.interval.ms": "3000",
        "share.coordinator.cold.partition.snapshot.interval.ms": "3000",
        "metadata.max.retention.bytes": "30000",
      },
  },
  "fast cleaner": {
    reason: "compaction must finish before the run ends, and the checkers must know which logs it may change",
    of: cleanerProperties,
  },
  "short sessions": {
    reason: "dead members and abandoned transactions must time out before the run ends",
    of: ({ shareGroup, streamsGroup }) => ({
      "transaction.abort.timed.out.transaction.cleanup.interval.ms": "1000",
      "group.min.session.timeout.ms": "1000",
      "group.consumer.min.session.timeout.ms": "1000",
      "group.consumer.session.timeout.ms": "4000",
      "group.consumer.min.heartbeat.interval.ms": "100",
      "group.consumer.heartbeat.interval.ms": "500",
      ...(shareGroup && SHARE_PROPERTIES),
      ...(streamsGroup && STREAMS_PROPERTIES),
    }),
  },
  "small journal": {
    reason: "the journal's laps end more often",
    dropped: 0.15,
    of: (scenario) => ({ "holdfast.journal.bytes": String(journalBytesOf(scenario)) }),
  },
  "small fetches": {
    reason: "a follower catches up in many steps",
    dropped: 0.1,
    of: ({ fetchBytes }) => ({ "replica.fetch.max.bytes": String(fetchBytes) }),
  },
  "frequent snapshots": {
    reason: "nodes start from metadata snapshots, and fetch them",
    dropped: 0.1,
    of: ({ snapshotBytes }) => ({ "metadata.log.max.record.bytes.between.snapshots": String(snapshotBytes) }),
  },
  "quick rebalances": {
    reason: "groups change more often",
    dropped: 0.2,
    of: () => ({ "group.initial.rebalance.delay.ms": "300", "group.consumer.assignment.interval.ms": "300" }),
  },
  "few internal partitions": {
    reason: "a run takes less time, and groups share their logs",
    dropped: 0.03,
    of: () => ({ "offsets.topic.num.partitions": "2", "transaction.state.log.num.partitions": "3" }),
  },
} satisfies Record<string, Override>;

const TABLE: readonly (readonly [string, Override])[] = Object.entries(OVERRIDES);

/** Returns the scenario without some of the overrides that are only a convenience. */
export function withDroppedOverrides(scenario: Scenario, random: SeededRandom): Scenario {
  const dropsAll = random.chance(ALL_DROPPED);
  const rows = TABLE.filter(([, { dropped }]) => dropped !== undefined && (random.chance(dropped) || dropsAll));
  return { ...scenario, droppedOverrides: rows.map(([name]) => name) };
}

/** Returns the properties of the overrides that the scenario has. */
export function overridesOf(scenario: Scenario): Properties {
  const kept = TABLE.filter(([name]) => !scenario.droppedOverrides?.includes(name));
  return Object.assign({}, ...kept.map(([, { of }]) => of(scenario)));
}

function replicationProperties(scenario: Scenario): Properties {
  const { replicationFactor, minInsync } = replicationOf(scenario);
  return {
    "min.insync.replicas": String(minInsync),
    "transaction.state.log.min.isr": String(minInsync),
    "share.coordinator.state.topic.min.isr": String(minInsync),
    "default.replication.factor": String(replicationFactor),
    "offsets.topic.replication.factor": String(replicationFactor),
    "transaction.state.log.replication.factor": String(replicationFactor),
    "share.coordinator.state.topic.replication.factor": String(replicationFactor),
  };
}
