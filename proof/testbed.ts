import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { Admin } from "../src/admin/admin.ts";
import type { BrokerProcess } from "../src/cluster/broker-process.ts";
import type { EngineName } from "../src/cluster/engine.ts";
import { DEFAULT_OPTIONS, LocalCluster } from "../src/cluster/local-cluster.ts";
import { formatProperties } from "../src/core/config/properties.ts";
import { messageOf } from "../src/runtime/failure.ts";
import { MAIN } from "../test/support/main-process.ts";
import type { Library } from "./clients/libraries.ts";
import { Load } from "./clients/load.ts";
import { type ConfigSource, type Settings, settingsOf, withSettings } from "./configs/node-config.ts";
import { LoopbackSite } from "./sites/loopback-site.ts";
import { NamespaceSite } from "./sites/namespace-site.ts";
import type { Disturbance, Site, SiteName } from "./sites/site.ts";
import { Operator } from "./watch/operator.ts";
import { Prometheus } from "./watch/prometheus.ts";

export const BROKER_IDS: readonly number[] = [1, 2, 3];
const HOST = "127.0.0.1";
/** Time limit of each wait, in ms. It only ends a wait that hangs, so it suits a saturated machine. */
export const PATIENCE_MS = 240_000;
const POLL_MS = 200;
const ADMIN_RETRY_MS = 5_000;

/** The programs under test. */
export interface Setup {
  readonly engine: EngineName;
  readonly network: SiteName;
  readonly libraries: readonly Library[];
  /** Folder of the build from which brokers are upgraded; null if there is none. */
  readonly earlierBuild: string | null;
  readonly hasPrometheus: boolean;
}

/** The configs of a cluster's nodes. */
export interface Configuration {
  readonly source: ConfigSource;
  readonly overrides: Settings;
  /** The only network that the source suits; any by default. */
  readonly network?: SiteName | undefined;
}

/** Three broker processes, the clients, and the network between them. */
export class Testbed {
  readonly setup: Setup;
  readonly cluster: LocalCluster;
  readonly load: Load;
  readonly site: Site;
  /** Failures other than anomalies, such as a crash or a wait that timed out. */
  readonly problems: string[] = [];
  /** Brokers that may exit because of the current fault. */
  readonly mayExit = new Set<number>();
  /** Processes that run in place of the cluster's own, by broker id. */
  readonly substitutes = new Map<number, BrokerProcess>();
  /** Topics that the checker reads, but the clients do not. */
  readonly unconsumedTopics: string[] = [];
  readonly cleanUps: (() => unknown)[] = [];
  /** Null unless `watch` was called. */
  operator: Operator | null = null;

  private constructor(setup: Setup, cluster: LocalCluster, site: Site) {
    this.site = site;
    this.setup = setup;
    this.cluster = cluster;
    this.load = new Load(cluster, setup.libraries, (text) => this.problems.push(text));
  }

  /** Returns a testbed whose brokers are not running, so that faults can prepare their first start. */
  static async create(setup: Setup, configuration: Configuration): Promise<Testbed> {
    const cluster = await LocalCluster.launch({
      ...DEFAULT_OPTIONS,
      engine: setup.engine,
      anyPort: true,
      consolePort: null,
      advertise: [{ bind: HOST, host: HOST }],
    });
    await Promise.all(cluster.brokers.map((broker) => broker.kill()));
    // A broker that was quick enough has stored the settings of a test cluster.
    if (setup.engine === "holdfast") for (const id of BROKER_IDS) await cluster.wipe(id);
    const network = configuration.network ?? setup.network;
    const site = await (network === "namespaces" ? NamespaceSite : LoopbackSite).create(cluster);
    const bed = new Testbed(setup, cluster, site);
    for (const broker of cluster.brokers) bed.configure(broker, configuration);
    return bed;
  }

