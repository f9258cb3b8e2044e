import { SeededRandom } from "../../core/base/random.ts";
import { type Api, Apis, type RequestOf, type ResponseOf } from "../../core/protocol/apis.ts";
import { ErrorCode, errorName } from "../../core/protocol/errors.ts";
import { Violation } from "../checkers/violation.ts";
import type { ScenarioCluster } from "../scenario-cluster.ts";
import { isCompacted } from "../scenario-compaction.ts";
import { type ClusterClient, shouldRetry } from "./client.ts";
import { LEDGER, type Ledger, type LedgerEntry } from "./ledger.ts";
import { drawKeys, writeBatch } from "./records.ts";
import type { TransactionWorkload } from "./transactions.ts";

const REQUEST_TIMEOUT_MS = 4000;
const BACKOFF_MS = 50;

export interface ProducerPlan {
  readonly name: string;
  /**
   * Whether the producer supports KIP-890. Partitions are then added to a transaction by writing to
   * them, and each transaction has its own epoch.
   */
  readonly isV2: boolean;
  readonly timeoutMs: number;
  readonly partitions: number;
}

type Step = () => void;

/**
 * A producer that writes one transaction after another to the `ledger` topic. Each transaction
 * writes to some partitions, sometimes commits an offset, and is then committed or aborted. When
 * another producer takes over the transactional id, the previous producer continues until it learns
 * that it is fenced.
 */
export class TransactionalProducer {
  readonly plan: ProducerPlan;
  /** Whether the producer was fenced or has finished its work. */
  isOver = false;
  private readonly workload: TransactionWorkload;
  private readonly world: ScenarioCluster;
  private readonly client: ClusterClient;
  private readonly ledger: Ledger;
  /** Number of earlier producers with the same transactional id. */
  readonly incarnation: number;
  private readonly random: SeededRandom;
  private coordinatorId = -1;
  private groupCoordinatorId = -1;
  private producerId = -1;
  private producerEpoch = -1;
  private sequences = new Map<number, number>();
  private transactionCount = 0;
  private entry: LedgerEntry | null = null;
  private startedAtUs = 0;
  /** Total skipped time when the transaction began, in ms. */
  private skippedMsAtStart = 0;
  /**
   * Whether a response was lost, in which case its request may still take effect. For producers
   * without KIP-890, only a new epoch prevents that.
   */
  private isUncertain = false;
  private isStopping = false;

  constructor(workload: TransactionWorkload, client: ClusterClient, plan: ProducerPlan, incarnation: number) {
    this.workload = workload;
    this.world = workload.world;
    this.client = client;
    this.ledger = workload.ledger;
    this.plan = plan;
    this.incarnation = incarnation;
    this.random = new SeededRandom(client.ports.random.below(1 << 30));
  }

  start(): void {
    this.initialize();
  }

  /** Stops the producer after its current transaction. */
  stop(): void {
    this.isStopping = true;
  }

  private get identity() {
    return { producerId: this.producerId, producerEpoch: this.producerEpoch };
  }

  private runLater(step: Step, ms = BACKOFF_MS): void {
    this.client.ports.timers.schedule(ms / 2 + this.client.ports.random.below(ms), { onTimer: step });
  }

  private findCoordinator(keyType: number, key: string, onFound: (nodeId: number) => void, retry: Step): void {
    this.client.findCoordinator(
      keyType,
      key,
      ({ nodeId }) => onFound(nodeId),
      () => this.runLater(retry, 200),
    );
  }

  /** Sends a request to the transaction coordinator, and retries until it gets a final response. */
  private request<A extends Api>(
    api: A,
    version: number,
    body: RequestOf<A>,
    errorOf: (response: ResponseOf<A>) => number,
    onDone: (error: number, response: ResponseOf<A>) => void,
  ): void {
    const retry = () => this.request(api, version, body, errorOf, onDone);
    const link = this.client.link(this.coordinatorId);
    if (link === null) {
      const onFound = (nodeId: number) => {
        this.coordinatorId = nodeId;
        retry();
      };
      this.findCoordinator(1, this.plan.name, onFound, retry);
      return;
    }
    link.send(
      api,
      version,
      body,
      REQUEST_TIMEOUT_MS,
      (response) => {
        const error = errorOf(response);
        this.world.count(`${api.name}: ${errorName(error)}`);
        if (error === ErrorCode.NOT_COORDINATOR) this.coordinatorId = -1;
        if (error === ErrorCode.COORDINATOR_NOT_AVAILABLE) this.isUncertain = true;
        if (shouldRetry(error)) this.runLater(retry);
        else onDone(error, response);
      },
      () => {
        this.isUncertain = true;
        this.coordinatorId = -1;
        this.runLater(retry);
      },
    );
  }

