import { Command } from "commander";
import type { PartitionReport } from "../../admin/reports.ts";
import { ZERO_UUID } from "../../core/base/uuid.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { withCommandPrefix } from "../invocation.ts";
import { assignment, each, topicName, wholeNumber } from "../options.ts";
import { addReassignCommand } from "../reassignments/topic-reassign.ts";
import { addCommonOptions, withAdmin } from "../with-admin.ts";
import { type AlterOptions, addPreviewOptions, alterResource, changesText, configChanges } from "./config.ts";
import { addDeleteRecordsCommand } from "./topic-delete-records.ts";
import { addElectCommand } from "./topic-elect.ts";

interface TopicOptions extends AlterOptions {
  readonly partitions?: number;
  readonly replicationFactor?: number;
  readonly config: string[];
  readonly ifNotExists?: boolean;
  readonly internal?: boolean;
}

export function define(): Command {
  const topic = new Command("topic").description("list, describe, create, alter and delete topics");
  addCommonOptions(topic.command("list").description("list all topics")).action(list);
  addCommonOptions(
    topic
      .command("describe")
      .description("show partitions, leaders, replicas and storage tiers")
      .argument("[topic...]", "names of topics (default: all)", each(topicName)),
  ).action(describe);
  addCommonOptions(
    topic
      .command("create")
      .description("create a topic")
      .argument("<topic>", "NAME, or NAME:PARTITIONS:REPLICATION-FACTOR"),
  )
    .option(
      "--partitions <count>",
      "number of partitions (default: the broker's num.partitions)",
      wholeNumber("--partitions", 1, 10_000),
    )
    .option(
      "--replication-factor <count>",
      "number of replicas (default: the broker's default.replication.factor)",
      wholeNumber("--replication-factor", 1, 100),
    )
    .option("--config <name=value>", "set a config of the topic; repeatable", each(assignment("--config")), [])
    .option("--if-not-exists", "do nothing if the topic exists with the given values")
    .option("--force", "with --if-not-exists, also accept a topic with other values")
    .addHelpText(
      "after",
      `
Examples:
  holdfast topic create orders:6:3
  holdfast topic create prices --partitions 1 --config cleanup.policy=compact`,
    )
    .action(create);
  const alterCommand = addCommonOptions(
    topic
      .command("alter")
      .description("add partitions, or change configs")
      .argument("<topic>", "name of the topic", topicName),
  );
  addPreviewOptions(alterCommand)
    .option(
      "--partitions <count>",
      "new number of partitions; it can only grow",
      wholeNumber("--partitions", 1, 10_000),
    )
    .option("--config <name=value>", "set a config; NAME= resets it to its default", each(assignment("--config")), [])
    .option("--internal", "also add partitions to a topic that the cluster depends on, which hides its contents")
    .addHelpText(
      "after",
      `
Examples:
  holdfast topic alter orders --partitions 12      keys may then go to different partitions
  holdfast topic alter orders --config retention.ms=60000`,
    )
    .action(alter);
  addCommonOptions(
    topic
      .command("delete")
      .description("delete topics and all their records")
      .argument("<topic...>", "names of the topics", each(topicName)),
  )
    .option("--internal", "also delete topics that the cluster depends on, such as __consumer_offsets and _schemas")
    .action(remove);
  addDeleteRecordsCommand(topic);
  for (const [name, description] of [
    ["protect", "reject every request to delete topics or their records, or to shorten their retention"],
    ["unprotect", "lift the protection of topics"],
  ])
    addCommonOptions(
      topic.command(name).description(description).argument("<topic...>", "names of the topics", each(topicName)),
    ).action((names: readonly string[], options: TopicOptions) => protect(names, name === "protect", options));
  addElectCommand(topic);
  addReassignCommand(topic);
  return topic;
}

async function list(options: TopicOptions): Promise<void> {
  await withAdmin(options, async (admin) => {
    const { describeTopics } = await import("../../admin/topics/topics.ts");
    const { print, printJson, table } = await import("../output/output.ts");
    const topics = (await describeTopics(admin, null)).map((topic) => ({
      name: topic.name,
      partitions: topic.partitions.length,
      replicationFactor: topic.partitions[0]?.replicas.length ?? 0,
      internal: topic.isInternal,
    }));
    if (options.json) printJson(topics);
    else if (topics.length > 0) {
      const rows = topics.map((topic) => [topic.name, topic.partitions, topic.replicationFactor]);
      print(table(["topic", "partitions", "replication factor"], rows));
    }
  });
}

async function describe(names: readonly string[], options: TopicOptions): Promise<void> {
  await withAdmin(options, async (admin) => {
    const { describeTopicsWithTiers } = await import("../../admin/topics/tiers.ts");
    const { print, printJson, table } = await import("../output/output.ts");
    const topics = await describeTopicsWithTiers(admin, names.length === 0 ? null : names);
    if (options.json) return printJson(topics);
    for (const topic of topics) {
      print(topic.topicId === ZERO_UUID ? topic.name : `${topic.name}, id ${topic.topicId}`);
      const rows = topic.partitions.map((each) => [
        each.partition,
        String(each.leader ?? "none"),
        each.leaderEpoch,
        each.replicas.join(","),
        each.isr.join(","),
        ...tierCells(each.tiers),
      ]);
      const isTiered = topic.partitions.some(({ tiers }) => tiers !== undefined);
      const tierTitles = isTiered ? ["only remote", "both tiers", "only local"] : [];
      print(`${table(["partition", "leader", "epoch", "replicas", "isr", ...tierTitles], rows)}\n`);
    }
    const { findController } = await import("../../admin/admin.ts");
    if (topics.length > 0 && !(await findController(admin)).exists)
      print(
        withCommandPrefix(
          "There is no controller, so the leaders above can only serve reads. `holdfast status` shows more.",
        ),
      );
  });
}

