import type { Limit } from "../../admin/retention/limits.ts";
import type { RetentionReport, TopicRetention } from "../../admin/retention/retention.ts";
import { offsetsText } from "../../core/base/offset-ranges.ts";
import { nameOf } from "../../core/base/topic-partition.ts";
import { abbreviate } from "../../core/server/health/findings.ts";
import { counted, table } from "../output/output.ts";

const MAX_UNKNOWN = 10;
const COMPACTION =
  "Compaction would remove all but the last record of each key here. To keep them, set cleanup.policy=delete first.";
const WAITING =
  "Expired tombstones and transaction markers stay until these brokers have compacted their replicas. If that lasts, check that they run, are in sync and have log.cleaner.enable=true.";
const KEEP_OFFSETS = "To keep a group's offsets, start its consumers first, or raise offsets.retention.minutes.";
const LATER = "More can expire soon afterwards, so check each topic's limits too.";
const UNITS = [
  ["day", 86_400_000],
  ["hour", 3_600_000],
  ["minute", 60_000],
] as const;

export function retentionText(report: RetentionReport): string {
  const { isHeld, topics, groups, groupLimits, unknown } = report;
  const wait = waitText(report);
  const next = wait === null ? "At the next check" : "Once they are back";
  const ranges = topics.flatMap(({ topic, expiring }) =>
    expiring.map(({ partition, from, to, remote }) => {
      return [nameOf({ topic, partition }), offsetsText([{ from, to }]), to - from - remote, remote];
    }),
  );
  const compacting = topics.flatMap(({ topic, compacting: all }) =>
    all.map(({ partition, from, to }) => [nameOf({ topic, partition }), offsetsText([{ from, to }]), to - from]),
  );
  const records = topics.reduce((sum, { expiringRecords }) => sum + expiringRecords, 0);
  const offsets = groups.reduce((sum, each) => sum + each.offsets, 0);
  const total = `${counted(records, "record")} and ${counted(offsets, "committed offset")} of groups`;
  const more = unknown.length > MAX_UNKNOWN ? ` and ${unknown.length - MAX_UNKNOWN} more` : "";
  const groupRows = groups.map((each) => [each.group, each.offsets]);
  const waiting = report.waitingTombstones.map((each) => [nameOf(each), each.brokers.join(", ")]);
  const paragraphs = [
    isHeld ? "Retention is held: nothing expires." : (wait ?? "Retention is not held."),
    topics.length === 0 ? "" : table(["TOPIC", "RECORDS", "EXPIRING", "LIMITS"], topics.map(rowOf)),
    ranges.length === 0 ? "" : table(["PARTITION", "EXPIRING", "LOCAL", "ONLY REMOTE"], ranges),
    groupLimits.length === 0 ? "" : `Committed offsets: ${limitsText(groupLimits)}`,
    groups.length === 0 ? "" : `${table(["GROUP", "EXPIRING OFFSETS"], groupRows)}\n\n${KEEP_OFFSETS}`,
    `${isHeld ? "Without the hold" : next}, ${records + offsets === 0 ? "nothing" : total} would expire${compacting.length === 0 ? "" : " by age or size"}${unknown.length === 0 ? "" : ", but this report is incomplete"}.`,
    isHeld ? LATER : "",
    compacting.length === 0 ? "" : `${COMPACTION}\n${table(["PARTITION", "NOT COMPACTED YET", "RECORDS"], compacting)}`,
    waiting.length === 0 ? "" : `${WAITING}\n${table(["PARTITION", "WAITS FOR BROKER"], waiting)}`,
    unknown.length === 0
      ? ""
      : `Not included, for lack of a report: ${unknown.slice(0, MAX_UNKNOWN).join(", ")}${more}.`,
  ];
  return paragraphs.filter((paragraph) => paragraph !== "").join("\n\n");
}

function waitText({ hasController, withoutMajority }: RetentionReport): string | null {
  if (!hasController)
    return "Retention has stopped: nothing expires without an active controller. Start the missing nodes.";
  if (withoutMajority.length === 0) return null;
  return `Retention has stopped in ${abbreviate(withoutMajority)}: nothing expires while most replicas are down, or all brokers but one. Start them.`;
}

function rowOf({ topic, records, expiringRecords, limits }: TopicRetention): (string | number)[] {
  const policies = limits.filter(({ name }) => name === "cleanup.policy");
  const deletes = policies.some(({ value }) => value.includes("delete"));
  const shown = limits.filter(({ name, value, source }) => {
    if (name === "cleanup.policy") return value !== "delete" || policies.length > 1;
    return deletes && (value !== "-1" || source !== "default");
  });
  return [topic, records, expiringRecords, limitsText(shown)];
}

function limitsText(limits: readonly Limit[]): string {
  const texts = limits.map(({ name, value, source, setting, brokers }) => {
    const isDisputed = limits.filter((each) => each.name === name).length > 1;
    const origin = source === "topic" || source === "default" || setting === name ? source : `${setting} in ${source}`;
    const notes = [
      durationText(name, Number(value)) ?? [],
      origin,
      isDisputed ? `on broker ${brokers.join(", ")}` : [],
    ];
    return `${name}=${value} (${notes.flat().join(", ")})`;
  });
  return texts.join(", ");
}

/** Returns null unless the config is a duration that reads better in another unit. */
function durationText(name: string, value: number): string | null {
  if (!/\.(ms|minutes)$/.test(name)) return null;
  if (value < 0) return "forever";
  const ms = name.endsWith(".minutes") ? value * 60_000 : value;
  const unit = UNITS.find(([, size]) => ms >= size && ms % size === 0);
  return unit === undefined ? null : counted(ms / unit[1], unit[0]);
}
