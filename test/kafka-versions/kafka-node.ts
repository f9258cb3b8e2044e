import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync } from "node:fs";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Artifact, copyWithMaven, kafkaJars, runProgram } from "../../src/cluster/engines/kafka.ts";
import { KAFKA_VERSION } from "../../src/cluster/engines/kafka-version.ts";
import { newUuid } from "../../src/cluster/engines/meta-properties.ts";
import { formatProperties } from "../../src/core/config/properties.ts";
import { messageOf } from "../../src/runtime/failure.ts";
import { CommandTarget, targetProperties } from "../support/command-target.ts";
import { JVM_FLAGS } from "../support/kafka-jvm.ts";
import { freePorts } from "../support/node-group.ts";
import { PREVIOUS_KAFKA_VERSION, previousKafkaHome } from "../support/previous-kafka.ts";
import { CACHE, condaPackage, createOnce, toolSkipReason } from "../support/tools.ts";

const VERSIONS = {
  "2.8": "2.8.2",
  "3.7": "3.7.2",
  "3.9": "3.9.1",
  "4.3": PREVIOUS_KAFKA_VERSION,
  "4.4": KAFKA_VERSION,
} as const;
export type Release = keyof typeof VERSIONS;

const LOG_LINES = 20;
/** The releases whose logins need the security manager, which Java 24 has removed. */
const ON_JAVA_17: readonly (Release | undefined)[] = ["2.8", "3.7"];

/** Returns why Apache Kafka cannot run here, or false if it can. In CI, tests fail instead of skipping. */
export function kafkaSkipReason(release?: Release): string | false {
  if (process.env.CI === "true") return false;
  if (spawnSync("java", ["-version"]).status !== 0) return "Java is not on the PATH";
  if (spawnSync("mvn", ["-v"]).status !== 0) return "Maven, which downloads Apache Kafka, is not on the PATH";
  return ON_JAVA_17.includes(release) && toolSkipReason("micromamba", "--version");
}

/** Returns the `java` that can run a release. */
export async function javaOf(release: Release): Promise<string> {
  return ON_JAVA_17.includes(release) ? join(await condaPackage("openjdk", "17"), "bin", "java") : "java";
}

/** One broker of Apache Kafka on the loopback address. Release 2.8 runs with ZooKeeper. */
export class KafkaNode {
  private readonly processes: ChildProcess[] = [];
  private readonly properties: Readonly<Record<string, string>>;
  private directory = "";
  private java = "";
  private classPath = "";
  private readonly clusterId = newUuid();
  private voters = "";
  private connected: CommandTarget | null = null;

  /** `properties` replace the usual ones of nodes with KRaft. */
  constructor(properties: Readonly<Record<string, string>> = {}) {
    this.properties = properties;
  }

  get target(): CommandTarget {
    if (this.connected === null) throw new Error("Apache Kafka has not started");
    return this.connected;
  }

