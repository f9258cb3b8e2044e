import { Admin } from "../admin/admin.js";
import type { ClientRuntime } from "../admin/client-runtime.js";
import { isInSync, waitOnEveryBroker } from "../admin/every-broker.js";
import { HoldfastError, withHoldfastErrors } from "./error.js";
import { Holdfast } from "./holdfast.js";
import { Namespace } from "./namespace.js";
import { type ClusterOptions, checkOptionNames, invalidValue, isPlainObject } from "./options.js";
import { type ClientFile, CONFIG_VARIABLE, writeClientFile } from "./shared-login.js";

/**
 * Environment variable that contains the addresses of the shared cluster, for test files in other
 * processes.
 */
export const BROKERS_VARIABLE = "KAFKA_BROKERS";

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
 * Starts the cluster that all test files share, and sets `BROKERS_VARIABLE` and `CONFIG_VARIABLE`.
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
  const brokersBefore = setVariable(BROKERS_VARIABLE, cluster.bootstrapServers);
  // An inherited config file belongs to another cluster, so override the variable even if this
  // cluster is not secured.
  const configBefore = setVariable(CONFIG_VARIABLE, file?.path);
  return async () => {
    setVariable(BROKERS_VARIABLE, brokersBefore);
    setVariable(CONFIG_VARIABLE, configBefore);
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
 * Opens a namespace on a cluster that runs in another process. `close` closes the connections to
 * that cluster.
 */
export async function openNamespace(
  bootstrapServers: string,
  options?: string | NamespaceOptions,
): Promise<{ namespace: Namespace; close(): Promise<void> }> {
  const { prefix, commandConfig }: NamespaceOptions = isPlainObject(options)
    ? checkOptionNames(options as NamespaceOptions, "prefix", "commandConfig")
    : { prefix: options as string | undefined };
  const runtime = await withHoldfastErrors(() => runtimeFor(commandConfig));
  const admin = await withHoldfastErrors(() => Admin.connect(bootstrapServers, undefined, undefined, runtime));
  const { brokers } = await withHoldfastErrors(() => admin.metadata([]));
  const host = {
    size: brokers.length,
    admin: async () => admin,
    waitUntilInSync: (topic: string) => withHoldfastErrors(() => waitUntilInSync(admin, topic)),
  };
  const namespace = new Namespace(host, prefix);
  return { namespace, close: async () => admin.close() };
}

/**
 * Returns a client runtime configured from a client properties file, or undefined if no file is
 * given.
 */
async function runtimeFor(commandConfig: unknown): Promise<ClientRuntime | undefined> {
  if (commandConfig !== undefined && (typeof commandConfig !== "string" || commandConfig === "")) {
    throw invalidValue("The option `commandConfig`", commandConfig, "the path of a client properties file");
  }
  const path = commandConfig ?? process.env[CONFIG_VARIABLE];
  if (!path) return undefined;
  const { runtimeFromFile } = await import("../admin/client-security.js");
  return runtimeFromFile(path);
}

const IN_SYNC_TIMEOUT_MS = 15_000;

async function waitUntilInSync(admin: Admin, topic: string): Promise<void> {
  const left = await waitOnEveryBroker(admin, [topic], isInSync, IN_SYNC_TIMEOUT_MS);
  if (left.length > 0) throw new HoldfastError("NOT_READY", `Timed out waiting for topic ${topic} to be in sync.`);
}
