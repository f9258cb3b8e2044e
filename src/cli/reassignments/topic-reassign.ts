import type { Command } from "commander";
import { onCluster } from "../../admin/access/rights.ts";
import type { Placement } from "../../admin/topics/reassignments.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { each, topicName, wholeNumber } from "../options.ts";
import { addCommonOptions, type CommonOptions, withAdmin } from "../with-admin.ts";
import { type Throttle, throttleOption } from "./throttle-option.ts";

interface ReassignOptions extends CommonOptions {
  readonly brokers?: readonly number[];
  readonly replicationFactor?: number;
  readonly replicas: Placement[];
  readonly logDir: { broker: number; path: string }[];
  readonly partitions?: readonly number[];
  readonly throttle?: Throttle;
  readonly cancel?: boolean;
  readonly dryRun?: boolean;
  readonly wait: boolean;
}

/** Adds the subcommand `topic reassign`. */
export function addReassignCommand(topic: Command): void {
  addCommonOptions(
    topic
      .command("reassign")
      .description("move the replicas of a topic to other brokers or log directories, and wait until they are in sync")
      .argument("<topic>", "name of the topic", topicName),
  )
    .option("--brokers <ids>", "spread all replicas evenly over these brokers, such as 1,2,3", idParser("--brokers"))
    .option(
      "--replication-factor <count>",
      "with --brokers: the new number of replicas",
      wholeNumber("--replication-factor", 1, 100),
    )
    .option(
      "--replicas <partition=ids>",
      "the new replicas of one partition, such as 0=3,1,2; repeatable",
      each(parsePlacement),
      [],
    )
    .option(
      "--log-dir <id=path>",
      "move a broker's replicas into this log directory, such as 1=/mnt/b; repeatable",
      each(parseLogDirectory),
      [],
    )
    .option(
      "--partitions <numbers>",
      "with --log-dir: only these partitions, such as 0,2",
      idParser("--partitions", "partition numbers"),
    )
    .addOption(throttleOption())
    .option("--cancel", "restore the previous replicas of partitions that are still being moved")
    .option("--dry-run", "print the new replicas without moving anything")
    .option("--no-wait", "return as soon as the move has started")
    .addHelpText(
      "after",
      `
The first replica of a partition is its preferred leader. Records stay available during the move.
--throttle alone changes the rate of a running move.

Examples:
  holdfast topic reassign orders --brokers 1,2,3,4 --throttle 20MB
  holdfast topic reassign orders --replicas 0=3,1,2 --replicas 1=1,2,3
  holdfast topic reassign orders --log-dir 1=/mnt/b --throttle 50MB`,
    )
    .action(reassignTopic);
}

