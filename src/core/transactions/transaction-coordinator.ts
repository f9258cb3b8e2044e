import type { EventFeed } from "../base/events.ts";
import { parseSkippedRecords, SKIP_RECORDS } from "../config/emergency/skipped-records.ts";
import type { NodeConfig } from "../config/node-config.ts";
import type { Coordinator } from "../coordinator/coordinator.ts";
import { EMPTY_RESULT, resultOf } from "../coordinator/coordinator-result.ts";
import { CoordinatorRuntime } from "../coordinator/runtime.ts";
import type { ShardOperation } from "../coordinator/shard.ts";
import { shardIndex, TRANSACTION_COORDINATOR } from "../metadata/coordinator-types.ts";
import type { MetadataDelta } from "../metadata/delta.ts";
import { TRANSACTION_VERSION } from "../metadata/feature-levels.ts";
import type { MetadataImage } from "../metadata/image.ts";
import type { Ports, TimerTask } from "../ports/index.ts";
import { ErrorCode } from "../protocol/errors.ts";
import type { CoordinatorPort } from "../replication/coordinator-port.ts";
import type { BrokerLinks } from "./broker-links.ts";
import { CommitGate } from "./commit-gate.ts";
import type { Ending } from "./ending.ts";
import { MarkerSender, type MarkerWriter } from "./marker-sender.ts";
import {
  type AdoptedProducer,
  addPartitions,
  adoptProducer,
  type DecisionContext,
  endTransaction,
  initProducerId,
  type Outcome,
  type ProducerIdentity,
  verificationError,
} from "./rules.ts";
import { type PartitionSets, type Transaction, transactionTombstone } from "./transaction.ts";
import { type TransactionSettings, transactionSettings } from "./transaction-settings.ts";
import { type TransactionHost, TransactionShard } from "./transaction-shard.ts";

/** Passes an unused producer id to `receive`, or −1 if none is available now. */
export type ProducerIdSource = (receive: (producerId: number) => void) => void;

/**
 * A response from the coordinator. `producerId` and `producerEpoch` are −1 if the response does not
 * include them.
 */
export interface TransactionResponse extends ProducerIdentity {
  readonly errorCode: number;
}

export interface CoordinatorDependencies {
  readonly logs: CoordinatorPort;
  readonly links: BrokerLinks;
  readonly writer: MarkerWriter;
  readonly producerIds: ProducerIdSource;
  /** Feed that receives an event for each state change of a transaction. */
  readonly events: EventFeed;
}

/**
 * The transaction coordinator of one broker (Kafka: TransactionCoordinator). It coordinates the
 * transactional ids in the `__transaction_state` partitions that this broker leads. Responses
 * contain only committed state. If the markers of the previous transaction are still being written,
 * a request waits briefly. Apache Kafka rejects it immediately with CONCURRENT_TRANSACTIONS, and
 * so does a broker with `holdfast.strict`.
 */
export class TransactionCoordinator implements Coordinator, TransactionHost {
  readonly settings: TransactionSettings;
  readonly commits: CommitGate;
  onDecided: TransactionHost["onDecided"] = null;
  private readonly markers: MarkerSender;
  private readonly ports: Ports;
  private readonly parts: CoordinatorDependencies;
  private readonly runtime: CoordinatorRuntime<TransactionShard>;

  constructor(ports: Ports, config: NodeConfig, parts: CoordinatorDependencies) {
    this.ports = ports;
    this.parts = parts;
    this.settings = transactionSettings(config);
    this.commits = new CommitGate(ports.timers);
    this.markers = new MarkerSender(ports, config.nodeId, parts.links, parts.writer);
    this.runtime = new CoordinatorRuntime(ports, parts.logs, {
      topic: TRANSACTION_COORDINATOR.topic,
      skipped: parseSkippedRecords(config.list(SKIP_RECORDS)),
      newShard: (context) => new TransactionShard(context, this),
      commitTimeoutMs: this.settings.requestTimeoutMs,
      codec: 0,
    });
  }

  start(image: MetadataImage): void {
    this.markers.onMetadata(image);
    this.runtime.start(image);
  }

  stop(): void {
    this.runtime.stop();
    this.markers.stop();
    this.commits.release();
  }

  onMetadata(delta: MetadataDelta, image: MetadataImage): void {
    this.runtime.onMetadata(delta, image);
    this.markers.onMetadata(image);
  }

  /** The latest metadata image. */
  get image(): MetadataImage {
    return this.runtime.image;
  }

  get events(): EventFeed {
    return this.parts.events;
  }

  get level(): number {
    return this.image.features.finalized.get(TRANSACTION_VERSION) ?? 0;
  }

  sendMarkers(ending: Ending): void {
    if (ending.marker.commit) this.commits.count++;
    this.markers.send(ending);
  }

  requestProducerId(receive: (producerId: number) => void): void {
    this.parts.producerIds(receive);
  }

