import { decodeRecordKey, decodeRecordValue, recordTypeOf } from "../../core/protocol/coordinator-record.ts";
import type { GroupMetadataValue } from "../../core/protocol/group-records/02-group-metadata.ts";
import { GroupRecords } from "../../core/protocol/group-records.ts";
import type { FetchedRecord } from "../records/fetch-records.ts";
import type { Rebalance } from "./group-rebalance-report.ts";

// Derives a group's last rebalance from the records that its coordinator wrote. Holdfast and Apache
// Kafka write the same records in the same order.

/** A record in `__consumer_offsets` that concerns a group's members or their assignment. */
type Change = { readonly offset: number; readonly at: number } & (
  | { readonly what: "generation"; readonly value: GroupMetadataValue | null }
  | { readonly what: "epoch"; readonly epoch: number | null; readonly type: number }
  | { readonly what: "member"; readonly memberId: string; readonly exists: boolean }
  | { readonly what: "assignment"; readonly memberId: string; readonly isFirst: boolean }
  | { readonly what: "target" | "topology" }
  | { readonly what: "regex"; readonly regex: string; readonly exists: boolean }
);

/**
 * The changes to one group in one batch. A coordinator never splits an operation across batches.
 */
export interface GroupBatch {
  /** Whether compaction has removed records from the batch. */
  readonly isCompacted: boolean;
  readonly changes: readonly Change[];
}

/** Maximum number of members listed by name in the cause of a rebalance. */
const MAX_NAMES = 3;

const EPOCH_RECORDS = [
  GroupRecords.ConsumerGroupMetadata,
  GroupRecords.ShareGroupMetadata,
  GroupRecords.StreamsGroupMetadata,
] as const;

/**
 * Returns the change that a record makes to a group, or null if it makes none. Throws a
 * `ProtocolError` if the record is malformed.
 */
export function parseGroupChange(group: string, { key, value, offset, timestamp: at }: FetchedRecord): Change | null {
  if (key === null) return null;
  const type = recordTypeOf(key);
  const exists = value !== null;
  const epochRecord = EPOCH_RECORDS.find((each) => each.type === type);
  if (epochRecord !== undefined) {
    if (decodeRecordKey<(typeof epochRecord)["key"]>(epochRecord, key).groupId !== group) return null;
    const epoch = value && decodeRecordValue<(typeof epochRecord)["value"]>(epochRecord, value).value.epoch;
    return { offset, at, what: "epoch", epoch, type };
  }
  switch (type) {
    case GroupRecords.GroupMetadata.type: {
      const record = GroupRecords.GroupMetadata;
      if (decodeRecordKey(record, key).group !== group) return null;
      return { offset, at, what: "generation", value: value && decodeRecordValue(record, value).value };
    }
    // These records have the same keys in both types of group.
    case GroupRecords.ConsumerGroupMemberMetadata.type:
    case GroupRecords.StreamsGroupMemberMetadata.type: {
      const { groupId, memberId } = decodeRecordKey({ ...GroupRecords.ConsumerGroupMemberMetadata, type }, key);
      return groupId === group ? { offset, at, what: "member", memberId, exists } : null;
    }
    case GroupRecords.ConsumerGroupTargetAssignmentMember.type:
    case GroupRecords.StreamsGroupTargetAssignmentMember.type: {
      const { groupId } = decodeRecordKey({ ...GroupRecords.ConsumerGroupTargetAssignmentMember, type }, key);
      return groupId === group ? { offset, at, what: "target" } : null;
    }
    case GroupRecords.ConsumerGroupCurrentMemberAssignment.type: {
      const record = GroupRecords.ConsumerGroupCurrentMemberAssignment;
      const { groupId, memberId } = decodeRecordKey(record, key);
      if (groupId !== group) return null;
      const now = value && decodeRecordValue(record, value).value;
      const isFirst = now !== null && now.previousMemberEpoch <= 0 && now.partitionsPendingRevocation.length === 0;
      return { offset, at, what: "assignment", memberId, isFirst };
    }
    case GroupRecords.StreamsGroupCurrentMemberAssignment.type: {
      const record = GroupRecords.StreamsGroupCurrentMemberAssignment;
      const { groupId, memberId } = decodeRecordKey(record, key);
      if (groupId !== group) return null;
      const isFirst = value !== null && decodeRecordValue(record, value).value.previousMemberEpoch <= 0;
      return { offset, at, what: "assignment", memberId, isFirst };
    }
    case GroupRecords.StreamsGroupTopology.type:
      return decodeRecordKey(GroupRecords.StreamsGroupTopology, key).groupId === group
        ? { offset, at, what: "topology" }
        : null;
    case GroupRecords.ConsumerGroupRegularExpression.type: {
      const { groupId, regularExpression: regex } = decodeRecordKey(GroupRecords.ConsumerGroupRegularExpression, key);
      return groupId === group ? { offset, at, what: "regex", regex, exists } : null;
    }
    default:
      return null;
  }
}

