import type { SeededRandom } from "../../core/base/random.ts";
import { Apis, apiByKey } from "../../core/protocol/apis.ts";
import type { SimCluster } from "../cluster.ts";
import type { Machine } from "../kernel/machine.ts";
import type { FaultKind } from "../scenario.ts";
import type { ScenarioCluster } from "../scenario-cluster.ts";
import { drawDelayUs, type RequestTrap } from "./lateness.ts";

type Link = readonly [from: Machine, to: Machine];

/** The proxy keeps ever fewer of these requests, because the nodes would otherwise make no others. */
const FREQUENT_APIS: readonly number[] = [
  Apis.Fetch,
  Apis.ApiVersions,
  Apis.SaslHandshake,
  Apis.SaslAuthenticate,
  Apis.BrokerHeartbeat,
  Apis.AddPartitionsToTxn,
].map(({ key }) => key);

/** Cuts links of a node's machine. Returns a function that restores them. */
export function cutLinks(cluster: SimCluster, kind: FaultKind, machine: Machine, random: SeededRandom): () => void {
  const peers = peersOf(cluster, machine);
  const others = kind === "isolate" ? cluster.machines.filter((each) => each !== machine) : peers;
  const links =
    kind === "cut-one-way"
      ? oneWay(machine, peers, random)
      : bothWays(machine, kind === "cut-pair" ? [random.pick(peers)] : others);
  for (const link of links) cluster.network.cut(...link);
  return () => {
    for (const link of links) cluster.network.restore(...link);
  };
}

/** Blocks connections between a node and its peers, on one of `ports` or on all. Returns a function that ends this. */
export function raiseFirewall(
  cluster: SimCluster,
  machine: Machine,
  ports: readonly number[],
  random: SeededRandom,
): () => void {
  const peers = peersOf(cluster, machine);
  const links = random.chance(0.25) ? bothWays(machine, peers) : oneWay(machine, peers, random);
  const port = random.pick([undefined, ...ports]);
  const action = random.pick(["drop", "reset"] as const);
  const names = links.map(([from, to]) => `${from.name} to ${to.name}`).join(", ");
  cluster.note(`FIREWALL: ${action} on ${port ?? "all ports"} from ${names}`);
  const lifts = links.map(([from, to]) => cluster.network.block({ from, to, port, action }));
  return () => {
    for (const lift of lifts) lift();
  };
}

/** Makes paths between a node and its peers slow, or lose large packets. Returns a function that ends this. */
export function narrowPaths(cluster: SimCluster, machine: Machine, random: SeededRandom): () => void {
  const limits = random.pick([{ maxBytes: 1400 }, { bytesPerMs: 5 }, { bytesPerMs: 30 }]);
  const links = oneWay(machine, peersOf(cluster, machine), random);
  const lifts = links.map((link) => cluster.network.limit(...link, limits));
  return () => {
    for (const lift of lifts) lift();
  };
}

/**
 * Puts a proxy between a node and its peers, which keeps some requests and delivers them at any later moment. Its
 * victims see a reset, or nothing. Returns a function after which it keeps no more.
 */
export function keepRequests(cluster: ScenarioCluster, machine: Machine, random: SeededRandom): () => void {
  const { scenario, simulation, network } = cluster;
  const counts = new Map<number, number>();
  const trap: RequestTrap = {
    matches(apiKey, from, to) {
      if (from !== machine && to !== machine) return false;
      if (!FREQUENT_APIS.includes(apiKey)) return random.chance(0.5);
      const count = (counts.get(apiKey) ?? 0) + 1;
      counts.set(apiKey, count);
      return random.below(count + 1) === 0;
    },
    onKept(request, apiKey) {
      const delayUs = drawDelayUs(random, scenario.endMs * 1000 - simulation.nowUs);
      const name = apiByKey(apiKey)?.name;
      cluster.note(`PROXY: keeps a ${name} request for ${delayUs / 1000} ms`);
      cluster.count(`late request: ${name}`);
      const silentUs = random.chance(0.85) ? 0 : scenario.chaosToMs * 1000 - simulation.nowUs;
      cluster.later(silentUs, () => request.disconnectSender());
      cluster.later(delayUs, () => request.deliver());
    },
  };
  network.lateness.traps.add(trap);
  return () => network.lateness.traps.delete(trap);
}

function peersOf({ nodes }: SimCluster, machine: Machine): Machine[] {
  return nodes.map((node) => node.machine).filter((each) => each !== machine);
}

function bothWays(machine: Machine, others: readonly Machine[]): Link[] {
  return others.flatMap((other): Link[] => [
    [machine, other],
    [other, machine],
  ]);
}

function oneWay(machine: Machine, peers: readonly Machine[], random: SeededRandom): Link[] {
  const others = random.chance(0.5) ? peers : [random.pick(peers)];
  const isOutwards = random.chance(0.5);
  return others.map((other) => (isOutwards ? [machine, other] : [other, machine]));
}