  private initialize(): void {
    const body = { transactionalId: this.plan.name, transactionTimeoutMs: this.plan.timeoutMs };
    this.request(
      Apis.InitProducerId,
      5,
      { ...body, producerId: -1, producerEpoch: -1 },
      ({ errorCode }) => errorCode,
      (error, { producerId, producerEpoch }) => {
        if (error !== 0) throw new Violation(31, `${this.plan.name}: InitProducerId failed with ${errorName(error)}`);
        this.setProducerId(producerId, producerEpoch);
        this.isUncertain = false;
        this.startNextTransaction();
      },
    );
  }

  private setProducerId(producerId: number, producerEpoch: number): void {
    if (producerId !== this.producerId || producerEpoch !== this.producerEpoch) this.sequences = new Map();
    this.producerId = producerId;
    this.producerEpoch = producerEpoch;
  }

  private startNextTransaction(): void {
    this.entry = null;
    if (this.isStopping) this.isOver = true;
    else this.runLater(() => this.begin(), 600);
  }

  private begin(): void {
    const { random } = this;
    const { name, partitions, isV2 } = this.plan;
    const entry = this.ledger.begin(`${name}.${this.incarnation}.${this.transactionCount++}`);
    this.entry = entry;
    this.startedAtUs = this.world.simulation.nowUs;
    this.skippedMsAtStart = this.world.skipped.totalMs;
    const chosen = Array.from({ length: partitions }, (_, i) => i).filter(() => random.chance(0.6));
    if (chosen.length === 0) chosen.push(random.below(partitions));
    const rounds = random.between(1, 2);
    const write = () => this.write(chosen, rounds);
    if (isV2) {
      write();
      return;
    }
    const topics = [{ name: LEDGER, partitions: chosen }];
    const body = {
      v3AndBelowTransactionalId: name,
      v3AndBelowProducerId: this.producerId,
      v3AndBelowProducerEpoch: this.producerEpoch,
      v3AndBelowTopics: topics,
    };
    this.request(
      Apis.AddPartitionsToTxn,
      3,
      body,
      (response) => response.resultsByTopicV3AndBelow[0].resultsByPartition[0].partitionErrorCode,
      (error) => this.continueWith(error, "AddPartitionsToTxn", write),
    );
  }

  /** Writes `rounds` batches to each partition, one at a time. */
  private write(partitions: readonly number[], rounds: number): void {
    const entry = this.entry as LedgerEntry;
    if (rounds === 0) {
      this.maybeCommitOffset();
      return;
    }
    let pendingCount = partitions.length;
    let firstError = 0;
    for (const partition of partitions) {
      const newValues = Array.from({ length: 2 }, () => `${entry.name}/${entry.recordCount++}`);
      const baseSequence = this.sequences.get(partition) ?? 0;
      this.sequences.set(partition, baseSequence + newValues.length);
      const timestamp = this.client.ports.clock.wallMs();
      const batch = {
        ...this.identity,
        baseSequence,
        timestamp,
        values: newValues,
        keys: isCompacted(this.workload.world.scenario, LEDGER) ? drawKeys(this.client.ports, 2) : undefined,
        isTransactional: true,
      };
      this.produce(partition, writeBatch(batch), (error) => {
        pendingCount--;
        firstError = firstError || error;
        if (pendingCount === 0) this.continueWith(firstError, "Produce", () => this.write(partitions, rounds - 1));
      });
    }
  }

  private produce(partition: number, records: Uint8Array, onDone: (error: number) => void): void {
    const retry = () => this.produce(partition, records, onDone);
    const info = this.client.partitionInfo(LEDGER, partition);
    const link = info === null ? null : this.client.link(info.leader);
    if (link === null) {
      this.client.refresh();
      this.runLater(retry, 100);
      return;
    }
    const topicData = [{ name: LEDGER, partitionData: [{ index: partition, records: records.slice() }] }];
    link.send(
      Apis.Produce,
      this.plan.isV2 ? 12 : 11,
      { transactionalId: this.plan.name, acks: -1, timeoutMs: 3000, topicData },
      REQUEST_TIMEOUT_MS,
      ({ responses: [topic] }) => {
        const { errorCode } = topic.partitionResponses[0];
        if (errorCode !== 0) this.world.count(`transactional produce: ${errorName(errorCode)}`);
        if (!shouldRetry(errorCode)) {
          onDone(errorCode);
          return;
        }
        this.client.refresh();
        this.runLater(retry, 100);
      },
      () => {
        this.client.refresh();
        this.runLater(retry, 100);
      },
    );
  }

