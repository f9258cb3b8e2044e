import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode, errorName } from "../../core/protocol/errors.ts";
import { Violation } from "../checkers/violation.ts";
import { isCompacted } from "../scenario-compaction.ts";
import { type ClusterClient, type NoResponse, shouldRetry } from "./client.ts";
import type { ProduceRequests } from "./produce-requests.ts";
import { drawKeys, writeBatch } from "./records.ts";
import type { Workload } from "./workload.ts";

/**
 * Delay before the first retry, in ms. It doubles with each consecutive failure, as in Kafka's
 * clients.
 */
const BACKOFF_MS = 100;
const BACKOFF_MAX_MS = 1000;

interface Batch {
  /** Position of the batch among the batches of its `ProducerLane`. */
  readonly number: number;
  readonly baseSequence: number;
  readonly values: readonly string[];
  readonly bytes: Uint8Array;
  inFlight: boolean;
  attempts: number;
}

/**
 * The part of an idempotent producer that writes to one partition. Its batches have increasing
 * sequence numbers, and each batch is sent with the same bytes until it is acknowledged. After a
 * failure, all pending requests complete before the batches are resent in order.
 */
export class ProducerLane {
  private readonly workload: Workload;
  private readonly client: ClusterClient;
  private readonly requests: ProduceRequests;
  private readonly topic: string;
  private readonly partition: number;
  readonly name: string;
  private producerId = -1;
  private producerEpoch = -1;
  private nextSequence = 0;
  private nextValue = 0;
  private nextBatchNumber = 0;
  private readonly queue: Batch[] = [];
  private inFlightCount = 0;
  /**
   * Whether a batch has failed. If so, nothing is sent until all pending requests have completed.
   */
  private isDraining = false;
  private backoffUntilMs = 0;
  private consecutiveFailures = 0;
  private isRequestingId = false;

  constructor(
    workload: Workload,
    client: ClusterClient,
    requests: ProduceRequests,
    topic: string,
    partition: number,
    name: string,
  ) {
    this.workload = workload;
    this.client = client;
    this.requests = requests;
    this.topic = topic;
    this.partition = partition;
    this.name = name;
  }

  get tainted(): boolean {
    return this.workload.world.checker.checkerNamed(this.topic, this.partition)?.tainted ?? false;
  }

  get queuedBatches(): number {
    return this.queue.length;
  }

  /** Creates and sends a new batch, unless too many batches are queued. */
  produce(count: number, pad: number): void {
    if (this.producerId < 0 || this.queue.length >= 8) return;
    const values: string[] = [];
    for (let i = 0; i < count; i++) values.push(`${this.name}:${this.nextValue++}${".".repeat(pad)}`);
    this.queue.push({
      number: this.nextBatchNumber++,
      baseSequence: this.nextSequence,
      values,
      bytes: writeBatch({
        producerId: this.producerId,
        producerEpoch: this.producerEpoch,
        baseSequence: this.nextSequence,
        timestamp: this.client.ports.clock.wallMs(),
        values,
        keys: isCompacted(this.workload.world.scenario, this.topic) ? drawKeys(this.client.ports, count) : undefined,
      }),
      inFlight: false,
      attempts: 0,
    });
    this.nextSequence += count;
    this.sendBatches();
  }

  sendBatches(): void {
    if (this.producerId < 0) {
      this.requestProducerId();
      return;
    }
    if (this.isDraining && this.inFlightCount > 0) return;
    this.isDraining = false;
    if (this.queue.length === 0 || this.client.ports.clock.monotonicMs() < this.backoffUntilMs) return;
    const info = this.client.partitionInfo(this.topic, this.partition);
    const link = info === null || info.leader < 0 ? null : this.client.link(info.leader);
    if (link === null) {
      this.client.refresh();
      this.backOff(BACKOFF_MS);
      return;
    }
    // Brokers remember only the last five batches of a producer, so limit the distance from the
    // first unacknowledged batch.
    const end = this.queue[0].number + this.workload.inFlight;
    for (const batch of this.queue) {
      if (batch.number >= end) break;
      if (batch.inFlight) continue;
      batch.inFlight = true;
      batch.attempts++;
      this.inFlightCount++;
      this.requests.add(link, {
        topic: this.topic,
        partition: this.partition,
        records: batch.bytes,
        onResponse: (error, offset) => this.onResponse(batch, error, offset),
        onNoResponse: (why) => this.onNoResponse(batch, why),
      });
    }
  }

