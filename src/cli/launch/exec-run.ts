import { rm } from "node:fs/promises";
import { resolve } from "node:path";
import { withoutShellCluster } from "../../admin/client/shell-cluster.ts";
import { REGISTRY_VARIABLE } from "../../admin/registry/own-registry.ts";
import { parseAssignments } from "../../admin/topics/assignments.ts";
import { watchClientReports } from "../../cluster/client-reports.ts";
import { Guardian } from "../../cluster/guardian.ts";
import type { InProcessCluster } from "../../cluster/in-process/in-process-cluster.ts";
import { type ClusterObserver, LocalCluster } from "../../cluster/local-cluster.ts";
import { describePlacement, placementOf } from "../../cluster/placement.ts";
import { type ClusterPlan, clientAddressesOf, clientPortOf } from "../../cluster/plan.ts";
import { clientPropertiesPath } from "../../cluster/security/cluster-security.ts";
import type { ComposeCluster } from "../../embedded/compose/compose-cluster.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import type { ExecOptions } from "../commands/exec.ts";
import type { IsExplicit } from "../commands/up.ts";
import { note } from "../output/output.ts";
import { clusterOptionsFrom, type LaunchOptions } from "./cluster-options.ts";
import {
  checkOutputs,
  openInBrowser,
  readyLine,
  reportPorts,
  serveRegistry,
  startConsole,
} from "./cluster-services.ts";
import { withOwnCommand } from "./own-command.ts";
import { registerCluster } from "./register-cluster.ts";
import { type StopSignal, StopSignals } from "./stop-signals.ts";
import { describeEnd } from "./up-ends.ts";

type Cluster = LocalCluster | InProcessCluster;

interface Shape extends LaunchOptions {
  readonly compose?: ComposeCluster;
  readonly registryPort?: number | undefined;
}

interface Launched {
  readonly cluster: Cluster;
  readonly guardian: Guardian;
  readonly registryUrls: readonly string[];
  readonly consoleUrl: string | null;
}

export async function runExec(words: readonly string[], options: ExecOptions, isExplicit: IsExplicit): Promise<void> {
  const startMs = performance.now();
  const consolePort = options.consolePort ?? (options.console || options.open ? 0 : null);
  await checkOutputs({ ...options, console: consolePort !== null });
  const [shape, ...others] = await shapesOf(options, isExplicit);
  if (options.portsFile !== undefined) await rm(options.portsFile, { force: true });
  const stop = new StopSignals();
  if (options.exitWithParent) stop.starter.watchParent();
  const cleanUp: (() => Promise<void> | void)[] = [];
  const launch = async (own: Shape, port: number | null): Promise<Launched> => {
    const cluster = await startCluster(own, options.inProcess === true, stop);
    const guardian = cluster instanceof LocalCluster ? cluster.guardian : new Guardian();
    cleanUp.push(() => cluster.stopNow().then(() => guardian.close()));
    cleanUp.push(watchClientReports(cluster.brokers, note));
    const registryUrls = await serveRegistry(cluster, cleanUp, own.registryPort);
    await own.seed?.applyTo(cluster, registryUrls.join(), note);
    const consoleUrl = await startConsole(cluster, cleanUp, options, registryUrls, port);
    if (consoleUrl !== null) note(`Console: ${consoleUrl}`);
    if (consoleUrl !== null && options.open) await openInBrowser(consoleUrl);
    cleanUp.push(
      await registerCluster(cluster, guardian, { console: consoleUrl, registryUrls, isForCommand: true }, stop),
    );
    if (own.compose !== undefined) {
      const { applyCluster } = await import("../../embedded/compose/apply-cluster.ts");
      await applyCluster(own.compose, cluster, registryUrls.join(), own.topics, { note, warn: note });
    }
    return { cluster, guardian, registryUrls, consoleUrl };
  };
  try {
    const { cluster, guardian, registryUrls, consoleUrl } = await launch(shape, consolePort);
    const variables = { [REGISTRY_VARIABLE]: registryUrls.join(), ...serviceVariables(shape, cluster.plan) };
    for (const other of others)
      Object.assign(variables, serviceVariables(other, (await launch(other, null)).cluster.plan));
    if (options.portsFile !== undefined) {
      const line = readyLine(cluster, consoleUrl, registryUrls, Math.round(performance.now() - startMs));
      cleanUp.push(await reportPorts(cluster.plan, guardian, resolve(options.portsFile), line));
    }
    process.exitCode = await withOwnCommand(guardian, (path) =>
      runWith(cluster.plan, guardian, words, { ...path, ...variables }, stop),
    );
    // The default placement repeats by itself.
    const placement = placementOf(cluster.plan) ?? 0;
    if (process.exitCode !== 0 && placement !== 0) note(describePlacement(placement));
  } catch (error) {
    if (cleanUp.length > 0 || !stop.requested) throw error;
    // The command was never started, so the exit code must not be 0.
    process.exitCode = exitCodeOf(await stop.first);
  } finally {
    for (const each of cleanUp.reverse()) await each();
    stop.close();
  }
}

