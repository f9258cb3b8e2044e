/**
 * Global setup and fixtures for Vitest. This module does not import Vitest.
 * @packageDocumentation
 */
import { Holdfast } from "./holdfast.ts";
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
  return fixture(async () => {
    const cluster = await Holdfast.start(options);
    return [cluster, () => cluster.stop()];
  });
}

/**
 * Returns a fixture that gives each test a namespace on the shared cluster, and deletes the
 * namespace's topics and groups afterwards. A string argument is shorthand for the `prefix` option.
 */
export function namespace(options?: string | NamespaceOptions): Fixture<Namespace> {
  return fixture(async () => {
    const opened = await openNamespace(sharedBootstrapServers(), options);
    return [opened.namespace, opened.close];
  });
}

/** The part of a test's context that the fixtures use. A fixture of a file or worker gets none of it. */
interface TestContext {
  readonly task?: { readonly onFinished?: unknown[] };
  readonly onTestFinished?: (hook: () => Promise<void>, timeoutMs: number) => void;
}

/**
 * Returns a fixture that closes its value after all other hooks of the test. Vitest runs `onTestFinished` hooks after
 * the teardown of fixtures, except those that `aroundEach` uses, so the later of the two closes the value.
 */
function fixture<T>(open: () => Promise<[value: T, close: () => Promise<void>]>): Fixture<T> {
  // Vitest reads this pattern to find out which other fixtures this one uses.
  return async ({ task, onTestFinished }: TestContext, use) => {
    const [value, close] = await open();
    let users = onTestFinished === undefined ? 1 : 2;
    const release = async (): Promise<void> => {
      if (--users === 0) await close();
    };
    onTestFinished?.(release, HOOK_TIMEOUT_MS);
    // These hooks run in reverse order, and a `beforeEach` hook may have added some already.
    task?.onFinished?.unshift(task.onFinished.pop());
    try {
      await use(value);
    } finally {
      await release();
    }
  };
}

export { sharedClientSettings } from "./shared-login.ts";
export { sharedBootstrapServers } from "./test-setup.ts";
