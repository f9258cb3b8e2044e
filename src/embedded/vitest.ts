/**
 * Global setup and fixtures for Vitest. This module does not import Vitest.
 * @packageDocumentation
 */
import { Holdfast } from "./holdfast.ts";
import type { Namespace } from "./namespace.ts";
import type { ClusterOptions } from "./options.ts";
import { type NamespaceOptions, openNamespace, sharedBootstrapServers, startSharedCluster } from "./test-setup.ts";

/**
 * Returns a global setup function that uses `options`. Use it as the default export of a file:
 * `export default globalSetup({ brokers: 1 })`.
 */
export function globalSetup(options: ClusterOptions = {}): () => Promise<() => Promise<void>> {
  return () => startSharedCluster(options);
}

/**
 * Global setup with three brokers: `globalSetup: ["holdfast/vitest"]`. Test files find the cluster
 * in `KAFKA_BROKERS`.
 */
export default globalSetup();

type Use<T> = (value: T) => Promise<void>;
/** A fixture for Vitest's `test.extend`. */
export type Fixture<T> = (context: object, use: Use<T>) => Promise<void>;

/**
 * Returns a fixture that provides a cluster for each test, or for each file with `{ scope: "file"
 * }`.
 */
export function holdfast(options: ClusterOptions = {}): Fixture<Holdfast> {
  // The empty pattern tells Vitest that this fixture uses no other fixtures.
  // biome-ignore lint/correctness/noEmptyPattern: vitest demands an object pattern as the first parameter
  return async ({}, use) => {
    const cluster = await Holdfast.start(options);
    try {
      await use(cluster);
    } finally {
      await cluster.stop();
    }
  };
}

/**
 * Returns a fixture that gives each test a namespace on the shared cluster, and deletes the
 * namespace's topics and groups afterwards. A string argument is shorthand for the `prefix` option.
 */
export function namespace(options?: string | NamespaceOptions): Fixture<Namespace> {
  // biome-ignore lint/correctness/noEmptyPattern: vitest demands an object pattern as the first parameter
  return async ({}, use) => {
    const opened = await openNamespace(sharedBootstrapServers(), options);
    try {
      await use(opened.namespace);
      await opened.namespace.reset();
    } finally {
      await opened.close();
    }
  };
}

export { sharedClientSettings } from "./shared-login.ts";
export { sharedBootstrapServers } from "./test-setup.ts";
