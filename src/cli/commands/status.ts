import { Command } from "commander";
import type { Admin } from "../../admin/admin.ts";
import { type ApplicationReport, blocksCommits } from "../../admin/applications/incident.ts";
import type { ClusterStatus } from "../../admin/reports.ts";
import type { ProcessReport } from "../../cluster/faults/faults.ts";
import { hostPortText } from "../../core/base/network-address.ts";
import { formatBytes } from "../../core/base/text.ts";
import { CAUSE_NAMES, durationText, ruleOf, unstartableNodes } from "../../core/server/health/findings.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { withCommandPrefix } from "../invocation.ts";
import { type ClusterChoice, clusterOptions, jsonOption, wholeNumber } from "../options.ts";

interface StatusOptions extends ClusterChoice {
  readonly json?: boolean;
  readonly clients?: boolean;
  readonly check?: boolean;
  readonly ignore: readonly string[];
  readonly wait?: boolean;
  readonly waitTimeout?: number;
  readonly allowDowntime?: boolean;
}

const WAIT_SECONDS = 600;
/** What `--ignore` accepts besides the causes of findings. */
const MISSING_RIGHTS = "missing-rights";

export function define(): Command {
  const command = new Command("status")
    .description("show the health of brokers, controllers and partitions")
    .option("--check", "exit with code 1 if there is a problem or a warning; otherwise the code is 0 even then")
    .option("--ignore <cause>", "with --check, accept this cause, such as not-durable; repeatable", addCause, [])
    .option("--clients", "list the connected producers and consumers instead, with their risky settings")
    .option("--wait", "first wait until all nodes have caught up, and any one of them can stop safely")
    .option(
      "--wait-timeout <seconds>",
      `exit with code 3 if --wait takes longer (default: ${WAIT_SECONDS})`,
      wholeNumber("--wait-timeout", 0, 604_800),
    )
    .option("--allow-downtime", "with --wait, accept topics and quorums that are too small to spare a node")
    .addHelpText("after", "\nExample:\n  holdfast status --check --ignore disk-space-low");
  for (const option of [...clusterOptions(), jsonOption()]) command.addOption(option);
  return command.action(async (options: StatusOptions) => {
    if (options.ignore.length > 0 && !options.check) throw new Failure("--ignore needs --check.", "", ExitCode.usage);
    if (options.check && options.clients)
      throw new Failure("--check cannot be combined with --clients.", "", ExitCode.usage);
    if (options.wait) {
      const { waitUntilSafe } = await import("../wait-until-safe.ts");
      await waitUntilSafe(options, options.waitTimeout ?? WAIT_SECONDS, options.allowDowntime === true);
    } else if (options.waitTimeout !== undefined || options.allowDowntime) {
      throw new Failure(
        `${options.allowDowntime ? "--allow-downtime" : "--wait-timeout"} needs --wait.`,
        "",
        ExitCode.usage,
      );
    }
    if (options.clients) return printClients(options);
    const [
      { clusterStatus },
      { connectToChosen },
      { damageSections, printable },
      { applicationLines, healthLines },
      output,
    ] = await Promise.all([
      import("../../admin/status.ts"),
      import("../which-cluster.ts"),
      import("../output/damage-text.ts"),
      import("../output/health-text.ts"),
      import("../output/output.ts"),
    ]);
    const admin = await connectToChosen(options);
    try {
      const processes = await fetchProcessStates(admin);
      const down = processes.filter(({ state }) => state !== "running");
      const ends = new Map(down.map(({ broker, state }) => [broker, state]));
      const lost = processes.flatMap((each) => each.lost ?? []);
      const status = await clusterStatus(admin, ends, lost);
      const failing = status.findings.filter(
        ({ level, cause }) => level !== "notice" && !options.ignore.includes(cause),
      );
      const isBlind = status.missingRights.length > 0 && !options.ignore.includes(MISSING_RIGHTS);
      if (options.check && (failing.length > 0 || isBlind)) process.exitCode = ExitCode.failure;
      const applications = await checkApplications(admin, status);
      if (options.json) return output.printJson({ ...status, applications });
      const curable = down.filter(({ broker }) => !unstartableNodes(status.findings).includes(broker));
      const notes = [
        ...(options.wait ? ["You can stop one node."] : []),
        ...status.progress.map(({ message }) => message),
      ];
      for (const line of healthLines(status, curable.length > 0 ? remedyFor(curable) : null, notes))
        output.print(printable(withCommandPrefix(line)));
      if (status.offline.length + status.damaged.length > 0)
        output.print(withCommandPrefix("`holdfast recover` shows what each replica has, and what can be done."));
      for (const right of status.missingRights)
        output.print(
          `The quorum and the brokers' own findings are not shown, because this user lacks ${right}. [${MISSING_RIGHTS}]`,
        );
      for (const line of applicationLines(applications.incidents, admin.runtime.wallMs()))
        output.print(printable(withCommandPrefix(line)));
      const controller = status.controller ?? (status.hasController ? "active" : "none");
      output.print(`\nCluster ${status.clusterId}, controller ${controller}\n`);
      output.print(
        output.table(
          ["broker", "address", "leader of", "replicas", "quorum lag"],
          [
            ...status.brokers.map((broker) => [
              broker.id,
              `${hostPortText(broker.host, broker.port)}${status.cordoned.includes(broker.id) ? " (cordoned)" : ""}`,
              broker.leaders,
              broker.replicas,
              String(status.quorum?.voters.find((voter) => voter.id === broker.id)?.lag ?? "-"),
            ]),
            ...status.missingBrokers.map(({ id, end, replicas }) => [
              id,
              end === "" ? "not in the cluster" : `down (${end})`,
              0,
              replicas,
              "-",
            ]),
          ].sort(([a], [b]) => Number(a) - Number(b)),
        ),
      );
      if (status.backupAgeMs !== null) output.print(`\nLast complete backup: ${durationText(status.backupAgeMs)} ago`);
      const kept = status.kept.map(({ broker, bytes }) => `${formatBytes(bytes)} on broker ${broker}`);
      if (kept.length > 0) output.print(withCommandPrefix(`\nKept for \`holdfast undo\`: ${kept.join(", ")}`));
      for (const section of damageSections(status)) output.print(`\n${section}`);
      if (status.healthy && applications.unchecked.length > 0)
        output.print(printable(applications.unchecked.join(" ")));
    } finally {
      admin.close();
    }
  });
}

