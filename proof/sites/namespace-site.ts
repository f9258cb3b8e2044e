import type { Socket } from "node:net";
import { connect } from "node:tls";
import { Admin } from "../../src/admin/admin.ts";
import type { ClientRuntime } from "../../src/admin/client/client-runtime.ts";
import { waitForBrokers } from "../../src/admin/readiness.ts";
import type { BrokerProcess } from "../../src/cluster/broker-process.ts";
import type { BrokerCommand } from "../../src/cluster/engine.ts";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import type { BrokerPlan, ClusterPlan } from "../../src/cluster/plan.ts";
import type { Settings } from "../configs/node-config.ts";
import { Deployment, hostName, PORTS } from "./deployment.ts";
import { Machine, onRouter } from "./machine.ts";
import { NameServer } from "./name-server.ts";
import { bothWays, delay, filter, flow } from "./router.ts";
import type { ClientLoss, Disturbance, Site } from "./site.ts";

const CLIENTS_SUBNET = 100;

/** The guide's cluster, with a machine for each node and one for the clients. This process is their router. */
export class NamespaceSite implements Site {
  readonly adminServers: string;
  readonly adminRuntime: ClientRuntime;
  readonly adminSettings: Site["adminSettings"];
  readonly metricsLogin: Site["metricsLogin"];
  readonly clientAccess: Site["clientAccess"];
  readonly names = new NameServer();
  /** The nodes' machines, in the order of their ids. */
  readonly nodes: readonly Machine[];
  private readonly clients: Machine;
  private readonly plan: ClusterPlan;
  private readonly deployment = new Deployment();

  private constructor(plan: ClusterPlan, nodes: readonly Machine[], clients: Machine) {
    this.plan = plan;
    this.nodes = nodes;
    this.clients = clients;
    this.adminServers = nodes.map((_, index) => `${hostName(index + 1)}:${PORTS.client}`).join();
    this.adminRuntime = this.deployment.asAdmin;
    this.adminSettings = this.deployment.adminSettings;
    this.metricsLogin = this.deployment.metricsLogin;
    this.clientAccess = { servers: this.adminServers, login: this.deployment.application };
  }

  /** Creates the machines. Call `enterIsolation` first. */
  static async create({ plan }: LocalCluster): Promise<NamespaceSite> {
    const nodes = await Promise.all(plan.brokers.map(({ id }) => Machine.create(id)));
    const site = new NamespaceSite(plan, nodes, await Machine.create(CLIENTS_SUBNET));
    await site.names.start();
    for (const { id, httpPort } of plan.brokers) {
      site.publish(id);
      if (httpPort !== null) await site.node(id).forwardLoopback(httpPort);
    }
    return site;
  }

  node(id: number): Machine {
    return this.nodes[id - 1];
  }

  /** Gives the name server a node's current address. */
  publish(id: number): void {
    this.names.addresses.set(hostName(id), this.node(id).address);
  }

  adapt(broker: BrokerPlan, given: Settings): Settings {
    return { ...given, ...this.deployment.install(this.plan, broker) };
  }

  place(host: number | "clients", command: BrokerCommand): BrokerCommand {
    return (host === "clients" ? this.clients : this.node(host)).place(command);
  }

  async untilReady(brokers: readonly BrokerProcess[], topics: readonly string[], limitMs: number): Promise<void> {
    const { deployment } = this;
    await untilServing(brokers, PORTS.replication, deployment.asNode, limitMs);
    const admin = await Admin.connect(`${hostName(1)}:${PORTS.replication}`, "proof", limitMs, deployment.asNode);
    await deployment.createUsers(admin, topics).finally(() => admin.close());
    await untilServing(brokers, PORTS.client, deployment.asAdmin, limitMs);
  }

  connect(broker: number): Socket {
    const { nodeKey, application } = this.deployment;
    return connect(PORTS.replication, hostName(broker), {
      ca: application.authority,
      key: nodeKey.key,
      cert: nodeKey.certificate,
    });
  }

  partition(a: number[], b: number[], oneWay: boolean): Promise<Disturbance> {
    const [from, to] = [a, b].map((ids) => ids.map((id) => this.node(id)));
    return filter(oneWay ? [flow(from, to)] : bothWays(from, to));
  }

  async dropClientTraffic(broker: number, loss: ClientLoss): Promise<Disturbance> {
    const node = this.node(broker);
    const [requests, responses] = bothWays([this.clients], [node]);
    if (loss === "access") return filter([requests, responses]);
    const sockets = await this.clients.run(`ss -Htn state established dst ${node.address}`);
    const ports = [...sockets.matchAll(/^[^:]*:(\d+)/gm)].map(([, port]) => port).join();
    // In either case, the broker does not learn that a client has given up.
    const which = loss === "responses" ? "tcp flags & (fin | rst) != 0" : "";
    return filter([`${requests} tcp sport { ${ports} } ${which}`, `${responses} tcp dport { ${ports} }`]);
  }

  delayClients(broker: number, ms: number): Promise<Disturbance> {
    return delay([this.clients, this.node(broker)], ms);
  }

  async close(): Promise<void> {
    this.names.close();
    for (const machine of [...this.nodes, this.clients]) await machine.remove();
    for (const { device } of this.nodes) await onRouter(`nft delete table ip ${device}`);
  }
}

async function untilServing(
  brokers: readonly BrokerProcess[],
  port: number,
  runtime: ClientRuntime,
  limitMs: number,
): Promise<void> {
  const check = async (): Promise<void> => {
    const dead = brokers.find(({ isUp }) => !isUp);
    if (dead !== undefined) throw new Error(`Broker ${dead.plan.id} did not start:\n${await dead.readLogTail()}`);
  };
  const addresses = brokers.map(({ plan }) => ({ host: hostName(plan.id), port }));
  const missing = await waitForBrokers(addresses, { runtime, check, deadline: Date.now() + limitMs });
  if (missing !== null) throw new Error(`The cluster was not ready within ${limitMs / 1000} s: ${missing}.`);
}
