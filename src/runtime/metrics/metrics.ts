import { createRequire } from "node:module";
import type { Registry } from "prom-client";
import type { HoldfastNode } from "../../core/server/node.js";
import type { NodePorts } from "../process/ports.js";
import { performance } from "../time/real-time.js";
import { exposeNode } from "./broker-metrics.js";
import { exposeClients } from "./client-metrics.js";
import { exposeCluster } from "./cluster-metrics.js";
import { Exposition } from "./exposition.js";
import { exposeMemory } from "./memory-metrics.js";
import { forEachInSlices, runInSlices } from "./slices.js";
import { exposeTurns } from "./turn-metrics.js";

const require = createRequire(import.meta.url);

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
  async gather(): Promise<Uint8Array> {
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
    return Buffer.concat(chunks);
  }
}

async function loadRegistry(): Promise<Registry> {
  // Loading the whole library at once would be the longest turn of a scrape.
  const parts = ["/lib/registry", "/lib/counter", "/lib/metrics/processCpuTotal", "/lib/defaultMetrics", ""];
  await forEachInSlices(parts, (part) => require(`prom-client${part}`));
  const library = require("prom-client") as typeof import("prom-client");
  const register = new library.Registry();
  library.collectDefaultMetrics({ register });
  return register;
}

function* encodeSteps(steps: Iterable<void>, exposition: Exposition, chunks: Buffer[]): Iterable<void> {
  for (const _ of steps) {
    chunks.push(Buffer.from(exposition.take()));
    yield;
  }
}
