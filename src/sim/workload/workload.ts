import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode, errorName } from "../../core/protocol/errors.ts";
import type { CheckedCluster } from "../checkers/cluster-checker.ts";
import { Violation } from "../checkers/violation.ts";
import type { SimProcess } from "../kernel/process.ts";
import { LossRecovery } from "../operator/loss-recovery.ts";
import { startOperator } from "../operator/operator-run.ts";
import { startVoterUpkeep } from "../operator/voters.ts";
import { storageConfigsOf } from "../scenario-compaction.ts";
import { UndoRun } from "../undo/undo-run.ts";
import { AclWorkload } from "./admin/acls.ts";
import { MetadataChanges } from "./admin/metadata-changes.ts";
import { Monitor } from "./admin/monitor.ts";
import { QuotaWorkload } from "./admin/quotas.ts";
import { AgingWorkload } from "./aging.ts";
import { type ClusterClient, clientFor } from "./client.ts";
import { PartitionReader } from "./consumer.ts";
import { DirectoryMoveWorkload } from "./directory-moves.ts";
import { judgeAllTopics } from "./full-read.ts";
import { GroupWorkload } from "./groups.ts";
import { ProduceRequests } from "./produce-requests.ts";
import { ProducerLane } from "./producer.ts";
import { MoveWorkload } from "./reassignments.ts";
import { ShareWorkload } from "./share-group.ts";
import { StreamsWorkload } from "./streams-group.ts";
import { TransactionWorkload } from "./transactions.ts";

/**
 * Target number of acknowledged batches per run. A run needs 500 of them to be meaningful, and the
 * rest is a safety margin.
 */
const TARGET_BATCHES = 545;
/** Virtual time of the first batch, in µs. */
const FIRST_BATCH_US = 1_000_000;
/** Time between the last batch and the end of the run, in µs. */
const LAST_BATCH_US = 7_500_000;
/** Time that the consumers get to read the last commit and to commit their positions, in µs. */
const READ_US = 4_000_000;

/** The client state that is carried over to a restored cluster. */
export interface EarlierClients {
  /** The clients that ran until the restore. */
  readonly workload: Workload;
}

/**
 * The clients of a world: an administrator, producers and consumers. They run on their own
 * machines.
 */
export class Workload {
  readonly world: CheckedCluster;
  readonly groups: GroupWorkload;
  readonly transactions: TransactionWorkload;
  readonly aging: AgingWorkload | null;
  private readonly shares: ShareWorkload | null;
  private readonly streams: StreamsWorkload | null;
  private readonly acls: AclWorkload;
  private readonly quotas: QuotaWorkload;
  private readonly metadata: MetadataChanges;
  private readonly moves: MoveWorkload;
  private readonly directoryMoves: DirectoryMoveWorkload | null;
  private readonly undo: UndoRun | null;
  readonly inFlight: number;
  acknowledged: number;
  private readonly admin: ClusterClient;
  private readonly adminProcess: SimProcess;
  private readonly clientProcess: SimProcess;
  private readonly lanes: ProducerLane[] = [];
  private readonly readers: PartitionReader[] = [];
  private verifiers: PartitionReader[] = [];
  private readonly producerIds: Set<number>;
  /** Prefix of the producers' names, which must be unique in a run. */
  private readonly producerNamePrefix: string;
  private topicsReady = false;
  private extraTopicCount = 0;
  private readonly clients: ClusterClient[] = [];
  /**
   * Number of batches that had been acknowledged shortly after healing; −1 until then. More batches
   * must be acknowledged afterwards.
   */
  private acknowledgedAfterHealing = -1;
  private isProducing = true;

  constructor(world: CheckedCluster, earlier?: EarlierClients) {
    this.world = world;
    this.groups = new GroupWorkload(world);
    this.transactions = new TransactionWorkload(world);
    const { shareGroup, streamsGroup } = world.scenario;
    this.shares = shareGroup === undefined ? null : new ShareWorkload(world, shareGroup);
    this.streams = streamsGroup === undefined ? null : new StreamsWorkload(world, streamsGroup);
    this.aging = world.scenario.hasRetention ? new AgingWorkload(world) : null;
    this.acls = new AclWorkload(world);
    this.quotas = new QuotaWorkload(world);
    this.metadata = new MetadataChanges(world);
    this.moves = new MoveWorkload(world);
    this.directoryMoves = world.scenario.hasDirectoryMoves ? new DirectoryMoveWorkload(world) : null;
    this.undo = world.scenario.hasUndo ? new UndoRun(world) : null;
    this.inFlight = world.scenario.inFlight;
    this.acknowledged = earlier?.workload.acknowledged ?? 0;
    this.producerNamePrefix = earlier === undefined ? "" : "restored/";
    this.producerIds = earlier?.workload.producerIds ?? new Set();
    this.adminProcess = world.simulation.startProcess(world.clientMachines[0], "admin");
    this.clientProcess = world.simulation.startProcess(world.clientMachines[1], "client");
    this.admin = this.newClient(this.adminProcess, "admin");
  }

