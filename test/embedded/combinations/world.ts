import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pause } from "../../../src/admin/readiness.ts";
import { type ClientSettings, clientSettings } from "../../../src/cluster/security/cluster-security.ts";
import { formatProperties } from "../../../src/core/config/properties.ts";
import { type ConnectedCluster, type Fault, Holdfast, type Namespace, type Snapshot } from "../../../src/index.ts";
import type { Libraries } from "./clients/libraries.ts";
import {
  CLIENT_KINDS,
  type Client,
  HEARTBEAT_INTERVAL_MS,
  parseClientName,
  SESSION_TIMEOUT_MS,
} from "./clients/library.ts";
import { Model, PARTITIONS } from "./model.ts";

export const TOPIC = "orders";
/** The topic in the namespace that leftover clients keep asking for. */
export const LEFTOVER_TOPIC = "left";
/** The user of all connected clients. */
const USER = "shop";
/** A user who has no rights until a step grants them. */
export const GUEST = "guest";
const POLL_MS = 25;
/** Time limit for restores and failovers, in ms. The default is too short on a starved machine. */
const READY_TIMEOUT_MS = 80_000;

const SECURE = {
  users: { [USER]: "shop secret", [GUEST]: "guest secret" },
  acls: [{ topic: "*" }, { group: "*" }, { transactionalId: "*" }].map((resource) => ({
    ...{ user: USER, operation: "all" as const },
    ...resource,
  })),
};

const PROPERTIES = {
  "group.consumer.min.heartbeat.interval.ms": String(HEARTBEAT_INTERVAL_MS),
  "group.consumer.heartbeat.interval.ms": String(HEARTBEAT_INTERVAL_MS),
  "group.consumer.min.session.timeout.ms": String(SESSION_TIMEOUT_MS),
  "group.consumer.session.timeout.ms": String(SESSION_TIMEOUT_MS),
  // Fewer logs make restarts cheaper. Each broker still coordinates some groups and transactions.
  "offsets.topic.num.partitions": "6",
  "transaction.state.log.num.partitions": "6",
};

/** The cluster and clients of one sequence, next to their model. */
export class World {
  readonly model: Model;
  readonly cluster: Holdfast;
  /** A connection to the same cluster, as a test in another process has it. */
  readonly connected: ConnectedCluster;
  readonly namespace: Namespace;
  /** The snapshots, in the order of `Model.snapshots`. */
  readonly snapshots: Snapshot[] = [];
  /** The faults that have not been healed. */
  readonly faults: Fault[] = [];
  /** Values that each consumer group has received, by name. */
  readonly received = new Map<string, Set<string>>();
  /** Latest error of each consumer, by name. */
  readonly problems = new Map<string, string>();
  /** Highest offset of each partition below which retention may have deleted the records at some time. */
  readonly expiredBelow: number[] = Array(PARTITIONS).fill(0);
  /** Latest reason why `eventually` is still waiting; null if it is not. */
  unmet: unknown = null;
  private readonly clients = new Map<string, Client>();
  private readonly libraries: Libraries;
  private readonly folder: string;
  private isClosed = false;

  private constructor(
    cluster: Holdfast,
    connected: ConnectedCluster,
    namespace: Namespace,
    libraries: Libraries,
    folder: string,
  ) {
    this.model = new Model(cluster.clientSettings !== undefined);
    this.cluster = cluster;
    this.connected = connected;
    this.namespace = namespace;
    this.libraries = libraries;
    this.folder = folder;
  }

  static async start(isSecure: boolean, libraries: Libraries): Promise<World> {
    const topics = [{ name: TOPIC, partitions: PARTITIONS }];
    const cluster = await Holdfast.start({
      topics,
      properties: PROPERTIES,
      secure: isSecure && { ...SECURE, oauth: true },
      readyTimeoutMs: READY_TIMEOUT_MS,
    });
    const folder = await mkdtemp(join(tmpdir(), "holdfast-combinations-"));
    const commandConfig = join(folder, "client.properties");
    await writeFile(commandConfig, formatProperties(cluster.clientSettings?.java ?? {}));
    const connected = await Holdfast.connect({ bootstrapServers: cluster.bootstrapServers, commandConfig });
    return new World(cluster, connected, await cluster.namespace(), libraries, folder);
  }

  /** Connects a client. An earlier client of the same name is closed first. */
  async connect(name: string, kind = CLIENT_KINDS[parseClientName(name).kind], topic = TOPIC): Promise<void> {
    await this.disconnect(name);
    const { library } = parseClientName(name);
    const received = this.received.get(name) ?? new Set();
    this.received.set(name, received);
    const client = await this.libraries[library].connect({
      ...{ name, kind, topic, bootstrapServers: this.cluster.bootstrapServers },
      login: this.model.isSecure ? await this.loginFor(library) : null,
      onRecord: (value) => received.add(value),
      onProblem: (text) => this.problems.set(name, text),
    });
    this.clients.set(name, client);
  }

  /** Java's clients use SCRAM, because their JVM starts before the URL that it would have to allow is known. */
  private async loginFor(library: string): Promise<ClientSettings> {
    const login = await this.cluster.login({ user: USER });
    if (library !== "java") return login;
    const [authority] = login.kafkajs.ssl.ca;
    return clientSettings({ authority, directory: null, username: USER, password: SECURE.users[USER] });
  }

  isConnected(name: string): boolean {
    return this.clients.has(name);
  }

  client(name: string): Client {
    return this.clients.get(name) as Client;
  }

  /** Saves a snapshot in a new file, and returns its path. */
  async save(snapshot: Snapshot): Promise<string> {
    const file = join(await mkdtemp(join(this.folder, "saved-")), "cluster.snapshot");
    await snapshot.save(file);
    return file;
  }

  /** Repeats a check until it no longer throws. The time limit of the step ends the attempts. */
  async eventually(check: () => Promise<void> | void): Promise<void> {
    while (!this.isClosed) {
      try {
        await check();
        this.unmet = null;
        return;
      } catch (error) {
        this.unmet = error;
      }
      await pause(POLL_MS);
    }
  }

  async disconnectAll(): Promise<void> {
    await Promise.all([...this.clients.keys()].map((name) => this.disconnect(name)));
  }

  async close(): Promise<void> {
    this.isClosed = true;
    await this.connected.close();
    await this.cluster.stop();
    await rm(this.folder, { recursive: true, force: true });
  }

  private async disconnect(name: string): Promise<void> {
    const client = this.clients.get(name);
    this.clients.delete(name);
    await client?.close();
  }
}
