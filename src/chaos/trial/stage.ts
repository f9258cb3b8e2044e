import { resolve } from "node:path";
import type { Admin } from "../../admin/admin.ts";
import type { RecordPorts } from "../../admin/client/client-runtime.ts";
import { coordinatorOf } from "../../admin/groups/groups.ts";
import { ProducerTransaction } from "../../admin/records/producer-transaction.ts";
import type { RegistryAccess } from "../../admin/registry/registry-access.ts";
import type { WantedSchema } from "../../admin/registry/wanted-schemas.ts";
import { createTopic } from "../../admin/topics/topics.ts";
import { listTransactions } from "../../admin/transactions.ts";
import { awakeRuntime } from "../../cluster/awake-runtime.ts";
import { InProcessCluster } from "../../cluster/in-process/in-process-cluster.ts";
import { groupMembers, latestImage, removeFromGroups } from "../../cluster/in-process/restored-brokers.ts";
import { bootstrapServersOf } from "../../cluster/plan.ts";
import { openRegistryPort, type RegistryPort } from "../../cluster/registry/registry-port.ts";
import { ClusterClient } from "../../embedded/cluster-client.ts";
import { HoldfastError } from "../../embedded/error.ts";
import type { ProduceOptions } from "../../embedded/records.ts";
import { RemoteAccess } from "../../embedded/remote-access.ts";
import { ClusterSeed } from "../../embedded/seed/cluster-seed.ts";
import { parseSeedSchema, registerSchemas } from "../../embedded/seed/seed-schemas.ts";
import { PARTITIONS } from "../inputs/templates.ts";
import type { Plan, Source } from "../plan/plan.ts";

const BROKERS = [1, 2, 3];
export const READY_TIMEOUT_MS = 60_000;

const PROPERTIES = {
  // With explicit timeouts, a starved broker is not mistaken for a silent one. A killed broker is
  // still replaced immediately, because its port refuses connections.
  "broker.session.timeout.ms": "120000",
  "controller.quorum.fetch.timeout.ms": "120000",
  "replica.lag.time.max.ms": "120000",
  "replica.socket.timeout.ms": "120000",
  "auto.leader.rebalance.enable": "false",
  // All groups then have the same coordinator, which `leader-dies` can spare.
  "offsets.topic.num.partitions": "1",
  "transaction.state.log.num.partitions": "1",
  "share.coordinator.state.topic.num.partitions": "1",
  // A restarted member of a share or streams group would otherwise wait 5 s for its partitions.
  ...quickAssignment("share"),
  ...quickAssignment("streams"),
};

function quickAssignment(type: "share" | "streams"): Record<string, string> {
  return {
    [`group.${type}.min.heartbeat.interval.ms`]: "500",
    [`group.${type}.heartbeat.interval.ms`]: "500",
    [`group.${type}.assignment.interval.ms`]: "0",
  };
}

/** The cluster of one run, with its topics and schemas. */
export class Stage {
  readonly cluster: InProcessCluster;
  readonly client: ClusterClient;
  readonly admin: Admin;
  readonly ports: RecordPorts;
  readonly bootstrapServers: string;
  readonly registryUrl: string;
  /** The schemas with which to encode the records of each input topic. */
  readonly encodings: ReadonlyMap<string, ProduceOptions>;
  private readonly access: RemoteAccess;
  private readonly registry: RegistryPort | null;

  private constructor(
    cluster: InProcessCluster,
    access: RemoteAccess,
    admin: Admin,
    ports: RecordPorts,
    registry: RegistryPort | null,
    encodings: ReadonlyMap<string, ProduceOptions>,
  ) {
    this.cluster = cluster;
    this.access = access;
    this.admin = admin;
    this.ports = ports;
    this.client = new ClusterClient(access);
    this.registry = registry;
    this.bootstrapServers = bootstrapServersOf(cluster.plan);
    this.registryUrl = registry?.url ?? "";
    this.encodings = encodings;
  }

  static async open(options: Plan): Promise<Stage> {
    const { inputs, outputTopic, deadLetter, seedFile, port, registryPort, nameOf } = options;
    const topics = [...inputs, outputTopic, deadLetter].flatMap((name) => (name ? { name } : []));
    const seed =
      seedFile === undefined
        ? null
        : await ClusterSeed.load(nameOf("seedFile"), seedFile, { topics, readyTimeoutMs: READY_TIMEOUT_MS });
    const encodings = new Map<string, ProduceOptions>();
    const schemas: WantedSchema[] = [];
    for (const source of options.sources) {
      const [value, key] = [chooseSchema(options, source, "schema"), chooseSchema(options, source, "keySchema")];
      encodings.set(source.topic, { schema: value.choice, keySchema: key.choice });
      schemas.push(...value.schemas, ...key.schemas);
    }
    const cluster = await InProcessCluster.start({
      ...{ brokers: BROKERS.length, dataDir: null, from: null, properties: PROPERTIES },
      ports: port === undefined ? null : BROKERS.map((_, index) => port + index),
      readyTimeoutMs: READY_TIMEOUT_MS,
    });
    let registry: RegistryPort | null = null;
    let access: RemoteAccess | null = null;
    try {
      registry = await openRegistryPort(cluster, registryPort);
      access = await RemoteAccess.open(bootstrapServersOf(cluster.plan), awakeRuntime(), registry?.url);
      const admin = await access.admin();
      const stage = new Stage(cluster, access, admin, await admin.runtime.recordPorts(), registry, encodings);
      await stage.createTopics(topics, outputTopic);
      await seed?.applyTo(cluster, stage.registryUrl, (text) => process.emitWarning(text));
      if (schemas.length > 0) await registerSchemas(schemas, access.registry as RegistryAccess);
      return stage;
    } catch (error) {
      access?.close();
      await registry?.close();
      await cluster.stopNow();
      throw error;
    }
  }

