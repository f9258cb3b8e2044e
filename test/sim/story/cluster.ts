import assert from "node:assert/strict";
import { setImmediate } from "node:timers/promises";
import { Admin } from "../../../src/admin/admin.ts";
import { createClientRuntime } from "../../../src/cluster/simulated/client-runtime.ts";
import { EventFeed } from "../../../src/core/base/events.ts";
import { SeededRandom } from "../../../src/core/base/random.ts";
import type { CallHandler, NoResponse } from "../../../src/core/client/peer-link.ts";
import { PeerLink } from "../../../src/core/client/peer-link.ts";
import type { HostPort } from "../../../src/core/config/node-config.ts";
import { nodeConfigOf } from "../../../src/core/config/node-config-from.ts";
import type { Ports } from "../../../src/core/ports/index.ts";
import { type Api, Apis, type RequestOf, type ResponseOf } from "../../../src/core/protocol/apis.ts";
import type { Input } from "../../../src/core/protocol/schema.ts";
import { formatNode } from "../../../src/core/server/format.ts";
import { HoldfastNode } from "../../../src/core/server/node.ts";
import { runDueChecks } from "../../../src/core/server/test-hooks.ts";
import { BROKER_PORT, CLUSTER_ID } from "../../../src/sim/broker-program.ts";
import { SimCluster } from "../../../src/sim/cluster.ts";
import type { SimDisk } from "../../../src/sim/disk/sim-disk.ts";
import type { Machine } from "../../../src/sim/kernel/machine.ts";
import type { SimProcess } from "../../../src/sim/kernel/process.ts";
import { START_WALL_MS } from "../../../src/sim/kernel/simulation.ts";
import { formatLine } from "../../../src/sim/log-ring.ts";
import type { FirewallRule, PathLimits } from "../../../src/sim/network/sim-network.ts";
import { TlsNetwork } from "../../../src/sim/network/tls-network.ts";
import { createSimPorts } from "../../../src/sim/ports.ts";
import type { Program, SimNode } from "../../../src/sim/sim-node.ts";
import { SimStore } from "../../../src/sim/tiers/sim-store.ts";
import { type Configs, initialProperties, roleProperties, type StoryOptions } from "./options.ts";
import * as records from "./records.ts";
import * as topics from "./topics.ts";

/**
 * Real nodes on simulated machines, without random faults, for tests that tell one story. The nodes have the defaults
 * of `serve`. Do not extend this class: a scenario is a function or an object that takes a cluster.
 */
export class StoryCluster extends SimCluster {
  readonly clusterId: string;
  /** Nodes format their own disks, unless a test has done that. */
  readonly program: Program = { format: () => undefined, start: (node) => this.startProgram(node) };
  readonly client: Machine;
  /** Remote store of the nodes that start from now on. They use it only with tiered storage. */
  store = new SimStore(this.simulation, new SeededRandom(1));
  /** Properties with which nodes start from now on. */
  properties: Configs;
  /** The values that `fill` has written to the topic `t`, by offset. */
  readonly written: string[] = [];
  /** Number of records that `offer` has written. */
  acknowledged = 0;
  private readonly options: StoryOptions;
  private readonly programs = new Map<number, HoldfastNode>();
  private readonly stopReasons = new Map<number, string>();
  private readonly clientPorts: Ports;
  private readonly links = new Map<string, PeerLink>();

  readonly tryCreateTopic = topics.tryCreateTopic;
  readonly createTopic = topics.createTopic;
  readonly deleteTopic = topics.deleteTopic;
  readonly trySetConfigs = topics.trySetConfigs;
  readonly setConfigs = topics.setConfigs;
  readonly reassign = topics.reassign;
  readonly electPreferred = topics.electPreferred;
  readonly topic = topics.topic;
  readonly partitions = topics.partitions;
  readonly partition = topics.partition;
  readonly leaderOf = topics.leaderOf;
  readonly leads = topics.leads;
  readonly log = topics.log;
  readonly untilLeader = topics.untilLeader;
  readonly untilInSync = topics.untilInSync;

