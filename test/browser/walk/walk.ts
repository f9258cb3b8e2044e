import { Admin } from "../../../src/admin/admin.ts";
import { pause } from "../../../src/admin/readiness.ts";
import { consoleRegistry } from "../../../src/admin/registry/own-registry.ts";
import { awakeRuntime } from "../../../src/cluster/awake-runtime.ts";
import { clusterDefaults } from "../../../src/cluster/cluster-defaults.ts";
import { InProcessCluster } from "../../../src/cluster/in-process/in-process-cluster.ts";
import { openRegistryPort } from "../../../src/cluster/registry/registry-port.ts";
import { serveConsole } from "../../../src/console/server/serve.ts";
import { HANG_MS, pageErrors } from "../pages.ts";
import type { Tab } from "./tab.ts";
import type { Walker } from "./walker.ts";

// The parts that the console's walk and the course's walk share.

/** A complaint stands once it has outlasted both limits. A walk that passes never waits for them. */
const MIN_LOOKS = 20;
const MIN_WAIT_MS = 15_000;

export interface Site {
  readonly cluster: InProcessCluster;
  readonly origin: string;
  readonly registryUrl: string;
}

/** Starts three brokers in this process, with a console and a schema registry. `stack` stops them. */
export async function openSite(stack: AsyncDisposableStack, properties: Record<string, string> = {}): Promise<Site> {
  const cluster = await InProcessCluster.start({
    ...{ brokers: 3, dataDir: null, ports: null, from: null, readyTimeoutMs: HANG_MS },
    properties: { ...clusterDefaults(3), "offsets.topic.num.partitions": "3", ...properties },
  });
  stack.defer(() => cluster.stopNow());
  const registry = await openRegistryPort(cluster);
  if (registry === null) throw new Error("The cluster has no schema registry.");
  stack.defer(() => registry.close());
  const server = await serveConsole(cluster, "127.0.0.1", 0, {
    schemaRegistry: consoleRegistry([registry.url], undefined),
  });
  stack.defer(() => server.close());
  return { cluster, origin: new URL(server.url).origin, registryUrl: registry.url };
}

/** Connects a client to the running brokers, which waits for them on a busy machine. */
export function connectAdmin({ brokers, plan: { host } }: InProcessCluster): Promise<Admin> {
  const servers = brokers.filter(({ state }) => state === "running").map(({ plan }) => `${host}:${plan.port}`);
  return Admin.connect(servers.join(), "walk", HANG_MS, { ...awakeRuntime(), onWait() {} });
}

/**
 * Throws the complaints of `judge`, unless they end when the page has caught up with the cluster. Throws the page's
 * errors at once.
 */
export async function requireNoComplaints(walker: Walker, judge: () => Promise<readonly string[]>): Promise<void> {
  const start = Date.now();
  for (let looks = 0; ; looks++) {
    if (pageErrors.length > 0) throw new Error(pageErrors.splice(0).join("\n"));
    const complaints = await judge();
    if (complaints.length === 0) return;
    if (looks >= MIN_LOOKS && Date.now() - start > MIN_WAIT_MS) throw new Error(complaints.join("\n"));
    await pause(Math.min(looks * 100, 1000));
    await walker.look(true);
  }
}

/** Runs `work`. If it fails, adds the walker's steps, a screenshot and the command that repeats the walk. */
export async function explainFailure(name: string, tab: Tab, walker: Walker, work: () => Promise<void>): Promise<void> {
  try {
    await work();
  } catch (cause) {
    const screenshot = await tab.shoot(`walk-${name.replace(":", "-")}`).catch(String);
    const lines = [
      (cause as Error).message,
      ...walker.steps.map((step, index) => `${String(index + 1).padStart(4)}. ${step}`),
      `Page: ${tab.page.url()}`,
      `Screenshot: ${screenshot}`,
      `Repeat with: HOLDFAST_WALKS=${name} npm test -- test/browser/walk/seeds`,
    ];
    throw Object.assign(cause as Error, { message: lines.join("\n") });
  }
}
