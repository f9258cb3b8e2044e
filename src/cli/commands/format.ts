import { Command, Option } from "commander";
import { assignment, each, nonEmpty } from "../options.ts";

export interface FormatOptions {
  readonly config?: string;
  readonly clusterId: string;
  readonly set: string[];
  readonly ignoreFormatted?: boolean;
  readonly standalone?: boolean;
  /** Initial controllers; false for --no-initial-controllers. */
  readonly initialControllers?: string | false;
  readonly releaseVersion?: string;
  readonly feature: string[];
  readonly addScram: string[];
}

export function define(): Command {
  return new Command("format")
    .description("format the log directories of one node, like kafka-storage.sh")
    .option(
      "-c, --config <file>",
      "path of server.properties (default: use environment variables)",
      nonEmpty("--config"),
    )
    .addOption(
      new Option("-t, --cluster-id <id>", "id of the cluster, the same for all its nodes")
        .env("CLUSTER_ID")
        .makeOptionMandatory(),
    )
    .option("--set <name=value>", "set one property, overriding the file; repeatable", each(assignment("--set")), [])
    .option("-g, --ignore-formatted", "skip directories that are already formatted")
    .option("-r, --release-version <version>", "use the features of another Apache Kafka release than 4.3")
    .option("-f, --feature <name=level>", "set the level of one feature; repeatable", each(assignment("--feature")), [])
    .option(
      "-S, --add-scram <mechanism=[…]>",
      "add a user, as SCRAM-SHA-512=[name=USER,password=PASSWORD], or with passwordfile=FILE (- for standard input); repeatable",
      each(nonEmpty("--add-scram")),
      [],
    )
    .addOption(
      new Option("-s, --standalone", "dynamic quorum: this controller is the only voter").conflicts(
        "initialControllers",
      ),
    )
    .option(
      "-I, --initial-controllers <id@host:port:directory,…>",
      "dynamic quorum: the first voters; the same for all nodes",
    )
    .option("-N, --no-initial-controllers", "dynamic quorum: this controller joins an existing quorum")
    .addHelpText(
      "after",
      "\nExample:\n  holdfast format --config server.properties --cluster-id MkU3OEVBNTcwNTJENDM2Qg\n\nThe quorum is dynamic if controller.quorum.bootstrap.servers is set and controller.quorum.voters is not. A controller of such a\nquorum needs one of --standalone, --initial-controllers and --no-initial-controllers.",
    )
    .action(async (options: FormatOptions) => {
      const { format } = await import("../../runtime/process/format-command.ts");
      await format(options);
    });
}
