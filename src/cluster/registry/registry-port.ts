import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { ExitCode, Failure, messageOf } from "../../runtime/failure.ts";
import type { ClusterPlan } from "../plan.ts";
import type { RunningBroker, RunningCluster } from "../running-cluster.ts";

/** A broker without an HTTP port takes the connections of the registry's clients directly. */
type Broker = RunningBroker & { acceptRegistryClient?(socket: Socket): void };
type Cluster = Pick<RunningCluster, "engine"> & { readonly plan: ClusterPlan; readonly brokers: readonly Broker[] };

/** One address for the schema registry. It passes each connection to a broker that is running. */
export interface RegistryPort {
  readonly url: string;
  close(): Promise<void>;
}

/** Returns the registry's addresses on the brokers' own HTTP ports. */
export function brokerRegistryUrls(cluster: Cluster): string[] {
  const ports = hasRegistry(cluster) ? cluster.plan.brokers.flatMap(({ httpPort }) => httpPort ?? []) : [];
  return ports.map((port) => urlOf(cluster.plan, port));
}

/** Listens on `port`, by default any free one. Returns null if the cluster has no registry. */
export async function openRegistryPort(cluster: Cluster, port = 0): Promise<RegistryPort | null> {
  if (!hasRegistry(cluster)) return null;
  const { host } = cluster.plan;
  const clients = new Set<Socket>();
  let turn = 0;
  const server = createServer({ noDelay: true }, (client) => {
    clients.add(client);
    client.on("error", () => client.destroy()).on("close", () => clients.delete(client));
    const running = cluster.brokers.filter(({ state }) => state === "running");
    const first = turn++ % running.length;
    passOn(client, host, [...running.slice(first), ...running.slice(0, first)]);
  });
  try {
    await once(server.listen({ host, port, exclusive: true }), "listening");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EADDRINUSE")
      throw new Failure(`The schema registry cannot listen on port ${port}: ${messageOf(error)}.`);
    throw new Failure(`Port ${port} is taken.`, "Choose another --registry-port.", ExitCode.portTaken);
  }
  return {
    url: urlOf(cluster.plan, (server.address() as AddressInfo).port),
    async close() {
      for (const client of clients) client.destroy();
      await once(server.close(), "close");
    },
  };
}

/** Connects a client to the first of the brokers that accepts it. */
function passOn(client: Socket, host: string, [broker, ...others]: readonly Broker[]): void {
  if (broker === undefined || client.destroyed) client.destroy();
  else if (broker.plan.httpPort === null) broker.acceptRegistryClient?.(client);
  else {
    const tryNext = (): void => passOn(client, host, others);
    const upstream = connect({ host, port: broker.plan.httpPort, noDelay: true }).once("error", tryNext);
    client.once("close", () => upstream.destroy());
    upstream.once("connect", () => {
      upstream.off("error", tryNext).on("error", () => client.destroy());
      client.pipe(upstream).pipe(client);
    });
  }
}

function hasRegistry({ engine, plan }: Cluster): boolean {
  return engine.name === "holdfast" && plan.properties["holdfast.schema.registry"]?.trim().toLowerCase() !== "false";
}

function urlOf({ host, security, properties }: ClusterPlan, port: number): string {
  const hasTls = properties["holdfast.schema.registry.protocol"]?.endsWith("SSL") ?? security;
  return `${hasTls ? "https" : "http"}://${host}:${port}`;
}
