import { waitForTopics } from "../../admin/readiness.ts";
import { InProcessCluster } from "../../cluster/in-process/in-process-cluster.ts";
import type { LocalClusterOptions } from "../../cluster/local-cluster.ts";
import { choosePortsFor } from "../../cluster/make-plan.ts";
import type { ClusterPorts } from "../../cluster/port-plan.ts";
import { inheritsSecurity } from "../../cluster/security/copied-security.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { wallMs } from "../../runtime/time/real-time.ts";
import { note } from "../output/output.ts";
import type { StopSignals } from "./stop-signals.ts";

const TIERED_STORAGE = "remote.log.storage.system.enable";
/** Default timeout for starting in-process brokers, in ms. */
const READY_TIMEOUT_MS = 30_000;

/**
 * Starts the cluster of `--in-process`, with its topics. "preferred" ports include the console's,
 * and are shifted if they are taken.
 */
export async function startInProcess(
  shape: LocalClusterOptions,
  portChoice: "any" | "exact" | "preferred",
  stop: StopSignals,
): Promise<InProcessCluster> {
  const { brokers, properties, from = null, topics, readyTimeoutMs } = shape;
  const conflicting = [
    shape.dataDir !== null && "--data-dir",
    shape.engine !== "holdfast" && `--engine ${shape.engine}`,
    shape.secure && "--secure",
    inheritsSecurity(shape) && "the snapshot of a secured cluster",
    properties[TIERED_STORAGE]?.trim().toLowerCase() === "true" && `--set ${TIERED_STORAGE}=true`,
    shape.respawn && "--restart",
    shape.advertise.length > 0 && "--listen, --advertise or --docker",
  ].find((each) => typeof each === "string");
  if (conflicting !== undefined)
    throw new Failure(`--in-process and ${conflicting} cannot be combined.`, "Omit one of them.", ExitCode.usage);
  const timeoutMs = readyTimeoutMs > 0 ? readyTimeoutMs : READY_TIMEOUT_MS;
  const deadline = wallMs() + timeoutMs;
  const ports = portChoice === "exact" ? Array.from({ length: brokers }, (_, index) => shape.port + index) : null;
  const cluster = await InProcessCluster.start({
    ...{
      brokers: from === null || shape.isBrokerCountExplicit ? brokers : null,
      dataDir: null,
      ports: shape.brokerPorts ?? ports,
      advertisedHost: shape.advertisedHost,
      brokerIds: shape.brokerIds,
      replaced: shape.replaced,
      properties,
      from,
    },
    readyTimeoutMs: timeoutMs,
    ...(portChoice === "preferred" ? { reservedPorts: await reservePreferredPorts(shape) } : {}),
  });
  try {
    for (const broker of cluster.brokers)
      broker.stateListeners.add(({ state, plan, lastEnd }) => {
        if (state === "died") note(`Broker ${plan.id} exited: ${lastEnd}`);
      });
    const addresses = cluster.plan.brokers.map(({ port }) => ({ host: cluster.plan.host, port }));
    const watch = { deadline, runtime: cluster.runtime, check: async () => stop.cancel.throwIfAborted() };
    const unready = topics.length === 0 ? null : await waitForTopics(addresses, topics, watch, note);
    if (unready !== null)
      throw new Failure(`The cluster was not ready within ${timeoutMs / 1000} s: ${unready}.`, "", ExitCode.notReady);
    stop.cancel.throwIfAborted();
    return cluster;
  } catch (error) {
    await cluster.stopNow();
    throw error;
  }
}

async function reservePreferredPorts(shape: LocalClusterOptions): Promise<ClusterPorts> {
  const brokers = shape.from && !shape.isBrokerCountExplicit ? shape.from.disks.length : shape.brokers;
  const { ports, conflictingPort, consoleMovedFrom } = await choosePortsFor(shape, brokers, null);
  if (conflictingPort !== null) note(`Port ${conflictingPort} is taken; using ${ports.brokers.join(", ")} instead.`);
  if (consoleMovedFrom !== null)
    note(`Port ${consoleMovedFrom} is taken, so the console is using ${ports.console} instead.`);
  return ports;
}