  private onResponse(batch: Batch, error: number, offset: number): void {
    batch.inFlight = false;
    this.inFlightCount--;
    if (error === ErrorCode.NONE || error === ErrorCode.DUPLICATE_SEQUENCE_NUMBER) {
      this.onAcknowledged(batch, error === ErrorCode.NONE ? offset : -1);
    } else if (shouldRetry(error)) {
      this.workload.world.count(`produce: ${errorName(error)}`);
      this.client.refresh();
      this.retryAfterBackoff();
    } else if (error === ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER && batch !== this.queue[0]) {
      this.retryAfterBackoff(); // An earlier batch was not appended.
    } else this.onUnexpectedError(batch, error);
    this.sendBatches();
  }

  private onAcknowledged(batch: Batch, offset: number): void {
    const at = this.queue.indexOf(batch);
    if (at !== 0) {
      const before = this.queue[0];
      // The oldest queued batch may have been appended even though no response arrived, but only if
      // it was sent at least once.
      if (before.attempts === 0) {
        throw new Violation(
          16,
          `${this.name}: sequence ${batch.baseSequence} was accepted before ${before.baseSequence} was sent`,
          `${this.topic}-${this.partition}`,
        );
      }
    }
    this.queue.splice(at, 1);
    this.consecutiveFailures = 0;
    if (batch.attempts > 1) this.workload.world.count("retry acknowledged");
    if (offset < 0) this.workload.world.count("duplicate acknowledged without its offset");
    else
      this.workload.world.checker
        .checkerNamed(this.topic, this.partition)
        ?.onAcknowledged(offset + batch.values.length - 1);
    this.workload.onAcknowledged();
  }

  private onUnexpectedError(batch: Batch, error: number): void {
    const truth = this.workload.world.checker.checkerNamed(this.topic, this.partition);
    if (truth?.tainted) {
      // The partition may have lost the producer state along with its records, so start over with a
      // new producer id.
      this.workload.world.count("producer restarted with a new id");
      this.queue.length = 0;
      this.producerId = -1;
      this.nextSequence = 0;
      return;
    }
    throw new Violation(
      16,
      `${this.name}: sequence ${batch.baseSequence}, the first unacknowledged one, failed with ${errorName(error)} in attempt ${batch.attempts}`,
      `${this.topic}-${this.partition}`,
    );
  }

  private onNoResponse(batch: Batch, why: NoResponse): void {
    batch.inFlight = false;
    this.inFlightCount--;
    this.workload.world.count(`produce: no response (${why})`);
    this.client.refresh();
    this.retryAfterBackoff();
  }

  private retryAfterBackoff(): void {
    this.isDraining = this.inFlightCount > 0;
    const wait = Math.min(BACKOFF_MAX_MS, BACKOFF_MS * 2 ** this.consecutiveFailures++);
    this.backOff(wait / 2 + this.client.ports.random.below(wait));
  }

  private backOff(ms: number): void {
    this.backoffUntilMs = this.client.ports.clock.monotonicMs() + ms;
    this.client.ports.timers.schedule(ms + 1, this);
  }

  onTimer(): void {
    this.sendBatches();
  }

  private requestProducerId(): void {
    if (this.isRequestingId) return;
    this.isRequestingId = true;
    this.client.anyLink().send(
      Apis.InitProducerId,
      4,
      { transactionalId: null, transactionTimeoutMs: 60_000, producerId: -1, producerEpoch: -1 },
      5000,
      (response) => {
        this.isRequestingId = false;
        if (response.errorCode === 0) {
          this.producerId = response.producerId;
          this.producerEpoch = response.producerEpoch;
          this.workload.onProducerId(response.producerId);
        } else this.backOff(200);
      },
      () => {
        this.isRequestingId = false;
        this.backOff(200);
      },
    );
  }
}