  private newClient(process: SimProcess, name: string): ClusterClient {
    const client = clientFor(this.world, process, name);
    this.clients.push(client);
    return client;
  }

  start(): void {
    const { scenario } = this.world;
    this.runAdmin(() => this.createTopics());
    const random = this.world.simulation.random.fork();
    const partitions: { topic: string; partition: number }[] = [];
    for (const topic of scenario.topics) {
      for (let partition = 0; partition < topic.partitions; partition++)
        partitions.push({ topic: topic.name, partition });
    }
    for (let i = 0; i < scenario.producers; i++) {
      const client = this.newClient(this.clientProcess, `producer-${i}`);
      const requests = new ProduceRequests(this.world, client);
      for (const { topic, partition } of partitions) {
        this.lanes.push(
          new ProducerLane(
            this,
            client,
            requests,
            topic,
            partition,
            `${this.producerNamePrefix}p${i}/${topic}-${partition}`,
          ),
        );
      }
    }
    for (let i = 0; i < scenario.consumers; i++) {
      const client = this.newClient(this.clientProcess, `consumer-${i}`);
      for (const { topic, partition } of partitions) {
        this.readers.push(new PartitionReader(this.world, client, topic, partition, i > 0 ? "anywhere" : "leader"));
      }
    }
    this.world.later(500_000, () => {
      this.run(() => {
        for (const lane of this.lanes) lane.sendBatches();
        for (const reader of this.readers) reader.poll();
      });
    });
    if (!this.world.isRestorePending) this.startOthers();
    const width = Math.min(scenario.partitionsPerRequest ?? 1, partitions.length);
    const everyUs = Math.floor((width * 1_000_000) / scenario.batchesPerSecond);
    const tick = () => {
      if (!this.isProducing) return;
      this.world.later(Math.floor((everyUs * (0.5 + random.fraction())) / (this.isBehind() ? 8 : 1)), tick);
      if (this.lanes.length === 0) return;
      // The lanes of one producer are next to each other.
      const first = random.below(this.lanes.length);
      const producerStart = first - (first % partitions.length);
      this.run(() => {
        for (let i = 0; i < width; i++) {
          const count = random.between(1, 4);
          const pad = random.chance(0.1) ? random.below(2000) : random.below(40);
          this.lanes[producerStart + ((first + i) % partitions.length)].produce(count, pad);
        }
      });
    };
    this.world.later(FIRST_BATCH_US, tick);
    this.runAt((scenario.chaosToMs + 1000) * 1000, () =>
      this.runAdmin(() => new LossRecovery(this.world, this.admin).onTimer()),
    );
    this.runAt((scenario.chaosToMs + 6000) * 1000, () => {
      this.acknowledgedAfterHealing = this.acknowledged;
    });
    this.runAt(scenario.endMs * 1000 - LAST_BATCH_US, () => {
      this.isProducing = false;
    });
    this.runAt((scenario.endMs - 7000) * 1000, () => this.startVerifiers(partitions));
  }

  /** Starts the clients whose checks cannot go back in time, and which therefore wait for a restore. */
  startOthers(): void {
    const { scenario } = this.world;
    if (scenario.groups.length > 0) this.world.later(700_000, () => this.groups.start());
    if (this.shares !== null) this.world.later(750_000, () => this.shares?.start());
    if (this.streams !== null) this.world.later(775_000, () => this.streams?.start());
    if (scenario.transactions !== null) this.world.later(800_000, () => this.transactions.start());
    if (this.aging !== null) this.world.later(850_000, () => this.aging?.start());
    if (scenario.hasAuthorizer) this.world.later(900_000, () => this.acls.start());
    if (scenario.hasQuotas) this.world.later(950_000, () => this.quotas.start());
    if (this.undo !== null) this.world.later(975_000, () => this.undo?.start());
    if (scenario.hasAdminTools) {
      this.world.later(980_000, () => this.metadata.start());
      this.world.later(990_000, () => new Monitor(this.world).start());
    }
    const { operator } = scenario;
    if (operator !== undefined)
      this.world.later(scenario.chaosFromMs * 1000, () => startOperator(this.world, operator));
    if (scenario.hasMoves) this.world.later(scenario.chaosFromMs * 1000, () => this.moves.start());
    if (this.directoryMoves !== null) this.world.later(scenario.chaosFromMs * 1000, () => this.directoryMoves?.start());
    const hasDynamicQuorum = scenario.growth !== undefined || operator?.actions.includes("change the voters");
    if (hasDynamicQuorum && !scenario.growth?.hasAutoJoin) startVoterUpkeep(this.world);
  }

