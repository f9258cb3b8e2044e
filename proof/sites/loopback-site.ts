import { connect, type Socket } from "node:net";
import type { BrokerCommand } from "../../src/cluster/engine.ts";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import type { BrokerPlan } from "../../src/cluster/plan.ts";
import type { Settings } from "../configs/node-config.ts";
import { ClientProxy } from "./client-proxy.ts";
import { loopbackSettings } from "./loopback-settings.ts";
import type { ClientLoss, Disturbance, Site } from "./site.ts";

/** Plaintext brokers on the loopback address. They inject partitions themselves, and proxies disturb the clients. */
export class LoopbackSite implements Site {
  readonly adminServers: string;
  readonly adminRuntime = undefined;
  readonly adminSettings = {};
  readonly metricsLogin = null;
  readonly clientAccess: Site["clientAccess"];
  private readonly cluster: LocalCluster;
  private readonly proxies: readonly ClientProxy[];
  /** The proxies' addresses, which the brokers advertise to the clients. */
  private readonly addresses: readonly string[];

  private constructor(cluster: LocalCluster, proxies: readonly ClientProxy[], addresses: readonly string[]) {
    this.addresses = addresses;
    this.cluster = cluster;
    this.proxies = proxies;
    this.adminServers = cluster.bootstrapServers;
    this.clientAccess = { servers: addresses.join(), login: null };
  }

  /** Starts the proxies. */
  static async create(cluster: LocalCluster): Promise<LoopbackSite> {
    const { host, brokers } = cluster.plan;
    const proxies = brokers.map(() => new ClientProxy());
    const addresses = brokers.map(({ advertisedPorts: [port] }, index) => proxies[index].listen(host, port));
    return new LoopbackSite(cluster, proxies, await Promise.all(addresses));
  }

  adapt(broker: BrokerPlan, given: Settings): Settings {
    return loopbackSettings(given, this.cluster.plan, broker, this.addresses[broker.id - 1]);
  }

  place(_host: unknown, command: BrokerCommand): BrokerCommand {
    return command;
  }

  untilReady(_brokers: unknown, _topics: unknown, limitMs: number): Promise<void> {
    return this.cluster.waitUntilReady({ topics: [], readyTimeoutMs: limitMs });
  }

  connect(broker: number): Socket {
    return connect(this.cluster.broker(broker).plan.port, this.cluster.plan.host);
  }

  async partition(a: number[], b: number[], oneWay: boolean): Promise<Disturbance> {
    // The brokers count nothing, but the round verifies that the victim leaves the ISR.
    return { hasHit: () => true, heal: await this.cluster.faults.add({ kind: "partition", a, b, oneWay }) };
  }

  async dropClientTraffic(broker: number, loss: ClientLoss): Promise<Disturbance> {
    const proxy = this.proxies[broker - 1];
    const before = proxy.droppedBytes;
    if (loss === "access") proxy.block();
    else proxy.drop(loss === "responses" ? loss : "everything");
    return { hasHit: () => proxy.droppedBytes > before, heal: () => proxy.heal() };
  }

  async delayClients(broker: number, ms: number): Promise<Disturbance> {
    const proxy = this.proxies[broker - 1];
    const before = proxy.delayedBytes;
    proxy.latencyMs = ms;
    const heal = (): void => {
      proxy.latencyMs = 0;
    };
    return { hasHit: () => proxy.delayedBytes > before, heal };
  }

  close(): void {
    for (const proxy of this.proxies) proxy.close();
  }
}
