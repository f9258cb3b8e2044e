import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { formatProperties } from "../core/config/properties.ts";
import { makeDirectoriesDurably, replaceFileDurably } from "../runtime/disk/durable-files.ts";
import { makeDirectories } from "../runtime/disk/make-directories.ts";
import { ExitCode, Failure } from "../runtime/failure.ts";
import {
  createTemporaryDirectory,
  type ExistingCluster,
  openPersistentDirectory,
  release,
  removeTemporary,
  saveClusterState,
} from "./data-directory.ts";
import type { Engine } from "./engine.ts";
import { newUuid } from "./engines/meta-properties.ts";
import type { Guardian } from "./guardian.ts";
import { type ClusterObserver, DEFAULT_OPTIONS, type LocalClusterOptions } from "./local-cluster-options.ts";
import { type BrokerPlan, brokerProperties, type ClusterPlan } from "./plan.ts";
import {
  type ChosenPorts,
  type ClusterPorts,
  chooseConsolePort,
  choosePorts,
  findTakenOnSecondHost,
  ipv6Loopback,
  portsForBrokers,
  releasePorts,
  requirePorts,
} from "./port-plan.ts";
import { withReplacedBrokers } from "./replacement.ts";
import { openSecurity, requireAuthorizedBrokers, wasSecured } from "./security/cluster-security.ts";
import { inheritsSecurity } from "./security/copied-security.ts";

const HOST = "127.0.0.1";
const IPV6_LOOPBACK = "::1";

/**
 * Decides the cluster's layout: opens the data directory and chooses ports. Cleans up on failure.
 */
export async function makePlan(
  options: LocalClusterOptions,
  engine: Engine,
  guardian: Guardian,
  observer: ClusterObserver,
): Promise<ClusterPlan> {
  const ephemeral = options.dataDir === null;
  const opened =
    options.dataDir === null
      ? {
          directory: await createTemporaryDirectory((path) => guardian.removeDirectory(path)),
          saved: null,
          warning: null,
        }
      : await openPersistentDirectory(options.dataDir);
  if (opened.warning !== null) observer.onWarning?.(opened.warning);
  let chosen: ClusterPorts | null = null;
  try {
    return await plan(opened.directory, opened.saved);
  } catch (error) {
    if (chosen !== null) releasePorts(chosen);
    if (ephemeral) await removeTemporary(opened.directory);
    else await release(opened.directory);
    throw error;
  }

  async function plan(directory: string, saved: ExistingCluster | null): Promise<ClusterPlan> {
    if (saved !== null) checkExisting(directory, saved);
    else if (!options.secure && !options.from) requireAuthorizedBrokers(options.properties);
    const secondHost = ipv6Loopback();
    const { ports, conflictingPort, consoleMovedFrom } =
      saved === null || saved.ports === null || options.ignoresSavedPorts
        ? await reserveNewPorts(saved?.brokerCount ?? options.brokers, secondHost)
        : await reserveSavedPorts(directory, saved.ports);
    chosen = ports;
    const taken = await findTakenOnSecondHost({ secondHost }, ports.brokers);
    if (taken !== null) {
      const sentence = `Another program is using port ${taken} on ${secondHost}, which \`localhost\` may resolve to.`;
      observer.onWarning?.(`${sentence} Clients should use ${HOST}.`);
    }
    const clusterId = saved?.clusterId ?? options.from?.clusterId ?? newUuid();
    const hosts = ["localhost", HOST, IPV6_LOOPBACK, ...options.advertise.map(({ host }) => host)];
    const isSecure = Boolean(options.secure) || wasSecured(directory) || inheritsSecurity(options);
    const securityOptions = { isDurable: !ephemeral, onWarning: (text: string) => observer.onWarning?.(text) };
    const layout: ClusterPlan = {
      clusterId,
      directory,
      ephemeral,
      host: HOST,
      advertisedHost: options.advertisedHost,
      secondHost: taken === null ? secondHost : null,
      brokers: ports.brokers.map((_, index) =>
        brokerPlan(directory, engine, ports, options.brokerIds?.[index] ?? index + 1, index),
      ),
      consolePort: options.consolePort === null ? null : ports.console,
      ports,
      properties: options.properties,
      advertise: options.advertise,
      security: isSecure ? await openSecurity(directory, hosts, securityOptions) : null,
    };
    const clusterPlan = options.replaced ? await withReplacedBrokers(layout, options.replaced) : layout;
    chosen = clusterPlan.ports;
    if (conflictingPort !== null) observer.onPortsShifted?.(conflictingPort, clusterPlan);
    if (consoleMovedFrom !== null) {
      observer.onWarning?.(`Port ${consoleMovedFrom} is taken, so the console is using ${ports.console} instead.`);
    }
    if (!ephemeral) {
      // Save the console's preferred port, so that a later start uses that port if it is free.
      const savedPorts = { ...ports, console: consoleMovedFrom ?? ports.console };
      await saveClusterState(directory, { format: 1, engine: engine.name, clusterId, ports: savedPorts });
    }
    if (options.secure !== "oauth" && clusterPlan.security?.oauth === undefined) return clusterPlan;
    return (await import("./security/open-issuer.ts")).withIssuer(clusterPlan, securityOptions);
  }

  async function reserveNewPorts(brokers: number, secondHost: string | null): Promise<ChosenPorts> {
    if (options.brokerPorts !== undefined && options.brokerPorts !== null) {
      const ports = await portsForBrokers(options.brokerPorts, HOST);
      return { ports, conflictingPort: null, consoleMovedFrom: null };
    }
    return choosePortsFor(options, brokers, secondHost);
  }

  function checkExisting(directory: string, saved: ExistingCluster): void {
    if (saved.engine !== engine.name) {
      throw new Failure(
        `The data directory ${directory} belongs to a cluster with --engine ${saved.engine}, not ${engine.name}.`,
        `Use --engine ${saved.engine}, or choose another directory.`,
      );
    }
    const count = saved.brokerCount;
    const isCountExplicit = options.isBrokerCountExplicit === true || options.brokers !== DEFAULT_OPTIONS.brokers;
    if (isCountExplicit && options.brokers !== count) {
      throw new Failure(
        `The number of brokers in the data directory ${directory} is ${count}, not ${options.brokers}.`,
        "Omit --brokers, or choose another directory.",
      );
    }
  }

  async function reserveSavedPorts(directory: string, saved: ClusterPorts): Promise<ChosenPorts> {
    const requestedPorts = options.brokerPorts ?? null;
    if (requestedPorts !== null && requestedPorts.join() !== saved.brokers.join()) {
      throw new Failure(
        `The data directory ${directory} belongs to a cluster on ports ${saved.brokers.join(", ")}, not ${requestedPorts.join(", ")}.`,
        "Omit the ports, or choose another directory.",
        ExitCode.usage,
      );
    }
    const listeners = saved.advertised[0]?.length ?? 0;
    if (options.advertise.length !== listeners) {
      throw new Failure(
        `The data directory ${directory} belongs to a cluster with ${listeners} additional advertised names, not ${options.advertise.length}.`,
        "Use the same number of --listen, --advertise and --docker options as when the cluster was first started.",
        ExitCode.usage,
      );
    }
    if (options.isPortExplicit === true && options.port !== saved.brokers[0]) {
      observer.onWarning?.(
        `--port ${options.port} has no effect: the data directory ${directory} keeps its cluster's ports, ${saved.brokers.join(", ")}.`,
      );
    }
    return withConsolePort(saved);
  }

  /**
   * Returns the ports saved in the data directory. The console keeps its previous port, unless the
   * user set a different one or the last run had no console.
   */
  async function withConsolePort(remembered: ClusterPorts): Promise<ChosenPorts> {
    const { consolePort, isConsolePortExplicit = false, anyPort, strictPorts: strict } = options;
    const brokerPorts = { ...remembered, console: null };
    const preferred = isConsolePortExplicit ? consolePort : (remembered.console ?? consolePort);
    await requirePorts(HOST, brokerPorts, isConsolePortExplicit ? consolePort : null);
    const none = { ports: remembered, conflictingPort: null, consoleMovedFrom: null };
    if (consolePort === null) return none;
    try {
      if (anyPort && !isConsolePortExplicit && remembered.console === null) {
        const preferences = { brokers: 0, host: HOST, port: 0, consolePort, advertised: 0, any: true, strict };
        return { ...none, ports: { ...remembered, console: (await choosePorts(preferences)).ports.console } };
      }
      const preferences = { host: HOST, strict, isConsolePortExplicit: isConsolePortExplicit };
      const { port, movedFrom } = await chooseConsolePort(preferences, preferred, brokerPorts);
      return { ...none, ports: { ...remembered, console: port }, consoleMovedFrom: movedFrom };
    } catch (error) {
      releasePorts(brokerPorts);
      throw error;
    }
  }
}

