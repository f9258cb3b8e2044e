import { GROUP_COORDINATOR, TRANSACTION_COORDINATOR } from "../../core/metadata/coordinator-types.ts";
import { decodeRecordKey, decodeRecordValue, recordTypeOf } from "../../core/protocol/coordinator-record.ts";
import {
  baseOffset,
  batchBytes,
  isControl,
  isTransactional,
  partitionLeaderEpoch,
  producerEpoch,
  producerId,
} from "../../core/protocol/records/batch.ts";
import { ControlType, parseControlType } from "../../core/protocol/records/control.ts";
import { RecordCursor } from "../../core/protocol/records/cursor.ts";
import { TransactionRecords } from "../../core/protocol/transaction-records.ts";
import { type TransactionFields, toTransactionFields } from "../../core/transactions/transaction.ts";
import { SIM_COMPRESSION } from "../ports.ts";
import type { ClusterChecker } from "./cluster-checker.ts";
import { type PartitionChecker, RESTORED_PREFIX } from "./partition-checker.ts";
import type { LogProbe } from "./probes.ts";
import { Violation } from "./violation.ts";

/** The position of a batch that a leader appended. */
interface BatchPosition {
  readonly log: PartitionChecker;
  readonly base: number;
  readonly epoch: number;
}

/** A coordinator's decision to commit or abort a transaction. */
interface Decision {
  readonly id: string;
  readonly at: BatchPosition;
  readonly fields: TransactionFields;
  /** Markers written since the decision, by partition ("topic-0"). */
  readonly markers: Map<string, BatchPosition[]>;
}

/**
 * A transaction marker appended during the current event. The marker is checked after the event.
 */
interface WrittenMarker {
  readonly at: BatchPosition;
  readonly name: string;
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly isCommit: boolean;
}

/**
 * Checks invariant 18: all markers of a transaction have the same outcome, because none is written
 * before the coordinator's decision is committed to its log. When the coordinator records the
 * transaction as complete, each of its partitions has a marker.
 */
export class MarkerChecker {
  private readonly cluster: ClusterChecker;
  /** Decisions for each transactional id, in the order in which they were appended. */
  private readonly decisions = new Map<string, Decision[]>();
  private readonly transactionalIdByProducerId = new Map<number, string>();
  /** Producers that have written group offsets in a transaction, as "partition/producer id". */
  private readonly offsetWriters = new Set<string>();
  private writtenMarkers: WrittenMarker[] = [];
  private completedTransactions: { readonly id: string; readonly at: BatchPosition }[] = [];
  /** Number of markers checked. */
  checkedCount = 0;

  constructor(cluster: ClusterChecker) {
    this.cluster = cluster;
  }

  /** Called when a leader appends complete batches. */
  onAppended(log: LogProbe, bytes: Uint8Array): void {
    if (log.topic.startsWith(RESTORED_PREFIX)) return;
    const isCoordinatorLog = log.topic === TRANSACTION_COORDINATOR.topic;
    for (let at = 0; at < bytes.length; at += batchBytes(bytes, at)) {
      const isMarker = isControl(bytes, at) && isTransactional(bytes, at);
      if (!isMarker && isTransactional(bytes, at) && log.topic === GROUP_COORDINATOR.topic) {
        this.offsetWriters.add(`${log.partition}/${producerId(bytes, at)}`);
      }
      if (!isMarker && !isCoordinatorLog) continue;
      const checker = this.cluster.checkerOf(log.topicId, log.topic, log.partition);
      const position = { log: checker, base: baseOffset(bytes, at), epoch: partitionLeaderEpoch(bytes, at) };
      const cursor = new RecordCursor(SIM_COMPRESSION);
      cursor.reset(bytes, at);
      while (cursor.next()) {
        if (!isMarker) {
          if (cursor.key !== null && cursor.value !== null) this.onRecord(position, cursor.key, cursor.value);
          continue;
        }
        this.writtenMarkers.push({
          at: position,
          name: `${log.topic}-${log.partition}`,
          producerId: producerId(bytes, at),
          producerEpoch: producerEpoch(bytes, at),
          isCommit: parseControlType(cursor.key) === ControlType.COMMIT,
        });
      }
    }
  }