/**
 * Returns the last rebalance in `batches`, which are the tail of a group's log, or null if they
 * contain no rebalance. `isFinal` is true if older batches cannot change the result.
 */
export function findLastRebalance(batches: readonly GroupBatch[]): { last: Rebalance | null; isFinal: boolean } {
  const marks = batches.flatMap((batch) =>
    batch.changes.flatMap((change) =>
      change.what === "epoch" || change.what === "generation" ? [{ batch, change }] : [],
    ),
  );
  const newest = marks.at(-1);
  if (newest === undefined) return { last: null, isFinal: false };
  const { batch, change } = newest;
  if (change.what === "epoch") {
    if (change.epoch === null) return { last: null, isFinal: true };
    const isKnown = change.type !== GroupRecords.ShareGroupMetadata.type && !batch.isCompacted;
    const isStreams = change.type === GroupRecords.StreamsGroupMetadata.type;
    const cause = isKnown ? epochCause(batch, change.offset, isStreams) : null;
    return { last: { at: change.at, cause, generation: change.epoch - 1 }, isFinal: true };
  }
  const now = change.value;
  if (now === null || now.generation === 0) return { last: null, isFinal: true };
  // A generation is written again when a static member gets a new id, so find its first record.
  const index = marks.findLastIndex(
    (each) => each.change.what !== "generation" || each.change.value?.generation !== now.generation,
  );
  const before = marks[index]?.change;
  const last = { at: marks[index + 1].change.at, generation: now.generation - 1 };
  if (before === undefined && now.generation > 1) return { last: { ...last, cause: null }, isFinal: false };
  const cause =
    before?.what === "epoch" && marks[index].batch === marks[index + 1].batch && now.members.length > 0
      ? "the group changed to the classic protocol"
      : generationCause(before?.what === "generation" ? (before.value?.members ?? []) : [], now.members);
  return { last: { ...last, cause }, isFinal: true };
}

/**
 * Returns the reason for the group epoch bump at `offset`. The records that show the cause
 * immediately precede the bump, because the same operation writes them.
 */
function epochCause({ changes }: GroupBatch, offset: number, isStreams: boolean): string {
  const byOffset = new Map(changes.map((change) => [change.offset, change]));
  const removed: string[] = [];
  for (let at = offset - 1; ; at--) {
    const change = byOffset.get(at);
    if (change === undefined || change.what === "epoch" || change.what === "generation") break;
    if (change.what === "member" && !change.exists) removed.unshift(change.memberId);
    else if (removed.length > 0) {
      // A removed member's other tombstones precede the tombstone of its member record.
      if (change.what === "member" || change.what === "regex") break;
    } else if (change.what === "member") {
      const next = changes.find(
        (each) => each.offset > offset && each.what === "assignment" && each.memberId === change.memberId,
      );
      const isNew = next?.what === "assignment" && next.isFirst;
      return `${change.memberId} ${isNew ? "joined" : `changed its ${isStreams ? "settings" : "subscription"}`}`;
    } else if (change.what === "topology") continue;
    else if (change.what !== "regex") break;
    else if (change.exists) return `the topics that match ${change.regex} changed`;
  }
  if (removed.length > 0) return departureText(removed);
  return `the partitions of its topics${isStreams ? " or its number of standby replicas" : ""} changed`;
}

type Members = GroupMetadataValue["members"];

function generationCause(before: Members, now: Members): string {
  const missingIn = (others: Members, members: Members): string[] => {
    const known = new Set(others.map((each) => each.groupInstanceId ?? each.memberId));
    return members.filter((each) => !known.has(each.groupInstanceId ?? each.memberId)).map((each) => each.memberId);
  };
  const joined = missingIn(before, now);
  const gone = missingIn(now, before);
  const causes = [
    ...(joined.length > 0 ? [`${namesText(joined)} joined`] : []),
    ...(gone.length > 0 ? [departureText(gone)] : []),
  ];
  if (causes.length > 0) return causes.join("; ");
  return now.length > 0 ? "the same members rejoined" : "its members left or were removed";
}

/** Describes removed members. The log does not say whether they left or their sessions expired. */
function departureText(memberIds: readonly string[]): string {
  return `${namesText(memberIds)} left or ${memberIds.length === 1 ? "was" : "were"} removed`;
}

function namesText(memberIds: readonly string[]): string {
  const more = memberIds.length - MAX_NAMES;
  return memberIds.slice(0, MAX_NAMES).join(", ") + (more > 0 ? ` and ${more} more` : "");
}
