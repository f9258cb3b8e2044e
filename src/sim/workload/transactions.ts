import { GROUP_COORDINATOR, TRANSACTION_COORDINATOR } from "../../core/metadata/coordinator-types.ts";
import { Apis } from "../../core/protocol/apis.ts";
import type { CheckedCluster } from "../checkers/cluster-checker.ts";
import { Violation } from "../checkers/violation.ts";
import type { SimProcess } from "../kernel/process.ts";
import { storageConfigsOf } from "../scenario-compaction.ts";
import { type ClusterClient, clientFor } from "./client.ts";
import { CommittedReader } from "./committed-reader.ts";
import { LEDGER, Ledger } from "./ledger.ts";
import { TransactionalProducer } from "./transactional-producer.ts";

/** How long before the end of a run producers stop starting transactions, in ms. */
const STOP_BEFORE_MS = 13_000;
/**
 * How long before the end of a run the committed records are read, in ms. All transactions have
 * ended by then.
 */
const READ_BEFORE_MS = 5_000;

/**
 * Runs transactional producers on their own topic, along with read_committed consumers and
 * successors that fence the producers.
 */
export class TransactionWorkload {
  readonly ledger = new Ledger();
  readonly world: CheckedCluster;
  /**
   * Producers of each planned transactional id, in the order in which they started. Only the last
   * one may continue.
   */
  private readonly producers: TransactionalProducer[][];
  private readers: CommittedReader[] = [];
  private verifiers: CommittedReader[] = [];
  private readonly committedOffsets = new Map<string, number>();
  private process: SimProcess | null = null;

  constructor(world: CheckedCluster) {
    this.world = world;
    this.producers = this.world.scenario.transactions?.producers.map(() => []) ?? [];
  }

  start(): void {
    const { world } = this;
    const plan = world.scenario.transactions;
    if (plan === null) return;
    this.process = world.simulation.startProcess(world.clientMachines[0], "ledger");
    const admin = this.newClient("ledger-admin");
    this.run(() => this.createTopic(admin, plan.partitions));
    const { endMs } = world.scenario;
    for (const { atMs, producer } of plan.takeovers)
      world.onClientTime(atMs, () => this.run(() => this.startProducer(producer)));
    world.onClientTime(endMs - STOP_BEFORE_MS, () => {
      for (const incarnations of this.producers) for (const producer of incarnations) producer.stop();
    });
    world.onClientTime(endMs - READ_BEFORE_MS, () => {
      this.run(() => {
        for (const reader of this.readers) reader.stop();
        this.verifiers = this.newReaders("ledger-verifier");
        for (const { name } of plan.producers) this.fetchCommittedOffset(admin, name);
      });
    });
  }

  /** Whether a final read is unfinished. A fetch returns one segment, and there may be hundreds. */
  get isReading(): boolean {
    return this.verifiers.some(({ position, highWatermark }) => position < highWatermark);
  }

  private run(body: () => void): void {
    if (this.process !== null) this.world.simulation.runAs(this.process, body);
  }

  private newClient(name: string): ClusterClient {
    return clientFor(this.world, this.process as SimProcess, name, [LEDGER]);
  }

  private newReaders(name: string): CommittedReader[] {
    const client = this.newClient(name);
    const count = this.world.scenario.transactions?.partitions ?? 0;
    const readers = Array.from(
      { length: count },
      (_, partition) => new CommittedReader(client, this.world.judge, partition),
    );
    for (const reader of readers) reader.poll();
    return readers;
  }

  private createTopic(admin: ClusterClient, numPartitions: number): void {
    const retry = () => admin.ports.timers.schedule(300, { onTimer: () => this.createTopic(admin, numPartitions) });
    const configs = [...storageConfigsOf(this.world.scenario, LEDGER)];
    admin.anyLink().send(
      Apis.CreateTopics,
      7,
      {
        timeoutMs: 5000,
        topics: [{ name: LEDGER, numPartitions, replicationFactor: this.world.replicationFactor, configs }],
      },
      6000,
      ({ topics: [{ errorCode }] }) => {
        if (errorCode !== 0 && errorCode !== 36) retry();
        else {
          this.readers = this.newReaders("ledger-reader");
          for (const i of this.producers.keys()) this.startProducer(i);
        }
      },
      retry,
    );
  }

