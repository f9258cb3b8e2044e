import type { ClientLoss } from "../sites/site.ts";
import { BROKER_IDS, type Testbed } from "../testbed.ts";
import { signsOf } from "../watch/signs.ts";
import type { Fault, Injection } from "./fault.ts";

const LATENCY_MS = 50;

async function partition(bed: Testbed, victim: number, direction: "to" | "from" | "to and from"): Promise<Injection> {
  const peers = BROKER_IDS.filter((id) => id !== victim);
  const [a, b] = direction === "to" ? [peers, [victim]] : [[victim], peers];
  const heal = await bed.untilHit(await bed.site.partition(a, b, direction !== "to and from"));
  return { effect: `blocked the brokers' traffic ${direction} broker ${victim}`, out: [victim], heal };
}

async function dropTraffic(bed: Testbed, victim: number, loss: ClientLoss): Promise<Injection> {
  const heal = await bed.untilHit(await bed.site.dropClientTraffic(victim, loss));
  return { effect: `made the clients of broker ${victim} lose their ${loss}`, out: [], heal };
}

const PARTITION = {
  reach: "victim",
  needs: ["holdfast"],
  noticed: { during: signsOf("broker-missing", "cut-off") },
} as const;

export const PARTITIONS: readonly Fault[] = [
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
];

export const NETWORK_FAULTS: readonly Fault[] = [
  ...PARTITIONS,
  {
    ...PARTITION,
    name: "isolate",
    description: "a leader is cut off from brokers and clients",
    // `status` is a client too, so only Prometheus learns the broker's own view.
    noticed: { during: { status: ["broker-missing"], alerts: ["BrokerMissing", "NodeCutOff"] } },
    async inject(bed, victim) {
      const parts = await Promise.all([partition(bed, victim, "to and from"), dropTraffic(bed, victim, "access")]);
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
    inject: (bed, victim) => dropTraffic(bed, victim, "connections"),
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
      const heal = await bed.untilHit(await bed.site.delayClients(victim, LATENCY_MS));
      return { effect: `delayed the clients of broker ${victim}`, out: [], heal };
    },
  },
];
