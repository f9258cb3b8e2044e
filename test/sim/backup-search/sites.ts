import { type CutSource, Cutter } from "../../../src/admin/backup/cut.ts";
import { KafkaSource } from "../../../src/admin/backup/kafka-source.ts";
import { fetchHealth, summarizeDisks } from "../../../src/admin/broker-health.ts";
import { createTopic } from "../../../src/admin/topics/topics.ts";
import { momentText, type Round } from "../../../src/backup/rounds/round.ts";
import { ROUND_PATIENCE_MS, runBackup } from "../../../src/backup/rounds/run.ts";
import { Failure } from "../../../src/runtime/failure.ts";
import { COMPACTED } from "../backup-rounds-scene.ts";
import { judgeAge } from "./claims.ts";
import { Applications, Client } from "./clients.ts";
import { Inspector } from "./inspector.ts";
import { Place } from "./place.ts";
import type { Plan } from "./plan.ts";
import { StandbyNode } from "./standby-node.ts";
import { Told } from "./told.ts";
import { enforce, orFailure, type Program, Unit, World } from "./world.ts";

export const BROKER_PROPERTIES = {
  "log.cleaner.backoff.ms": "2000",
  "offsets.topic.num.partitions": "3",
  "transaction.state.log.num.partitions": "1",
  "transaction.state.log.min.isr": "1",
  "min.insync.replicas": "1",
};

/** A place, with its writer and its inspector. */
export interface Destination {
  readonly place: Place;
  readonly writer: Unit;
  readonly inspector: Inspector;
}

/** The main site with its clients and writers, the places, and the standby site, which follows the first place. */
export class Sites {
  readonly plan: Plan;
  readonly world: World;
  readonly told: Told;
  readonly applications: Applications;
  readonly destinations: readonly Destination[];
  /** The ids of the brokers that have joined the main site. */
  readonly brokers: number[];
  /** The ids that the brokers of a restored cluster get if the main site counts as another Kafka. */
  readonly newBrokers = [1];
  readonly standbys: StandbyNode[] = [];
  /** The writer that competes for the first place. */
  readonly rival: Unit;
  /** The time between bases for the writers that start from now on, in ms; null to draw it. */
  baseIntervalMs: number | null = null;
  private readonly clients: Unit;

  constructor(seed: number, plan: Plan, story: string[]) {
    const replicas = String(plan.internalReplicas);
    const properties = {
      ...BROKER_PROPERTIES,
      "offsets.topic.replication.factor": replicas,
      "transaction.state.log.replication.factor": replicas,
    };
    const world = new World({ seed, nodes: plan.brokers + 1, properties }, plan.voters, story);
    this.plan = plan;
    this.world = world;
    this.told = new Told(() => world.trueMs);
    this.brokers = world.cluster.ids.slice(0, plan.brokers);
    this.applications = new Applications(world, this.told, plan.hasLargeValues);
    this.clients = new Unit(world, "clients", (program) => this.applications.run(program));
    this.destinations = plan.places.map((name, at) => {
      const place = new Place(world, name);
      place.hasConditionalWrites = plan.hasConditionalWrites;
      if (world.random.chance(0.7)) place.leaseMs = 0;
      const writer = new Unit(world, `run ${name}`, (program) => this.write(program, this.destinations[at]));
      return { place, writer, inspector: new Inspector(world, this.told, place, plan.keepMs) };
    });
    this.rival = new Unit(world, "second run", (program) => this.write(program, this.destinations[0]));
  }

  get writers(): Unit[] {
    return [...this.destinations.map(({ writer }) => writer), this.rival];
  }

  /** Starts the brokers that are down, and the clients. */
  startMain(): void {
    for (const id of this.brokers) if (!this.world.cluster.running().includes(id)) this.world.cluster.start(id);
    this.clients.start();
  }

  killClients(): void {
    this.clients.kill();
  }

  killMain(): void {
    this.killClients();
    for (const id of this.world.cluster.running()) this.world.cluster.kill(id);
  }

  addStandby(id: number): void {
    const standby = new StandbyNode(this.world, this.destinations[0].place, id, id > this.plan.brokers);
    this.standbys.push(standby);
    standby.follower.start();
  }

  /** Runs an operator's command with a new client. Returns whether it has succeeded. */
  async command(operator: Program, work: (client: Client) => Promise<unknown>): Promise<boolean> {
    const admin = await orFailure(operator.connect());
    if (admin instanceof Failure) return false;
    const client = new Client(this.world, this.told, admin);
    return client.attempt(() => work(client)).finally(() => admin.close());
  }

  async createTopic({ admin }: Client, topic: string, partitions: number, isCompacted: boolean): Promise<void> {
    const { world, told, brokers, plan } = this;
    const replicas = Array.from({ length: partitions }, () =>
      plan.spread === "all"
        ? world.random.shuffle([...brokers])
        : [plan.spread === "first" ? 1 : world.random.pick(brokers)],
    );
    const configs = isCompacted
      ? { ...COMPACTED, "delete.retention.ms": String(world.random.pick([2000, 20_000])) }
      : {};
    world.tell(`The operator creates ${topic} with the replicas ${JSON.stringify(replicas)}.`);
    const facts = replicas.map((_, partition) =>
      told.send({ kind: "create", topic, topicId: "" as string, partition, isCompacted }),
    );
    const { topicId } = await createTopic(
      admin,
      { name: topic, partitions: null, replicationFactor: null },
      configs,
      false,
      replicas,
    );
    for (const fact of facts) told.acknowledge(Object.assign(fact, { topicId }));
  }

  /** Judges the backup's age as `status` shows it. Nothing is reported to another Kafka. */
  async checkAge(operator: Program): Promise<void> {
    if (this.plan.isForeign) return;
    await this.command(operator, async ({ admin }) => {
      const askedMs = this.world.trueMs;
      const { backupAgeMs, ackAfter } = summarizeDisks(await fetchHealth(admin, this.world.cluster.running(), []));
      const goodMs = new Map(this.destinations.map(({ place, inspector }) => [place.name, inspector.seeminglyGoodMs]));
      if (ackAfter !== null) enforce("The backup's age", judgeAge(backupAgeMs, askedMs, goodMs));
    });
  }

  private async write(program: Program, { place, inspector }: Destination): Promise<Round> {
    const { world, plan } = this;
    const intervalMs = world.random.pick([2000, 5000, 5000]);
    const baseIntervalMs = this.baseIntervalMs ?? world.random.pick([12_000, 40_000, 3_600_000]);
    program.say(`starts with --every ${intervalMs}ms --base-every ${baseIntervalMs}ms`);
    const [admin, baseAdmin] = [await program.connect(), await program.connect()];
    const source: CutSource = plan.isForeign
      ? new KafkaSource(admin, this.newBrokers)
      : new Cutter(admin, ROUND_PATIENCE_MS);
    const take = source.take.bind(source);
    source.take = (...options) => {
      this.applications.onCut();
      return take(...options);
    };
    const onRound = (round: Round): void => {
      program.announcedMs = world.trueMs;
      world.tell(
        `    ${program.process.name}: round ${round.number} at ${momentText(round.takenAt)}${round.flaw === null ? "" : ", incomplete"}`,
      );
      world.watch(inspector.onAnnounced(round));
    };
    const [store, { service }] = [place.openFor(program), program];
    return runBackup({
      admin,
      baseAdmin,
      source,
      store,
      service,
      intervalMs,
      baseIntervalMs,
      keepMs: plan.keepMs,
      onRound,
    });
  }
}