function tierCells(tiers: PartitionReport["tiers"]): string[] {
  if (tiers === undefined) return [];
  if (tiers === null) return ["unknown", "unknown", "unknown"];
  return [tiers.remoteOnly, tiers.both, tiers.localOnly].map(({ from, to }) =>
    from === to ? "none" : from + 1 === to ? String(from) : `${from}-${to - 1}`,
  );
}

async function create(name: string, options: TopicOptions): Promise<void> {
  const { parseTopicSpec } = await import("../../admin/topics/topic-spec.ts");
  const { createTopic } = await import("../../admin/topics/topics.ts");
  const { parseAssignments } = await import("../../admin/topics/assignments.ts");
  if (options.force && !options.ifNotExists) throw new Failure("--force needs --if-not-exists.", "", ExitCode.usage);
  const spec = parseTopicSpec(name);
  spec.partitions = mergeValues(spec.partitions, options.partitions, "--partitions", name);
  spec.replicationFactor = mergeValues(spec.replicationFactor, options.replicationFactor, "--replication-factor", name);
  const configs = parseAssignments(options.config, "--config");
  await withAdmin(options, async (admin) => {
    const { counted, print, printJson } = await import("../output/output.ts");
    const topic = await createTopic(admin, spec, configs, options.ifNotExists === true);
    if (!topic.created && topic.partitions > 0) {
      const { topicDifferences } = await import("../../admin/topics/topic-differences.ts");
      const { refuseUnlessForced } = await import("../missed-target.ts");
      refuseUnlessForced(await topicDifferences(admin, spec, configs), options, "keep the topic as it is");
    }
    const outcome = topic.created ? "Created" : "Already exists:";
    const known = [
      ...(topic.partitions < 0 ? [] : [counted(topic.partitions, "partition")]),
      ...(topic.replicationFactor < 0 ? [] : [`replication factor ${topic.replicationFactor}`]),
    ];
    if (options.json) printJson(topic);
    else print(`${outcome} ${topic.name}${known.length === 0 ? "" : `: ${known.join(", ")}`}.`);
  });
}

/**
 * Returns a value that may be set by the topic's suffix (`orders:3`) or by an option. Throws a
 * usage `Failure` if the two disagree.
 */
function mergeValues(inText: number | null, given: number | undefined, option: string, text: string): number | null {
  if (given === undefined) return inText;
  if (inText === null || inText === given) return given;
  throw new Failure(`${option} ${given} conflicts with "${text}".`, "Specify it once.", ExitCode.usage);
}

async function alter(name: string, options: TopicOptions): Promise<void> {
  const { partitions } = options;
  if (partitions === undefined && options.config.length === 0)
    throw new Failure("Nothing to alter.", "Use --partitions or --config NAME=VALUE.", ExitCode.usage);
  const resource = { type: "topic", name } as const;
  if (options.dryRun === true) {
    if (partitions === undefined) return alterResource(resource, options.config, [], options);
    throw new Failure("--dry-run previews only configs.", "Leave out --partitions.", ExitCode.usage);
  }
  const changes = await configChanges(options.config, []);
  await withAdmin(options, async (admin) => {
    const { addPartitions } = await import("../../admin/topics/topics.ts");
    const { alterConfigs } = await import("../../admin/configs.ts");
    const { print, printJson } = await import("../output/output.ts");
    const hasChanges = changes.length > 0;
    const { confirmConfigChange } = await import("../retention/confirm-change.ts");
    if (hasChanges) await confirmConfigChange(admin, resource, changes, options);
    // Validate the configs first, so that no partitions are added if a config is invalid.
    if (hasChanges && partitions !== undefined) await alterConfigs(admin, resource, changes, true);
    if (partitions !== undefined) await addPartitions(admin, name, partitions, { allowsInternal: options.internal });
    if (hasChanges) await alterConfigs(admin, resource, changes);
    if (options.json) {
      printJson({
        type: hasChanges ? "topic" : undefined,
        name,
        partitions,
        changed: hasChanges ? changes : undefined,
      });
      return;
    }
    if (partitions !== undefined) print(`${name} has ${partitions} partitions.`);
    if (hasChanges) print(changesText(resource, changes));
  });
}

async function protect(names: readonly string[], isProtected: boolean, options: TopicOptions): Promise<void> {
  await withAdmin(options, async (admin) => {
    const { setProtection } = await import("../../admin/topics/protection.ts");
    const { print, printJson } = await import("../output/output.ts");
    for (const name of names) {
      await setProtection(admin, name, isProtected);
      if (!options.json) print(`${name} is ${isProtected ? "protected" : "not protected"}.`);
    }
    if (options.json) printJson({ topics: names, protected: isProtected });
  });
}

async function remove(names: readonly string[], options: TopicOptions): Promise<void> {
  const { internalContents } = await import("../../admin/topics/internal-contents.ts");
  const contents = options.internal ? [] : internalContents(names);
  if (contents.length > 0)
    throw new Failure(
      `${contents.join(" ")} Nothing was deleted.`,
      "To delete it anyway, add --internal.",
      ExitCode.usage,
    );
  await withAdmin(options, async (admin) => {
    const { deleteTopics } = await import("../../admin/topics/topics.ts");
    const { print, printJson } = await import("../output/output.ts");
    await deleteTopics(admin, names);
    if (options.json) printJson({ deleted: names });
    else print(`Deleted ${names.join(", ")}.`);
  });
}