  readonly tryWrite = records.tryWrite;
  readonly write = records.write;
  readonly beginWrite = records.beginWrite;
  readonly offer = records.offer;
  readonly fill = records.fill;
  readonly fetch = records.fetch;
  readonly read = records.read;
  readonly readCommitted = records.readCommitted;
  readonly assertReadable = records.assertReadable;
  readonly listOffset = records.listOffset;
  readonly offsetFor = records.offsetFor;
  readonly deleteRecords = records.deleteRecords;

  /** No node runs until `boot`, `open` or `start` is called. */
  constructor(options: StoryOptions = {}) {
    const plan = {
      seed: options.seed ?? 1,
      nodeCount: options.nodes ?? 3,
      clientCount: 1,
      network: { latencyMinUs: 50, latencySpreadUs: 50, splitOneOf: 0, spikeOneOf: 0, spikeUs: 0 },
      disk: { readUs: 50, writeUs: 30, syncUs: 300 },
      hasExactClocks: true,
      logLines: 2000,
    };
    super(plan, options.verbose === true);
    this.clusterId = options.clusterId ?? CLUSTER_ID;
    this.options = options;
    this.properties = initialProperties(options);
    [this.client] = this.clientMachines;
    this.clientPorts = this.portsOfClient("client");
  }

  private portsOfClient(name: string): Ports {
    const { simulation, network, ring } = this;
    const process = simulation.startProcess(this.client, name);
    return createSimPorts(simulation, network, null, process, simulation.random.fork(), ring.loggerFor(name));
  }

  get ids(): number[] {
    return this.nodes.map((_, i) => i + 1);
  }

  get brokerIds(): number[] {
    return this.ids.filter((id) => id > (this.options.controllers ?? 0));
  }

  /** The broker that gets the requests which any broker can serve. */
  get contact(): number {
    return this.brokerIds.find((id) => this.programs.has(id)) ?? assert.fail("no broker is running");
  }

  /** Creates another client process. Returns its ports and the brokers' addresses. */
  createClient(): { ports: Ports; brokers: ReadonlyMap<number, HostPort> } {
    const brokers = this.brokerIds.map((id): [number, HostPort] => {
      return [id, { host: this.nodes[id - 1].machine.address, port: BROKER_PORT }];
    });
    return { ports: this.portsOfClient("another client"), brokers: new Map(brokers) };
  }

  /** Runs `work` with an admin client, while virtual time passes. */
  async admin<R>(work: (admin: Admin) => Promise<R>): Promise<R> {
    const process = this.simulation.startProcess(this.client, "admin");
    const servers = this.brokerIds.map((id) => `10.0.0.${id}:9092`).join();
    const connecting = Admin.connect(servers, undefined, undefined, createClientRuntime(this, process, 1));
    const result = connecting.then((admin) => work(admin).finally(() => admin.close()));
    let isSettled = false;
    void Promise.allSettled([result]).then(() => {
      isSettled = true;
    });
    for (const endMs = this.nowMs + 300_000; !isSettled; await setImmediate()) {
      for (let isClient = false; !isClient; this.simulation.step()) {
        assert.ok(this.nowMs < endMs, "no result within five minutes of virtual time");
        isClient = this.simulation.queue.peek()?.process === process;
      }
    }
    return result;
  }

  /** Returns the running node with this id. Ids start at 1. */
  node(id: number): HoldfastNode {
    const node = this.programs.get(id);
    if (node === undefined) throw new Error(`node ${id} is not running`);
    return node;
  }

  disk(id: number): SimDisk {
    return this.nodes[id - 1].disk;
  }

  /** Returns the reason why the node stopped by itself; null if it runs or was killed. */
  stopReason(id: number): string | null {
    return this.stopReasons.get(id) ?? null;
  }

  running(): number[] {
    return this.ids.filter((id) => this.programs.has(id));
  }

