import { readFile } from "node:fs/promises";
import { Command } from "commander";
import { onGroup, onTopic } from "../../admin/access/rights.ts";
import type { Admin } from "../../admin/admin.ts";
import type { Reset, ResetTarget } from "../../admin/groups/groups.ts";
import { formatOffsets, type SavedOffset } from "../../admin/groups/offsets-file.ts";
import { ExitCode, Failure, messageOf } from "../../runtime/failure.ts";
import { formatTime, timeParser } from "../instant.ts";
import type { ForceOptions } from "../missed-target.ts";
import { assignment, each, integer, nonEmpty, nonEmptyName } from "../options.ts";
import { addPrune } from "../prune/command.ts";
import { addCommonOptions, type CommonOptions, withAdmin } from "../with-admin.ts";

interface ResetOptions extends CommonOptions, ForceOptions {
  readonly topic: string[];
  readonly allTopics?: boolean;
  readonly toEarliest?: boolean;
  readonly toLatest?: boolean;
  readonly toOffset?: number;
  readonly shiftBy?: number;
  readonly toDatetime?: number;
  readonly fromFile?: string;
  readonly fromGroup?: string;
  readonly create?: boolean;
}

type Target =
  | ResetTarget
  | { readonly kind: "file"; readonly offsets: readonly SavedOffset[] }
  | { readonly kind: "group"; readonly name: string };

export function define(): Command {
  const group = new Command("group").description("show the lag of consumer groups, and manage their offsets");
  addCommonOptions(
    group.command("list").description("list all groups with their lag, those with members first"),
  ).action(list);
  addCommonOptions(
    group
      .command("describe")
      .description("show members, committed offsets, lag and the last rebalance")
      .argument("<group...>", "names of the groups", each(nonEmptyName("group")))
      .addHelpText("after", '\nExample:\n  holdfast group describe billing --json | jq ".[0].offsets[].lag"'),
  ).action(describe);
  addCommonOptions(
    group
      .command("create")
      .description("commit the initial offsets of a new group, before its consumers start")
      .argument("<group>", "name of the group", nonEmptyName("group")),
  )
    .option("--topic <topic>", "TOPIC or TOPIC:0,1; required, repeatable", each(checkTopicOption), [])
    .option("--to-earliest", "start at the oldest record")
    .option("--to-latest", "start at the end (default)")
    .addHelpText("after", "\nExample:\n  holdfast group create billing --topic orders --to-earliest")
    .action(create);
  addCommonOptions(
    group
      .command("alter")
      .description("set configs of a group; NAME= resets one to its default")
      .argument("<group>", "name of the group", nonEmptyName("group"))
      .argument("<name=value...>", "the new values", each(assignment(""))),
  )
    .addHelpText("after", "\nExample:\n  holdfast group alter billing consumer.session.timeout.ms=60000")
    .action(alter);
  addCommonOptions(
    group
      .command("delete")
      .description("delete groups, or with --topic only their offsets in that topic")
      .argument("<group...>", "names of the groups", each(nonEmptyName("group"))),
  )
    .option("--topic <topic>", "TOPIC or TOPIC:0,1: delete only these offsets; repeatable", each(checkTopicOption), [])
    .action(remove);
  addCommonOptions(
    group
      .command("reset")
      .description("change the committed offsets of a group without members")
      .argument("<group>", "name of the group", nonEmptyName("group")),
  )
    .option("--topic <topic>", "TOPIC or TOPIC:0,1; repeatable", each(checkTopicOption), [])
    .option("--all-topics", "all topics with committed offsets")
    .option("--to-earliest", "to the oldest record")
    .option("--to-latest", "to the end")
    .option("--to-offset <offset>", "to this offset", integer("--to-offset", 0, Number.MAX_SAFE_INTEGER))
    .option(
      "--shift-by <count>",
      "move forward by this many records; backward if negative",
      integer("--shift-by", -1e15, 1e15),
    )
    .option(
      "--to-datetime <time>",
      "to the first record at or after this time: 2026-01-31T12:00:00Z; without a zone it is local time (Apache Kafka's tool uses UTC)",
      timeParser("--to-datetime"),
    )
    .option("--from-file <file>", "to the offsets that `group export` saved; - for stdin", nonEmpty("--from-file"))
    .option("--from-group <group>", "to the committed offsets of another group", nonEmpty("--from-group"))
    .option("--create", "create the group if it does not exist")
    .option("--force", "use the nearest end for an offset outside the log, and accept a source that lacks progress")
    .option("--dry-run", "print the new offsets without changing anything")
    .addHelpText(
      "after",
      `
Examples:
  holdfast group reset billing --topic orders --to-earliest --dry-run
  holdfast group reset billing --topic orders:0,2 --shift-by -10
  holdfast group reset billing --from-file billing.csv
  holdfast group reset billing --all-topics --to-datetime 2026-01-31T12:00:00Z`,
    )
    .action(reset);
  addCommonOptions(
    group
      .command("export")
      .description("print the committed offsets as TOPIC,PARTITION,OFFSET, for `group reset --from-file`")
      .argument("<group>", "name of the group", nonEmptyName("group")),
  )
    .option("--topic <topic>", "only TOPIC or TOPIC:0,1; repeatable", each(checkTopicOption), [])
    .option(
      "--force",
      "export although this user may not see all offsets, or a share group has finished records behind them",
    )
    .addHelpText("after", "\nExample:\n  holdfast group export billing > billing.csv")
    .action(printOffsets);
  addPrune(group, "group");
  return group;
}