  /** Creates the topics. The output is led by the two brokers that are not the group coordinator. */
  private async createTopics(topics: readonly { name: string }[], output: string | null): Promise<void> {
    const { id: coordinator } = await this.client.retry((admin) => coordinatorOf(admin, "chaos"));
    const others = BROKERS.filter((id) => id !== coordinator);
    const create = async ({ name }: { name: string }): Promise<void> => {
      const leaders = name === output ? others : Array<number>(PARTITIONS).fill(coordinator);
      // The coordinator is the last to take over, so that `leader-dies` can spare it more than once.
      const replicas = leaders.map((leader) => [...new Set([leader, ...others, coordinator])]);
      const topic = { name, partitions: null, replicationFactor: null };
      await this.client.retry((admin) => createTopic(admin, topic, {}, true, replicas));
      await this.access.waitUntilInSync(name, READY_TIMEOUT_MS);
    };
    await Promise.all(topics.map(create));
  }

  /** Whether all replicas of all partitions are in the ISR. */
  get isInSync(): boolean {
    const topics = [...(latestImage(this.cluster.brokers)?.topics.byId.values() ?? [])];
    return topics.every(({ partitions }) => partitions.every(({ isr, replicas }) => isr.length === replicas.length));
  }

  /** Returns the leader of each partition, by the partition's name. */
  leaders(): Map<string, number> {
    const topics = [...(latestImage(this.cluster.brokers)?.topics.byId.values() ?? [])];
    return new Map(
      topics.flatMap(({ name, partitions }) =>
        partitions.map(({ index, leader }) => [`${name}-${index}`, leader] as const),
      ),
    );
  }

  /** Removes all members from their groups and releases their record locks, as their timeouts would. */
  async expireMembers(handedOut: Map<string, Set<string>>): Promise<void> {
    const members = new Map(groupMembers(this.cluster.brokers));
    for (const [group, ids] of handedOut) members.set(group, [...new Set([...(members.get(group) ?? []), ...ids])]);
    handedOut.clear();
    for (const broker of this.cluster.brokers) broker.closeShareSessions();
    await this.removeMembers(members);
  }

  /** Removes the members and aborts the transactions whose ids `isDead` selects. */
  async expireOnly(isDead: (id: string) => boolean): Promise<void> {
    const members = [...groupMembers(this.cluster.brokers)].map(([group, ids]) => [group, ids.filter(isDead)] as const);
    await this.removeMembers(new Map(members.filter(([, ids]) => ids.length > 0)));
    await this.abortTransactions(isDead);
  }

  private async removeMembers(members: ReadonlyMap<string, readonly string[]>): Promise<void> {
    let attempts = 0;
    await removeFromGroups(this.cluster.brokers, members, "the session expired", () => {
      if (++attempts > READY_TIMEOUT_MS / 2) throw new HoldfastError("NOT_READY", "The groups have no coordinator.");
    });
  }

  /** Returns the ids of the transactions whose records readers cannot see yet. */
  async openTransactions(): Promise<string[]> {
    const all = await this.client.retry((admin) => listTransactions(admin));
    return all.filter(({ state }) => /^(Ongoing|Prepare)/.test(state)).map(({ transactionalId }) => transactionalId);
  }

  /** Aborts the open transactions, as their timeouts would. */
  async abortTransactions(isDead: (id: string) => boolean = () => true): Promise<void> {
    for (const id of (await this.openTransactions()).filter(isDead))
      await new ProducerTransaction(this.admin, id).begin();
  }

  async close(): Promise<void> {
    this.access.close();
    await this.registry?.close();
    await this.cluster.stopNow();
  }
}

/** Returns the subject with which to encode a part of the input, and its schema if that comes from a file. */
function chooseSchema(
  options: Plan,
  source: Source,
  option: "schema" | "keySchema",
): { choice: string | undefined; schemas: WantedSchema[] } {
  const [, file, message = ""] = /^(.*\.(?:avsc|proto|json))(#.*)?$/i.exec(source[option] ?? "") ?? [];
  if (file === undefined) return { choice: source[option], schemas: [] };
  const subject = `${source.topic}-${option === "schema" ? "value" : "key"}`;
  const schema = parseSeedSchema(options.nameOf(option), JSON.stringify({ subject, file }), resolve());
  return { choice: subject + message, schemas: [schema] };
}