  private onRecord(at: BatchPosition, key: Uint8Array, value: Uint8Array): void {
    const { TransactionLog } = TransactionRecords;
    if (recordTypeOf(key) !== TransactionLog.type) return;
    const { transactionalId: id } = decodeRecordKey(TransactionLog, key);
    const fields = toTransactionFields(decodeRecordValue(TransactionLog, value).value);
    if (fields.state === "PrepareCommit" || fields.state === "PrepareAbort") {
      const decision = { id, at, fields, markers: new Map() };
      const known = this.decisions.get(id);
      // Keep old decisions, because an isolated leader may write their markers much later.
      if (known === undefined) this.decisions.set(id, [decision]);
      else known.push(decision);
      this.transactionalIdByProducerId.set(fields.producerId, id);
    } else if (fields.state === "CompleteCommit" || fields.state === "CompleteAbort") {
      this.completedTransactions.push({ id, at });
    }
  }

  afterEvent(): void {
    if (this.writtenMarkers.length > 0) {
      const written = this.writtenMarkers;
      this.writtenMarkers = [];
      for (const marker of written) this.checkMarker(marker);
    }
    if (this.completedTransactions.length > 0) {
      const completed = this.completedTransactions;
      this.completedTransactions = [];
      // A deposed coordinator may still complete a transaction that has since had successors.
      for (const { id, at } of completed) if (!at.log.tainted && !willBeTruncated(at)) this.checkComplete(id);
    }
  }

  private checkMarker({ at, name, producerId, producerEpoch, isCommit }: WrittenMarker): void {
    const known = this.decisions.get(this.transactionalIdByProducerId.get(producerId) ?? "") ?? [];
    if (known.some((decision) => decision.at.log.tainted)) return;
    // An isolated leader may write markers of earlier transactions, whose outcome may differ from
    // the latest decision for the same producer epoch. These markers will be truncated, so they are
    // not checked.
    if (willBeTruncated(at)) return;
    this.checkedCount++;
    const what = `${name} got the marker to ${isCommit ? "commit" : "abort"} the transaction of producer ${producerId}/${producerEpoch}`;
    const decision = known.findLast(
      ({ at, fields }) => fields.producerId === producerId && fields.producerEpoch === producerEpoch && isCommitted(at),
    );
    if (decision === undefined) throw new Violation(18, `${what}, but no such decision is committed`);
    if ((decision.fields.state === "PrepareCommit") !== isCommit) {
      throw new Violation(18, `${what}, but the decision was ${decision.fields.state}`);
    }
    const markers = decision.markers.get(name);
    if (markers === undefined) decision.markers.set(name, [at]);
    else markers.push(at);
  }

  private checkComplete(id: string): void {
    const decision = this.decisions.get(id)?.findLast(({ at }) => isCommitted(at));
    if (decision === undefined)
      throw new Violation(18, `the transaction of ${id} is recorded as complete, but no decision is committed`);
    for (const [topic, partitions] of decision.fields.partitions) {
      for (const partition of partitions) {
        const log = this.cluster.checkerNamed(topic, partition);
        if (log === null || log.tainted) continue;
        const markers = decision.markers.get(`${topic}-${partition}`) ?? [];
        if (markers.some(isCommitted)) continue;
        const { producerId, producerEpoch } = decision.fields;
        // AddOffsetsToTxn may name a partition that does not exist yet, which then gets no marker.
        if (topic === GROUP_COORDINATOR.topic && !this.offsetWriters.has(`${partition}/${producerId}`)) continue;
        throw new Violation(
          18,
          `the transaction of ${id} (producer ${producerId}/${producerEpoch}) is recorded as complete, but ${topic}-${partition} has no marker`,
        );
      }
    }
  }
}

/**
 * Returns whether the batch will be truncated before a consumer can read it, because records of a
 * later leader are already committed.
 */
function willBeTruncated({ log, epoch }: BatchPosition): boolean {
  return (log.truth.find(log.trueHighWatermark - 1)?.epoch ?? -1) > epoch;
}

function isCommitted({ log, base, epoch }: BatchPosition): boolean {
  return base < log.trueHighWatermark && log.truth.find(base)?.epoch === epoch;
}
