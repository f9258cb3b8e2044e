import { readInt32, readInt64 } from "../../core/base/bytes.ts";
import { decodeRecordKey, decodeRecordValue, recordTypeOf } from "../../core/protocol/coordinator-record.ts";
import type { GroupMetadataValue } from "../../core/protocol/group-records/02-group-metadata.ts";
import { GroupRecords } from "../../core/protocol/group-records.ts";
import { batchBytes, isControl, isTransactional, producerId } from "../../core/protocol/records/batch.ts";
import { ControlType, parseControlType } from "../../core/protocol/records/control.ts";
import { RecordCursor } from "../../core/protocol/records/cursor.ts";
import { SIM_COMPRESSION } from "../ports.ts";
import { type ConsumerChange, LoggedConsumerGroup, readConsumerChange } from "./consumer-group-log.ts";

/**
 * A `__consumer_offsets` record as the checkers read it: a committed offset, the generation of a
 * classic group, a change to a consumer group, or the end of a producer's transaction. A null value
 * represents a tombstone.
 */
export type GroupLogRecord =
  | {
      readonly kind: "offset";
      readonly at: number;
      readonly group: string;
      readonly partition: string;
      /** Producer id if the offset is part of a transaction, otherwise −1. */
      readonly producerId: number;
      readonly value: { readonly offset: number; readonly stamp: string } | null;
    }
  | {
      readonly kind: "generation";
      readonly at: number;
      readonly group: string;
      readonly value: GroupMetadataValue | null;
    }
  | { readonly kind: "consumer"; readonly at: number; readonly group: string; readonly change: ConsumerChange }
  | { readonly kind: "end"; readonly at: number; readonly producerId: number; readonly isCommit: boolean };

/** A record that belongs to a group, that is, any record except a transaction marker. */
export type GroupRecord = Exclude<GroupLogRecord, { readonly kind: "end" }>;

/** Calls `found` with the base offset, leader epoch and records of each batch in `bytes`. */
export function readGroupBatches(
  bytes: Uint8Array,
  found: (base: number, epoch: number, records: GroupLogRecord[]) => void,
): void {
  const cursor = new RecordCursor(SIM_COMPRESSION);
  for (let at = 0; at < bytes.length; at += batchBytes(bytes, at)) {
    cursor.reset(bytes, at);
    const records: GroupLogRecord[] = [];
    const producer = isTransactional(bytes, at) ? producerId(bytes, at) : -1;
    while (cursor.next()) {
      if (isControl(bytes, at)) {
        const isCommit = parseControlType(cursor.key) === ControlType.COMMIT;
        records.push({ kind: "end", at: cursor.offset, producerId: producer, isCommit });
        continue;
      }
      const record = cursor.key === null ? null : readRecord(cursor.offset, producer, cursor.key, cursor.value);
      if (record !== null) records.push(record);
    }
    found(readInt64(bytes, at), readInt32(bytes, at + 12), records);
  }
}

function readRecord(at: number, producerId: number, key: Uint8Array, value: Uint8Array | null): GroupLogRecord | null {
  switch (recordTypeOf(key)) {
    case GroupRecords.OffsetCommit.type: {
      const { group, topic, partition } = decodeRecordKey(GroupRecords.OffsetCommit, key);
      const read = value === null ? null : decodeRecordValue(GroupRecords.OffsetCommit, value).value;
      const committed = read && { offset: read.offset, stamp: read.metadata };
      return { kind: "offset", at, group, partition: `${topic}-${partition}`, producerId, value: committed };
    }
    case GroupRecords.GroupMetadata.type: {
      const { group } = decodeRecordKey(GroupRecords.GroupMetadata, key);
      // Copy the bytes, because they belong to the batch and the decoded value refers to them.
      const read = value === null ? null : decodeRecordValue(GroupRecords.GroupMetadata, value.slice()).value;
      return { kind: "generation", at, group, value: read };
    }
    default: {
      const read = readConsumerChange(key, value);
      return read && { kind: "consumer", at, ...read };
    }
  }
}

export interface LoggedOffset {
  /** Offset of the commit record in `__consumer_offsets`. */
  readonly at: number;
  readonly offset: number;
  readonly stamp: string;
}

/** The state of one group according to its log. */
export interface LoggedGroup {
  generation: GroupMetadataValue | null;
  /** State of the group if it uses the consumer protocol, otherwise null. */
  consumer: LoggedConsumerGroup | null;
  readonly offsets: Map<string, LoggedOffset>;
}

/**
 * The group state that results from the records of a log, computed independently of the
 * coordinator's replay.
 */
export class GroupReplay {
  readonly groups = new Map<string, LoggedGroup>();
  /** Offset commits in open transactions, by producer id. */
  private readonly pending = new Map<number, (GroupRecord & { readonly kind: "offset" })[]>();
  /**
   * Groups for which a transaction has ever committed offsets. A coordinator may know about such a
   * group even if the log has no other records for it.
   */
  readonly groupsOfTransactions = new Set<string>();

  apply(record: GroupLogRecord): void {
    if (record.kind === "end") {
      const offsets = this.pending.get(record.producerId) ?? [];
      this.pending.delete(record.producerId);
      if (record.isCommit) for (const committed of offsets) this.apply({ ...committed, producerId: -1 });
      return;
    }
    if (record.kind === "offset" && record.producerId >= 0) {
      this.groupsOfTransactions.add(record.group);
      const offsets = this.pending.get(record.producerId);
      if (offsets === undefined) this.pending.set(record.producerId, [record]);
      else offsets.push(record);
      return;
    }
    let group = this.groups.get(record.group);
    if (group === undefined) {
      group = { generation: null, consumer: null, offsets: new Map() };
      this.groups.set(record.group, group);
    }
    if (record.kind === "generation") group.generation = record.value;
    else if (record.kind === "consumer") applyConsumer(group, record.change);
    else if (record.value === null) group.offsets.delete(record.partition);
    else group.offsets.set(record.partition, { at: record.at, ...record.value });
    if (group.generation === null && group.consumer === null && group.offsets.size === 0)
      this.groups.delete(record.group);
  }
}

/**
 * Applies a change to a group that uses the consumer protocol. The tombstone for the group epoch is
 * always a group's last record, so it removes the group.
 */
function applyConsumer(group: LoggedGroup, change: ConsumerChange): void {
  if (change.what === "epoch" && change.epoch === null) {
    group.consumer = null;
    return;
  }
  const isTombstone =
    change.what === "member"
      ? !change.exists
      : change.what === "assignment"
        ? change.value === null
        : change.epoch === null;
  if (group.consumer === null && isTombstone) return;
  group.consumer ??= new LoggedConsumerGroup();
  group.consumer.apply(change);
}
