import { consoleRegistry } from "../../admin/registry/own-registry.js";
import type { InProcessCluster } from "../../cluster/in-process/in-process-cluster.js";
import type { LocalCluster } from "../../cluster/local-cluster.js";
import type { RegistryPort } from "../../cluster/registry/registry-port.js";
import type { RunningCluster } from "../../cluster/running-cluster.js";
import { withHoldfastErrors } from "../error.js";
import { type ClusterOptions, invalidValue, type ResolvedOptions, resolveOptions, withSnapshot } from "../options.js";
import type { ClusterSeed } from "../seed/cluster-seed.js";

export type LocalOrInProcessCluster = LocalCluster | InProcessCluster;

/** A running console. */
export interface ConsoleHandle {
  readonly url: string;
  close(): Promise<void>;
}

/** Loads what the options refer to, and validates them. */
export async function loadOptions(given: ClusterOptions): Promise<ResolvedOptions> {
  const options = await withSnapshot(given);
  if (options?.compose !== undefined) {
    const { resolveWithCompose } = await import("../compose/compose-options.js");
    return withHoldfastErrors(async () => resolveWithCompose(options));
  }
  if (options?.kafkaConfig === undefined && options?.container === undefined) return resolveOptions(options);
  const { resolveWithKafkaConfig } = await import("../switching/kafka-options.js");
  return withHoldfastErrors(async () => resolveWithKafkaConfig(options));
}

export async function loadSeed(path: unknown, options: ResolvedOptions): Promise<ClusterSeed> {
  if (typeof path !== "string" || path === "") throw invalidValue("The option `seedFile`", path, "the path of a file");
  const { ClusterSeed } = await import("../seed/cluster-seed.js");
  return withHoldfastErrors(() => ClusterSeed.load("Seed file", path, options));
}

export async function startCluster(
  options: ResolvedOptions,
  secure: boolean | "oauth",
): Promise<LocalOrInProcessCluster> {
  const { brokers, brokerIds, advertisedHost, dataDir, from, ports, properties, readyTimeoutMs } = options;
  if (options.mode === "in-process") {
    const { InProcessCluster } = await import("../../cluster/in-process/in-process-cluster.js");
    return InProcessCluster.start({
      brokers,
      brokerIds,
      advertisedHost,
      replaced: options.replaced?.brokers,
      dataDir,
      from,
      ports,
      properties,
      readyTimeoutMs,
      secure,
    });
  }
  const { DEFAULT_OPTIONS, LocalCluster } = await import("../../cluster/local-cluster.js");
  return LocalCluster.start({
    ...DEFAULT_OPTIONS,
    brokers: brokers ?? DEFAULT_OPTIONS.brokers,
    isBrokerCountExplicit: brokers !== null,
    engine: options.engine,
    dataDir,
    anyPort: true,
    brokerIds,
    advertisedHost,
    replaced: options.replaced?.brokers,
    brokerPorts: ports,
    consolePort: null,
    properties,
    readyTimeoutMs,
    secure,
    from,
  });
}

export async function startConsole(
  cluster: RunningCluster,
  port: number,
  registry: RegistryPort | null,
): Promise<ConsoleHandle> {
  const { serveConsole } = await import("../../console/server/serve.js");
  return serveConsole(cluster, cluster.plan.host, port, {
    schemaRegistry: consoleRegistry([registry?.url ?? ""], cluster.runtime),
  });
}
