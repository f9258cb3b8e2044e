import { Command, Option } from "commander";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { parseDuration } from "../commands/time.ts";
import { timeParser } from "../instant.ts";
import {
  addresses,
  assignment,
  each,
  jsonOption,
  nonEmpty,
  nonEmptyName,
  topicNameIn,
  wholeNumber,
} from "../options.ts";
import { idParser } from "../reassignments/topic-reassign.ts";
import { addCommonOptions } from "../with-admin.ts";
import type { CreateOptions } from "./actions.ts";
import type { ReadOptions } from "./chosen.ts";
import { addFormatOptions, extraBrokerOption } from "./node-options.ts";
import type { RemoveOptions } from "./remove.ts";
import type { RestoreOptions } from "./restore.ts";
import type { RunOptions } from "./run.ts";
import type { FollowOptions, PromoteOptions } from "./standby.ts";

const MAX_ID = 2147483647;
const NODE_OPTIONS = ["config", "set", "standalone", "initialControllers", "addScram", "extraBroker"];

export function define(): Command {
  const backup = new Command("backup").description(
    "back up a running cluster into a directory or an S3 bucket, and restore it",
  );
  const actions = () => import("./actions.ts");
  const standby = () => import("./standby.ts");
  const subcommand = (name: string, description: string, help: string): Command =>
    backup
      .command(name)
      .description(description)
      .argument("<directory>", "the backup location: a directory, or s3://BUCKET/PREFIX", nonEmptyName("directory"))
      .addHelpText("after", `\n${help}`);
  const idOption = (): Option =>
    new Option("--id <number>", "the backup to read (default: the newest)")
      .argParser(wholeNumber("--id", 1, MAX_ID))
      .conflicts("at");
  const atOption = (): Option =>
    new Option(
      "--at <time>",
      "the last complete restore point up to this time, such as 2026-01-31T12:00:00Z",
    ).argParser(timeParser("--at"));
  const brokersOption = (): Option =>
    new Option(
      "--new-brokers <ids>",
      "back up any Kafka through its public APIs, for a new cluster with these brokers, such as 1,2,3",
    ).argParser(idParser("--new-brokers"));
  const scramOption = (): Option =>
    new Option("--add-scram <mechanism=[…]>", "add a user, as in `format`; the same on all nodes; repeatable")
      .argParser(each(nonEmpty("--add-scram")))
      .default([]);
  const incompleteOption = (): Option =>
    new Option(
      "--allow-incomplete",
      "accept a backup or restore point that may lack records or users, or split transactions",
    );

  addCommonOptions(
    subcommand(
      "create",
      "add a backup of records, group positions, configs, users and ACLs; only new records are copied",
      `Examples:
  holdfast backup create ./backups --keep 7
  holdfast backup create s3://my-bucket/kafka

The user needs ClusterAction on the cluster, and Read on all topics.
With AlterConfigs on the cluster, \`status\` and the alerts know of the backup.
For S3, set AWS_REGION or AWS_ENDPOINT_URL, and the credentials: AWS_ACCESS_KEY_ID
and AWS_SECRET_ACCESS_KEY, AWS_PROFILE, or HOLDFAST_S3_CREDENTIALS for a role.`,
    )
      .option(
        "--keep <count>",
        "afterwards, remove the backups that this many newer ones replace",
        wholeNumber("--keep", 1, MAX_ID),
      )
      .addOption(brokersOption())
      .option("--full", "copy all records again")
      .option("--without-users", "succeed although this user may not back up the SCRAM users")
      .option("--local-only", "leave out the records of tiered topics that are only in the remote store"),
  ).action(async (directory: string, options: CreateOptions) => (await actions()).create(directory, options));

  addCommonOptions(
    subcommand(
      "run",
      "back up continuously, until it is stopped",
      "Example:\n  holdfast backup run s3://my-bucket/kafka --every 5s --keep-for 2d\n\nIt needs the same rights and variables as `create`. SIGTERM or Ctrl+C writes a last restore point.",
    )
      .addOption(durationOption("--every", "time between two restore points", "1d").default(5000, "5s"))
      .addOption(brokersOption())
      .addOption(durationOption("--keep-for", "remove the restore points that are older (default: none)", "36500d"))
      .addOption(
        durationOption("--base-every", "time between the full backups, on which the increments build", "7d").default(
          3_600_000,
          "1h",
        ),
      ),
  ).action(async (directory: string, options: RunOptions) => (await import("./run.ts")).run(directory, options));

  subcommand(
    "list",
    "list the backups, and the times that can be restored",
    "Example:\n  holdfast backup list ./backups",
  )
    .addOption(jsonOption())
    .action(async (directory: string, options: ReadOptions) => (await actions()).list(directory, options));

  subcommand(
    "verify",
    "read a whole backup, or all restore points, and check them",
    "Example:\n  holdfast backup verify ./backups",
  )
    .addOption(idOption())
    .addOption(atOption())
    .addOption(jsonOption())
    .action(async (directory: string, options: ReadOptions) => (await actions()).verify(directory, options));

  subcommand(
    "remove",
    "remove one backup, even one that --keep protects",
    "Example:\n  holdfast backup remove ./backups --id 3",
  )
    .requiredOption("--id <number>", "the backup to remove", wholeNumber("--id", 1, MAX_ID))
    .option("--yes", "do not ask for confirmation")
    .addOption(jsonOption())
    .action(async (directory: string, options: RemoveOptions) =>
      (await import("./remove.ts")).remove(directory, options),
    );

  const restore = subcommand(
    "restore",
    "write a backup into the empty directories of a new cluster",
    `Examples:
  holdfast backup restore ./backups --data-dir ./restored        for \`holdfast up\`
  holdfast backup restore ./backups --config server.properties   on each node of \`holdfast serve\`, instead of \`format\``,
  )
    .addOption(idOption())
    .addOption(atOption())
    .addOption(incompleteOption())
    .option(
      "--topic <name>",
      "restore only this topic, with its groups' positions; repeatable",
      each(topicNameIn("--topic")),
      [],
    )
    .addOption(
      new Option("--data-dir <dir>", "restore all brokers into this directory, for `holdfast up`")
        .argParser(nonEmpty("--data-dir"))
        .conflicts(NODE_OPTIONS),
    )
    .option("--config <file>", "restore the node of this server.properties", nonEmpty("--config"));
  addFormatOptions(restore)
    .addOption(scramOption())
    .addOption(jsonOption())
    .action(async (directory: string, options: RestoreOptions) =>
      (await import("./restore.ts")).restore(directory, options),
    );

  subcommand(
    "follow",
    "keep a stopped node up to date with a continuous backup",
    "Example:\n  holdfast backup follow s3://my-bucket/kafka --config server.properties",
  )
    .option("--config <file>", "the server.properties of the standby node", nonEmpty("--config"))
    .option("--set <name=value>", "set one property, overriding the file; repeatable", each(assignment("--set")), [])
    .addOption(extraBrokerOption())
    .option("--http <host:port>", "serve the standby's age and findings at /metrics", addresses("--http"))
    .addOption(jsonOption())
    .action(async (directory: string, options: FollowOptions) => (await standby()).follow(directory, options));

  const promote = subcommand(
    "promote",
    "end a continuous backup, and turn a standby into a node of a new cluster",
    "Example:\n  holdfast backup promote s3://my-bucket/kafka --config server.properties\n\nRun it on each standby node, and then `holdfast serve`. The first one chooses the restore point for all.\nIt cannot be undone, so rehearse with `restore`.",
  )
    .option("--config <file>", "the server.properties of the standby node", nonEmpty("--config"))
    .addOption(atOption())
    .addOption(incompleteOption())
    .option("--force", "promote even if the old cluster is still being backed up");
  addFormatOptions(promote)
    .addOption(scramOption())
    .addOption(jsonOption())
    .action(async (directory: string, options: PromoteOptions) => (await standby()).promote(directory, options));
  return backup;
}

function durationOption(name: string, description: string, max: string): Option {
  return new Option(`${name} <duration>`, description).argParser((text) => {
    const ms = /^(\d{1,5}[dhms])+$/.test(text) ? parseDuration(text) : 0;
    if (ms > 0 && ms <= parseDuration(max)) return ms;
    throw new Failure(
      `Invalid ${name}: "${text}".`,
      `Use a number followed by d, h, m or s, from 1s to ${max}.`,
      ExitCode.usage,
    );
  });
}