function brokerPlan(directory: string, engine: Engine, ports: ClusterPorts, id: number, index: number): BrokerPlan {
  return {
    id,
    port: ports.brokers[index],
    controllerPort: ports.controllers[index],
    httpPort: engine.hasHttp ? ports.http[index] : null,
    advertisedPorts: ports.advertised[index],
    dataDir: join(directory, `broker-${id}`),
    configFile: join(directory, "config", `broker-${id}.properties`),
    logFile: join(directory, "logs", `broker-${id}.log`),
  };
}

/** Writes the properties of each broker. */
export async function writeConfiguration(plan: ClusterPlan, engine: Engine): Promise<void> {
  const directory = join(plan.directory, "config");
  makeDirectories(join(plan.directory, "logs"));
  await (plan.ephemeral ? makeDirectories(directory) : makeDirectoriesDurably(directory));
  await Promise.all(
    plan.brokers.map((broker) => {
      const properties = {
        ...brokerProperties(plan, broker),
        ...engine.properties(plan, broker),
        ...plan.properties,
        ...broker.properties,
      };
      const text = formatProperties(properties);
      // The properties may contain passwords.
      const mode = 0o600;
      return plan.ephemeral
        ? writeFile(broker.configFile, text, { mode })
        : replaceFileDurably(broker.configFile, text, mode);
    }),
  );
}

/** Releases the cluster's ports and its directory. A temporary directory is deleted. */
export async function releaseResources(plan: ClusterPlan): Promise<void> {
  await plan.issuer?.close();
  releasePorts(plan.ports);
  if (plan.ephemeral) await removeTemporary(plan.directory);
  else await release(plan.directory);
}

/** Reserves the ports that `options` prefer for a new cluster, or others if these are taken. */
export function choosePortsFor(
  options: LocalClusterOptions,
  brokers: number,
  secondHost: string | null,
): Promise<ChosenPorts> {
  return choosePorts({
    brokers,
    host: HOST,
    secondHost,
    port: options.port,
    consolePort: options.consolePort,
    isConsolePortExplicit: options.isConsolePortExplicit === true,
    advertised: options.advertise.length,
    any: options.anyPort,
    strict: options.strictPorts,
  });
}
