import { Command, Option } from "commander";
import { parseTopicSpec } from "../../admin/topics/topic-spec.ts";
import { MAX_LOCAL_BROKERS } from "../../cluster/local-cluster-options.ts";
import { type PlacementChoice, parsePlacement } from "../../cluster/placement.ts";
import {
  assignment,
  connectOption,
  each,
  jsonOption,
  nonEmpty,
  schemaRegistryOption,
  wholeNumber,
} from "../options.ts";

export interface UpOptions {
  readonly brokers: number;
  readonly from?: string;
  readonly dataDir?: string;
  readonly port: number;
  readonly anyPort?: boolean;
  readonly strictPorts?: boolean;
  readonly consolePort: number;
  readonly console: boolean;
  readonly readOnly?: boolean;
  readonly schemaRegistry?: readonly URL[];
  readonly registryPort?: number;
  readonly connect?: URL;
  readonly topic: string[];
  readonly seedFile?: string;
  readonly config?: string;
  readonly set: string[];
  readonly advertise: string[];
  readonly listen?: string;
  readonly docker?: boolean;
  readonly allowPlaintext?: boolean;
  readonly secure?: boolean;
  readonly "secure=oauth"?: boolean;
  readonly strict?: boolean;
  readonly placement?: PlacementChoice;
  readonly open?: boolean;
  readonly json?: boolean;
  readonly portsFile?: string;
  readonly exitWithParent?: boolean;
  readonly engine: "holdfast" | "kafka";
  readonly restart?: boolean;
  readonly inProcess?: boolean;
  readonly readyTimeout: number;
}

export function define(): Command {
  return addClusterShapeOptions(new Command("up").description("start a cluster with a console, and run until stopped"))
    .addOption(
      new Option("--console-port <port>", "port of the console")
        .env("HOLDFAST_CONSOLE_PORT")
        .default(9080)
        .argParser(wholeNumber("--console-port", 1, 65_535, "HOLDFAST_CONSOLE_PORT")),
    )
    .option("--no-console", "do not start a console")
    .option(
      "--in-process",
      "run the brokers within this process, with their data in memory, for `holdfast time advance` and `snapshot restore`",
    )
    .addOption(jsonOption())
    .addHelpText(
      "after",
      `
Examples:
  holdfast up --topic orders:6:3 --set log.retention.hours=1
  holdfast up --data-dir ./cluster        keep data and ports
  holdfast up --from bug.snapshot         with the data of another cluster
  holdfast up --any-port --json           print one line of JSON when ready
  holdfast up --secure                    clients need TLS and a password
  holdfast up --engine kafka              run Apache Kafka itself instead
  holdfast up --docker                    let containers connect to host.docker.internal

Environment: HOLDFAST_BROKERS, HOLDFAST_DATA_DIR, HOLDFAST_PORT, HOLDFAST_CONSOLE_PORT, HOLDFAST_SEED_FILE,
HOLDFAST_SCHEMA_REGISTRY, HOLDFAST_CONNECT, HOLDFAST_PLACEMENT and HOLDFAST_ENGINE set the options.
KAFKA_LOG_RETENTION_HOURS=1 sets the property log.retention.hours, and so on. Options override the environment, which
overrides --config.`,
    )
    .action(async (options: UpOptions, command: Command) => {
      const { runUp } = await import("../launch/up-run.ts");
      await runUp(options, explicitOptionChecker(command));
    });
}

/** Returns whether the user set an option explicitly, even if the value equals the default. */
export type IsExplicit = (option: keyof UpOptions) => boolean;

export function explicitOptionChecker(command: Command): IsExplicit {
  return (option) => !["default", undefined].includes(command.getOptionValueSource(option));
}

/**
 * Adds the options that `up` and `exec` share. `defaultPort` is the default port to show in the
 * help.
 */
