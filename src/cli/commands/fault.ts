import { Command } from "commander";
import { DAMAGES, type Damage } from "../../cluster/faults/corruption.ts";
import type { ControlRequest, FaultVerb } from "../../cluster/faults/faults.ts";
import { METADATA_TOPIC } from "../../core/storage/files/file-names.ts";
import { DISK_OPERATIONS, type DiskOperation } from "../../core/storage/files/forwarding-disk.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { type ClusterChoice, clusterOptions, jsonOption, nonEmpty, topicName, wholeNumber } from "../options.ts";
import { requestFaultCommands } from "../request-fault.ts";

const DESCRIPTIONS: Record<FaultVerb, string> = {
  kill: "SIGKILL: the process exits immediately",
  stop: "SIGTERM: controlled shutdown; the broker stays down",
  restart: "stop a broker if it is running, start it, and wait until it accepts connections",
  pause: "SIGSTOP: the broker keeps its connections but stops responding",
  partition: "separate two groups of brokers by a network partition; clients can still reach all brokers",
  "slow-disk": "make each write and sync of a broker's disk take longer",
  "hang-disk": "make the reads, writes and syncs of a broker's disk hang until the fault is healed",
  wipe: "SIGKILL, and delete the broker's data; after a restart, the broker copies all data from the others",
  corrupt: "damage a log on a broker's disk, whether the broker is running or not",
  "power-loss": "SIGKILL, and discard the data that the broker has not synced; `all` cuts the power of all at once",
  heal: "resume paused brokers, start stopped ones, end all other faults",
};

type Options = ClusterChoice & { json?: boolean; ms?: number; oneWay?: boolean; coordinatorOf?: string };

type DiskOptions = Options & { operations?: DiskOperation[]; dir?: string };

type CorruptOptions = Options & { topic?: string; partition?: number; metadata?: boolean; offset?: number };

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
    } else if (verb === "corrupt") {
      command
        .argument("<broker>", "a broker's id")
        .argument("<damage>", DAMAGES.join(", "), parseDamage)
        .option("--topic <name>", "topic of the log", (name) => topicName(nonEmpty("--topic")(name)))
        .option("--partition <number>", "partition of the log (default: 0)", wholeNumber("--partition", 0, 1_000_000))
        .option("--metadata", "damage the metadata log instead of a topic's")
        .option(
          "--offset <number>",
          "choose the batch or segment with this offset (default: the oldest)",
          wholeNumber("--offset", 0, Number.MAX_SAFE_INTEGER),
        )
        .addHelpText("after", DAMAGE_HELP);
    } else {
      command.argument("<broker>", "a broker's id, or `all`");
    }
    if (verb === "slow-disk") command.requiredOption("--ms <number>", "milliseconds to add to each write", parseDelay);
    const isDiskFault = verb === "slow-disk" || verb === "hang-disk";
    if (isDiskFault) {
      const defaults = verb === "slow-disk" ? "write,sync" : DISK_OPERATIONS.join();
      command
        .option("--operations <list>", `the operations to delay (default: ${defaults})`, parseOperations)
        .option(
          "--dir <path>",
          "delay only this log directory, or this folder in the broker's data",
          nonEmpty("--dir"),
        );
    }
    for (const option of [...clusterOptions(), jsonOption()]) command.addOption(option);
    if (verb === "partition") {
      command.action((a: string, b: string, options: Options) => {
        const partition = { a: parseBrokers(a), b: parseBrokers(b), oneWay: options.oneWay === true };
        return run({ verb, broker: null, partition }, options);
      });
    } else if (verb === "kill") {
      command.action(kill);
    } else if (verb === "corrupt") {
      command.action(corrupt);
    } else if (isDiskFault) {
      command.action((broker: string, options: DiskOptions) =>
        run({ verb, broker: parseBroker(broker), ...diskFaultOf(options) }, options),
      );
    } else {
      command.action((broker: string, options: Options) =>
        run({ verb: verb as FaultVerb, broker: parseBroker(broker) }, options),
      );
    }
  }
  for (const command of requestFaultCommands()) fault.addCommand(command.copyInheritedSettings(fault));
  return fault.addHelpText("after", EXAMPLES);
}