/** Returns the clusters to start. The options for ports, topics and seeds apply to the first. */
async function shapesOf(options: ExecOptions, isExplicit: IsExplicit): Promise<Shape[]> {
  const { compose, registryPort } = options;
  if (compose.length === 0) return [{ ...(await clusterOptionsFrom(options, null, isExplicit)), registryPort }];
  const { onFreePorts, readComposeClusters } = await import("../../embedded/compose/compose-cluster.ts");
  const { clusters, notes } = readComposeClusters(
    compose,
    process.env,
    Boolean(options.secure || options["secure=oauth"]),
    parseAssignments(options.set, "--set"),
  );
  for (const text of notes) note(text);
  if (clusters.length > 1) note(`Starting ${clusters.length} separate clusters. KAFKA_BROKERS names the first.`);
  const shapes: Shape[] = [];
  for (const base of clusters) {
    const isFirst = shapes.length === 0;
    // One number must repeat all the clusters, so the others do not draw their own.
    const placement = isFirst ? options.placement : (placementOf(shapes[0]) ?? "off");
    const own = { ...options, placement, topic: isFirst ? options.topic : [], brokers: base.brokerIds.length, base };
    const shape = await clusterOptionsFrom(own, null, isFirst ? isExplicit : () => false);
    const movesPorts = shape.anyPort || shape.isPortExplicit;
    shapes.push({
      ...shape,
      seed: isFirst ? shape.seed : null,
      advertisedHost: base.advertisedHost,
      brokerIds: base.brokerIds,
      brokerPorts: movesPorts ? null : base.brokerPorts,
      replaced: movesPorts ? onFreePorts(base) : base.brokers,
      registryPort: (isFirst ? registryPort : undefined) ?? (shape.anyPort ? undefined : base.registry?.port),
      compose: base,
    });
  }
  return shapes;
}

/** Returns a variable with the address of each broker in a compose file. */
function serviceVariables({ compose }: Shape, { host, advertisedHost, brokers }: ClusterPlan): Record<string, string> {
  const names = compose?.names.map((name) => `HOLDFAST_SERVICE_${name.toUpperCase().replace(/\W/g, "_")}`) ?? [];
  return Object.fromEntries(names.map((name, at) => [name, `${advertisedHost ?? host}:${clientPortOf(brokers[at])}`]));
}

async function startCluster(shape: LaunchOptions, isInProcess: boolean, stop: StopSignals): Promise<Cluster> {
  if (isInProcess) {
    const { startInProcess } = await import("./start-in-process.ts");
    return startInProcess(shape, shape.isPortExplicit ? "exact" : "any", stop);
  }
  // The command gets the addresses from its environment, so any free ports will do, unless the user
  // chose ports or a data directory.
  const anyPort = shape.anyPort || (!shape.isPortExplicit && shape.dataDir === null);
  const observer: ClusterObserver = { onWarning: note };
  const cluster = await LocalCluster.start({ ...shape, anyPort }, observer, stop.cancel);
  observer.onBrokerDied = (broker, end) => note(describeEnd(broker, end));
  return cluster;
}

/** Runs the command to completion, with `variables` in its environment, and returns its exit code. */
async function runWith(
  plan: ClusterPlan,
  guardian: Guardian,
  words: readonly string[],
  variables: Readonly<Record<string, string>>,
  stop: StopSignals,
): Promise<number> {
  // On Windows, npm and many other commands are .cmd files, which `cross-spawn` finds and quotes.
  const [{ spawn }, { Descendants }] = await Promise.all([import("cross-spawn"), import("./descendants.ts")]);
  const [file, ...args] = words;
  const bootstrapServers = clientAddressesOf(plan);
  const env = {
    ...withoutShellCluster(),
    ...variables,
    KAFKA_BROKERS: bootstrapServers,
    KAFKA_BOOTSTRAP_SERVERS: bootstrapServers,
    ...(plan.security ? { HOLDFAST_COMMAND_CONFIG: clientPropertiesPath(plan.security) } : {}),
  };
  const child = spawn(file, args, { stdio: "inherit", env });
  const { pid } = child;
  const ended = new Promise<number>((resolve, reject) => {
    child.once("error", (error) =>
      reject(new Failure(`${file} could not be started: ${error.message}.`, "", ExitCode.failure)),
    );
    child.once("exit", (code, signal) => resolve(code ?? exitCodeOf(signal ?? "")));
  });
  if (pid === undefined) return ended;
  guardian.addUserProgram(pid);
  let descendants: InstanceType<typeof Descendants> | null = null;
  void stop.first.then((signal) => {
    descendants = new Descendants(pid);
    // At a terminal, Ctrl-C already reaches the command, because the terminal sends SIGINT to all
    // foreground processes.
    if (signal !== "SIGINT" || !hasTerminal()) child.kill(signal);
  });
  stop.onSecondRequest = () => child.kill("SIGKILL");
  const code = await ended;
  guardian.forget(pid);
  // Some programs, such as npm, exit on a signal but leave child processes running.
  (descendants as InstanceType<typeof Descendants> | null)?.end();
  return code;
}

function hasTerminal(): boolean {
  return process.stdin.isTTY || process.stdout.isTTY || process.stderr.isTTY;
}

/**
 * Signal numbers. Shells report a process killed by a signal with the exit code 128 plus this
 * number.
 */
const SIGNAL_NUMBERS: Record<string, number> = { SIGHUP: 1, SIGINT: 2, SIGKILL: 9, SIGTERM: 15 };

function exitCodeOf(signal: StopSignal | string): number {
  return 128 + (SIGNAL_NUMBERS[signal] ?? 0);
}