  /** Replaces the config and the command that the test cluster has given a broker. */
  private configure(broker: BrokerProcess, { source, overrides }: Configuration): void {
    const { id, configFile } = broker.plan;
    const { directory, clusterId } = this.cluster.plan;
    const folder = join(directory, "config", `node-${id}`);
    mkdirSync(folder);
    const shipped = source(id, folder);
    const settings = { ...this.site.adapt(broker.plan, settingsOf(shipped)), ...overrides };
    const { file, environment, args } = withSettings(shipped, settings);
    writeFileSync(configFile, formatProperties(file ?? {}));
    if (this.setup.engine === "kafka") return;
    const options = [...args, ...(file === null ? [] : ["--config", configFile]), "--cluster-id", clusterId];
    broker.command = { file: process.execPath, args: [MAIN, "serve", ...options], env: environment };
  }

  /** The topics whose records are checked. */
  get checkedTopics(): string[] {
    return [...this.load.topics, ...this.unconsumedTopics];
  }

  /** Starts Prometheus, if it is installed. The operator looks from the first round on. */
  watch(): void {
    const prometheus = this.setup.hasPrometheus ? new Prometheus(this.cluster, HOST, this.site.metricsLogin) : null;
    this.operator = new Operator(this, prometheus);
  }

  async startBrokers(): Promise<void> {
    for (const id of BROKER_IDS) {
      const broker = this.broker(id);
      for (const each of new Set([broker, this.cluster.broker(id)])) {
        each.command = this.site.place(id, each.command);
        each.onDied = () => {
          if (!this.mayExit.has(id)) this.problems.push(`Broker ${id} exited unexpectedly (${each.lastEnd}).`);
        };
      }
      await broker.start();
    }
    await this.site.untilReady(
      BROKER_IDS.map((id) => this.broker(id)),
      this.load.topics,
      PATIENCE_MS,
    );
  }

  startClients(): void {
    this.load.start(this.site);
  }

  broker(id: number): BrokerProcess {
    return this.substitutes.get(id) ?? this.cluster.broker(id);
  }

  connectAdmin(clientId: string, retryLimitMs?: number): Promise<Admin> {
    return Admin.connect(this.site.adminServers, clientId, retryLimitMs, this.site.adminRuntime);
  }

  /** Waits until `findMissing` returns nothing. Throws after `PATIENCE_MS`, or if a process crashes. */
  async waitFor(findMissing: () => readonly string[] | Promise<readonly string[]>): Promise<void> {
    const knownProblems = this.problems.length;
    for (const deadline = performance.now() + PATIENCE_MS; ; await pause(POLL_MS)) {
      const missing = (await findMissing()).join(", ");
      if (missing === "") return;
      if (this.problems.length > knownProblems) throw new Error(`Stopped waiting for ${missing}.`);
      if (performance.now() > deadline) throw new Error(`Waited ${PATIENCE_MS / 1000} s for ${missing}.`);
    }
  }

  until(what: string, condition: () => boolean): Promise<void> {
    return this.waitFor(() => (condition() ? [] : [what]));
  }

  /** Waits until a fault has affected traffic. Returns a function that heals it, as `close` does at the latest. */
  async untilHit(disturbance: Disturbance): Promise<() => Promise<unknown>> {
    let healing: Promise<unknown> | undefined;
    const heal = (): Promise<unknown> => {
      healing ??= Promise.resolve(disturbance.heal());
      return healing;
    };
    this.cleanUps.push(heal);
    await this.waitFor(async () => ((await disturbance.hasHit()) ? [] : ["the fault to affect traffic"]));
    return heal;
  }

  /** Repeats `work` until it neither throws nor returns false. */
  async query<R>(what: string, work: (admin: Admin) => Promise<R | false>): Promise<R> {
    let admin = null as Admin | null;
    let result: R | false = false;
    try {
      await this.waitFor(async () => {
        try {
          admin ??= await this.connectAdmin("proof", ADMIN_RETRY_MS);
          result = await work(admin);
          return result === false ? [what] : [];
        } catch (error) {
          return [`${what} (${messageOf(error)})`];
        }
      });
      return result as R;
    } finally {
      admin?.close();
    }
  }

  async killProcesses(): Promise<void> {
    await this.operator?.stop();
    await Promise.all([this.load.kill(), ...BROKER_IDS.map((id) => this.broker(id).kill())]);
  }

  async close(): Promise<void> {
    await this.killProcesses();
    for (const cleanUp of this.cleanUps) await cleanUp();
    await this.site.close();
    await this.cluster.stopNow();
  }
}