  /**
   * Formats a node's directory with these feature levels before the node's first start. Level 0
   * omits a feature.
   */
  format(id: number, features: ReadonlyMap<string, number>): void {
    this.prepare(id, (ports) => {
      const directories = { directories: ["/data"], metadataDirectory: "/data" };
      const meta = { clusterId: this.clusterId, nodeId: id, release: "test", timestamp: ports.clock.wallMs() };
      const metadataVersion = features.get("metadata.version");
      formatNode({ ...meta, ...directories, ignoreFormatted: false, metadataVersion, features }, ports);
    });
  }

  /** Gives a node an existing data directory. `files` maps paths to base64-encoded contents. */
  restore(id: number, files: Readonly<Record<string, string>>): void {
    this.prepare(id, ({ disk }) => {
      for (const [path, content] of Object.entries(files)) {
        disk.makeDirectory(path.slice(0, path.lastIndexOf("/")));
        disk.writeFileAtomicallySync(path, Buffer.from(content, "base64"));
      }
    });
  }

  /** Runs a short-lived program on a node's disk. */
  prepare(id: number, work: (ports: Ports) => void): void {
    const { machine, disk } = this.nodes[id - 1];
    const { simulation, network, ring } = this;
    const process = simulation.startProcess(machine, "preparation");
    const random = simulation.random.fork();
    work(createSimPorts(simulation, network, disk, process, random, ring.loggerFor(machine.name)));
    simulation.killProcess(process, false);
  }

  /** Starts all nodes, and waits until they are ready. */
  boot(limitMs?: number): this {
    this.startAll();
    this.untilReady(limitMs);
    return this;
  }

  /** Like `boot`, and creates the topic `t` with one partition and segments of 1 MiB. */
  open(replicas = this.brokerIds, configs: Configs = {}): this {
    this.boot().createTopic("t", replicas, { "segment.bytes": "1048576", ...configs });
    this.run(100);
    return this;
  }

  override startAll(): void {
    for (const id of this.ids) this.start(id);
  }

  /** Starts a node without waiting for it. `properties` apply only to this start. */
  start(id: number, properties: Configs = {}): void {
    const usual = this.properties;
    this.properties = { ...usual, ...properties };
    // A node that has stopped by itself has left its process behind.
    this.nodes[id - 1].process = null;
    try {
      this.startNode(this.nodes[id - 1]);
    } finally {
      this.properties = usual;
    }
    this.options.afterStart?.(id);
  }

  /** Starts a stopped broker, and waits until all partitions have a leader. */
  restart(id: number): void {
    this.start(id);
    this.untilReady(20_000);
    // After a power loss, only a request shows that the client's connection is gone.
    this.tryRequest(id, Apis.ApiVersions, 0, {}, 1000);
    const hasLeaders = (): boolean =>
      this.node(id)
        .partitions()
        .every(({ leaderId, isLeader }) => leaderId >= 0 && (isLeader || leaderId !== id));
    this.until(hasLeaders, 20_000, "all partitions have a leader");
  }

  private startProgram({ id, disk, process, machine }: SimNode): HoldfastNode {
    const { simulation, network, ring, options, store } = this;
    const random = simulation.random.fork();
    const ports = createSimPorts(
      simulation,
      network,
      disk,
      process as SimProcess,
      random,
      ring.loggerFor(machine.name),
    );
    const { loadStepMs } = options;
    const config = nodeConfigOf({ ...roleProperties(id, options), ...this.properties });
    const node = new HoldfastNode(
      {
        ...ports,
        network: new TlsNetwork(ports.network, config),
        observer: options.observer,
        smallSizes: loadStepMs === undefined ? undefined : { segmentBytes: Number.POSITIVE_INFINITY, loadStepMs },
        tieredStorage: store.port,
      },
      {
        config,
        clusterId: this.clusterId,
        release: "test",
        events: new EventFeed(),
        onStopped: (reason) => {
          this.stopReasons.set(id, reason);
          this.programs.delete(id);
        },
      },
    );
    this.stopReasons.delete(id);
    this.programs.set(id, node);
    node.start();
    return node;
  }

