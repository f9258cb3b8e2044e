// kafka-consumer-groups --reset-offsets

import type { Admin } from "../../admin/admin.ts";
import { commitOffsets, planReset, planResets, type Reset, type ResetTarget } from "../../admin/groups/groups.ts";
import { formatOffsets, type SavedOffset } from "../../admin/groups/offsets-file.ts";
import { describeClamped } from "../../admin/groups/saved-offsets.ts";
import { describeIfExists } from "../../admin/lookups.ts";
import { nameOf } from "../../core/base/topic-partition.ts";
import { decodeTextFile } from "../../core/config/file-text.ts";
import { Failure } from "../../runtime/failure.ts";
import { timeParser } from "../instant.ts";
import { integer, wholeNumber } from "../options.ts";
import { note, print } from "../output/output.ts";
import { type Arguments, MAX_INT, usage } from "./arguments.ts";
import { printColumns } from "./columns.ts";

const TARGETS = [
  "to-earliest",
  "to-latest",
  "to-current",
  "to-offset=",
  "shift-by=",
  "to-datetime=",
  "by-duration=",
  "from-file=",
];
export const RESET_OPTIONS = ["topic=", "all-topics", "execute", "dry-run", "export", ...TARGETS];

type Planner = (admin: Admin, group: string) => Promise<Reset[]>;

export async function resetOffsets(admin: Admin, groups: readonly string[], args: Arguments): Promise<void> {
  const option = args.oneOf(TARGETS.map((each) => each.replace("=", "")));
  const plan =
    option === "from-file" ? await filePlanner(args, groups) : targetPlanner(args, parseTarget(option, args));
  if (args.has("execute")) args.forbid(["dry-run"], "with --execute");
  else if (!args.has("dry-run")) note("WARN: Nothing is changed without --execute.");
  const rows: SavedOffset[] = [];
  for (const group of groups) {
    const found = await describeIfExists(admin, group);
    if (found?.isShareGroup) throw new Failure(`Group ${group} is a share group.`, "See `holdfast group --help`.");
    if (found !== null && found.members.length > 0) {
      const state = `the current state is ${found.state}`;
      print(`\nError: Assignments can only be reset if the group '${group}' is inactive, but ${state}.`);
      // As in Kafka's tool, the error goes into the exported file, where nobody would see it.
      if (args.has("export")) note(`WARN: The export lacks the active group '${group}'.`);
    } else if (option === "from-file" || args.has("topic") || found?.committed.length) {
      const resets = await plan(admin, group);
      if (args.has("execute") && resets.length > 0) await commitOffsets(admin, group, resets);
      for (const { topic, partition, after } of resets) rows.push({ group, topic, partition, offset: after });
    }
  }
  if (args.has("export")) {
    print(formatOffsets(args.all("group").length === 1 ? rows.map(({ group: _, ...rest }) => rest) : rows));
  } else {
    print("");
    printColumns(
      { GROUP: 15, TOPIC: 15, PARTITION: 10, "NEW-OFFSET": 0 },
      rows.map(({ group, topic, partition, offset }) => [group, topic, partition, offset]),
    );
  }
}

/** Parses each `--topic NAME` or `--topic NAME:0,1`. */
export function parseTopics(args: Arguments): { topic: string; partitions: number[] | null }[] {
  return args.all("topic").map((text) => {
    const [topic, list] = text.split(/:(.*)/s);
    return { topic, partitions: list?.split(",").map(wholeNumber(`--topic ${topic}: partition`, 0, MAX_INT)) ?? null };
  });
}

function targetPlanner(args: Arguments, target: ResetTarget): Planner {
  const topics = args.oneOf(["topic", "all-topics"]) === "topic" ? parseTopics(args) : null;
  if (target.kind !== "current") return (admin, group) => planReset(admin, group, topics, target);
  // Without a committed offset, Kafka's tool takes the end of the log.
  return async (admin, group) => {
    const ends = await planReset(admin, group, topics, { kind: "latest" });
    return ends.map((each) => ({ ...each, after: each.before ?? each.after }));
  };
}

function parseTarget(option: string, args: Arguments): ResetTarget {
  const text = args.text(option);
  if (text === undefined) return { kind: option.replace("to-", "") as "earliest" | "latest" | "current" };
  if (option === "by-duration") return { kind: "time", ms: Math.max(0, Date.now() - durationMs(text)) };
  if (option === "to-datetime") {
    // Kafka's tool takes a time without a zone for UTC.
    const zoned = text.replace(/T[\d:.]+$/, "$&Z").replace(/T.*[+-]\d\d$/, "$&:00");
    if (!text.includes("T")) throw usage(`--to-datetime ${text}: must have the form 2026-01-31T12:00:00.000.`);
    return { kind: "time", ms: Math.max(0, timeParser("--to-datetime")(zoned)) };
  }
  const by = integer(`--${option}`, -Number.MAX_SAFE_INTEGER, Number.MAX_SAFE_INTEGER)(text.replace(/^\+/, ""));
  return { kind: option === "shift-by" ? "shift" : "offset", by };
}

function durationMs(text: string): number {
  const found = /^P(?=.)(?:(\d+)D)?(?:T(?=.)(?:(\d+)H)?(?:(\d+)M)?(?:(\d+(?:\.\d+)?)S)?)?$/i.exec(text);
  if (found === null) throw usage(`--by-duration ${text}: must have a form such as PT15M or P1DT2H3M4S.`);
  const [days, hours, minutes, seconds] = found.slice(1).map((part) => Number(part ?? 0));
  return Math.round((((days * 24 + hours) * 60 + minutes) * 60 + seconds) * 1000);
}

/** Reads what --export prints. As in Kafka's tool, the file alone selects the partitions. */
async function filePlanner(args: Arguments, groups: readonly string[]): Promise<Planner> {
  const { describeLeftOut, describeMissingGroup, offsetsOf, parseAllOffsets } = await import(
    "../../admin/groups/offsets-reader.ts"
  );
  const source = `--from-file ${args.text("from-file")}`;
  const all = parseAllOffsets(args.file("from-file", decodeTextFile), source, note);
  if (args.all("group").length !== 1 && all.some(({ group }) => group === undefined))
    throw usage(`${source}: it names no groups.`, "Use lines of GROUP,TOPIC,PARTITION,OFFSET, or only one --group.");
  if (args.has("topic")) note("WARN: --topic has no effect, because the file selects the partitions.");
  for (const text of describeLeftOut(groups, all)) note(text);
  return async (admin, group) => {
    const own = offsetsOf(group, all);
    if (own.length === 0) note(`${source}: ${describeMissingGroup(group, all)}.`);
    const offsets = new Map(own.map((each) => [nameOf(each), each.offset]));
    const plans = await planResets(admin, group, offsets, own, { kind: "current" });
    for (const text of describeClamped(plans)) note(text);
    return plans;
  };
}