async function list(options: CommonOptions): Promise<void> {
  const { printGroups } = await import("../output/group-list.ts");
  await withAdmin(options, (admin) => printGroups(admin, options.json === true));
}

async function describe(names: readonly string[], options: CommonOptions): Promise<void> {
  await withAdmin(options, async (admin) => {
    const [{ describeGroup }, { findRebalance }, { groupText }, { print, printJson }, ports] = await Promise.all([
      import("../../admin/groups/group-description.ts"),
      import("../../admin/groups/group-rebalance.ts"),
      import("../output/group-text.ts"),
      import("../output/output.ts"),
      admin.runtime.recordPorts(),
    ]);
    const groups = [];
    for (const name of names)
      groups.push({ ...(await describeGroup(admin, name)), rebalance: await findRebalance(admin, name, ports) });
    if (options.json) printJson(groups);
    else for (const each of groups) print(`${groupText(each, each.rebalance)}\n`);
  });
}

async function create(name: string, options: ResetOptions): Promise<void> {
  if (options.topic.length === 0) throw new Failure("No topic was given.", "Use --topic TOPIC.", ExitCode.usage);
  if (options.toEarliest && options.toLatest)
    throw new Failure("--to-earliest and --to-latest cannot be combined.", "", ExitCode.usage);
  await resetOffsets(name, options, { kind: options.toEarliest ? "earliest" : "latest" }, true);
}

async function reset(name: string, options: ResetOptions): Promise<void> {
  const target = await toResetTarget(name, options);
  if (options.topic.length === 0 && !options.allTopics && target.kind !== "file" && target.kind !== "group")
    throw new Failure("No topics were specified.", "Use --topic TOPIC or --all-topics.", ExitCode.usage);
  if (options.topic.length > 0 && options.allTopics)
    throw new Failure("--topic and --all-topics cannot be combined.", "", ExitCode.usage);
  await resetOffsets(name, options, target, false);
}

/**
 * Commits new offsets. If `mustBeNew` is true, rejects partitions that already have committed
 * offsets.
 */