const EXAMPLES = `
Examples:
  holdfast fault kill 1                 SIGKILL broker 1
  holdfast fault restart 1              and start it again
  holdfast fault kill --coordinator-of billing    SIGKILL the coordinator of this producer
  holdfast fault partition 1 2,3        no data between broker 1 and brokers 2 and 3
  holdfast fault slow-disk 2 --ms 50    each write of broker 2 takes 50 ms longer
  holdfast fault hang-disk 2 --operations sync    no fsync of broker 2 returns
  holdfast fault corrupt 1 flip-bit --topic orders --offset 42    one bad bit on broker 1
  holdfast fault power-loss all         all brokers lose what they have not synced
  holdfast fault error NOT_ENOUGH_REPLICAS --api Produce --topic orders    writes to orders fail
  holdfast fault heal all               repair everything`;

const DAMAGE_HELP = `
Kinds of damage:
  flip-bit          flip one bit in the batch that contains the offset
  cut-segment       truncate the segment in the middle of that batch
  remove-segment    remove the segment file that contains the offset
  remove-folder     remove the log's whole folder
  garble-index      overwrite the offset index of that segment with garbage

Examples:
  holdfast fault corrupt 1 flip-bit --topic orders --partition 2 --offset 42
  holdfast fault corrupt 2 remove-folder --topic orders
  holdfast fault corrupt 3 cut-segment --metadata --offset 10`;

function parseDamage(text: string): Damage {
  const damage = DAMAGES.find((each) => each === text);
  if (damage !== undefined) return damage;
  throw new Failure(`Unknown damage: "${text}".`, `Use one of ${DAMAGES.join(", ")}.`, ExitCode.usage);
}

function corrupt(broker: string, damage: Damage, options: CorruptOptions): Promise<void> {
  const { topic, partition, metadata = false, offset } = options;
  if (!/^\d+$/.test(broker))
    throw new Failure(`Invalid broker id: "${broker}".`, "Use the number of one broker.", ExitCode.usage);
  if (metadata && (topic !== undefined || partition !== undefined))
    throw new Failure("--metadata cannot be combined with --topic or --partition.", "", ExitCode.usage);
  if (!metadata && topic === undefined)
    throw new Failure("No log was given.", "Use --topic NAME, or --metadata.", ExitCode.usage);
  if (damage === "remove-folder" && offset !== undefined)
    throw new Failure(`remove-folder and --offset ${offset} cannot be combined.`, "Omit --offset.", ExitCode.usage);
  const corruption = { damage, topic: topic ?? METADATA_TOPIC, partition, offset };
  return run({ verb: "corrupt", broker: Number(broker), corruption }, options);
}

function parseOperations(text: string): DiskOperation[] {
  return text.split(",").map((name) => {
    const operation = DISK_OPERATIONS.find((each) => each === name.trim());
    if (operation !== undefined) return operation;
    throw new Failure(
      `Invalid --operations: "${text}".`,
      `Use a list of ${DISK_OPERATIONS.join(", ")}.`,
      ExitCode.usage,
    );
  });
}

function diskFaultOf({ ms, operations, dir }: DiskOptions): Pick<ControlRequest, "msPerWrite" | "diskDelay"> {
  const directory = dir ?? null;
  if (ms === undefined) return { diskDelay: { operations: operations ?? DISK_OPERATIONS, directory, ms: "hang" } };
  if (operations === undefined && directory === null) return { msPerWrite: ms };
  return { diskDelay: { operations: operations ?? ["write", "sync"], directory, ms } };
}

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
    import("../../admin/groups/groups.ts"),
    import("../which-cluster.ts"),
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
    import("../../cluster/control.ts"),
    import("../which-cluster.ts"),
    import("../output/output.ts"),
    import("../launch/process-line.ts"),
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
    const { wasUp: _, ...fields } = each;
    if (options.json) printJson(fields);
    else if (started.length === 0 || listening.has(each.broker)) print(processLine(each, request.verb));
    else print(processLine({ ...each, state: "starting but is not accepting connections yet" }, request.verb));
  }
}

/** Time allowed for a newly started broker to begin accepting connections, in ms. */
const LISTEN_LIMIT_MS = 10_000;

/** Waits until a broker accepts connections. Returns false on timeout. */
async function waitUntilListening({ host, port }: { host: string; port: number }): Promise<boolean> {
  const [{ acceptsConnections }, { pause }] = await Promise.all([
    import("../../cluster/port-plan.ts"),
    import("../../admin/readiness.ts"),
  ]);
  for (const deadline = Date.now() + LISTEN_LIMIT_MS; Date.now() < deadline; await pause(20))
    if (await acceptsConnections(host, port, Math.max(1, deadline - Date.now()))) return true;
  return false;
}