  private maybeCommitOffset(): void {
    if (!this.random.chance(0.4)) {
      this.end(this.drawCommit());
      return;
    }
    const send = () =>
      this.sendOffset((error) => this.continueWith(error, "TxnOffsetCommit", () => this.end(this.drawCommit())));
    if (this.plan.isV2) {
      send();
      return;
    }
    const body = { transactionalId: this.plan.name, ...this.identity, groupId: this.plan.name };
    this.request(
      Apis.AddOffsetsToTxn,
      3,
      body,
      ({ errorCode }) => errorCode,
      (error) => this.continueWith(error, "AddOffsetsToTxn", send),
    );
  }

  /**
   * Returns whether to commit the transaction. Every run must commit one, so if the faults have prevented that, the few
   * transactions after them are not aborted by choice.
   */
  private drawCommit(): boolean {
    const { scenario, simulation } = this.world;
    const isHealed = simulation.nowUs / 1000 + (scenario.restore?.atMs ?? 0) >= scenario.chaosToMs;
    return this.random.chance(0.75) || (isHealed && this.ledger.committedCount === 0);
  }

  private sendOffset(onDone: (error: number) => void): void {
    const retry = () => this.sendOffset(onDone);
    const { name } = this.plan;
    const link = this.client.link(this.groupCoordinatorId);
    if (link === null) {
      const onFound = (nodeId: number) => {
        this.groupCoordinatorId = nodeId;
        retry();
      };
      this.findCoordinator(0, name, onFound, retry);
      return;
    }
    const entry = this.entry as LedgerEntry;
    entry.offset = this.incarnation * 1_000_000 + this.transactionCount;
    const committed = { partitionIndex: 0, committedOffset: entry.offset, committedMetadata: "" };
    const topics = [{ name: LEDGER, partitions: [committed] }];
    link.send(
      Apis.TxnOffsetCommit,
      this.plan.isV2 ? 5 : 3,
      { transactionalId: name, groupId: name, ...this.identity, memberId: "", topics },
      REQUEST_TIMEOUT_MS,
      ({ topics: [topic] }) => {
        const { errorCode } = topic.partitions[0];
        this.world.count(`TxnOffsetCommit: ${errorName(errorCode)}`);
        if (errorCode === ErrorCode.NOT_COORDINATOR) this.groupCoordinatorId = -1;
        if (shouldRetry(errorCode)) this.runLater(retry, 100);
        else onDone(errorCode);
      },
      () => {
        this.groupCoordinatorId = -1;
        this.runLater(retry, 100);
      },
    );
  }

  /** Runs the next step, or aborts the transaction if `error` is not NONE. */
  private continueWith(error: number, what: string, step: Step): void {
    if (error === 0) {
      step();
      return;
    }
    const skippedMs = this.world.skipped.totalMs - this.skippedMsAtStart;
    const ageMs = (this.world.simulation.nowUs - this.startedAtUs) / 1000 + skippedMs;
    if (!this.mayFail && ageMs < this.plan.timeoutMs / 2) {
      throw new Violation(31, `${this.entry?.name}: ${what} failed with ${errorName(error)} after ${ageMs} ms`);
    }
    this.end(false);
  }

  /**
   * Whether the transaction is allowed to fail, because another producer took over or there were
   * too many faults.
   */
  private get mayFail(): boolean {
    return this.workload.mayFail(this, this.startedAtUs);
  }

  private end(isCommit: boolean): void {
    const entry = this.entry as LedgerEntry;
    if (isCommit) entry.isCommitRequested = true;
    this.request(
      Apis.EndTxn,
      this.plan.isV2 ? 5 : 4,
      { transactionalId: this.plan.name, ...this.identity, committed: isCommit },
      ({ errorCode }) => errorCode,
      (error, { producerId, producerEpoch }) => {
        if (error === 0 && isCommit) {
          entry.isCommitted = true;
          this.world.count("transaction committed");
        } else if (error === 0) this.world.count("transaction aborted");
        if (error === 0 && this.plan.isV2) {
          this.setProducerId(producerId, producerEpoch);
          this.startNextTransaction();
        } else if (error === 0 && !this.isUncertain && isCommit) this.startNextTransaction();
        else this.reinitialize(error);
      },
    );
  }

  /** Reinitializes the producer with a new epoch, unless another producer took over. */
  private reinitialize(error: number): void {
    this.entry = null;
    if (this.workload.hasSuccessor(this)) {
      this.world.count("transactional producer fenced");
      this.isOver = true;
    } else if (this.isStopping) this.isOver = true;
    else {
      if (error !== 0) this.world.count("transaction lost");
      this.initialize();
    }
  }
}