  /** Kills a node's process. If `powerLost` is true, the disk also loses all unsynced data. */
  kill(id: number, powerLost = false, reboots = true): void {
    this.stopNode(this.nodes[id - 1], "killed", powerLost, reboots);
    this.programs.delete(id);
  }

  /** Cuts the power of all nodes at the same moment. */
  cutPower(): void {
    for (const id of this.ids) this.kill(id, true);
    this.disconnect();
  }

  /** Stalls a node's process until `resume` is called. */
  pause(id: number): void {
    this.simulation.stall(this.nodes[id - 1].process as SimProcess);
  }

  /** Moves all wall clocks ahead, as on a machine whose monotonic clock stops while it sleeps. */
  sleep(ms: number): void {
    for (const { machine } of this.nodes) machine.wallOffsetMs += ms;
  }

  resume(id: number): void {
    this.simulation.unstall(this.nodes[id - 1].process as SimProcess);
  }

  /**
   * Blocks all traffic from one node to another until the returned function is called. `"clients"`
   * refers to the clients' machine.
   */
  cut(from: number | "clients", to: number | "clients"): () => void {
    const [a, b] = [from, to].map((end) => this.machineOf(end));
    this.network.cut(a, b);
    return () => this.network.restore(a, b);
  }

  /** Cuts a node off from the other nodes in both directions, until the returned function is called. */
  isolate(id: number): () => void {
    const heals = this.ids.flatMap((other) => (other === id ? [] : [this.cut(id, other), this.cut(other, id)]));
    return () => {
      for (const heal of heals) heal();
    };
  }

  /** Blocks the connections that `from` opens to one port of a node, or to all, until the returned function is called. */
  block(from: number | "clients", to: number, action: FirewallRule["action"], port?: number): () => void {
    return this.network.block({ from: this.machineOf(from), to: this.machineOf(to), action, port });
  }

  /** Limits the path from one node to another until the returned function is called. */
  limit(from: number, to: number, limits: PathLimits): () => void {
    return this.network.limit(this.machineOf(from), this.machineOf(to), limits);
  }

  private machineOf(id: number | "clients"): Machine {
    return id === "clients" ? this.client : this.nodes[id - 1].machine;
  }

  /** Resets all connections between two nodes. Data in transit is lost. */
  reset(one: number, other: number): void {
    this.network.reset(this.nodes[one - 1].machine, this.nodes[other - 1].machine, 1);
  }

  /**
   * Performs a controlled shutdown of a node. Waits until the node has stopped, and returns the
   * reason that it reports.
   */
  shutdown(id: number): string {
    this.beginShutdown(id);
    this.until(() => this.stopReasons.has(id), 15_000, `node ${id} stops`);
    this.stopNode(this.nodes[id - 1], "shut down", false);
    return this.stopReasons.get(id) as string;
  }

  /** Starts a controlled shutdown of a node, without waiting for it. */
  beginShutdown(id: number): void {
    this.runOn(id, () => this.programs.get(id)?.shutdown());
  }

  /** Returns the reasons that a node gives for not stopping it. */
  stopObstacles(id: number, allowsDowntime = false): string {
    const answers: string[] = [];
    this.simulation.runAs(this.nodes[id - 1].process as SimProcess, () =>
      this.node(id).checkStop(allowsDowntime, (obstacles) => answers.push(obstacles.join("\n"))),
    );
    this.until(() => answers.length > 0, 10_000, `node ${id} finishes its stop check`);
    return answers[0];
  }

  /** Runs code within a node's process. */
  runOn(id: number, work: () => void): void {
    this.simulation.runAs(this.nodes[id - 1].process as SimProcess, work);
  }

  /** Skips time on the nodes' wall clocks, and waits until the work that became due is done. */
  skipTime(ms: number): void {
    this.skipped.skips = [...this.skipped.skips, { atMs: START_WALL_MS + this.nowMs, ms }];
    const isDone = (): boolean => {
      let unfinished = 0;
      for (const id of this.running()) {
        this.runOn(id, () => {
          if (runDueChecks(this.node(id)) !== null) unfinished++;
        });
      }
      return unfinished === 0;
    };
    this.until(isDone, 15_000, "the work that became due is done");
  }

