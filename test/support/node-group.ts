import assert from "node:assert/strict";
import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { BrokerProcess } from "../../src/cluster/broker-process.ts";
import type { BrokerCommand, EngineName } from "../../src/cluster/engine.ts";
import { KafkaEngine } from "../../src/cluster/engines/kafka.ts";
import { KAFKA_VERSION } from "../../src/cluster/engines/kafka-version.ts";
import { newUuid } from "../../src/cluster/engines/meta-properties.ts";
import { Guardian } from "../../src/cluster/guardian.ts";
import type { BrokerPlan } from "../../src/cluster/plan.ts";
import { choosePorts } from "../../src/cluster/port-plan.ts";
import { formatProperties } from "../../src/core/config/properties.ts";
import { type RunningCluster, until } from "./cluster.ts";
import { chooseKafkaJvm } from "./kafka-jvm.ts";
import { MAIN, type Outcome } from "./main-process.ts";
import { PREVIOUS_KAFKA_VERSION, withPreviousKafka } from "./previous-kafka.ts";
import { runMain } from "./run-main.ts";

/** A node that runs from its own properties file. */
export interface NodeSpec {
  readonly id: number;
  readonly port: number;
  readonly properties: Readonly<Record<string, string>>;
  /** Engine that runs the node. Default: Holdfast. */
  readonly engine?: EngineName;
  /**
   * Arguments to put before the node's command, such as `unshare` and its options. Supported only
   * for Holdfast nodes.
   */
  readonly launcher?: readonly string[];
}

export interface FreePorts {
  readonly brokers: readonly number[];
  readonly controllers: readonly number[];
  readonly http: readonly number[];
}

/** Returns free ports on the loopback address, `count` of each kind. */
export async function freePorts(count: number): Promise<FreePorts> {
  const request = { brokers: count, host: "127.0.0.1", port: 0, consolePort: null, advertised: 0, strict: false };
  return (await choosePorts({ ...request, any: true })).ports;
}

/** Runs the command line to completion. */
export function holdfast(args: readonly string[], env: Readonly<Record<string, string>> = {}): Promise<Outcome> {
  return runMain(args, env);
}

/**
 * Nodes that are set up as an operator would set them up. Each node has its own properties file, is
 * formatted with `format` and is run with `serve`.
 */
export class NodeGroup implements RunningCluster {
  readonly directory: string;
  readonly clusterId: string;
  readonly bootstrapServers: string;
  readonly plan = { host: "127.0.0.1" };
  /** Runtime through which clients connect, if the brokers require a login. */
  runtime: RunningCluster["runtime"];
  private readonly processes: Map<number, BrokerProcess>;
  private readonly brokerIds: readonly number[];
  private readonly guardian: Guardian;

  private constructor(directory: string, clusterId: string, specs: readonly NodeSpec[]) {
    this.directory = directory;
    this.clusterId = clusterId;
    this.guardian = new Guardian();
    this.processes = new Map();
    for (const spec of specs) {
      const plan = {
        id: spec.id,
        port: spec.port,
        controllerPort: 0,
        httpPort: null,
        advertisedPorts: [],
        dataDir: join(directory, `node-${spec.id}`),
        configFile: join(directory, `node-${spec.id}.properties`),
        logFile: join(directory, `node-${spec.id}.log`),
      };
      this.processes.set(spec.id, new BrokerProcess(plan, serveCommand(plan, spec.launcher), this.guardian));
    }
    const brokers = specs.filter((spec) => spec.properties["process.roles"].includes("broker"));
    this.brokerIds = brokers.map(({ id }) => id);
    this.bootstrapServers = brokers.map(({ port }) => `127.0.0.1:${port}`).join(",");
  }

  /**
   * Creates a group and writes its nodes' properties files. `$DIR` in a value is replaced with the
   * group's directory.
   */
  static async make(specs: readonly NodeSpec[]): Promise<NodeGroup> {
    const directory = await mkdtemp(join(tmpdir(), "holdfast-nodes-"));
    const group = new NodeGroup(directory, newUuid(), specs);
    for (const { id, properties, engine } of specs) {
      const { plan } = group.node(id);
      const all: Record<string, string> = { "node.id": String(id), "log.dirs": plan.dataDir };
      for (const [name, value] of Object.entries(properties)) all[name] = value.replaceAll("$DIR", directory);
      await mkdir(plan.dataDir, { recursive: true });
      await writeFile(plan.configFile, formatProperties(all));
      if (engine !== undefined) await group.setEngine(id, engine);
    }
    return group;
  }

  get nodes(): readonly BrokerProcess[] {
    return [...this.processes.values()];
  }

  get brokers(): readonly BrokerProcess[] {
    return this.brokerIds.map((id) => this.node(id));
  }

  /**
   * Sets the engine that a node uses the next time it starts. The properties file and directory
   * stay the same. `release` is that of Apache Kafka.
   */
  async setEngine(id: number, engine: EngineName, release: string = KAFKA_VERSION): Promise<void> {
    const { plan, isUp } = this.node(id);
    if (isUp) throw new Error(`node ${id} is still running`);
    const command =
      engine === "kafka" ? (await prepareKafka(this.directory, release)).command(plan) : serveCommand(plan);
    this.processes.set(id, new BrokerProcess(plan, command, this.guardian));
  }

  node(id: number): BrokerProcess {
    const found = this.processes.get(id);
    if (found === undefined) throw new Error(`unknown node: ${id}`);
    return found;
  }

  async format(id: number, ...options: string[]): Promise<void> {
    const { configFile } = this.node(id).plan;
    const commandLine = ["format", "--config", configFile, "--cluster-id", this.clusterId, ...options];
    const { code, stderr } = await holdfast(commandLine);
    if (code !== 0) throw new Error(`format exited with code ${code}: ${stderr}`);
  }

  async start(): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.start()));
  }

  logOf(id: number): Promise<string> {
    return readFile(this.node(id).plan.logFile, "utf8");
  }

  /** Waits until a node's log matches. A node writes it in the background, so a response may overtake a line. */
  untilLogged(id: number, pattern: RegExp, limitMs = 60_000): Promise<void> {
    return until(`node ${id} logs ${pattern}`, limitMs, async () => {
      const log = await this.logOf(id);
      return pattern.test(log) || assert.fail(`the log ends with:\n${log.slice(-3000)}`);
    });
  }

  async end(): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.kill()));
    this.guardian.close();
    await rm(this.directory, { recursive: true, force: true, maxRetries: 5 });
  }
}

function serveCommand(plan: BrokerPlan, launcher: readonly string[] = []): BrokerCommand {
  const [file, ...args] = [...launcher, process.execPath, MAIN, "serve", "--config", plan.configFile];
  return { file, args, env: {} };
}

async function prepareKafka(directory: string, release: string): Promise<KafkaEngine> {
  await chooseKafkaJvm();
  const kafka = new KafkaEngine();
  await (release === PREVIOUS_KAFKA_VERSION ? withPreviousKafka(() => kafka.prepare()) : kafka.prepare());
  await kafka.writeLogConfig(directory);
  return kafka;
}
