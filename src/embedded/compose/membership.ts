// Decides which brokers form a cluster, and which cluster an address belongs to.
import type { KafkaService } from "./brokers.ts";
import type { Service } from "./services.ts";

export const LOCAL_HOST: RegExp = /^(localhost|127\..*|0\.0\.0\.0|)$/;
/** Images whose node forms its own cluster unless it is given a quorum. */
const STANDALONE_IMAGE = /confluent-local|holdfast/;

export type Members = readonly KafkaService[];

/** Groups the brokers that share a controller, a seed, or a path in a ZooKeeper. */
export function clustersOf(brokers: Members, services: readonly Service[]): Members[] {
  const ties = new Map(brokers.map((broker) => [broker, tiesOf(broker, brokers, services)]));
  const areTied = (a: KafkaService, b: KafkaService): boolean =>
    (ties.get(a) ?? []).some((tie) => ties.get(b)?.includes(tie));
  const clusters: Members[] = [];
  for (const first of brokers) {
    if (clusters.flat().includes(first)) continue;
    const found = new Set([first]);
    for (const member of found) for (const other of brokers) if (areTied(member, other)) found.add(other);
    clusters.push(brokers.filter((each) => found.has(each)));
  }
  return clusters;
}

function tiesOf(broker: KafkaService, brokers: Members, services: readonly Service[]): string[] {
  const { config, environment } = broker;
  const zooKeeper = config.get("process.roles") === undefined ? config.get("zookeeper.connect") : undefined;
  const peers =
    zooKeeper ?? config.get("controller.quorum.voters") ?? config.get("controller.quorum.bootstrap.servers");
  if (peers !== undefined) return placesOf(peers, broker, services);
  // Without a quorum that can be read, only an id of its own shows that a broker expects others.
  const isAlone = config.id() === null || brokers.some((each) => each !== broker && each.config.id() === config.id());
  const id = environment.CLUSTER_ID ?? environment.KAFKA_CLUSTER_ID ?? environment.KAFKA_KRAFT_CLUSTER_ID;
  return isAlone || STANDALONE_IMAGE.test(broker.image) ? [] : [`cluster ${id}`];
}

/** Returns the services, or else the addresses, that a list of addresses means to `from`, each with ZooKeeper's path. */
function placesOf(list: string, from: Service, services: readonly Service[]): string[] {
  const [addresses, path = ""] = list.replace(/[\w-]+:\/\/|\d+@|["'\s]/g, "").split(/\/(.*)/);
  return (addresses.toLowerCase().match(/[^,]+/g) ?? []).map((address) => {
    const [host, port] = address.split(":");
    const service =
      (LOCAL_HOST.test(host) && !from.isOnHostNetwork ? from : undefined) ??
      services.find(({ hosts }) => hosts.includes(host)) ??
      services.find(({ ports }) => ports.some(({ published }) => published === Number(port)));
    return `${service?.name ?? address.replace("127.0.0.1", "localhost")}/${path}`;
  });
}

/** Returns the index of the cluster that `from` reaches at the addresses, or −1 if that is not clear. */
export function clusterAt(
  addresses: string,
  from: Service,
  clusters: readonly Members[],
  services: readonly Service[],
): number {
  if (clusters.length === 1) return 0;
  const places = placesOf(addresses || "localhost", from, services);
  const isNamed = (broker: KafkaService): boolean =>
    [`${broker.name}/`, ...tiesOf(broker, [], services)].some((each) => places.includes(each));
  const named = clusters.filter((members) => members.some(isNamed));
  return named.length === 1 ? clusters.indexOf(named[0]) : -1;
}
