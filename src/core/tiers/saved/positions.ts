import type { TopicPartition } from "../../base/topic-partition.ts";
import { ZERO_UUID } from "../../base/uuid.ts";
import { GroupOffsets } from "../../groups/offsets/group-offsets.ts";
import {
  decodeRecordKey,
  decodeRecordValue,
  encodeRecordKey,
  encodeRecordValue,
  recordTypeOf,
} from "../../protocol/coordinator-record.ts";
import { GroupRecords } from "../../protocol/group-records.ts";
import { isControl, isTransactional, producerId } from "../../protocol/records/batch.ts";
import type { RecordInput } from "../../protocol/records/builder.ts";
import { ControlType, parseControlType } from "../../protocol/records/control.ts";
import { RecordCursor } from "../../protocol/records/cursor.ts";
import type { RecordCodecs } from "./format.ts";

const { OffsetCommit, LegacyOffsetCommit } = GroupRecords;
const VALUE_VERSION = 4;
const LEGACY_DEFAULTS = { leaderEpoch: -1, expireTimestamp: -1, topicId: ZERO_UUID };

/**
 * The committed positions in one partition of `__consumer_offsets`. Members are left out, because
 * the consumers of a restored cluster would wait for their sessions to expire.
 */
export class Positions {
  private readonly offsets = new GroupOffsets();
  private readonly cursor: RecordCursor;

  constructor({ compression }: RecordCodecs) {
    this.cursor = new RecordCursor(compression);
  }

  replay(batch: Uint8Array): void {
    const { cursor, offsets } = this;
    const producer = isTransactional(batch, 0) ? producerId(batch, 0) : -1;
    for (cursor.reset(batch, 0); cursor.next();) {
      const { key, value, offset } = cursor;
      if (key === null) continue;
      if (isControl(batch, 0)) {
        offsets.replayEndTransaction(producer, parseControlType(key) === ControlType.COMMIT);
      } else if (recordTypeOf(key) === OffsetCommit.type) {
        const committed = value && decodeRecordValue(OffsetCommit, value).value;
        offsets.replay(offset, producer, decodeRecordKey(OffsetCommit, key), committed);
      } else if (recordTypeOf(key) === LegacyOffsetCommit.type) {
        const committed = value && { ...decodeRecordValue(LegacyOffsetCommit, value).value, ...LEGACY_DEFAULTS };
        offsets.replay(offset, producer, decodeRecordKey(LegacyOffsetCommit, key), committed);
      }
    }
  }

  hasGroup(group: string): boolean {
    return this.offsets.committed.hasGroup(group);
  }

  /** Returns a commit of each position, lowered to its log's end. `logOf` returns undefined for a log that is gone. */
  toRecords(
    logOf: (name: TopicPartition) => { readonly topicId: string; readonly end: number } | undefined,
    timestamp: number,
  ): RecordInput[] {
    const records: RecordInput[] = [];
    this.offsets.committed.forEach((group, topic, partition, { offset, leaderEpoch, metadata, topicId }) => {
      const log = logOf({ topic, partition });
      if (log === undefined || (topicId !== ZERO_UUID && topicId !== log.topicId)) return;
      const position = offset > log.end ? { offset: log.end, leaderEpoch: -1 } : { offset, leaderEpoch };
      // In a group without members, a position expires by the time of its commit.
      const value = { ...position, metadata, topicId: log.topicId, commitTimestamp: timestamp };
      records.push({
        key: encodeRecordKey(OffsetCommit, { group, topic, partition }),
        value: encodeRecordValue(OffsetCommit, VALUE_VERSION, value),
      });
    });
    return records;
  }
}
