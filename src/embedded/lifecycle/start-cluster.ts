import type { InProcessCluster } from "../../cluster/in-process/in-process-cluster.ts";
import type { LocalCluster } from "../../cluster/local-cluster.ts";
import { withHoldfastErrors } from "../error.ts";
import { type ClusterOptions, invalidValue, type ResolvedOptions, resolveOptions, withSnapshot } from "../options.ts";
import type { ResolvedSecureOptions } from "../secure-options.ts";
import type { ClusterSeed } from "../seed/cluster-seed.ts";

export type LocalOrInProcessCluster = LocalCluster | InProcessCluster;

/** Loads what the options refer to, and validates them. */
export async function loadOptions(given: ClusterOptions): Promise<ResolvedOptions> {
  const options = await withSnapshot(given);
  if (options?.compose !== undefined) {
    const { resolveWithCompose } = await import("../compose/compose-options.ts");
    return withHoldfastErrors(async () => resolveWithCompose(options));
  }
  if (options?.kafkaConfig === undefined && options?.container === undefined) return resolveOptions(options);
  const { resolveWithKafkaConfig } = await import("../switching/kafka-options.ts");
  return withHoldfastErrors(async () => resolveWithKafkaConfig(options));
}

export async function loadSeed(path: unknown, options: ResolvedOptions): Promise<ClusterSeed> {
  if (typeof path !== "string" || path === "") throw invalidValue("The option `seedFile`", path, "the path of a file");
  const { ClusterSeed } = await import("../seed/cluster-seed.ts");
  return withHoldfastErrors(() => ClusterSeed.load("Seed file", path, options));
}

/** Adds the users and ACLs of the option `secure` to a seed, so that a restart brings back none that was revoked. */
export async function withAccess(seed: ClusterSeed | null, secure: ResolvedSecureOptions): Promise<ClusterSeed> {
  const { ClusterSeed } = await import("../seed/cluster-seed.ts");
  return (seed ?? ClusterSeed.of("The option `secure`", [], new Map())).with(secure);
}

export async function startCluster(
  options: ResolvedOptions,
  secure: boolean | "oauth",
): Promise<LocalOrInProcessCluster> {
  const { brokers, brokerIds, advertisedHost, dataDir, from, ports, properties, readyTimeoutMs } = options;
  const replaced = options.replaced?.brokers;
  const common = { brokerIds, advertisedHost, replaced, dataDir, from, properties, readyTimeoutMs, secure };
  if (options.mode === "in-process") {
    const { InProcessCluster } = await import("../../cluster/in-process/in-process-cluster.ts");
    return InProcessCluster.start({ ...common, brokers, ports });
  }
  const { DEFAULT_OPTIONS, LocalCluster } = await import("../../cluster/local-cluster.ts");
  return LocalCluster.start({
    ...DEFAULT_OPTIONS,
    ...common,
    brokers: brokers ?? DEFAULT_OPTIONS.brokers,
    isBrokerCountExplicit: brokers !== null,
    engine: options.engine,
    anyPort: true,
    brokerPorts: ports,
    consolePort: null,
  });
}
