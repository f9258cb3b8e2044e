import { Command, Option } from "commander";
import { jsonOption, nonEmpty, nonEmptyName, wholeNumber } from "../options.js";
import { addCommonOptions } from "../with-admin.js";
import type { CreateOptions, ReadOptions, RemoveOptions, RestoreOptions } from "./actions.js";
import { addFormatOptions } from "./node-options.js";

const MAX_ID = 2147483647;
const NODE_OPTIONS = ["config", "set", "standalone", "initialControllers"];

export function define(): Command {
  const backup = new Command("backup").description(
    "back up a running cluster into a directory or an S3 bucket, and restore it",
  );
  const actions = () => import("./actions.js");
  const subcommand = (name: string, description: string, help: string): Command =>
    backup
      .command(name)
      .description(description)
      .argument("<directory>", "the directory of the backups, or s3://BUCKET/PREFIX", nonEmptyName("directory"))
      .addHelpText("after", `\n${help}`);
  const idOption = (): Option =>
    new Option("--id <number>", "the backup to read (default: the newest)").argParser(wholeNumber("--id", 1, MAX_ID));

  addCommonOptions(
    subcommand(
      "create",
      "add a backup of records, group positions, configs, users and ACLs; only new records are copied",
      `Examples:
  holdfast backup create ./backups --keep 7
  holdfast backup create s3://my-bucket/kafka

The user needs ClusterAction on the cluster, and Read on all topics.
For S3, set AWS_REGION or AWS_ENDPOINT_URL, and the credentials: AWS_ACCESS_KEY_ID
and AWS_SECRET_ACCESS_KEY, AWS_PROFILE, or HOLDFAST_S3_CREDENTIALS for a role.`,
    )
      .option(
        "--keep <count>",
        "afterwards, remove the backups that this many newer ones replace",
        wholeNumber("--keep", 1, MAX_ID),
      )
      .option("--full", "copy all records again")
      .option("--local-only", "leave out the records of tiered topics that are only in the remote store"),
  ).action(async (directory: string, options: CreateOptions) => (await actions()).create(directory, options));

  subcommand("list", "list the backups in a directory or bucket", "Example:\n  holdfast backup list ./backups")
    .addOption(jsonOption())
    .action(async (directory: string, options: ReadOptions) => (await actions()).list(directory, options));

  subcommand("verify", "read a whole backup and check it", "Example:\n  holdfast backup verify ./backups")
    .addOption(idOption())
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
    .action(async (directory: string, options: RemoveOptions) => (await actions()).remove(directory, options));

  const restore = subcommand(
    "restore",
    "write a backup into the empty directories of a new cluster",
    `Examples:
  holdfast backup restore ./backups --data-dir ./restored        for \`holdfast up\`
  holdfast backup restore ./backups --config server.properties   on each node of \`holdfast serve\`, instead of \`format\``,
  )
    .addOption(idOption())
    .addOption(
      new Option("--data-dir <dir>", "restore all brokers into this directory, for `holdfast up`")
        .argParser(nonEmpty("--data-dir"))
        .conflicts(NODE_OPTIONS),
    )
    .option("--config <file>", "restore the node of this server.properties", nonEmpty("--config"));
  addFormatOptions(restore)
    .addOption(jsonOption())
    .action(async (directory: string, options: RestoreOptions) => (await actions()).restore(directory, options));
  return backup;
}
