import type { SeededRandom } from "../../core/base/random.js";
import type { SimCluster } from "../cluster.js";
import type { Machine } from "../kernel/machine.js";
import type { FaultKind } from "../scenario.js";

type Link = readonly [from: Machine, to: Machine];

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