async function resetOffsets(name: string, options: ResetOptions, target: Target, mustBeNew: boolean): Promise<void> {
  const topics = chosenTopics(options);
  const needs = [onGroup("read", name), ...(topics ?? []).map(({ topic }) => onTopic("read", topic))];
  await withAdmin(
    options,
    async (admin) => {
      const [{ commitOffsets, groupNotEmptyFailure }, { note, print, printJson, table }] = await loadModules();
      const { describeIfExists } = await import("../../admin/lookups.ts");
      const existing = await describeIfExists(admin, name);
      if (existing !== null && existing.members.length > 0) throw groupNotEmptyFailure(name);
      if (target.kind === "time") note(`Target time: ${formatTime(target.ms)}.`);
      const { resets, problems } = await plan(admin, name, options, target);
      const isUnused = resets.every(({ before }) => before === null);
      if (mustBeNew && !isUnused)
        throw new Failure(`Group ${name} already has committed offsets.`, "Use `holdfast group reset` to change them.");
      const isMissing = !mustBeNew && existing === null && isUnused;
      if (isMissing && !options.create && !options.dryRun)
        throw new Failure(
          `Group ${name} does not exist.`,
          "`holdfast group list` shows all groups. Add --create for a new one.",
        );
      const { refuseUnlessForced } = await import("../missed-target.ts");
      refuseUnlessForced(problems, options, "reset the offsets anyway");
      if (options.dryRun !== true) await commitOffsets(admin, name, resets);
      if (options.json) {
        printJson({ group: name, dryRun: options.dryRun === true, offsets: resets });
      } else {
        const rows = resets.map((each) => [each.topic, each.partition, String(each.before ?? "-"), each.after]);
        print(table(["topic", "partition", "before", "after"], rows));
        if (options.dryRun) note("Nothing was changed (--dry-run).");
      }
      if (isMissing)
        note(options.dryRun ? `Group ${name} does not exist.` : `Group ${name} did not exist and was created.`);
    },
    options.dryRun ? [] : needs,
  );
}

/** Returns the new offsets, and a sentence for each way in which they differ from the target. */
async function plan(
  admin: Admin,
  name: string,
  options: ResetOptions,
  target: Target,
): Promise<{ resets: Reset[]; problems: string[] }> {
  const [{ planReset }] = await loadModules();
  const { describeClamped, exportOffsets, planImport } = await import("../../admin/groups/saved-offsets.ts");
  const topics = chosenTopics(options);
  if (target.kind !== "file" && target.kind !== "group") {
    const resets = await planReset(admin, name, topics, target);
    if (target.kind !== "offset" && target.kind !== "shift") return { resets, problems: [] };
    // A shift to before offset 0 misses no record.
    const wanted = ({ before }: Reset): number =>
      Math.max(0, target.by + (target.kind === "shift" ? (before ?? 0) : 0));
    return { resets, problems: describeClamped(resets.map((each) => ({ ...each, before: wanted(each) }))) };
  }
  const lost: string[] = [];
  const saved =
    target.kind === "file"
      ? target.offsets
      : await exportOffsets(admin, target.name, topics, (text) => lost.push(text));
  const { resets, notes } = await planImport(admin, name, saved, topics);
  return {
    resets: resets.map(({ topic, partition, before, after }) => ({ topic, partition, before, after })),
    problems: [...lost, ...notes],
  };
}

async function printOffsets(name: string, options: ResetOptions): Promise<void> {
  const { exportOffsets } = await import("../../admin/groups/saved-offsets.ts");
  const { refuseUnlessForced } = await import("../missed-target.ts");
  const { print, printJson } = await import("../output/output.ts");
  const lost: string[] = [];
  const offsets = await withAdmin(options, (admin) =>
    exportOffsets(admin, name, chosenTopics(options), (text) => lost.push(text)),
  );
  refuseUnlessForced(lost, options, "export the offsets anyway");
  if (options.json) printJson(offsets);
  else print(formatOffsets(offsets).trimEnd());
}

