import { Command, Option } from "commander";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { withCommandPrefix } from "../invocation.ts";
import { assignment, type ClusterChoice, each, nonEmpty } from "../options.ts";
import { addCommonOptions, type CommonOptions, withAdmin } from "../with-admin.ts";
import { addIgnoreVariables } from "./serve.ts";

interface Finding {
  readonly what: string;
  readonly ok: boolean;
  readonly detail: string;
}

interface DoctorOptions extends CommonOptions {
  readonly fromKafka?: boolean;
  readonly config?: string;
  readonly set: string[];
  readonly container?: boolean;
  readonly ignoreVariables?: boolean;
}

const CLUSTER_OPTIONS = ["bootstrapServer", "cluster"];

export function define(): Command {
  const command = addCommonOptions(new Command("doctor"))
    .description(
      "check whether this machine can run a cluster well, whether a running cluster is healthy and durable, or whether Holdfast can take over from Apache Kafka",
    )
    .option("--from-kafka", "say go or no-go for a move from a running Apache Kafka; exit with code 1 for no-go")
    .addOption(
      new Option("--config <file>", "the same for one node's server.properties and directories")
        .argParser(nonEmpty("--config"))
        .conflicts(CLUSTER_OPTIONS),
    )
    .addOption(
      new Option("--container", "the same for the mounts and variables of this container").conflicts(CLUSTER_OPTIONS),
    )
    .option(
      "--set <name=value>",
      "with --config or --container, override one property; repeatable",
      each(assignment("--set")),
      [],
    );
  return addIgnoreVariables(command)
    .addHelpText("after", "\nExample:\n  holdfast doctor --json | jq '.[] | select(.ok | not)'")
    .action(async (options: DoctorOptions) => {
      const isNode = options.config !== undefined || options.container === true;
      if (options.set.length > 0 && !isNode)
        throw new Failure(`--set ${options.set[0]} needs --config or --container.`, "", ExitCode.usage);
      if (isNode || options.fromKafka) return checkMove(options, isNode);
      const { print, printJson } = await import("../output/output.ts");
      const findings = [...(await examine()), ...(await examineCluster(options))];
      if (options.json) printJson(findings);
      else for (const { what, ok, detail } of findings) print(`${ok ? "ok  " : "no  "}${what}: ${detail}`);
      if (findings.some((finding) => !finding.ok && REQUIRED.has(finding.what))) process.exitCode = ExitCode.failure;
    });
}

async function checkMove(options: DoctorOptions, isNode: boolean): Promise<void> {
  const { printVerdict } = await import("../doctor/verdict.ts");
  const findings = isNode
    ? await (await import("../doctor/node-files.ts")).checkNodeFiles(options)
    : await withAdmin(options, (await import("../doctor/running-kafka.ts")).checkRunningKafka);
  if (!printVerdict(findings, options.json === true)) process.exitCode = ExitCode.failure;
}

const REQUIRED = new Set(["Node", "temporary directory"]);

async function examine(): Promise<Finding[]> {
  const [{ accessSync, constants }, os, { findJava }, { messageOf }, { runningClusters }, openFiles] =
    await Promise.all([
      import("node:fs"),
      import("node:os"),
      import("../../cluster/engines/kafka.ts"),
      import("../../runtime/failure.ts"),
      import("../../cluster/runtime-directory.ts"),
      import("../../runtime/disk/open-file-limit.ts"),
    ]);
  const findings: Finding[] = [{ what: "Node", ok: true, detail: process.versions.node }];
  try {
    accessSync(os.tmpdir(), constants.W_OK);
    findings.push({ what: "temporary directory", ok: true, detail: os.tmpdir() });
  } catch (error) {
    findings.push({ what: "temporary directory", ok: false, detail: messageOf(error) });
  }
  const limit = openFiles.openFileLimit();
  const advice = openFiles.openFilesAdvice(limit);
  findings.push({ what: "open files", ok: advice === null, detail: advice ?? `up to ${limit} for each process` });
  findings.push(await checkPorts());
  for (const [what, module] of NATIVE_MODULES) findings.push(await checkNativeModule(what, module));
  const java = await findJava();
  findings.push({
    what: "Java (for --engine kafka)",
    ok: java.problem === null,
    detail: java.problem === null ? java.name : `${java.problem.message} Only --engine kafka needs it.`,
  });
  const what = "running clusters";
  try {
    const clusters = await runningClusters();
    const names = clusters.map((each) => `${each.clusterId} at ${each.bootstrapServers}`);
    findings.push({ what, ok: true, detail: names.join("; ") || "none" });
  } catch (error) {
    findings.push({ what, ok: false, detail: messageOf(error) });
  }
  return findings;
}

