import { Command } from "commander";
import { ExitCode, Failure } from "../admin/failure.js";
import type { ControlRequest, FaultVerb } from "../cluster/faults.js";
import { type ClusterChoice, clusterOptions, jsonOption, nonEmpty } from "./options.js";

const DESCRIPTIONS: Record<FaultVerb, string> = {
  kill: "SIGKILL: the process exits immediately",
  stop: "SIGTERM: controlled shutdown; the broker stays down",
  restart: "stop a broker if it is running, start it, and wait until it accepts connections",
  pause: "SIGSTOP: the broker keeps its connections but stops responding",
  partition: "separate two groups of brokers by a network partition; clients can still reach all brokers",
  "slow-disk": "make each write and sync of a broker's disk take longer",
  wipe: "SIGKILL, and delete the broker's data; after a restart, the broker copies all data from the others",
  heal: "resume paused brokers, start stopped ones, end network partitions and slow disks",
};

type Options = ClusterChoice & { json?: boolean; ms?: number; oneWay?: boolean; coordinatorOf?: string };

export function define(): Command {
  const fault = new Command("fault").description("break and repair brokers of a cluster that `holdfast up` runs here");
  for (const [verb, description] of Object.entries(DESCRIPTIONS)) {
    const command = fault.command(verb).description(description);
    if (verb === "partition") {
      command
        .argument("<group>", "broker ids, comma-separated, such as 1")
        .argument("<other>", "ids of the brokers on the other side, such as 2,3")
        .option("--one-way", "drop only data from the first group to the other; the reverse direction keeps working");
    } else if (verb === "kill") {
      command
        .argument("[broker]", "a broker's id, or `all`")
        .option(
          "--coordinator-of <id>",
          "choose the broker that coordinates this transactional id",
          nonEmpty("--coordinator-of"),
        );
    } else {
      command.argument("<broker>", "a broker's id, or `all`");
    }
    if (verb === "slow-disk") command.requiredOption("--ms <number>", "milliseconds to add to each write", parseDelay);
    for (const option of [...clusterOptions(), jsonOption()]) command.addOption(option);
    if (verb === "partition") {
      command.action((a: string, b: string, options: Options) => {
        const partition = { a: parseBrokers(a), b: parseBrokers(b), oneWay: options.oneWay === true };
        return run({ verb, broker: null, partition }, options);
      });
    } else if (verb === "kill") {
      command.action(kill);
    } else {
      command.action((broker: string, options: Options) =>
        run({ verb: verb as FaultVerb, broker: parseBroker(broker), msPerWrite: options.ms }, options),
      );
    }
  }
  return fault.addHelpText("after", EXAMPLES);
}

const EXAMPLES = `
Examples:
  holdfast fault kill 1                 SIGKILL broker 1
  holdfast fault restart 1              and start it again
  holdfast fault kill --coordinator-of billing    SIGKILL the coordinator of this producer
  holdfast fault partition 1 2,3        no data between broker 1 and brokers 2 and 3
  holdfast fault slow-disk 2 --ms 50    each write of broker 2 takes 50 ms longer
  holdfast fault heal all               repair everything`;

function parseBroker(text: string): number | null {
  if (text === "all") return null;
  if (/^\d+$/.test(text)) return Number(text);
  throw new Failure(`Invalid broker id: "${text}".`, "Use a number, or `all`.", ExitCode.usage);
}

function parseBrokers(text: string): number[] {
  if (/^\d+(,\d+)*$/.test(text)) return text.split(",").map(Number);
  throw new Failure(`Invalid list of brokers: "${text}".`, "Use comma-separated ids, such as 2,3.", ExitCode.usage);
}

/** Maximum latency that can be injected into a disk, in ms. */
const DELAY_MAX_MS = 60_000;

function parseDelay(ms: string): number {
  if (/^\d{1,9}(\.\d{1,9})?$/.test(ms) && Number(ms) <= DELAY_MAX_MS) return Number(ms);
  throw new Failure(
    `Invalid --ms: ${ms}. Use a number from 0 to ${DELAY_MAX_MS}.`,
    "For example, use --ms 50.",
    ExitCode.usage,
  );
}

async function kill(broker: string | undefined, options: Options): Promise<void> {
  const { coordinatorOf: id } = options;
  if (broker !== undefined && id !== undefined)
    throw new Failure(`Broker ${broker} and --coordinator-of ${id} cannot be combined.`, "", ExitCode.usage);
  if (id !== undefined) return run({ verb: "kill", broker: await coordinatorFor(id, options) }, options);
  if (broker === undefined)
    throw new Failure("No broker was given.", "Use a number, `all`, or --coordinator-of ID.", ExitCode.usage);
  return run({ verb: "kill", broker: parseBroker(broker) }, options);
}

async function coordinatorFor(transactionalId: string, options: Options): Promise<number> {
  const [{ coordinatorOf }, { chosenCluster, connectToChosen }] = await Promise.all([
    import("../admin/groups.js"),
    import("./which-cluster.js"),
  ]);
  const admin = await connectToChosen({ ...options, bootstrapServer: (await chosenCluster(options)).bootstrapServers });
  try {
    return (await coordinatorOf(admin, transactionalId, "transaction")).id;
  } finally {
    admin.close();
  }
}

async function run(request: ControlRequest, options: Options): Promise<void> {
  const [{ sendControl }, { chosenCluster }, { print, printJson }, { processLine }] = await Promise.all([
    import("../cluster/control.js"),
    import("./which-cluster.js"),
    import("./output.js"),
    import("./process-line.js"),
  ]);
  const cluster = await chosenCluster(options);
  const processes = await sendControl(cluster.controlSocket, request);
  const started = request.verb === "restart" || request.verb === "heal" ? processes : [];
  const listening = new Set<number>();
  await Promise.all(
    started.map(async ({ broker }) => {
      const address = cluster.brokers.find(({ id }) => id === broker);
      if (address !== undefined && (await waitUntilListening(address))) listening.add(broker);
    }),
  );
  for (const each of processes) {
    if (options.json) printJson(each);
    else if (started.length === 0 || listening.has(each.broker)) print(processLine(each, request.verb));
    else print(`Broker ${each.broker} (process ${each.pid}) is starting but is not accepting connections yet.`);
  }
}

/** Time allowed for a newly started broker to begin accepting connections, in ms. */
const LISTEN_LIMIT_MS = 10_000;

/** Waits until a broker accepts connections. Returns false on timeout. */
async function waitUntilListening({ host, port }: { host: string; port: number }): Promise<boolean> {
  const [{ acceptsConnections }, { pause }] = await Promise.all([
    import("../cluster/port-plan.js"),
    import("../admin/readiness.js"),
  ]);
  for (const deadline = Date.now() + LISTEN_LIMIT_MS; Date.now() < deadline; await pause(20))
    if (await acceptsConnections(host, port, Math.max(1, deadline - Date.now()))) return true;
  return false;
}
