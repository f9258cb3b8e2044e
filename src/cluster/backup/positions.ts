import type { SavedLog } from "../../admin/backup/manifest.js";
import type { RecordPorts } from "../../admin/client/client-runtime.js";
import { nameOf } from "../../core/base/topic-partition.js";
import { ZERO_UUID } from "../../core/base/uuid.js";
import { GroupOffsets } from "../../core/groups/offsets/group-offsets.js";
import {
  decodeRecordKey,
  decodeRecordValue,
  encodeRecordKey,
  encodeRecordValue,
  recordTypeOf,
} from "../../core/protocol/coordinator-record.js";
import { GroupRecords } from "../../core/protocol/group-records.js";
import { isControl, isTransactional, producerId } from "../../core/protocol/records/batch.js";
import { buildBatch, type RecordInput } from "../../core/protocol/records/builder.js";
import { ControlType, parseControlType } from "../../core/protocol/records/control.js";
import { RecordCursor } from "../../core/protocol/records/cursor.js";

const { OffsetCommit, LegacyOffsetCommit } = GroupRecords;
const VALUE_VERSION = 4;
const RECORDS_PER_BATCH = 100;
const LEGACY_DEFAULTS = { leaderEpoch: -1, expireTimestamp: -1, topicId: ZERO_UUID };

/**
 * The committed positions in one partition of `__consumer_offsets`. Members are left out, because
 * the consumers of a restored cluster would wait for their sessions to expire.
 */
export class Positions {
  private readonly offsets = new GroupOffsets();
  private readonly ports: RecordPorts;
  private readonly cursor: RecordCursor;

  constructor(ports: RecordPorts) {
    this.ports = ports;
    this.cursor = new RecordCursor(ports.compression);
  }

  replay(batch: Uint8Array): void {
    const { cursor, offsets } = this;
    const producer = isTransactional(batch, 0) ? producerId(batch, 0) : -1;
    for (cursor.reset(batch, 0); cursor.next(); ) {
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

  /**
   * Yields a log that contains `others` and the positions in `logs`, which are keyed by name. None is
   * beyond its log's end.
   */
  *toBatches(
    logs: ReadonlyMap<string, SavedLog>,
    first: { readonly baseOffset: number; readonly leaderEpoch: number; readonly timestamp: number },
    others: readonly RecordInput[],
  ): Generator<Uint8Array> {
    const records: RecordInput[] = [...others];
    this.offsets.committed.forEach((group, topic, partition, { offset, leaderEpoch, metadata, topicId }) => {
      const log = logs.get(nameOf({ topic, partition }));
      if (log === undefined || (topicId !== ZERO_UUID && topicId !== log.topicId)) return;
      const position = offset > log.end ? { offset: log.end, leaderEpoch: -1 } : { offset, leaderEpoch };
      // In a group without members, a position expires by the time of its commit.
      const value = { ...position, metadata, topicId, commitTimestamp: first.timestamp };
      records.push({
        key: encodeRecordKey(OffsetCommit, { group, topic, partition }),
        value: encodeRecordValue(OffsetCommit, VALUE_VERSION, value),
      });
    });
    for (let at = 0; at < records.length; at += RECORDS_PER_BATCH) {
      yield buildBatch(
        { ...first, baseOffset: first.baseOffset + at },
        records.slice(at, at + RECORDS_PER_BATCH),
        this.ports,
      );
    }
  }
}
