/**
 * Global setup and fixtures for Jest. This module does not import Jest.
 * @packageDocumentation
 */
import { Holdfast } from "./holdfast.ts";
import type { Namespace } from "./namespace.ts";
import type { ClusterOptions } from "./options.ts";
import { type NamespaceOptions, openNamespace, sharedBootstrapServers, startSharedCluster } from "./test-setup.ts";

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

const HOOK_TIMEOUT_MS = 60_000;

/**
 * Starts a cluster for the test file. Call this function outside any test. Inside a test, call the
 * returned function to get the cluster.
 */
export function useHoldfast(options: ClusterOptions = {}, hooks: JestHooks = globalHooks()): () => Holdfast {
  let cluster: Holdfast | null = null;
  hooks.beforeAll(async () => {
    cluster = await Holdfast.start(options);
  }, HOOK_TIMEOUT_MS);
  hooks.afterAll(async () => {
    await cluster?.stop();
  }, HOOK_TIMEOUT_MS);
  return () => requireOpened(cluster, "useHoldfast");
}

/**
 * Opens a namespace on the shared cluster for the test file, and deletes its topics and groups
 * afterwards. Call this function outside any test. Inside a test, call the returned function to get
 * the namespace. A string argument is shorthand for the `prefix` option.
 */
export function useNamespace(options?: string | NamespaceOptions, hooks: JestHooks = globalHooks()): () => Namespace {
  let opened: { namespace: Namespace; close(): Promise<void> } | null = null;
  hooks.beforeAll(async () => {
    opened = await openNamespace(sharedBootstrapServers(), options);
  }, HOOK_TIMEOUT_MS);
  hooks.afterAll(async () => {
    await opened?.namespace.reset();
    await opened?.close();
  }, HOOK_TIMEOUT_MS);
  return () => requireOpened(opened?.namespace ?? null, "useNamespace");
}

function requireOpened<T>(value: T | null, name: string): T {
  if (value === null) throw new Error(`The function returned by ${name} can only be called within tests and hooks.`);
  return value;
}

function globalHooks(): JestHooks {
  return globalThis as unknown as JestHooks;
}

export { sharedClientSettings } from "./shared-login.ts";
export { sharedBootstrapServers } from "./test-setup.ts";
