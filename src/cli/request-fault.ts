import { Command } from "commander";
import type { ApiName, DelayFault, ErrorFault, ErrorName, ResetFault } from "../embedded/faults.ts";
import { ExitCode, Failure } from "../runtime/failure.ts";
import { type ClusterChoice, clusterOptions, jsonOption, nonEmpty, topicName, wholeNumber } from "./options.ts";

interface Options extends ClusterChoice {
  readonly api: readonly string[];
  readonly topic?: string;
  readonly clientId?: string;
  readonly broker?: number;
  readonly times?: number;
  readonly ms?: number;
  readonly json?: boolean;
}

type Effect = Pick<ErrorFault, "type" | "error"> | Pick<DelayFault, "type" | "ms"> | Pick<ResetFault, "type">;

const HELP = `
The fault lasts until \`holdfast fault heal all\`. Requests of brokers and of holdfast's own commands are not affected.

Examples:
  holdfast fault error NOT_ENOUGH_REPLICAS --api Produce --topic orders --times 3
  holdfast fault delay --ms 500 --api Fetch,OffsetCommit --client-id billing
  holdfast fault reset --api JoinGroup --times 1`;

/** Returns the subcommands of `fault` that disturb clients' requests. */
export function requestFaultCommands(): Command[] {
  return [
    new Command("error")
      .description("respond to clients' requests with an error")
      .argument("<error>", "Kafka's name of the error, such as NOT_LEADER_OR_FOLLOWER")
      .action((error: ErrorName, options: Options) => inject({ type: "error", error }, options)),
    new Command("delay")
      .description("delay clients' requests")
      .requiredOption("--ms <number>", "milliseconds to delay each request", wholeNumber("--ms", 0, 3_600_000))
      .action((options: Options) => inject({ type: "delay", ms: options.ms ?? 0 }, options)),
    new Command("reset")
      .description("close a client's connection instead of handling its request")
      .action((options: Options) => inject({ type: "reset" }, options)),
  ].map(addOptions);
}

function addOptions(command: Command): Command {
  command
    .requiredOption("--api <names>", "Kafka's names of the APIs, comma-separated, such as Produce,Fetch", (names) =>
      nonEmpty("--api")(names).split(","),
    )
    .option("--topic <name>", "only requests for this topic", (name) => topicName(nonEmpty("--topic")(name)))
    .option("--client-id <id>", "only requests of this client", nonEmpty("--client-id"))
    .option("--broker <id>", "only requests to this broker", wholeNumber("--broker", 0, 2 ** 31 - 1))
    .option("--times <number>", "only this many requests per broker and API", wholeNumber("--times", 1, 2 ** 31 - 1));
  for (const option of [...clusterOptions(), jsonOption()]) command.addOption(option);
  return command.addHelpText("after", HELP);
}

async function inject(effect: Effect, options: Options): Promise<void> {
  const [{ sendControl }, { resolveFault, toClusterFaults }, { HoldfastError }, { chosenCluster }, output] =
    await Promise.all([
      import("../cluster/control.ts"),
      import("../embedded/faults.ts"),
      import("../embedded/error.ts"),
      import("./which-cluster.ts"),
      import("./output/output.ts"),
    ]);
  const { topic, clientId, broker, times } = options;
  const spec = { ...effect, api: options.api as readonly ApiName[], topic, clientId, broker, times };
  const cluster = await chosenCluster(options);
  try {
    resolveFault(
      spec,
      cluster.brokers.map(({ id }) => id),
    );
  } catch (error) {
    throw error instanceof HoldfastError ? new Failure(error.message, "", ExitCode.usage) : error;
  }
  const requests = toClusterFaults(spec).flatMap((each) => (each.kind === "requests" ? [each.fault] : []));
  await sendControl(cluster.controlSocket, { verb: "requests", broker: broker ?? null, requests });
  if (options.json) output.printJson(spec);
  else output.print(`${describe(effect, options)} \`holdfast fault heal all\` ends the fault.`);
}

function describe(effect: Effect, { api, topic, clientId, broker, times }: Options): string {
  const requests = [
    `${api.join(" and ")} requests`,
    topic !== undefined && `for ${topic}`,
    clientId !== undefined && `from ${clientId}`,
    broker !== undefined && `to broker ${broker}`,
  ];
  const result =
    effect.type === "error"
      ? `fail with ${effect.error}`
      : effect.type === "delay"
        ? `are delayed by ${effect.ms} ms`
        : "close their connection";
  const limit = times === undefined ? "" : `, ${times === 1 ? "once" : `${times} times`} per broker and API`;
  return `${requests.filter((part) => part !== false).join(" ")} ${result}${limit}.`;
}
