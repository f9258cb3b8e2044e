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
  /** Whether the leader gave up waiting for the commit of the last attempt. */
  hasTimedOut: boolean;
}

const RETRY_MS = 100;
/** Time after which a request no longer holds back the markers of other partitions, in ms. */
const OVERDUE_MS = 500;

/**
 * Sends transaction markers to their partitions (Kafka: TransactionMarkerChannelManager). Markers added while a
 * request to their broker is in flight go into the next request. That is sent after the response, or on another
 * connection once the first is overdue, because one partition may be unable to commit. A partition is in only one
 * request to a broker at a time, so its markers stay in order.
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
      for (const partition of partitions)
        all.push({ ending, topic, partition, coordinatorEpoch: -1, hasTimedOut: false });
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
    for (const [brokerId, outbox] of this.outboxes) {
      if (outbox.requests.size === 0) continue;
      this.delayed = this.delayed.concat(outbox.waiting.splice(0));
      this.links.closeIfGone(brokerId, image);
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
      if (outbox === undefined) this.outboxes.set(found.leader, (outbox = new Outbox()));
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
    for (const [brokerId, outbox] of this.outboxes) if (outbox.waiting.length > 0) this.sendRequest(brokerId, outbox);
  }

  private sendRequest(brokerId: number, outbox: Outbox): void {
    const markers = outbox.takeSendable();
    if (markers.length === 0) return;
    const request = { markers, isOverdue: false };
    outbox.requests.add(request);
    const timer = this.ports.timers.schedule(OVERDUE_MS, {
      onTimer: () => {
        request.isOverdue = true;
        if (!this.isStopped) this.scheduleTurnEnd();
      },
    });
    const onDone = (errors: ReadonlyMap<string, number>): void => {
      timer.cancel();
      outbox.requests.delete(request);
      if (this.isStopped) return;
      for (const pending of markers) {
        const key = resultKey(pending.ending.marker.producerId, pending.topic, pending.partition);
        this.onResult(pending, errors.get(key) ?? ErrorCode.NETWORK_EXCEPTION);
      }
      if (outbox.waiting.length > 0) this.scheduleTurnEnd();
    };
    this.links.callConcurrently(
      brokerId,
      this.image,
      Apis.WriteTxnMarkers,
      { markers: toMarkerEntries(markers) },
      {
        leaderships: leadershipsFor(markers, this.image),
        onResponse: (response) => onDone(errorsIn(response)),
        onNoResponse: () => onDone(new Map()),
      },
    );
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
    pending.hasTimedOut = errorCode === ErrorCode.REQUEST_TIMED_OUT;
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

/** The markers for one broker, and the requests in flight to that broker. */
class Outbox {
  waiting: PendingMarker[] = [];
  readonly requests = new Set<{ readonly markers: readonly PendingMarker[]; readonly isOverdue: boolean }>();

  /** Removes and returns the markers of the next request; none if it is too early for one. */
  takeSendable(): PendingMarker[] {
    for (const { isOverdue } of this.requests) if (!isOverdue) return [];
    const busy = new Set<string>();
    for (const { markers } of this.requests) for (const each of markers) busy.add(partitionKey(each));
    const live = this.waiting.filter(({ ending }) => !ending.isCancelled);
    const free = busy.size === 0 ? live : live.filter((each) => !busy.has(partitionKey(each)));
    // Slow markers travel apart, because the leader would give up on them again once a faster one has committed.
    const slow = free.filter(({ hasTimedOut }) => hasTimedOut);
    const taken = new Set(slow.length > 0 ? slow : free);
    this.waiting = live.filter((each) => !taken.has(each));
    return [...taken];
  }
}

function partitionKey({ topic, partition }: PendingMarker): string {
  return `${partition} ${topic}`;
}

function resultKey(producerId: number, topic: string, partition: number): string {
  return `${producerId} ${partition} ${topic}`;
}

function errorsIn({ markers }: ResponseOf<typeof Apis.WriteTxnMarkers>): Map<string, number> {
  const errors = new Map<string, number>();
  for (const { producerId, topics } of markers) {
    for (const { name, partitions } of topics) {
      for (const { partitionIndex, errorCode } of partitions) {
        errors.set(resultKey(producerId, name, partitionIndex), errorCode);
      }
    }
  }
  return errors;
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