/** Causes that have a line even if nothing is wrong. */
const OWN_LINES: readonly string[] = ["not-durable", "disk-full", "retention-held"];

/** Checks the cluster that other commands would use, if there is one. */
async function examineCluster(choice: ClusterChoice): Promise<Finding[]> {
  const { clusterStatus } = await import("../../admin/status.ts");
  const { printable } = await import("../output/damage-text.ts");
  try {
    const { ackAfter, findings, health, healthy, missingRights } = await withAdmin(choice, clusterStatus);
    const check = (what: string, causes: readonly string[], fine: string): Finding => {
      const messages = findings.filter(({ cause }) => causes.includes(cause)).map(({ message }) => message);
      return { what, ok: messages.length === 0, detail: printable(withCommandPrefix(messages.join(" "))) || fine };
    };
    const others = findings.map(({ cause }) => cause).filter((cause) => !OWN_LINES.includes(cause));
    const rest =
      others.length === 0
        ? [{ what: "health", ok: healthy, detail: printable(health) }]
        : [...new Set(others)].map((cause) => check(cause, [cause], ""));
    const what = "acknowledgements";
    if (missingRights.length > 0)
      return [{ what, ok: false, detail: `unknown without ${missingRights.join(", ")}` }, ...rest];
    if (ackAfter === null) {
      const move = { what: "move to Holdfast", ok: true, detail: "not checked; add --from-kafka for a go or no-go" };
      return [{ what, ok: true, detail: "not reported by these brokers" }, ...rest, move];
    }
    return [
      check(what, ["not-durable"], `after ${ackAfter}`),
      check("disks", ["disk-full"], "none is nearly full"),
      check("retention", ["retention-held"], "not held"),
      ...rest,
    ];
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    const isChosen =
      choice.bootstrapServer ?? choice.cluster ?? process.env.HOLDFAST_CLUSTER ?? process.env.KAFKA_BROKERS;
    return isChosen ? [{ what: "cluster", ok: false, detail: error.message }] : [];
  }
}

async function checkPorts(): Promise<Finding> {
  const [{ choosePorts }, { runningClusters }] = await Promise.all([
    import("../../cluster/port-plan.ts"),
    import("../../cluster/runtime-directory.ts"),
  ]);
  const { conflictingPort, consoleMovedFrom, ports } = await choosePorts({
    brokers: 3,
    host: "127.0.0.1",
    port: 9092,
    consolePort: 9080,
    advertised: 0,
    any: false,
    strict: false,
  });
  const what = "ports";
  const taken = conflictingPort ?? consoleMovedFrom;
  if (taken === null) return { what, ok: true, detail: "9092 to 9094 and 9080 are free" };
  const next = conflictingPort === null ? `serve the console on ${ports.console}` : `use ${ports.brokers.join(", ")}`;
  // If the list of clusters cannot be read, another check reports the error.
  const owner = (await runningClusters().catch(() => [])).find(
    ({ brokers, console }) => brokers.some(({ port }) => port === taken) || console?.includes(`:${taken}/`),
  );
  return owner === undefined
    ? { what, ok: false, detail: `${taken} is taken; \`up\` would ${next}` }
    : { what, ok: true, detail: `${taken} is used by your cluster ${owner.clusterId}; another \`up\` would ${next}` };
}

const NATIVE_MODULES = [
  ["native CRC32C", "@node-rs/crc32"],
  ["native snappy", "snappy"],
  ["native lz4", "lz4-napi"],
] as const;

async function checkNativeModule(what: string, module: string): Promise<Finding> {
  try {
    await import(module);
    return { what, ok: true, detail: module };
  } catch (error) {
    // The first line of the message says whether the module is missing or cannot be loaded.
    return {
      what,
      ok: false,
      detail: `${module} cannot be loaded, so a slower implementation is used (${(error as Error).message.split("\n")[0]})`,
    };
  }
}
