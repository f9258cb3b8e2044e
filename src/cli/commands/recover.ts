import { Command, Option } from "commander";
import { ISOLATIONS } from "../../admin/records/isolation.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { addFormatOptions } from "../backup/node-options.ts";
import { assignment, each, jsonOption, nonEmpty, topicName, wholeNumber } from "../options.ts";
import { acceptIncompleteOption, INCOMPLETE_EXIT_CODE } from "../output/incomplete-read.ts";
import { keyFormatOption, keySeparatorOption } from "../output/record-output.ts";
import type { BucketOptions, ExportOptions, QuorumOptions, RecoverOptions } from "../recovery/recover-options.ts";
import { addCommonOptions } from "../with-admin.ts";

const MAX_NODE_ID = 2_147_483_647;
const NODE_OPTIONS = ["--config", "--data-dir", "--json"];
const QUORUM_OPTIONS = ["--standalone", "--initial-controllers", "--no-initial-controllers"];
const BUCKET_OPTIONS = ["--from-bucket", "--set", ...QUORUM_OPTIONS];

export function define(): Command {
  const command = new Command("recover")
    .description("show what each replica and voter has after damage, and recover the best of what is left")
    .enablePositionalOptions()
    .option("--topic <name>", "only this topic (default: all); repeatable", each(topicName), [])
    .option(
      "--without <broker>",
      "do not wait for this broker, and give up what only it has; repeatable",
      each(wholeNumber("--without", 0, MAX_NODE_ID)),
      [],
    )
    .option("--without-store", "do not wait for the remote store of tiered topics")
    .addOption(
      new Option(
        "--take-over-store",
        "make a cluster that has moved to other disks the owner of its remote store",
      ).conflicts(["topic", "without", "withoutStore"]),
    )
    .option("--accept-loss", "with --take-over-store: give up what the previous owner uploaded after the copy was made")
    .option(
      "--store <location>",
      "with --take-over-store: the store, if the brokers reach it by different paths",
      nonEmpty("--store"),
    );
  addConfirmationOptions(addNodeOptions(addCommonOptions(command), "show what this node has on disk")).option(
    "--from-bucket",
    "write a lost cluster from its tiered storage into the empty directories of --data-dir or --config",
  );
  addFormatOptions(command, "with --from-bucket: ")
    .addHelpText(
      "after",
      `
In a running cluster, the command elects the most complete replica of each partition without a leader, and gives up bad batches that
no replica has. It shows what is lost and asks first. With --config or --data-dir, it only reads the files of a node.

After all disks are lost, --from-bucket recovers what tiered storage has uploaded, and shows what is missing. It takes the store's
configs from --config and --set.

Exit codes: 0 nothing is left to do, 1 damage remains, 2 usage or no terminal to ask on, 3 waiting for a broker.

Examples:
  holdfast recover
  holdfast recover --topic orders --without 3
  holdfast recover --config server.properties
  holdfast recover --from-bucket --config server.properties
  holdfast recover --from-bucket --set rsm.config.dir=remote --data-dir recovered`,
    )
    .action(recover)
    .hook("preSubcommand", rejectOwnOptions);
  return command.addCommand(quorumCommand()).addCommand(exportCommand());
}

/** Rejects options in front of a subcommand, because the subcommand would ignore them. */
function rejectOwnOptions(command: Command, subcommand: Command): void {
  const given = command.options.find((option) => command.getOptionValueSource(option.attributeName()) === "cli");
  if (given !== undefined)
    throw new Failure(`${given.long} must come after "${subcommand.name()}".`, "", ExitCode.usage);
}

