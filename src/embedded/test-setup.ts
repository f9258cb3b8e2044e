import { CLUSTER_VARIABLES } from "../admin/client/shell-cluster.ts";
import { REGISTRY_VARIABLE } from "../admin/registry/own-registry.ts";
import { HoldfastError } from "./error.ts";
import { Holdfast } from "./holdfast.ts";
import type { Namespace } from "./namespace.ts";
import { type ClusterOptions, checkOptionNames, isPlainObject } from "./options.ts";
import { BROKERS_VARIABLE, type ClientFile, CONFIG_VARIABLE, writeClientFile } from "./shared-login.ts";

/** Time limit of the fixtures' hooks, in ms. */
export const HOOK_TIMEOUT_MS = 60_000;

/** Options of a namespace on the shared cluster. */
export interface NamespaceOptions {
  /** First part of the namespace's prefix. Default: "test". */
  readonly prefix?: string;
  /**
   * Path of a Kafka client properties file with TLS and login settings. Default: the environment
   * variable `HOLDFAST_COMMAND_CONFIG`, which is set by the global setup and by `holdfast exec
   * --secure`.
   */
  readonly commandConfig?: string;
}

/**
 * Starts the cluster that all test files share, and sets the environment variables that lead to it.
 * Returns a function that stops the cluster.
 */
export async function startSharedCluster(options: ClusterOptions): Promise<() => Promise<void>> {
  const cluster = await Holdfast.start(options);
  let file: ClientFile | undefined;
  try {
    if (cluster.clientSettings !== undefined) file = await writeClientFile(cluster.clientSettings);
  } catch (error) {
    await cluster.stop();
    throw error;
  }
  const own: NodeJS.ProcessEnv = {
    [BROKERS_VARIABLE]: cluster.bootstrapServers,
    [CONFIG_VARIABLE]: file?.path,
    [REGISTRY_VARIABLE]: cluster.registryUrl,
  };
  // Inherited values belong to another cluster, so they go even if this cluster has none of its own.
  const before = [BROKERS_VARIABLE, ...CLUSTER_VARIABLES].map((name) => [name, setVariable(name, own[name])] as const);
  return async () => {
    for (const [name, value] of before) setVariable(name, value);
    await Promise.all([cluster.stop(), file?.remove()]);
  };
}

/** Sets an environment variable, or deletes it if `value` is undefined. Returns its old value. */
function setVariable(name: string, value: string | undefined): string | undefined {
  const before = process.env[name];
  if (value === undefined) delete process.env[name];
  else process.env[name] = value;
  return before;
}

/**
 * Returns the addresses of the shared cluster. Throws a `HoldfastError` if no global setup has
 * started one.
 */
export function sharedBootstrapServers(): string {
  const servers = process.env[BROKERS_VARIABLE];
  if (servers) return servers;
  throw new HoldfastError(
    "FAILED",
    `${BROKERS_VARIABLE} is not set. Is Holdfast's global setup configured in the test runner?`,
  );
}

/**
 * Opens a namespace on a cluster that runs in another process. `close` resets the namespace, and
 * closes the connections to that cluster.
 */
export async function openNamespace(
  bootstrapServers: string,
  options?: string | NamespaceOptions,
): Promise<{ namespace: Namespace; close(): Promise<void> }> {
  const { prefix, commandConfig }: NamespaceOptions = isPlainObject(options)
    ? checkOptionNames(options as NamespaceOptions, "prefix", "commandConfig")
    : { prefix: options as string | undefined };
  const cluster = await Holdfast.connect({ bootstrapServers, commandConfig });
  try {
    const namespace = await cluster.namespace(prefix);
    return { namespace, close: () => namespace.reset().finally(() => cluster.close()) };
  } catch (error) {
    await cluster.close();
    throw error;
  }
}