  /**
   * Returns whether the producers are behind the target, for example after an outage, and must send
   * faster.
   */
  private isBehind(): boolean {
    const { scenario, simulation } = this.world;
    const part = (simulation.nowUs - FIRST_BATCH_US) / (scenario.endMs * 1000 - LAST_BATCH_US - FIRST_BATCH_US);
    let batches = this.acknowledged;
    for (const lane of this.lanes) batches += lane.queuedBatches;
    return batches < TARGET_BATCHES * part;
  }

  /** Runs `body` as a turn of the process that all producers and consumers share. */
  private run(body: () => void): void {
    if (this.clientProcess.alive) this.world.simulation.runAs(this.clientProcess, body);
  }

  private runAdmin(body: () => void): void {
    if (this.adminProcess.alive) this.world.simulation.runAs(this.adminProcess, body);
  }

  /** Runs `body` at virtual time `timeUs`, unless the clients have stopped by then. */
  private runAt(timeUs: number, body: () => void): void {
    this.world.later(timeUs - this.world.simulation.nowUs, () => {
      if (this.clientProcess.alive) body();
    });
  }

  /** Whether the topics exist. */
  get isStarted(): boolean {
    return this.topicsReady;
  }

  /** Stops all clients because the cluster is being restored. */
  end(): void {
    this.isProducing = false;
    for (const process of [this.adminProcess, this.clientProcess]) this.world.simulation.killProcess(process, false);
  }

  private createTopics(): void {
    // A cluster with tiered topics has no snapshots, so `TieredRun` tiers them after the restore.
    const scenario = { ...this.world.scenario, ...(this.world.isRestorePending && { tiers: undefined }) };
    this.admin.anyLink().send(
      Apis.CreateTopics,
      7,
      {
        timeoutMs: 5000,
        validateOnly: false,
        topics: scenario.topics.map((topic) => ({
          name: topic.name,
          numPartitions: topic.partitions,
          replicationFactor: topic.replicationFactor,
          assignments: [],
          configs: [
            { name: "min.insync.replicas", value: String(topic.minInsync) },
            { name: "segment.bytes", value: String(Math.max(1 << 20, scenario.segmentBytes)) },
            ...(topic.retentionMs === undefined ? [] : [{ name: "retention.ms", value: String(topic.retentionMs) }]),
            ...storageConfigsOf(scenario, topic.name),
          ],
        })),
      },
      6000,
      (response) => {
        const failed = response.topics.filter(
          (topic) => topic.errorCode !== 0 && topic.errorCode !== ErrorCode.TOPIC_ALREADY_EXISTS,
        );
        if (failed.length === 0) {
          this.topicsReady = true;
          this.world.note("topics created");
          for (const client of this.clients) client.refresh();
          return;
        }
        this.world.note(`topics not created: ${failed.map((t) => errorName(t.errorCode)).join(", ")}`);
        this.admin.ports.timers.schedule(300, { onTimer: () => this.createTopics() });
      },
      () => this.admin.ports.timers.schedule(300, { onTimer: () => this.createTopics() }),
    );
  }

  electPreferred(): boolean {
    if (!this.topicsReady) return false;
    const { scenario } = this.world;
    this.runAdmin(() => {
      this.admin.anyLink().send(
        Apis.ElectLeaders,
        2,
        {
          electionType: 0,
          timeoutMs: 3000,
          topicPartitions: scenario.topics.map((topic) => ({
            topic: topic.name,
            partitions: Array.from({ length: topic.partitions }, (_, i) => i),
          })),
        },
        5000,
        () => this.world.count("preferred election requested"),
        () => {},
      );
    });
    return true;
  }

  deleteRecords(choice: number, part: number): boolean {
    const { scenario } = this.world;
    const topic = scenario.topics[choice % scenario.topics.length];
    const partition = part % topic.partitions;
    const truth = this.world.checker.checkerNamed(topic.name, partition);
    const leader = this.admin.partitionInfo(topic.name, partition)?.leader ?? -1;
    const link = this.admin.link(leader);
    if (truth === null || link === null) {
      this.runAdmin(() => this.admin.refresh());
      return false;
    }
    const offset = Math.floor((truth.trueHighWatermark * (part % 100)) / 100);
    truth.deletableBelow = Math.max(truth.deletableBelow, offset);
    this.runAdmin(() => {
      link.send(
        Apis.DeleteRecords,
        2,
        { timeoutMs: 3000, topics: [{ name: topic.name, partitions: [{ partitionIndex: partition, offset }] }] },
        5000,
        (response) => {
          if (response.topics[0]?.partitions[0]?.errorCode === 0) this.world.count("records deleted");
        },
        () => {},
      );
    });
    return true;
  }