  async start(release: Release, hasAuthorizer: boolean): Promise<void> {
    this.java = await javaOf(release);
    this.classPath = join(await jarsOf(release), "*");
    const directory = await mkdtemp(join(tmpdir(), "holdfast-kafka-"));
    this.directory = directory;
    const { brokers, controllers } = await freePorts(1);
    const [bootstrapServers, controller] = [`127.0.0.1:${brokers[0]}`, `127.0.0.1:${controllers[0]}`];
    const common = {
      "log.dirs": join(directory, "data"),
      listeners: `CLIENTS://${bootstrapServers}`,
      "log.cleaner.dedupe.buffer.size": "2097152",
    };
    const file = join(directory, "server.properties");
    if (release === "2.8") {
      await this.startZooKeeper(controllers[0]);
      const own = targetProperties(hasAuthorizer ? "kafka.security.authorizer.AclAuthorizer" : null);
      const zooKeeper = {
        "broker.id": "1",
        "zookeeper.connect": controller,
        "zookeeper.connection.timeout.ms": "120000",
      };
      await writeFile(file, formatProperties({ ...common, ...own, ...zooKeeper }));
    } else {
      const own = targetProperties(hasAuthorizer ? "org.apache.kafka.metadata.authorizer.StandardAuthorizer" : null);
      this.voters = `1@${controller}`;
      const quorum = {
        "node.id": "1",
        "process.roles": "broker,controller",
        "controller.quorum.voters": this.voters,
        "controller.listener.names": "CONTROLLER",
        listeners: `${common.listeners},CONTROLLER://${controller}`,
        "advertised.listeners": common.listeners,
      };
      await writeFile(file, formatProperties({ ...common, ...own, ...quorum, ...this.properties }));
      await this.format(file);
    }
    this.startJava("kafka.Kafka", file);
    try {
      this.connected = await CommandTarget.connect({ bootstrapServers, directory, hasAuthorizer });
    } catch (error) {
      const log = (await readFile(join(directory, "log"), "utf8")).split("\n").slice(-LOG_LINES).join("\n");
      throw new Error(`${messageOf(error)}\n${log}`);
    }
  }

  /** Starts broker 2 next to a node with KRaft and without an authorizer. Returns its process. */
  async addBroker(): Promise<ChildProcess> {
    const file = join(this.directory, "second.properties");
    const properties = {
      ...targetProperties(null),
      "node.id": "2",
      "process.roles": "broker",
      "controller.quorum.voters": this.voters,
      "controller.listener.names": "CONTROLLER",
      listeners: `CLIENTS://127.0.0.1:${(await freePorts(1)).brokers[0]}`,
      "log.dirs": join(this.directory, "second"),
      "log.cleaner.dedupe.buffer.size": "2097152",
    };
    await writeFile(file, formatProperties({ ...properties, ...this.properties }));
    await this.format(file);
    this.startJava("kafka.Kafka", file);
    return this.processes[this.processes.length - 1];
  }

  async stop(): Promise<void> {
    this.connected?.close();
    for (const child of this.processes.splice(0).reverse()) if (child.kill("SIGKILL")) await once(child, "exit");
    if (this.directory !== "") await rm(this.directory, { recursive: true, force: true, maxRetries: 5 });
  }

  private async format(file: string): Promise<void> {
    const format = ["kafka.tools.StorageTool", "format", "-t", this.clusterId, "-c", file];
    const { code, output } = await runProgram(this.java, this.javaArguments(format));
    if (code !== 0) throw new Error(`Apache Kafka could not format its directory: ${output}`);
  }

  private async startZooKeeper(port: number): Promise<void> {
    const file = join(this.directory, "zookeeper.properties");
    const properties = {
      dataDir: join(this.directory, "zookeeper"),
      clientPort: String(port),
      clientPortAddress: "127.0.0.1",
      "admin.enableServer": "false",
    };
    await writeFile(file, formatProperties(properties));
    this.startJava("org.apache.zookeeper.server.quorum.QuorumPeerMain", file);
  }

  private startJava(...args: string[]): void {
    const log = openSync(join(this.directory, "log"), "a");
    this.processes.push(spawn(this.java, this.javaArguments(args), { stdio: ["ignore", log, log] }));
    closeSync(log);
  }

  private javaArguments(args: readonly string[]): string[] {
    return [...JVM_FLAGS, "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-cp", this.classPath, ...args];
  }
}

export async function jarsOf(release: Release): Promise<string> {
  const version = VERSIONS[release];
  if (version === KAFKA_VERSION) return kafkaJars();
  if (version === PREVIOUS_KAFKA_VERSION) return join(await previousKafkaHome(), "libs");
  const artifacts: Artifact[] = [
    ["org.apache.kafka", "kafka_2.13", version],
    ["org.slf4j", "slf4j-simple", "1.7.36"],
  ];
  return createOnce(join(CACHE, `kafka-${version}`), (folder) => copyWithMaven(artifacts, folder));
}