async function reassignTopic(topic: string, options: ReassignOptions): Promise<void> {
  const { throttle, logDir } = options;
  const choices = [
    options.brokers !== undefined,
    options.replicas.length > 0,
    logDir.length > 0,
    options.cancel === true,
  ];
  const isRateChange = throttle !== undefined && !choices.includes(true) && options.dryRun !== true;
  if (choices.filter(Boolean).length !== 1 && !isRateChange)
    throw new Failure(
      "Specify where to move the replicas.",
      "Use one of --brokers, --replicas, --log-dir or --cancel.",
      ExitCode.usage,
    );
  if (options.replicationFactor !== undefined && options.brokers === undefined)
    throw new Failure("--replication-factor needs --brokers.", "", ExitCode.usage);
  if (options.partitions !== undefined && logDir.length === 0)
    throw new Failure("--partitions needs --log-dir.", "", ExitCode.usage);
  if (new Set(logDir.map(({ broker }) => broker)).size < logDir.length)
    throw new Failure("--log-dir names a broker twice.", "Use one directory for each broker.", ExitCode.usage);
  if (options.cancel === true && throttle !== undefined)
    throw new Failure("--cancel cannot be combined with --throttle.", "", ExitCode.usage);
  await withAdmin(
    options,
    async (admin) => {
      const [
        { settledReplicas },
        { changeThrottle, runCancel, runMoves },
        { cancelDirectoryMoves, runDirectoryMoves, throttleDirectoryMoves },
        { fetchReassignments, spreadReplicas },
        { describeTopics },
        { counted, note, print, printJson },
      ] = await Promise.all([
        import("../../admin/reassignments/execution.ts"),
        import("./run-reassignments.ts"),
        import("../run-directory-moves.ts"),
        import("../../admin/topics/reassignments.ts"),
        import("../../admin/topics/topics.ts"),
        import("../output/output.ts"),
      ]);
      if (options.cancel === true) {
        const open = await fetchReassignments(admin, topic);
        const { planDirectoryCancels } = await import("../../admin/directory-moves.ts");
        const copying = await planDirectoryCancels(admin, topic);
        const cancelled = new Set([...open, ...copying].map(({ partition }) => partition)).size;
        if (options.dryRun !== true) {
          await cancelDirectoryMoves(admin, copying);
          await runCancel(admin, open);
        }
        if (options.json) printJson({ topic, dryRun: options.dryRun === true, cancelled });
        else
          print(
            cancelled === 0
              ? `${topic} is not being moved.`
              : `${options.dryRun ? "Would cancel" : "Cancelled"} the reassignment of ${counted(cancelled, "partition")}.`,
          );
        return;
      }
      const [{ partitions }] = await describeTopics(admin, [topic]);
      if (logDir.length > 0) {
        await runDirectoryMoves(admin, topic, options);
        return;
      }
      if (isRateChange) {
        const isCopying = await throttleDirectoryMoves(admin, topic, throttle);
        if (!isCopying || (await fetchReassignments(admin, topic)).length > 0)
          await changeThrottle(admin, topic, throttle);
        if (options.json) printJson({ topic, throttle: throttle === "off" ? null : throttle });
        return;
      }
      const settled = options.brokers === undefined ? partitions : await settledReplicas(admin, topic, partitions);
      if (options.brokers !== undefined && options.replicationFactor === undefined)
        requireEnoughBrokers(
          topic,
          Math.max(...settled.map(({ replicas }) => replicas.length)),
          options.brokers.length,
        );
      const placements =
        options.brokers === undefined
          ? options.replicas
          : spreadReplicas(settled, options.brokers, options.replicationFactor ?? null);
      const moves = placements.flatMap(({ partition, replicas: after }) => {
        const before = partitions.find((one) => one.partition === partition)?.replicas;
        if (before === undefined)
          throw new Failure(
            `Topic ${topic} has no partition ${partition}; its last partition is ${partitions.length - 1}.`,
          );
        return before.join() === after.join() ? [] : [{ partition, before, after }];
      });
      for (const { partition, before, after } of moves)
        note(`${topic}-${partition}: ${before.join(", ")} → ${after.join(", ")}`);
      if (moves.length > 0 && options.dryRun !== true)
        await runMoves(
          admin,
          moves.map((move) => ({ ...move, topic })),
          options,
        );
      if (options.json) printJson({ topic, dryRun: options.dryRun === true, moved: moves });
      else if (moves.length === 0) note(`Nothing to move: the replicas of ${topic} are already placed as requested.`);
      else if (options.dryRun) note("Nothing was moved (--dry-run).");
      else print(options.wait ? `Moved ${topic}.` : `Moving ${topic}.`);
    },
    [onCluster("alter")],
  );
}

/** Throws a `Failure` if `--brokers` names fewer brokers than a partition has replicas. */
function requireEnoughBrokers(topic: string, replicas: number, brokers: number): void {
  if (replicas <= brokers) return;
  throw new Failure(
    `${topic} has ${replicas} replicas per partition, but --brokers names ${brokers} broker${brokers === 1 ? "" : "s"}.`,
    `List at least ${replicas} brokers, or add --replication-factor ${brokers}.`,
  );
}

export function idParser(option: string, what = "broker ids"): (text: string) => number[] {
  return (text) => {
    const ids = parseIds(text);
    if (ids === null)
      throw new Failure(`Invalid ${option}: "${text}".`, `Use distinct ${what}, such as 1,2,3.`, ExitCode.usage);
    return ids;
  };
}

function parsePlacement(text: string): Placement {
  const [, partition, list = ""] = /^(\d{1,6})=(.+)$/.exec(text) ?? [];
  const replicas = parseIds(list);
  if (replicas === null)
    throw new Failure(`Invalid --replicas: ${text}.`, "Use PARTITION=IDS, such as 0=3,1,2.", ExitCode.usage);
  return { partition: Number(partition), replicas };
}

function parseLogDirectory(text: string): { broker: number; path: string } {
  const [, broker, path] = /^(\d{1,9})=(.+)$/.exec(text) ?? [];
  if (path === undefined)
    throw new Failure(`Invalid --log-dir: "${text}".`, "Use BROKER=PATH, such as 1=/mnt/b.", ExitCode.usage);
  return { broker: Number(broker), path: path.replace(/(?<=[^:])\/+$/, "") };
}

/** Parses a list of distinct broker ids. Returns null if `text` is not such a list. */
function parseIds(text: string): number[] | null {
  const words = text.split(",").map((word) => word.trim());
  return words.every((word) => /^\d{1,9}$/.test(word)) && new Set(words).size === words.length
    ? words.map(Number)
    : null;
}
