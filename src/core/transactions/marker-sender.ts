import type { CallHandler } from "../client/peer-link.ts";
import { leadershipsOf } from "../coordinator/leaderships.ts";
import { TRANSACTION_COORDINATOR } from "../metadata/coordinator-types.ts";
import { emptyImage, type MetadataImage } from "../metadata/image.ts";
import type { Ports, TimerTask, TurnTask } from "../ports/index.ts";
import { Apis, type RequestOf, type ResponseOf } from "../protocol/apis.ts";
import { ErrorCode, errorName } from "../protocol/errors.ts";
import type { Leadership } from "../protocol/header/request-header.ts";
import type { BrokerLinks } from "./broker-links.ts";
import type { Ending, Marker } from "./ending.ts";

type MarkerEntry = NonNullable<RequestOf<typeof Apis.WriteTxnMarkers>["markers"]>[number];

/** Writes markers into partitions that this broker leads. */
export interface MarkerWriter {
  /** Writes a marker. Once the marker is committed, replies with a WriteTxnMarkers error code. */
  write(marker: Marker, topic: string, partition: number, reply: (errorCode: number) => void): void;
}

/** A marker that has yet to be written to a partition. */
interface PendingMarker {
  readonly ending: Ending;
  readonly topic: string;
  readonly partition: number;
  /** Coordinator epoch of the last attempt; −1 before the first attempt. */
  coordinatorEpoch: number;
}

const RETRY_MS = 100;

/**
 * Sends transaction markers to their partitions (Kafka: TransactionMarkerChannelManager). Each
 * broker gets one request at a time. Markers added while a request is in flight go into the next
 * request.
 */
export class MarkerSender implements TurnTask, TimerTask {
  private readonly ports: Ports;
  private readonly nodeId: number;
  private readonly links: BrokerLinks;
  private readonly writer: MarkerWriter;
  private image: MetadataImage;
  private readonly outboxes = new Map<number, Outbox>();
  /** Markers to retry soon, because their partition has no leader or its leader rejected them. */
  private delayed: PendingMarker[] = [];
  /**
   * Markers that were rejected by partitions that have seen a higher coordinator epoch. They are
   * resent when this coordinator's epoch increases.
   */
  private fenced: PendingMarker[] = [];
  private isTimerSet = false;
  private isTurnScheduled = false;
  private isStopped = false;

  constructor(ports: Ports, nodeId: number, links: BrokerLinks, writer: MarkerWriter) {
    this.ports = ports;
    this.nodeId = nodeId;
    this.links = links;
    this.writer = writer;
    this.image = emptyImage();
  }

  send(ending: Ending): void {
    const all: PendingMarker[] = [];
    for (const [topic, partitions] of ending.remainingPartitions) {
      for (const partition of partitions) all.push({ ending, topic, partition, coordinatorEpoch: -1 });
    }
    for (const pending of all) this.sendToLeader(pending);
  }

  /** Resends waiting markers, because leaders or this coordinator's epochs may have changed. */
  onMetadata(image: MetadataImage): void {
    this.image = image;
    if (this.fenced.length > 0) {
      const { fenced } = this;
      this.fenced = [];
      for (const pending of fenced) {
        if (pending.ending.isCancelled) continue;
        if (hasEpochIncreased(pending)) this.sendToLeader(pending);
        else this.fenced.push(pending);
      }
    }
    for (const outbox of this.outboxes.values()) {
      if (outbox.inFlight.length === 0) continue;
      this.delayed = this.delayed.concat(outbox.waiting.splice(0));
      this.links.closeIfGone(outbox.brokerId, image);
    }
    if (this.delayed.length > 0) this.resendDelayed();
  }

  stop(): void {
    this.isStopped = true;
    this.delayed = [];
    this.fenced = [];
    this.outboxes.clear();
  }

  private sendToLeader(pending: PendingMarker): void {
    const { ending, topic, partition } = pending;
    if (ending.isCancelled || this.isStopped) return;
    pending.coordinatorEpoch = ending.marker.coordinatorEpoch;
    const found = this.image.topics.byName.get(topic)?.partitions[partition];
    if (found === undefined) {
      // The partition existed when it was added to the transaction, so its topic must have been
      // deleted. Partitions that merely lack a leader still get their marker later.
      ending.onMarked(topic, partition);
    } else if (found.leader < 0) {
      this.delay(pending);
    } else if (found.leader === this.nodeId) {
      this.writer.write(ending.marker, topic, partition, (errorCode) => this.onResult(pending, errorCode));
    } else {
      let outbox = this.outboxes.get(found.leader);
      if (outbox === undefined) this.outboxes.set(found.leader, (outbox = new Outbox(this, found.leader)));
      outbox.waiting.push(pending);
      this.scheduleTurnEnd();
    }
  }

  private scheduleTurnEnd(): void {
    if (this.isTurnScheduled) return;
    this.isTurnScheduled = true;
    this.ports.loop.atTurnEnd(this);
  }

  onTurnEnd(): void {
    this.isTurnScheduled = false;
    for (const outbox of this.outboxes.values()) if (outbox.waiting.length > 0) this.sendRequest(outbox);
  }

  private sendRequest(outbox: Outbox): void {
    if (outbox.inFlight.length > 0) return;
    const pending = outbox.waiting.filter(({ ending }) => !ending.isCancelled);
    outbox.waiting = [];
    if (pending.length === 0) return;
    outbox.inFlight = pending;
    outbox.leaderships = leadershipsFor(pending, this.image);
    const body = { markers: toMarkerEntries(pending) };
    this.links.call(outbox.brokerId, this.image, Apis.WriteTxnMarkers, body, outbox);
  }

