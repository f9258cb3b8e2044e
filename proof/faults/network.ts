import { BROKER_IDS, type Testbed } from "../testbed.js";
import { signsOf } from "../watch/signs.js";
import type { Fault, Injection } from "./fault.js";

const LATENCY_MS = 50;

async function partition(bed: Testbed, victim: number, direction: "to" | "from" | "to and from"): Promise<Injection> {
  const peers = BROKER_IDS.filter((id) => id !== victim);
  const [a, b] = direction === "to" ? [peers, [victim]] : [[victim], peers];
  const heal = await bed.cluster.faults.add({ kind: "partition", a, b, oneWay: direction !== "to and from" });
  return { effect: `blocked the brokers' traffic ${direction} broker ${victim}`, out: [victim], heal };
}

async function dropTraffic(bed: Testbed, victim: number, traffic: "responses" | "everything"): Promise<Injection> {
  const proxy = bed.proxy(victim);
  const before = proxy.droppedBytes;
  proxy.drop(traffic);
  await bed.until("traffic to be dropped", () => proxy.droppedBytes > before);
  return {
    effect: `dropped ${traffic} on the clients' connections to broker ${victim}`,
    out: [],
    heal: () => proxy.heal(),
  };
}

const PARTITION = {
  reach: "victim",
  needs: ["holdfast"],
  noticed: { during: signsOf("broker-missing", "cut-off") },
} as const;

export const NETWORK_FAULTS: readonly Fault[] = [
  {
    ...PARTITION,
    name: "partition",
    description: "a leader is cut off from the other brokers, but not from clients",
    inject: (bed, victim) => partition(bed, victim, "to and from"),
  },
  {
    ...PARTITION,
    name: "partition-in",
    description: "a leader receives nothing from the other brokers",
    inject: (bed, victim) => partition(bed, victim, "to"),
  },
  {
    ...PARTITION,
    name: "partition-out",
    description: "the other brokers receive nothing from a leader",
    inject: (bed, victim) => partition(bed, victim, "from"),
  },
  {
    ...PARTITION,
    name: "isolate",
    description: "a leader is cut off from brokers and clients",
    // `status` is a client too, so only Prometheus learns the broker's own view.
    noticed: { during: { status: ["broker-missing"], alerts: ["BrokerMissing", "NodeCutOff"] } },
    async inject(bed, victim) {
      bed.proxy(victim).block();
      const parts = await Promise.all([partition(bed, victim, "to and from"), dropTraffic(bed, victim, "everything")]);
      return {
        effect: `isolated broker ${victim}`,
        out: [victim],
        heal: () => Promise.all(parts.map((part) => part.heal?.())),
      };
    },
  },
  {
    name: "half-open",
    description: "the clients' connections to a leader go silent without closing",
    noticed: { during: signsOf("connections-abandoned") },
    reach: "none",
    inject: (bed, victim) => dropTraffic(bed, victim, "everything"),
  },
  {
    name: "lost-responses",
    description: "a leader handles requests, but its responses are lost, so clients retry",
    noticed: { during: signsOf("connections-abandoned") },
    reach: "none",
    inject: (bed, victim) => dropTraffic(bed, victim, "responses"),
  },
  {
    name: "latency",
    description: `${LATENCY_MS} ms each way between the clients and a leader`,
    noticed: { healthyBecause: "a client in another region has as much, and works" },
    reach: "none",
    async inject(bed, victim) {
      const proxy = bed.proxy(victim);
      const before = proxy.delayedBytes;
      proxy.latencyMs = LATENCY_MS;
      await bed.until("traffic to be delayed", () => proxy.delayedBytes > before);
      const heal = (): void => {
        proxy.latencyMs = 0;
      };
      return { effect: `delayed the clients of broker ${victim}`, out: [], heal };
    },
  },
];