  /**
   * Starts another producer with the same transactional id. The previous producer is not notified.
   */
  private startProducer(index: number): void {
    const plan = this.world.scenario.transactions;
    if (plan === null) return;
    const incarnations = this.producers[index];
    const { name, isV2 } = plan.producers[index];
    const client = this.newClient(`${name}.${incarnations.length}`);
    const own = { name, isV2, timeoutMs: plan.timeoutMs, partitions: plan.partitions };
    const producer = new TransactionalProducer(this, client, own, incarnations.length);
    incarnations.push(producer);
    producer.start();
  }

  hasSuccessor(producer: TransactionalProducer): boolean {
    return this.producers.some((incarnations) => incarnations.includes(producer) && incarnations.at(-1) !== producer);
  }

  /**
   * Returns whether a transaction that started at `startedAtUs` may fail even if it is short. That
   * is the case if there is another producer with the same id, if clocks jump, or if there were too
   * many faults.
   */
  mayFail(producer: TransactionalProducer, startedAtUs: number): boolean {
    const jumps = this.world.scenario.faults.some(({ kind }) => kind === "clock-jump" || kind === "wrong-clock");
    // An earlier producer that is reinitializing can fence its successor.
    const isSucceeded = producer.incarnation > 0 || this.hasSuccessor(producer);
    return jumps || isSucceeded || this.isTainted || this.mayInvolveDeposedLeader(producer.plan.name, startedAtUs);
  }

  /**
   * Returns whether a deposed coordinator or partition leader may have handled the transaction.
   * Such a broker acts on outdated state until it learns of the new leader or notices that it is
   * isolated.
   */
  private mayInvolveDeposedLeader(name: string, startedAtUs: number): boolean {
    const { checker } = this.world;
    const coordinators = [TRANSACTION_COORDINATOR, GROUP_COORDINATOR].map(({ topic, partitionOf }) => {
      const count = checker.committed?.topics.byName.get(topic)?.partitions.length ?? 1;
      return checker.checkerNamed(topic, partitionOf(name, count));
    });
    const count = this.world.scenario.transactions?.partitions ?? 0;
    const written = Array.from({ length: count }, (_, partition) => checker.checkerNamed(LEDGER, partition));
    return [...coordinators, ...written].some(
      (partition) => partition !== null && partition.deposedAtUs >= startedAtUs,
    );
  }

  private get isTainted(): boolean {
    const { checker } = this.world;
    return [LEDGER, TRANSACTION_COORDINATOR.topic, GROUP_COORDINATOR.topic].some((topic) =>
      Array.from({ length: 10 }, (_, i) => checker.checkerNamed(topic, i)?.tainted ?? false).includes(true),
    );
  }

  private fetchCommittedOffset(admin: ClusterClient, groupId: string): void {
    const retry = () => admin.ports.timers.schedule(200, { onTimer: () => this.fetchCommittedOffset(admin, groupId) });
    const fetchFrom = (nodeId: number) => {
      const topics = [{ name: LEDGER, partitionIndexes: [0] }];
      admin.link(nodeId)?.send(
        Apis.OffsetFetch,
        8,
        { groups: [{ groupId, topics }], requireStable: true },
        3000,
        ({ groups: [group] }) => {
          const partition = group.topics[0]?.partitions[0];
          if (group.errorCode !== 0 || partition === undefined || partition.errorCode !== 0) retry();
          else this.committedOffsets.set(groupId, partition.committedOffset);
        },
        retry,
      );
    };
    admin.findCoordinator(0, groupId, ({ nodeId }) => fetchFrom(nodeId), retry);
  }

  /**
   * Checks that all committed records exist and that nothing blocks consumers (invariants 16 to 21
   * and 31). Called after all transactions have ended.
   */
  finish(): void {
    const plan = this.world.scenario.transactions;
    if (plan === null || this.isTainted) return;
    for (const { partition, position, lastStableOffset, highWatermark } of this.verifiers) {
      if (lastStableOffset !== highWatermark || position < lastStableOffset) {
        throw new Violation(
          20,
          `ledger-${partition}: read up to ${position}, last stable offset ${lastStableOffset}, high watermark ${highWatermark}, after all transactions have ended`,
        );
      }
    }
    for (const { name } of plan.producers) {
      const position = this.committedOffsets.get(name);
      if (position === undefined) throw new Violation(21, `the offset of ${name} cannot be read after healing`);
      this.ledger.onCommittedOffset(name, position);
    }
    const stuck = this.producers.flatMap((incarnations) => incarnations.slice(-1)).find(({ isOver }) => !isOver);
    if (stuck !== undefined) throw new Violation(31, `a transaction of ${stuck.plan.name} does not end`);
    if (this.ledger.committedCount === 0) throw new Violation(31, "no transaction was committed");
  }
}