  /**
   * Called by an outbox when a request has completed. `errorOf` returns the result for a marker, or
   * undefined if there is none.
   */
  onRequestDone(outbox: Outbox, errorOf: (pending: PendingMarker) => number | undefined): void {
    const { inFlight } = outbox;
    outbox.inFlight = [];
    if (this.isStopped) return;
    for (const pending of inFlight) this.onResult(pending, errorOf(pending) ?? ErrorCode.NETWORK_EXCEPTION);
    if (outbox.waiting.length > 0) this.scheduleTurnEnd();
  }

  private onResult(pending: PendingMarker, errorCode: number): void {
    const { ending, topic, partition } = pending;
    if (ending.isCancelled || this.isStopped) return;
    if (errorCode === ErrorCode.NONE) {
      ending.onMarked(topic, partition);
      return;
    }
    if (errorCode === ErrorCode.INVALID_PRODUCER_EPOCH) {
      // The partition has seen a later epoch of this producer, so the marker's transaction can no
      // longer be open there.
      this.ports.logger.warn(
        "A partition rejected a transaction marker because it knows a later epoch of the producer.",
        {
          topic,
          partition,
          producerId: ending.marker.producerId,
          producerEpoch: ending.marker.producerEpoch,
        },
      );
      ending.onMarked(topic, partition);
      return;
    }
    if (errorCode === ErrorCode.TRANSACTION_COORDINATOR_FENCED && !hasEpochIncreased(pending)) {
      this.onFenced(pending);
      return;
    }
    this.ports.logger.debug("Resending a transaction marker.", { topic, partition, error: errorName(errorCode) });
    this.delay(pending);
  }

  /**
   * Stops resending a marker until the coordinator's epoch increases, because the partition would
   * always reject it. Either another broker now coordinates the transaction, or a marker was
   * written manually with an epoch that no coordinator has.
   */
  private onFenced(pending: PendingMarker): void {
    const { ending, topic, partition, coordinatorEpoch } = pending;
    this.fenced.push(pending);
    this.ports.logger.error(
      "A partition rejected a transaction marker because it knows a higher coordinator epoch. The transaction cannot end until the coordinator's epoch increases.",
      { transactionalId: ending.transactionalId, topic, partition, coordinatorEpoch },
    );
    ending.onFenced(coordinatorEpoch);
  }

  private delay(pending: PendingMarker): void {
    this.delayed.push(pending);
    if (this.isTimerSet) return;
    this.isTimerSet = true;
    this.ports.timers.schedule(RETRY_MS, this);
  }

  onTimer(): void {
    this.isTimerSet = false;
    this.resendDelayed();
  }

  private resendDelayed(): void {
    const { delayed } = this;
    this.delayed = [];
    for (const pending of delayed) this.sendToLeader(pending);
  }
}

/** Returns whether the coordinator's epoch has increased since the marker was last sent. */
function hasEpochIncreased({ ending, coordinatorEpoch }: PendingMarker): boolean {
  return ending.marker.coordinatorEpoch > coordinatorEpoch;
}

/** The markers for one broker, and the in-flight request to that broker. */
class Outbox implements CallHandler<typeof Apis.WriteTxnMarkers> {
  readonly brokerId: number;
  waiting: PendingMarker[] = [];
  inFlight: PendingMarker[] = [];
  leaderships: readonly Leadership[] = [];
  private readonly sender: MarkerSender;

  constructor(sender: MarkerSender, brokerId: number) {
    this.sender = sender;
    this.brokerId = brokerId;
  }

  onResponse({ markers }: ResponseOf<typeof Apis.WriteTxnMarkers>): void {
    const errors = new Map<string, number>();
    for (const { producerId, topics } of markers) {
      for (const { name, partitions } of topics) {
        for (const { partitionIndex, errorCode } of partitions) {
          errors.set(`${producerId} ${partitionIndex} ${name}`, errorCode);
        }
      }
    }
    this.sender.onRequestDone(this, ({ ending, topic, partition }) =>
      errors.get(`${ending.marker.producerId} ${partition} ${topic}`),
    );
  }

  onNoResponse(): void {
    this.sender.onRequestDone(this, () => undefined);
  }
}

/**
 * Returns the leaderships of the markers' partitions and coordinators. A marker does not say which transaction it ends
 * if the producer keeps its epoch, and the next one can have begun under another leader or coordinator.
 */
function leadershipsFor(all: readonly PendingMarker[], image: MetadataImage): Leadership[] {
  const byTopic = new Map([[TRANSACTION_COORDINATOR.topic, new Set(all.map(({ ending }) => ending.partition))]]);
  for (const { topic, partition } of all) byTopic.set(topic, (byTopic.get(topic) ?? new Set<number>()).add(partition));
  return [...byTopic].flatMap(([topic, partitions]) => leadershipsOf(image, topic, partitions));
}

/** Groups the markers into one entry for each transaction. */
function toMarkerEntries(all: readonly PendingMarker[]): MarkerEntry[] {
  const byEnding = new Map<Ending, Map<string, number[]>>();
  for (const { ending, topic, partition } of all) {
    let topics = byEnding.get(ending);
    if (topics === undefined) byEnding.set(ending, (topics = new Map()));
    const partitions = topics.get(topic);
    if (partitions === undefined) topics.set(topic, [partition]);
    else partitions.push(partition);
  }
  return Array.from(byEnding, ([{ marker }, topics]) => ({
    producerId: marker.producerId,
    producerEpoch: marker.producerEpoch,
    transactionResult: marker.commit,
    coordinatorEpoch: marker.coordinatorEpoch,
    transactionVersion: marker.transactionVersion,
    topics: Array.from(topics, ([name, partitionIndexes]) => ({ name, partitionIndexes })),
  }));
}