export function addClusterShapeOptions(command: Command, defaultPort?: string): Command {
  return command
    .hook("preAction", async (_, called) => {
      if (!Object.keys(process.env).some((name) => name.startsWith("HOLDFAST_"))) return;
      await (await import("../launch/misspelled-variables.ts")).warnAboutMisspelledVariables(called);
    })
    .addOption(
      new Option("-n, --brokers <count>", "number of brokers")
        .env("HOLDFAST_BROKERS")
        .default(3)
        .argParser(wholeNumber("--brokers", 1, MAX_LOCAL_BROKERS, "HOLDFAST_BROKERS")),
    )
    .addOption(
      new Option("--data-dir <dir>", "keep the data in this directory (default: deleted at exit)").env(
        "HOLDFAST_DATA_DIR",
      ),
    )
    .addOption(
      new Option("--port <port>", "port of the first broker; the others use the next ones")
        .env("HOLDFAST_PORT")
        .default(9092, defaultPort)
        .argParser(wholeNumber("--port", 1, 65_535, "HOLDFAST_PORT")),
    )
    .option("--from <file>", "start with the data of a snapshot file, which `snapshot save` wrote", nonEmpty("--from"))
    .option("--any-port", "use any free ports")
    .option("--topic <topic>", "create this topic, NAME:PARTITIONS:REPLICATION-FACTOR; repeatable", each(topicSpec), [])
    .addOption(
      new Option("--seed-file <file>", "create the topics, records, users and ACLs of this JSON file")
        .env("HOLDFAST_SEED_FILE")
        .argParser(nonEmpty("--seed-file", "HOLDFAST_SEED_FILE")),
    )
    .option("--config <file>", "file with broker properties, like server.properties", nonEmpty("--config"))
    .option("--set <name=value>", "set one broker property; repeatable", each(assignment("--set")), [])
    .option(
      "--advertise <host>",
      "host name for clients in containers or on other machines, with its own ports; repeatable",
      each(nonEmpty("--advertise")),
      [],
    )
    .option("--listen <address>", "also listen on this address, not only on loopback", nonEmpty("--listen"))
    .option("--docker", "let local Docker containers connect through host.docker.internal")
    .option("--secure", "require TLS and a login, and print the settings for clients")
    .addOption(
      // An optional value would make `exec --secure npm test` take the command for the value.
      new Option("--secure=oauth", "like --secure, and start a token issuer for logins with OAuth").implies({
        secure: true,
      }),
    )
    .option("--strict", "expose the races that applications meet on Apache Kafka")
    .option(
      "--placement <number>",
      "decides which brokers lead and coordinate; a number, `random` or `off` (default: 0, with --data-dir off)",
      (text: string) => parsePlacement("--placement ", text),
    )
    .option("--allow-plaintext", "allow listening beyond loopback without encryption or authentication")
    .addOption(
      new Option("--engine <engine>", "implementation of the brokers")
        .env("HOLDFAST_ENGINE")
        .choices(["holdfast", "kafka"])
        .default("holdfast"),
    )
    .addOption(
      new Option("--ready-timeout <seconds>", "exit with code 3 if the cluster is not ready within this time")
        .default(0, "30, with Apache Kafka 120")
        .argParser(wholeNumber("--ready-timeout", 1, 3600)),
    )
    .option("--read-only", "make the console reject all changes")
    .option(
      "--registry-port <port>",
      "also serve the built-in schema registry on this port, such as 8081",
      wholeNumber("--registry-port", 1, 65_535),
    )
    .addOption(schemaRegistryOption())
    .addOption(connectOption())
    .option("--open", "open the console in a browser")
    .option("--strict-ports", "exit with code 4 if a port is taken, instead of using the next free ports")
    .option("--ports-file <file>", "write the line of `up --json` to this file when ready", nonEmpty("--ports-file"))
    .option("--exit-with-parent", "stop when the parent process exits")
    .option("--restart", "restart a broker that dies");
}

function topicSpec(value: string): string {
  parseTopicSpec(value, "--topic");
  return value;
}

/**
 * Properties that set directories. They are ignored, because the cluster gives each broker its own
 * directories.
 */
export const DIRECTORY_PROPERTIES = new Set(["log.dir", "log.dirs", "metadata.log.dir"]);

/** Properties that users cannot set, because the cluster sets them for its brokers and ports. */
export const RESERVED_PROPERTIES = new Set([
  "process.roles",
  "node.id",
  "broker.id",
  "controller.quorum.voters",
  "controller.quorum.bootstrap.servers",
  "listeners",
  "advertised.listeners",
  "controller.listener.names",
  "inter.broker.listener.name",
  "listener.security.protocol.map",
  ...DIRECTORY_PROPERTIES,
]);