  /** Returns a partition's shard, or null if it is not loaded on this broker. */
  shardAt(partition: number): TransactionShard | null {
    return this.runtime.shard(partition);
  }

  /** Returns the `__transaction_state` partition for a transactional id. */
  partitionFor(transactionalId: string): number {
    return shardIndex(TRANSACTION_COORDINATOR, transactionalId, this.image, this.settings.topicPartitions);
  }

  initProducerId(
    id: string,
    request: ProducerIdentity & { readonly timeoutMs: number },
    reply: (response: TransactionResponse) => void,
  ): void {
    if (id === "" || request.producerId < 0 !== request.producerEpoch < 0) {
      reply(errorResponse(ErrorCode.INVALID_REQUEST));
    } else if (request.timeoutMs <= 0 || request.timeoutMs > this.settings.maxTimeoutMs) {
      reply(errorResponse(ErrorCode.INVALID_TRANSACTION_TIMEOUT));
    } else {
      this.handle(id, (transaction, decisionContext) => initProducerId(transaction, request, decisionContext), reply);
    }
  }

  /**
   * Adds partitions to a transaction. Replies with one ErrorCode for all partitions. `isV2` means
   * that the request came from a partition leader that is handling a Produce request and can
   * therefore wait only briefly.
   */
  addPartitions(
    id: string,
    request: ProducerIdentity,
    partitions: PartitionSets,
    isV2: boolean,
    reply: (errorCode: number) => void,
  ): void {
    if (id === "") {
      reply(ErrorCode.INVALID_REQUEST);
      return;
    }
    this.handle(
      id,
      (transaction, { nowMs }) => addPartitions(transaction, request, partitions, isV2, nowMs),
      ({ errorCode }) => reply(errorCode),
      isV2 ? this.settings.addRetryMaxMs : this.settings.clientWaitMs,
    );
  }

  /** Notes the connection on which a producer that keeps its epoch adds to a transaction. */
  noteConnection(id: string, connection: number): void {
    const transaction = this.transactionOf(id);
    if (transaction !== undefined) transaction.newestConnection = Math.max(transaction.newestConnection, connection);
  }

  /** Returns whether this broker coordinates the transactional id, but has no state for it. */
  isNew(id: string): boolean {
    const shard = this.shardOf(id);
    return typeof shard !== "number" && !shard.transactions.has(id);
  }

  private transactionOf(id: string): Transaction | undefined {
    const shard = this.shardOf(id);
    return typeof shard === "number" ? undefined : shard.transactions.get(id);
  }

  /**
   * Checks whether partitions are in the producer's open transaction. Replies with a function that
   * returns an ErrorCode for each partition.
   */
  verifyPartitions(
    id: string,
    request: ProducerIdentity,
    reply: (errorOf: (topic: string, partition: number) => number) => void,
  ): void {
    if (id === "") {
      reply(() => ErrorCode.INVALID_REQUEST);
      return;
    }
    let error: number = ErrorCode.NONE;
    let partitions: PartitionSets = new Map();
    this.write(id, {
      decide: (shard) => {
        const transaction = shard.transactions.get(id);
        error = verificationError(transaction, request);
        if (transaction !== undefined) partitions = transaction.fields.partitions;
        return EMPTY_RESULT;
      },
      onCommitted: () =>
        reply((topic, partition) => {
          if (error !== 0) return error;
          return partitions.get(topic)?.has(partition) ? ErrorCode.NONE : ErrorCode.TRANSACTION_ABORTABLE;
        }),
      onFailed: (errorCode) => reply(() => errorCode),
    });
  }

  endTransaction(
    id: string,
    request: ProducerIdentity & { readonly isCommit: boolean; readonly isV2: boolean; readonly connection?: number },
    reply: (response: TransactionResponse) => void,
  ): void {
    const { isV2, connection, producerId, producerEpoch } = request;
    if (id === "") reply(errorResponse(ErrorCode.INVALID_REQUEST));
    else if (!isV2 && connection !== undefined && this.transactionOf(id)?.doubts(connection, producerId, producerEpoch))
      reply(errorResponse(ErrorCode.CONCURRENT_TRANSACTIONS));
    else
      this.handle(id, (transaction, decisionContext) => endTransaction(transaction, request, decisionContext), reply);
  }

  /** Applies `adoptProducer`. Replies with an ErrorCode. */
  adopt(id: string, producer: AdoptedProducer, reply: (errorCode: number) => void): void {
    const rule: Rule = (transaction, decisionContext) => adoptProducer(transaction, producer, decisionContext);
    this.handle(id, rule, ({ errorCode }) => reply(errorCode), 0);
  }

  /** Returns the shards of this broker, with null for those that are still loading. */
  shards(): (TransactionShard | null)[] {
    return this.runtime.shards();
  }

  /**
   * Returns the shard with the state of a transactional id, or an ErrorCode if this broker does not
   * coordinate the id.
   */
  shardOf(id: string): TransactionShard | number {
    const partition = this.partitionFor(id);
    return this.runtime.shard(partition) ?? this.runtime.errorOf(partition);
  }

