import { pause } from "../src/admin/readiness.ts";
import { clusterStatus } from "../src/admin/status.ts";
import type { LocalCluster } from "../src/cluster/local-cluster.ts";
import { createNodePorts } from "../src/runtime/process/ports.ts";
import { leaderOf, withAdmin } from "../test/support/cluster.ts";
import { SteadyLoad } from "../test/support/steady-load.ts";
import { PARTITIONS } from "./instruments.ts";

const WARM_MS = 3000;
/** Duration of the fault, in ms. It exceeds the default `broker.session.timeout.ms`. */
const FAULT_MS = 16_000;

export type Silence = "paused" | "cut off";

/**
 * Makes a broker silent while records are sent at a steady rate with acks=all. Returns the longest
 * time without an acknowledgement in any partition, in ms. The client waits 0.2 s for a response
 * and then requests metadata from another broker.
 */
export async function silenceGapMs(
  cluster: LocalCluster,
  topic: string,
  silence: Silence,
  isController: boolean,
): Promise<number> {
  const { controller } = await withAdmin(cluster, clusterStatus);
  let silent = controller ?? 1;
  for (let partition = 0; !isController && silent === controller; partition++) {
    silent = await leaderOf(cluster, topic, partition);
  }
  const { host } = cluster.plan;
  const brokers = new Map(cluster.brokers.map(({ plan }) => [plan.id, { host, port: plan.port }]));
  const ports = createNodePorts({ logLevel: "error", logFormat: "text", logDescriptor: 2 });
  ports.loop.startProbe();
  const others = [...brokers.keys()].filter((id) => id !== silent);
  const load = new SteadyLoad({ ports, brokers }, topic, PARTITIONS, { metadataBrokers: others });
  await pause(WARM_MS);
  const since = ports.clock.monotonicMs();
  let heal: () => unknown;
  if (silence === "paused") {
    cluster.broker(silent).pause();
    heal = () => cluster.broker(silent).resume();
  } else {
    heal = await cluster.faults.add({ kind: "partition", a: [silent], b: others, oneWay: false });
  }
  await pause(FAULT_MS);
  const gap = load.longestGapMs(since);
  load.stop();
  ports.loop.stopProbe();
  await heal();
  return gap;
}
