import { resolve } from "node:path";
import { Command, Option } from "commander";
import { NotAcceptedFailure } from "../../admin/client/connection-advice.ts";
import { consoleRegistry } from "../../admin/registry/own-registry.ts";
import { COMMAND_CONFIG_PLACEHOLDER } from "../../console/command-line.ts";
import type { NamedCluster } from "../../console/server/serve.ts";
import { NoResponseFailure } from "../../runtime/failure.ts";
import { type AccessOptions, accessOptions, consoleAccess } from "../launch/console-access.ts";
import {
  addresses,
  type ClusterChoice,
  clusterOptions,
  connectOption,
  nonEmpty,
  schemaRegistryOption,
  wholeNumber,
} from "../options.ts";
import { note } from "../output/output.ts";

interface ConsoleCommandOptions extends ClusterChoice, AccessOptions {
  readonly port: number;
  readonly readOnly?: boolean;
  readonly schemaRegistry?: readonly URL[];
  readonly connect?: URL;
  readonly http?: string;
  readonly clusters?: string;
}

/**
 * Options for a single cluster. They cannot be combined with --clusters, whose file contains these
 * settings.
 */
const SINGLE_CLUSTER_OPTIONS = [
  "bootstrapServer",
  "cluster",
  "commandConfig",
  "schemaRegistry",
  "connect",
  "http",
  "forwardLogin",
];

/** The chart's limit. Many pages that poll leave much garbage, which V8 would keep. */
const TEAM_MEMORY_BYTES = 512 * 1024 * 1024;

export function define(): Command {
  const command = new Command("console")
    .description("start a console for a running Holdfast or Apache Kafka cluster; Ctrl-C stops it")
    .option(
      "--host <host>",
      "the address to listen on; addresses other than loopback need a token or --sign-in",
      nonEmpty("--host"),
      "127.0.0.1",
    )
    .option("--port <port>", "the port to listen on; 0 for any free port", wholeNumber("--port", 0, 65_535), 9081)
    .option("--read-only", "reject all changes")
    .addOption(schemaRegistryOption())
    .addOption(connectOption())
    .option(
      "--http <host:port,…>",
      "the brokers' http.listeners, which report events (default: the brokers are asked)",
      addresses("--http"),
    )
    .addOption(
      new Option(
        "--clusters <file>",
        "properties file with several clusters, such as production.bootstrap.servers=kafka-1:9092",
      )
        .argParser(nonEmpty("--clusters"))
        .conflicts(SINGLE_CLUSTER_OPTIONS),
    )
    .addHelpText(
      "after",
      `
Examples:
  holdfast console                                        for the cluster that runs on this machine
  holdfast console --cluster production                   for a cluster in your clusters file
  holdfast console --bootstrap-server kafka-1:9092 --read-only
  holdfast console --bootstrap-server a:9092,b:9092 --http a:8080,b:8080    shows the brokers' events
  holdfast console --schema-registry http://localhost:8081    decodes Avro, Protobuf and JSON Schema
  holdfast console --sign-in password                         each person has their own rights
  holdfast console --clusters clusters.properties             several clusters, each with its own login`,
    );
  for (const option of [...accessOptions(), ...clusterOptions()]) command.addOption(option);
  return command.action(async (options: ConsoleCommandOptions) => {
    const [{ serveConsoleForClusters }, output] = await Promise.all([
      import("../../console/server/serve.ts"),
      import("../output/output.ts"),
    ]);
    const access = consoleAccess(options, output);
    const clusters =
      options.clusters === undefined ? [await singleCluster(options)] : await loadClusters(options.clusters);
    const { host, port, readOnly = false } = options;
    const served = clusters.map((each) => ({ ...each, discoversEvents: true, ...(readOnly && { readOnly }) }));
    const server = await serveConsoleForClusters(served, host, port, access);
    if (access.signIn) (await import("../../runtime/process/garbage-limit.ts")).limitGarbage(TEAM_MEMORY_BYTES);
    output.print(`Console ${server.url}`);
    await new Promise<void>((stop) => {
      for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) process.once(signal, () => stop());
    });
    await server.close();
  });
}

/** Returns the cluster selected by the options. Throws a `Failure` if the brokers reject the console. */
async function singleCluster(options: ConsoleCommandOptions): Promise<NamedCluster> {
  const [{ Admin }, { chosenAccess, ownOption }, { listenersAt }, { chosenRegistry }] = await Promise.all([
    import("../../admin/admin.ts"),
    import("../which-cluster.ts"),
    import("../launch/broker-listeners.ts"),
    import("../which-registry.ts"),
  ]);
  const { bootstrapServers, runtime, selection } = await chosenAccess(options);
  try {
    (await Admin.connect(bootstrapServers, undefined, undefined, runtime)).close();
  } catch (error) {
    if (!(error instanceof NoResponseFailure) || error instanceof NotAcceptedFailure) throw error;
    note(`${error.message} The console keeps trying.\n${error.advice}`);
  }
  const { named } = selection;
  const connect = ownOption(options, "connect", selection) ?? named?.connect;
  const file = ownOption(options, "commandConfig", selection);
  const registry = await chosenRegistry(options, consoleRegistry);
  const schemaRegistry = registry && options.forwardLogin ? { ...registry, takesClusterLogin: true } : registry;
  const commandConfig = file ? resolve(file) : named && runtime?.httpLogin && COMMAND_CONFIG_PLACEHOLDER;
  const listeners = options.http ?? named?.http;
  const http = listeners === undefined ? [] : await listenersAt(listeners, runtime);
  const readOnly = await (await import("../cluster-notice.ts")).isReadOnly(selection);
  return {
    name: "",
    bootstrapServers,
    readOnly,
    schemaRegistry,
    connect,
    http,
    runtime,
    commandConfig,
    opensOverview: true,
  };
}

/**
 * Returns the clusters listed in a file, even if some do not respond. The console reports an
 * unreachable cluster on that cluster's pages.
 */
async function loadClusters(path: string): Promise<NamedCluster[]> {
  const { clustersFromFile } = await import("../console-clusters.ts");
  return clustersFromFile(path);
}