async function readOffsets(path: string, group: string): Promise<SavedOffset[]> {
  const { buffer } = await import("node:stream/consumers");
  const { decodeTextFile } = await import("../../core/config/file-text.ts");
  const text = await (path === "-" ? buffer(process.stdin) : readFile(path))
    .then(decodeTextFile)
    .catch((error: unknown) => {
      throw new Failure(`--from-file ${path} cannot be read: ${messageOf(error)}`, "", ExitCode.usage);
    });
  const { parseOffsets } = await import("../../admin/groups/offsets-reader.ts");
  const { note } = await import("../output/output.ts");
  return parseOffsets(text, group, `--from-file ${path}`, note);
}

function chosenTopics({ topic }: ResetOptions): ReturnType<typeof parseTopicAndPartitions>[] | null {
  return topic.length === 0 ? null : topic.map(parseTopicAndPartitions);
}

async function alter(name: string, words: readonly string[], options: CommonOptions): Promise<void> {
  const { alterResource } = await import("./config.ts");
  await alterResource({ type: "group", name }, words, [], options);
}

async function remove(names: readonly string[], options: CommonOptions & { readonly topic: string[] }): Promise<void> {
  const topics = options.topic.map(parseTopicAndPartitions);
  await withAdmin(
    options,
    async (admin) => {
      const [{ deleteGroup, deleteOffsets }, { print, printJson }] = await loadModules();
      for (const name of names) {
        if (topics.length === 0) await deleteGroup(admin, name);
        for (const { topic, partitions } of topics) await deleteOffsets(admin, name, topic, partitions);
      }
      if (options.json) printJson({ deleted: names, topics: options.topic });
      else if (topics.length === 0) print(`Deleted ${names.join(", ")}.`);
      else print(`${names.join(", ")}: deleted the offsets in ${options.topic.join(", ")}.`);
    },
    [...names.map((name) => onGroup("delete", name)), ...topics.map(({ topic }) => onTopic("read", topic))],
  );
}

function loadModules() {
  return Promise.all([import("../../admin/groups/groups.ts"), import("../output/output.ts")]);
}

async function toResetTarget(group: string, options: ResetOptions): Promise<Target> {
  const targets: Target[] = [];
  if (options.toEarliest) targets.push({ kind: "earliest" });
  if (options.toLatest) targets.push({ kind: "latest" });
  if (options.toOffset !== undefined) targets.push({ kind: "offset", by: options.toOffset });
  if (options.shiftBy !== undefined) targets.push({ kind: "shift", by: options.shiftBy });
  if (options.toDatetime !== undefined) targets.push({ kind: "time", ms: options.toDatetime });
  if (options.fromGroup !== undefined) targets.push({ kind: "group", name: options.fromGroup });
  if (options.fromFile !== undefined)
    targets.push({ kind: "file", offsets: await readOffsets(options.fromFile, group) });
  if (targets.length === 1) return targets[0];
  throw new Failure(
    targets.length === 0 ? "No reset target was specified." : "Only one target is allowed.",
    "Use one of --to-earliest, --to-latest, --to-offset, --shift-by, --to-datetime, --from-file or --from-group.",
    ExitCode.usage,
  );
}

function checkTopicOption(text: string): string {
  parseTopicAndPartitions(text);
  return text;
}

/**
 * Parses `TOPIC` or `TOPIC:0,2`, where the numbers are partitions. Throws a usage `Failure` if
 * `text` is invalid.
 */
function parseTopicAndPartitions(text: string): { topic: string; partitions: number[] | null } {
  const at = text.lastIndexOf(":");
  if (at < 0 && text !== "") return { topic: text, partitions: null };
  const words = text.slice(at + 1).split(",");
  if (at <= 0 || !words.every((word) => /^\d{1,6}$/.test(word)))
    throw new Failure(`Invalid --topic: "${text}".`, "Use TOPIC or TOPIC:0,1.", ExitCode.usage);
  return { topic: text.slice(0, at), partitions: words.map(Number) };
}
