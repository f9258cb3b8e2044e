import { readdirSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, extname, join, sep } from "node:path";
import type { Registry } from "prom-client";
import type { HoldfastNode } from "../../core/server/node.ts";
import type { NodePorts } from "../process/ports.ts";
import { performance } from "../time/real-time.ts";
import { exposeNode } from "./broker-metrics.ts";
import { exposeClients } from "./client-metrics.ts";
import { exposeCluster } from "./cluster-metrics.ts";
import { Exposition } from "./exposition.ts";
import { exposeMemory } from "./memory-metrics.ts";
import { forEachInSlices, nextTurn, runInSlices } from "./slices.ts";
import { exposeTurns } from "./turn-metrics.ts";

const require = createRequire(import.meta.url);
const SAMPLES_PER_CHUNK = 1000;

/** One node's metrics in the Prometheus format. */
export class NodeMetrics {
  private readonly node: HoldfastNode;
  private readonly ports: NodePorts;
  /**
   * Registry of the nodejs_* and process_* metrics, which the library collects from the runtime.
   */
  private registry: Registry | null = null;
  private utilization: ReturnType<typeof performance.eventLoopUtilization>;

  constructor(node: HoldfastNode, ports: NodePorts) {
    this.node = node;
    this.ports = ports;
    this.utilization = performance.eventLoopUtilization();
  }

  /**
   * Collects all metrics one family at a time, so that a broker with many partitions can serve its
   * clients in between.
   */
  async gather(): Promise<readonly Uint8Array[]> {
    this.registry ??= await loadRegistry();
    const exposition = new Exposition();
    const chunks: Buffer[] = [];
    const expose = (steps: Iterable<void>) => runInSlices(encodeSteps(steps, exposition, chunks));
    const now = performance.eventLoopUtilization();
    const { utilization } = performance.eventLoopUtilization(now, this.utilization);
    this.utilization = now;
    exposeTurns(this.ports.loop.watch, exposition);
    exposeMemory(this.node, this.ports, exposition);
    await expose(exposeNode(this.node, 1 - utilization, exposition));
    await exposeCluster(this.node, this.ports, exposition, expose);
    const telemetry = this.node.brokerScope?.services.telemetry;
    if (telemetry !== undefined) await expose(exposeClients(telemetry, exposition));
    chunks.push(Buffer.from(exposition.take()), Buffer.from(await this.registry.metrics()));
    // The next scrape may begin as soon as this one has ended.
    await nextTurn();
    return chunks;
  }
}

async function loadRegistry(): Promise<Registry> {
  // Loading the whole library at once would be the longest turn of a scrape.
  const main = require.resolve("prom-client");
  const tracing = createRequire(main).resolve("@opentelemetry/api");
  await loadFiles(dirname(tracing), extname(tracing));
  await loadFiles(join(dirname(main), "lib"), ".js");
  const library = require("prom-client") as typeof import("prom-client");
  const register = new library.Registry();
  library.collectDefaultMetrics({ register });
  return register;
}

/** Loads the modules in a folder. The deepest come first, because they need few others. */
async function loadFiles(folder: string, extension: string): Promise<void> {
  const paths = readdirSync(folder, { recursive: true, encoding: "utf8" }).filter((path) => path.endsWith(extension));
  const depthOf = (path: string): number => path.split(sep).length;
  await forEachInSlices(
    paths.sort((a, b) => depthOf(b) - depthOf(a)),
    (path) => require(join(folder, path)),
  );
}

function* encodeSteps(steps: Iterable<void>, exposition: Exposition, chunks: Buffer[]): Iterable<void> {
  for (const _ of steps) {
    if (exposition.length >= SAMPLES_PER_CHUNK) chunks.push(Buffer.from(exposition.take()));
    yield;
  }
}