/** Whatever happens here must not change the exit code. */
async function checkApplications(admin: Admin, status: ClusterStatus): Promise<ApplicationReport> {
  if (blocksCommits(status)) return { incidents: [], unchecked: ["Applications are not checked during this outage."] };
  const { reportApplications } = await import("../../admin/applications/applications.ts");
  return reportApplications(admin).catch((error: unknown) => {
    if (!(error instanceof Failure)) throw error;
    return { incidents: [], unchecked: [`Applications were not checked. ${error.message}`] };
  });
}

function addCause(cause: string, causes: readonly string[]): string[] {
  if (ruleOf(cause) === null && cause !== MISSING_RIGHTS) {
    const allowed = [...CAUSE_NAMES, MISSING_RIGHTS].join(", ");
    throw new Failure(`Invalid --ignore: "${cause}".`, `Use one of ${allowed}.`, ExitCode.usage);
  }
  return [...causes, cause];
}

async function printClients(options: StatusOptions): Promise<void> {
  const [{ reportClients }, { connectToChosen }, { clientsText }, output] = await Promise.all([
    import("../../admin/clients/connected-clients.ts"),
    import("../which-cluster.ts"),
    import("../output/clients-text.ts"),
    import("../output/output.ts"),
  ]);
  const admin = await connectToChosen(options);
  try {
    const report = await reportClients(admin);
    if (options.json) output.printJson(report);
    else output.print(clientsText(report));
  } finally {
    admin.close();
  }
}

/** Returns the command that restarts or resumes brokers whose processes are down or paused. */
function remedyFor(down: readonly ProcessReport[]): string {
  if (down.length > 1) return "Repair them with `holdfast fault heal all`.";
  const [{ broker, state }] = down;
  return state === "paused"
    ? `Resume it with \`holdfast fault heal ${broker}\`.`
    : `Start it with \`holdfast fault restart ${broker}\`.`;
}

/**
 * Returns the states of the broker processes if `holdfast up` runs the cluster on this machine, or
 * an empty list otherwise. The supervisor notices immediately that a broker has exited, whereas the
 * other brokers take a while.
 */
async function fetchProcessStates(admin: Admin): Promise<readonly ProcessReport[]> {
  const [{ runningClusters }, { sendControl }] = await Promise.all([
    import("../../cluster/runtime-directory.ts"),
    import("../../cluster/control.ts"),
  ]);
  const { clusterId, brokers } = await admin.metadata([]);
  // The cluster's id is not enough, because clusters started from copies of one data directory have
  // the same id.
  const ports = new Set(brokers.map(({ port }) => port));
  const record = (await runningClusters()).find(
    (each) => each.clusterId === clusterId && each.brokers.some(({ port }) => ports.has(port)),
  );
  if (record === undefined) return [];
  return sendControl(record.controlSocket, { verb: "processes", broker: null });
}
