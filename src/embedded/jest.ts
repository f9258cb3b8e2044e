/**
 * Global setup and fixtures for Jest. This module does not import Jest.
 * @packageDocumentation
 */
import { Holdfast } from "./holdfast.ts";
import { encloseOtherHooks } from "./lifecycle/jest-hook-order.ts";
import type { Namespace } from "./namespace.ts";
import type { ClusterOptions } from "./options.ts";
import {
  HOOK_TIMEOUT_MS,
  type NamespaceOptions,
  openNamespace,
  sharedBootstrapServers,
  startSharedCluster,
} from "./test-setup.ts";

/**
 * Key of the global property through which the global setup passes its stop function to the global
 * teardown. Jest loads the two modules separately, but in the same process.
 */
const STOP_KEY = Symbol.for("holdfast.jest.stop");
type GlobalWithStop = typeof globalThis & { [STOP_KEY]?: () => Promise<void> };

/**
 * Returns a global setup function that uses `options`. Export it from a file: `module.exports =
 * globalSetup({ brokers: 1 })`.
 */
export function globalSetup(options: ClusterOptions = {}): () => Promise<void> {
  return async () => {
    (globalThis as GlobalWithStop)[STOP_KEY] = await startSharedCluster(options);
  };
}

/** Global teardown, which stops the shared cluster: `globalTeardown: "holdfast/jest/teardown"`. */
export async function globalTeardown(): Promise<void> {
  const stop = (globalThis as GlobalWithStop)[STOP_KEY];
  delete (globalThis as GlobalWithStop)[STOP_KEY];
  await stop?.();
}

/**
 * Global setup with three brokers: `globalSetup: "holdfast/jest"`. Test files find the cluster in
 * `KAFKA_BROKERS`.
 */
export default globalSetup();

/** The Jest functions that the fixtures use. Default: Jest's globals. */
export interface JestHooks {
  beforeAll(run: () => Promise<void>, timeoutMs?: number): void;
  afterAll(run: () => Promise<void>, timeoutMs?: number): void;
}

/**
 * Starts a cluster for the test file. Call this function outside any test. Inside a test, call the
 * returned function to get the cluster.
 */
export function useHoldfast(options: ClusterOptions = {}, hooks: JestHooks = globalHooks()): () => Holdfast {
  return useFixture(
    "useHoldfast",
    hooks,
    () => Holdfast.start(options),
    (cluster) => cluster.stop(),
  );
}

/**
 * Opens a namespace on the shared cluster for the test file, and deletes its topics and groups
 * afterwards. Call this function outside any test. Inside a test, call the returned function to get
 * the namespace. A string argument is shorthand for the `prefix` option.
 */
export function useNamespace(options?: string | NamespaceOptions, hooks: JestHooks = globalHooks()): () => Namespace {
  const open = () => openNamespace(sharedBootstrapServers(), options);
  const opened = useFixture("useNamespace", hooks, open, ({ close }) => close());
  return () => opened().namespace;
}

/** Opens a value before the other hooks of the file or `describe` block, and closes it after them. */
function useFixture<T>(
  name: string,
  hooks: JestHooks,
  open: () => Promise<T>,
  close: (value: T) => Promise<void>,
): () => T {
  let value: T | null = null;
  const setUp = async (): Promise<void> => {
    value = await open();
  };
  const tearDown = async (): Promise<void> => {
    if (value !== null) await close(value);
  };
  hooks.beforeAll(setUp, HOOK_TIMEOUT_MS);
  hooks.afterAll(tearDown, HOOK_TIMEOUT_MS);
  encloseOtherHooks(setUp, tearDown);
  return () => {
    if (value === null) throw new Error(`The function returned by ${name} can only be called within tests and hooks.`);
    return value;
  };
}

function globalHooks(): JestHooks {
  return globalThis as unknown as JestHooks;
}

export { sharedClientSettings } from "./shared-login.ts";
export { sharedBootstrapServers } from "./test-setup.ts";
