import { pathToFileURL } from "node:url";
import { Command, Option } from "commander";
import { MIN_OPEN_FILES, openFileLimit, openFilesAdvice } from "../../runtime/disk/open-file-limit.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { assignment, each, nonEmpty } from "../options.ts";

export interface ServeOptions {
  readonly config?: string;
  readonly set: string[];
  readonly clusterId?: string;
  readonly container?: boolean;
  readonly ignoreVariables?: boolean;
}

/** Adds the option with which the image's kafka-server-start runs a node, and with which `doctor` checks that node. */
export function addIgnoreVariables(command: Command): Command {
  return command
    .option(
      "--ignore-variables",
      "with --container and --config, take Kafka's configs only from the file, like kafka-server-start.sh",
    )
    .hook("preAction", () => {
      const { ignoreVariables, container, config } = command.opts<ServeOptions>();
      if (ignoreVariables && (!container || config === undefined))
        throw new Failure("--ignore-variables needs --container and --config.", "", ExitCode.usage);
    });
}

/** The image bitnami/kafka has its own variables for the id. */
export function clusterIdInEnvironment(): string | undefined {
  const { CLUSTER_ID, KAFKA_CLUSTER_ID, KAFKA_KRAFT_CLUSTER_ID } = process.env;
  return CLUSTER_ID ?? (KAFKA_CLUSTER_ID || KAFKA_KRAFT_CLUSTER_ID || undefined);
}

export function define(): Command {
  const command = new Command("serve")
    .description("run one node (broker, controller or both) with a server.properties file in Apache Kafka's format")
    .option("--config <file>", "path of server.properties (default: use environment variables)", nonEmpty("--config"))
    .option("--set <name=value>", "set one property, overriding the file; repeatable", each(assignment("--set")), [])
    .addOption(new Option("--cluster-id <id>", "format empty log directories for this cluster").env("CLUSTER_ID"))
    .option(
      "--container",
      "act as the image: default to a single node on all addresses, and apply KAFKA_CREATE_TOPICS and HOLDFAST_SEED_FILE",
    );
  return addIgnoreVariables(command)
    .addHelpText(
      "after",
      "\nExample:\n  holdfast serve --config server.properties --set log.retention.hours=1\n\nEnvironment variables work as in the apache/kafka image: KAFKA_NODE_ID=1 sets node.id. ___ means -, __ means _, and _ means a dot.",
    )
    .action(async (options: ServeOptions) => {
      // With too low a limit, even loading the broker would fail.
      const limit = openFileLimit();
      if (limit < MIN_OPEN_FILES) throw new Failure(openFilesAdvice(limit) ?? "", "");
      const { brokerProgram } = await import("../../cluster/engines/broker-program.ts");
      const { serve } = (await import(
        pathToFileURL(brokerProgram()).href
      )) as typeof import("../../runtime/process/main.ts");
      const given = { ...options, clusterId: options.clusterId ?? clusterIdInEnvironment() };
      const container = options.container ? await import("../container/serve-container.ts") : null;
      await serve((await container?.containerOptions(given)) ?? given);
    });
}
