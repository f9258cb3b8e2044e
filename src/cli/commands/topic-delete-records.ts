import type { Command } from "commander";
import { onTopic } from "../../admin/access/rights.ts";
import type { DeletionTarget } from "../../admin/records/delete-records.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { confirmLoss } from "../confirm.ts";
import { timeParser } from "../instant.ts";
import { each, topicName, wholeNumber } from "../options.ts";
import { addCommonOptions, type CommonOptions, withAdmin } from "../with-admin.ts";

interface DeleteRecordsOptions extends CommonOptions {
  readonly all?: boolean;
  readonly beforeOffset?: number;
  readonly beforeDatetime?: number;
  readonly partition: number[];
  readonly dryRun?: boolean;
  readonly yes?: boolean;
}

/** Adds the subcommand `topic delete-records`. */
export function addDeleteRecordsCommand(topic: Command): void {
  addCommonOptions(
    topic
      .command("delete-records")
      .description("delete the oldest records of a topic, or all")
      .argument("<topic>", "name of the topic", topicName),
  )
    .option("--all", "delete all existing records")
    .option(
      "--before-offset <offset>",
      "delete the records below this offset",
      wholeNumber("--before-offset", 0, Number.MAX_SAFE_INTEGER),
    )
    .option(
      "--before-datetime <time>",
      "delete the records before this time: 2026-01-31T12:00:00Z; without a zone it is local time",
      timeParser("--before-datetime"),
    )
    .option(
      "--partition <number>",
      "only this partition (default: all); repeatable",
      each(wholeNumber("--partition", 0, 1_000_000)),
      [],
    )
    .option("--dry-run", "print what would be deleted without deleting it")
    .option("--yes", "do not ask for confirmation")
    .addHelpText(
      "after",
      `
Examples:
  holdfast topic delete-records orders --all --dry-run
  holdfast topic delete-records orders --before-offset 42 --partition 0
  holdfast topic delete-records orders --before-datetime 2026-01-31T12:00:00Z`,
    )
    .action(deleteFrom);
}

async function deleteFrom(topic: string, options: DeleteRecordsOptions): Promise<void> {
  const target = toDeletionTarget(options);
  await withAdmin(
    options,
    async (admin) => {
      const [{ deleteRecords, planDeletion }, { note, print, printJson }] = await Promise.all([
        import("../../admin/records/delete-records.ts"),
        import("../output/output.ts"),
      ]);
      const partitions = options.partition.length === 0 ? null : options.partition;
      const plan = await planDeletion(admin, topic, partitions, target);
      const isDryRun = options.dryRun === true;
      for (const { partition, start, before } of plan) note(`${topic}-${partition}: offsets ${start} to ${before - 1}`);
      if (plan.length > 0 && !isDryRun) {
        if (options.yes !== true && !(await confirmLoss())) throw new Failure("Nothing was deleted.");
        await deleteRecords(admin, plan);
      }
      if (options.json) printJson({ topic, dryRun: isDryRun, deleted: plan.map(({ topic: _, ...rest }) => rest) });
      else if (plan.length === 0) note(`${topic} has no matching records.`);
      else if (isDryRun) note("Nothing was deleted (--dry-run).");
      else print(`Deleted these records from ${topic}.`);
    },
    options.dryRun ? [] : [onTopic("delete", topic)],
  );
}

function toDeletionTarget({ all, beforeOffset, beforeDatetime }: DeleteRecordsOptions): DeletionTarget {
  const targets: DeletionTarget[] = [];
  if (all === true) targets.push({ kind: "all" });
  if (beforeOffset !== undefined) targets.push({ kind: "offset", offset: beforeOffset });
  if (beforeDatetime !== undefined) targets.push({ kind: "time", ms: beforeDatetime });
  if (targets.length === 1) return targets[0];
  throw new Failure(
    targets.length === 0 ? "No records were selected." : "Only one way of selecting records is allowed.",
    "Use one of --all, --before-offset or --before-datetime.",
    ExitCode.usage,
  );
}