  private handle(
    id: string,
    rule: Rule,
    reply: (response: TransactionResponse) => void,
    waitMs = this.settings.clientWaitMs,
  ): void {
    new PendingRequest(this, id, rule, reply, waitMs).run(-1);
  }

  /**
   * Runs an operation for a request. As in Apache Kafka, the operation is rejected if another
   * broker may already be the coordinator, because this broker's response could be fatal for a
   * producer that has switched to the new coordinator.
   */
  write(id: string, operation: ShardOperation<TransactionShard>): void {
    const { logs } = this.parts;
    const { topic } = TRANSACTION_COORDINATOR;
    const partition = this.partitionFor(id);
    const error = logs.appendError(topic, partition, logs.leaderEpoch(topic, partition));
    if (error === ErrorCode.NOT_LEADER_OR_FOLLOWER) operation.onFailed(ErrorCode.NOT_COORDINATOR, false);
    else this.runtime.write(partition, operation);
  }

  /**
   * Aborts timed-out transactions and deletes unused transactional ids now, instead of at the next
   * check. Returns whether these changes are complete and committed.
   */
  expireNow(): boolean {
    return this.runtime.runCheck((shard) => shard.expireNow());
  }

  /** Deletes transactional ids of one shard, which must be unused. Replies with an ErrorCode. */
  deleteIds(partition: number, ids: readonly string[], reply: (errorCode: number) => void): void {
    this.runtime.write(partition, {
      decide: () => resultOf(ids.map(transactionTombstone), false),
      onCommitted: () => reply(ErrorCode.NONE),
      onFailed: (error) => reply(error),
    });
  }

  schedule(delayMs: number, task: TimerTask): { cancel(): void } {
    return this.ports.timers.schedule(delayMs, task);
  }
}

type Rule = (transaction: Transaction | undefined, decisionContext: DecisionContext) => Outcome;

/**
 * A pending request, which is retried when a new producer id arrives or the previous transaction
 * ends.
 */
class PendingRequest implements TimerTask {
  private readonly coordinator: TransactionCoordinator;
  private readonly id: string;
  private readonly rule: Rule;
  private readonly reply: (response: TransactionResponse) => void;
  private readonly waitMs: number;
  private timer: { cancel(): void } | null = null;
  private canWait: boolean;
  private hasResponded = false;

  constructor(
    coordinator: TransactionCoordinator,
    id: string,
    rule: Rule,
    reply: (response: TransactionResponse) => void,
    waitMs: number,
  ) {
    this.coordinator = coordinator;
    this.id = id;
    this.rule = rule;
    this.reply = reply;
    this.waitMs = waitMs;
    this.canWait = waitMs > 0;
  }

  run(freshProducerId: number): void {
    const { id } = this;
    let outcome: Outcome | null = null;
    let timeoutMs: number | undefined;
    let mustWait = false;
    this.coordinator.write(id, {
      get timeoutMs() {
        return timeoutMs;
      },
      decide: (shard) => {
        const transaction = shard.transactions.get(id);
        timeoutMs = transaction?.fields.timeoutMs;
        outcome = this.rule(transaction, shard.decisionContext(freshProducerId));
        mustWait = outcome.errorCode === ErrorCode.CONCURRENT_TRANSACTIONS && this.canWait && !shard.isStalled(id);
        if (mustWait) this.wait(shard);
        return shard.decide(id, outcome);
      },
      onCommitted: () => {
        if (outcome === null || mustWait) return;
        if (outcome.needsProducerId) this.requestProducerId();
        else this.respond(outcome);
      },
      onFailed: (errorCode, isLogged) => {
        // If the record reached the log, this coordinator or the next one will still end the
        // transaction, so keep waiting.
        if (!mustWait || !isLogged) this.respond(errorResponse(errorCode));
      },
    });
  }

  private requestProducerId(): void {
    this.coordinator.requestProducerId((producerId) => {
      if (producerId < 0) this.respond(errorResponse(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS));
      else this.run(producerId);
    });
  }

  private wait(shard: TransactionShard): void {
    this.timer ??= this.coordinator.schedule(this.waitMs, this);
    shard.whenEnded(this.id, () => {
      if (!this.hasResponded) this.run(-1);
    });
  }

  onTimer(): void {
    this.timer = null;
    this.canWait = false;
    this.respond(errorResponse(ErrorCode.CONCURRENT_TRANSACTIONS));
  }

  private respond({ errorCode, producerId, producerEpoch }: TransactionResponse): void {
    if (this.hasResponded) return;
    this.hasResponded = true;
    this.timer?.cancel();
    this.timer = null;
    this.reply({ errorCode, producerId, producerEpoch });
  }
}

function errorResponse(errorCode: number): TransactionResponse {
  return { errorCode, producerId: -1, producerEpoch: -1 };
}