  createExtraTopic(choice: number): boolean {
    if (!this.topicsReady) return false;
    const name = `extra-${this.extraTopicCount++}`;
    this.runAdmin(() => {
      this.admin.anyLink().send(
        Apis.CreateTopics,
        7,
        {
          timeoutMs: 3000,
          validateOnly: false,
          topics: [
            {
              name,
              numPartitions: 1 + (choice % 3),
              replicationFactor: this.world.replicationFactor,
              assignments: [],
              configs: [],
            },
          ],
        },
        5000,
        (response) => {
          if (response.topics[0]?.errorCode === 0) this.world.count("extra topic created");
        },
        () => {},
      );
    });
    this.world.later(6_000_000, () => {
      this.runAdmin(() => {
        this.admin.anyLink().send(
          Apis.DeleteTopics,
          6,
          { timeoutMs: 3000, topics: [{ name }] },
          5000,
          (response) => {
            if (response.responses[0]?.errorCode === 0) this.world.count("extra topic deleted");
          },
          () => {},
        );
      });
    });
    return true;
  }

  private startVerifiers(partitions: readonly { topic: string; partition: number }[]): void {
    for (const reader of this.readers) reader.stop();
    const client = this.newClient(this.clientProcess, "verifier");
    this.verifiers = partitions.map(
      ({ topic, partition }) => new PartitionReader(this.world, client, topic, partition, "verifies"),
    );
    this.run(() => {
      for (const reader of this.verifiers) reader.poll();
    });
  }

  /** Whether the producers had a backlog until recently, or a group still has one, so that consumers need more time. */
  get isDraining(): boolean {
    const { checker, simulation } = this.world;
    return (
      this.groups.isLagging ||
      this.undo?.isBusy === true ||
      this.metadata.isBusy ||
      this.transactions.isReading ||
      this.verifiers.some(
        ({ topic, partition, position, highWatermark }) =>
          position < highWatermark ||
          simulation.nowUs - (checker.checkerNamed(topic, partition)?.committedAtUs ?? 0) < READ_US,
      )
    );
  }

  /**
   * Checks that the cluster made progress after healing (invariant 31), and that all acknowledged
   * records can still be read (invariant 30).
   */
  finish(): void {
    if (!this.topicsReady) throw new Violation(31, "the topics were never created");
    if (this.acknowledgedAfterHealing >= 0 && this.acknowledged <= this.acknowledgedAfterHealing) {
      throw new Violation(31, "no batch was acknowledged after healing");
    }
    for (const reader of this.verifiers) {
      const truth = this.world.checker.checkerNamed(reader.topic, reader.partition);
      const tainted = truth?.tainted ?? false;
      if (reader.responseCount === 0 || reader.position < reader.highWatermark) {
        if (tainted) continue;
        throw new Violation(
          31,
          `${reader.topic}-${reader.partition} could only be read up to ${reader.position} after healing, but its high watermark is ${reader.highWatermark}`,
        );
      }
      if (truth !== null && !tainted && reader.highWatermark < truth.trueHighWatermark) {
        throw new Violation(
          31,
          `${reader.topic}-${reader.partition} has high watermark ${reader.highWatermark} after healing, but the true one is ${truth.trueHighWatermark}`,
        );
      }
    }
    this.groups.finish();
    this.shares?.finish();
    this.streams?.finish();
    this.transactions.finish();
    this.aging?.finish();
    this.acls.finish();
    this.quotas.finish();
    this.metadata.finish();
    this.moves.finish();
    this.directoryMoves?.finish();
    this.undo?.finish();
    for (const lane of this.lanes) {
      if (lane.queuedBatches > 0 && !lane.tainted) {
        throw new Violation(31, `${lane.name} still has ${lane.queuedBatches} unacknowledged batches after healing`);
      }
    }
    judgeAllTopics(this.world);
  }

  onAcknowledged(): void {
    this.acknowledged++;
  }

  onProducerId(id: number): void {
    if (this.producerIds.has(id)) throw new Violation(28, `producer id ${id} was assigned twice`);
    this.producerIds.add(id);
  }
}