async function recover(options: RecoverOptions & BucketOptions, command: Command): Promise<void> {
  const given = command.options
    .filter((option) => command.getOptionValueSource(option.attributeName()) === "cli")
    .map(({ long }) => long ?? "");
  const reject = (option: string | undefined, why: string): void => {
    if (option !== undefined) throw new Failure(`${option} ${why}.`, "", ExitCode.usage);
  };
  if (!options.takeOverStore)
    reject(
      given.find((long) => long === "--accept-loss" || long === "--store"),
      "requires --take-over-store",
    );
  if (options.fromBucket) {
    const allowed = [...BUCKET_OPTIONS, ...NODE_OPTIONS, "--yes", "--dry-run"];
    reject(
      given.find((long) => !allowed.includes(long)),
      "cannot be combined with --from-bucket",
    );
    if (options.dataDir.length > 0)
      reject(
        given.find((long) => QUORUM_OPTIONS.includes(long)),
        "cannot be combined with --data-dir",
      );
    await (await import("../recovery/recover-bucket.ts")).recoverFromBucket(options);
    return;
  }
  reject(
    given.find((long) => BUCKET_OPTIONS.includes(long)),
    "requires --from-bucket",
  );
  if (options.config.length + options.dataDir.length === 0) {
    const { recoverCluster, recoverStore } = await import("../recovery/recover-cluster.ts");
    await (options.takeOverStore ? recoverStore(options) : recoverCluster(options));
    return;
  }
  const other = given.find((long) => !NODE_OPTIONS.includes(long));
  if (other !== undefined)
    throw new Failure(
      `${other} cannot be combined with --config or --data-dir, which only read a node's files.`,
      "To change them, use `holdfast recover quorum`.",
      ExitCode.usage,
    );
  await (await import("../recovery/recover-inspect.ts")).inspectNodes(options);
}

function quorumCommand(): Command {
  const command = new Command("quorum")
    .description("rebuild the quorum from the metadata of one surviving node")
    .requiredOption("--from <node>", "id of the node whose metadata is kept", wholeNumber("--from", 0, MAX_NODE_ID))
    .option(
      "--set <name=value>",
      "a config of the remote store, if the survivor's configs do not name it; repeatable",
      each(assignment("--set")),
      [],
    )
    .addOption(jsonOption());
  return addConfirmationOptions(addNodeOptions(command, "a stopped node"))
    .addHelpText(
      "after",
      `
Stop all nodes, run this command for each of them with the same --from, and start them again. The surviving node keeps all metadata
that it can still read. The other nodes set their metadata logs aside, and copy the survivor's. Nothing is deleted.
With tiered storage, the survivor also takes the topics that it lacks from the remote store.

Examples:
  holdfast recover quorum --from 1 --config server.properties
  holdfast recover quorum --from 1 --data-dir kafka-data`,
    )
    .action(async (options: QuorumOptions) => (await import("../recovery/recover-quorum.ts")).recoverQuorum(options));
}

function exportCommand(): Command {
  return new Command("export")
    .description("print the records in a set-aside folder, a partition's folder or a segment file")
    .argument("<path>", "folder or .log file", nonEmpty("The path"))
    .addOption(jsonOption())
    .addOption(keySeparatorOption())
    .addOption(keyFormatOption())
    .addOption(
      new Option(
        "--isolation <level>",
        "read_uncommitted also prints transactions that are not committed in these files",
      )
        .choices(ISOLATIONS)
        .default("read_committed"),
    )
    .addOption(acceptIncompleteOption())
    .addHelpText(
      "after",
      `
The output is that of \`holdfast consume\`. Damaged batches are reported on standard error, and the exit code is then 1.
If a transaction is still open in these files, its records are left out, and the exit code is ${INCOMPLETE_EXIT_CODE}.

Example:
  holdfast recover export data/orders-0.3f…-stray --json > orders.jsonl
  holdfast produce orders --input json < orders.jsonl`,
    )
    .action(async (path: string, options: ExportOptions) =>
      (await import("../recovery/recover-export.ts")).exportRecords(path, options),
    );
}

function addNodeOptions(command: Command, purpose: string): Command {
  return command
    .option("--config <file>", `${purpose}: its server.properties; repeatable`, each(nonEmpty("--config")), [])
    .option(
      "--data-dir <directory>",
      `${purpose}: its log directory, or the directory of \`up --data-dir\`; repeatable`,
      each(nonEmpty("--data-dir")),
      [],
    );
}

function addConfirmationOptions(command: Command): Command {
  return command
    .option("--yes", "do not ask for confirmation")
    .addOption(new Option("--dry-run", "show what would be done, and change nothing").conflicts("yes"));
}