  get nowMs(): number {
    return this.simulation.nowUs / 1000;
  }

  /** The time on the nodes' clocks, unless a test has changed them, in ms since 1970. */
  get wallMs(): number {
    return START_WALL_MS + Math.floor(this.nowMs);
  }

  run(ms: number): void {
    this.simulation.runUntil(this.simulation.nowUs + ms * 1000);
    this.options.afterRun?.();
  }

  /**
   * Runs the simulation until the condition is true. Returns the elapsed simulated time, in ms. On
   * timeout, throws an error that includes the last lines of all logs.
   */
  until(condition: () => boolean, limitMs: number, what: string): number {
    const start = this.nowMs;
    const end = start + limitMs;
    while (!condition()) {
      if (this.nowMs >= end) throw new Error(`not met within ${limitMs} ms: ${what}\n${this.transcript()}`);
      this.run(1);
    }
    return this.nowMs - start;
  }

  transcript(lines = 80): string {
    return this.ring.all().slice(-lines).map(formatLine).join("\n");
  }

  untilReady(limitMs = 5000): number {
    return this.until(() => this.running().every((id) => this.node(id).status.ready), limitMs, "all nodes are ready");
  }

  /** Lists the entries of a directory on the node's disk. */
  files(id: number, directory: string): string[] {
    const found = this.nodes[id - 1].disk.find(directory);
    return found?.isDirectory === true ? [...found.live.keys()] : [];
  }

  /** Sends a request of this version to a broker and waits for the response. */
  request<A extends Api>(
    id: number,
    api: A,
    version: number,
    body: Input<A["request"]>,
    timeoutMs = 10_000,
  ): ResponseOf<A> {
    const result = this.tryRequest(id, api, version, body, timeoutMs);
    if (typeof result === "string") throw new Error(`${api.name} to broker ${id}: ${result}\n${this.transcript()}`);
    return result;
  }

  /** Like `request`, but returns the reason instead of throwing if there is no response. */
  tryRequest<A extends Api>(
    id: number,
    api: A,
    version: number,
    body: Input<A["request"]>,
    timeoutMs: number,
  ): ResponseOf<A> | NoResponse {
    const outcome: { response: ResponseOf<A> | null; why: NoResponse | null } = { response: null, why: null };
    const handler: CallHandler<A> = {
      onResponse: (response) => {
        outcome.response = response;
      },
      onNoResponse: (why) => {
        outcome.why = why;
      },
    };
    this.link(id).call(api, version, body as RequestOf<A>, handler, timeoutMs);
    this.until(
      () => outcome.response !== null || outcome.why !== null,
      timeoutMs + 1000,
      `broker ${id} responds to ${api.name}`,
    );
    return outcome.response ?? (outcome.why as NoResponse);
  }

  /**
   * Sends a request to a broker without waiting for the response. Requests with the same `clientId`
   * share a connection.
   */
  call<A extends Api>(
    id: number,
    api: A,
    version: number,
    body: Input<A["request"]>,
    onResponse: (response: ResponseOf<A>) => void,
    clientId = "test",
  ): void {
    const onNoResponse = (why: NoResponse): never => {
      throw new Error(`${api.name} to broker ${id}: ${why}`);
    };
    this.link(id, clientId).call(api, version, body as RequestOf<A>, { onResponse, onNoResponse }, 10_000);
  }

  /** Closes the connections of `request` and `call`, which would not notice a power loss. */
  disconnect(): void {
    for (const link of this.links.values()) link.close();
  }

  private link(id: number, clientId = "test"): PeerLink {
    const key = `${id} ${clientId}`;
    let link = this.links.get(key);
    if (link === undefined) {
      const host = this.nodes[id - 1].machine.address;
      link = new PeerLink(this.clientPorts, { host, port: BROKER_PORT, clientId, requestTimeoutMs: 10_000 });
      this.links.set(key, link);
    }
    return link;
  }
}
