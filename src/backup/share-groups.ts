import type { RecordPorts } from "../admin/client/client-runtime.ts";
import type { CoordinatorRecord } from "../core/coordinator/coordinator-result.ts";
import { NO_METADATA } from "../core/groups/modern/metadata-hash.ts";
import { groupEpochRecord, stateTopicsRecord } from "../core/groups/share/records.ts";
import { NO_STATE, type StateTopic } from "../core/groups/share/state-topics.ts";
import type { TopicsImage } from "../core/metadata/image.ts";
import { decodeRecordKey, decodeRecordValue, recordTypeOf } from "../core/protocol/coordinator-record.ts";
import { isControl } from "../core/protocol/records/batch.ts";
import { RecordCursor } from "../core/protocol/records/cursor.ts";
import { ShareRecords } from "../core/protocol/share-records.ts";
import { coordinatorKey, type ShareKey } from "../core/shares/state-operations.ts";

const { ShareSnapshot } = ShareRecords;

/**
 * The share groups that have state in `__share_group_state`. A restore derives the groups from this
 * state instead of copying them, because the two coordinators' logs do not end at the same moment.
 */
export class SavedShareGroups {
  private readonly states = new Map<string, ShareKey & { readonly stateEpoch: number }>();
  private readonly cursor: RecordCursor;

  constructor(ports: RecordPorts) {
    this.cursor = new RecordCursor(ports.compression);
  }

  replay(batch: Uint8Array): void {
    if (isControl(batch, 0)) return;
    const { cursor, states } = this;
    for (cursor.reset(batch, 0); cursor.next();) {
      if (cursor.key === null || recordTypeOf(cursor.key) !== ShareSnapshot.type) continue;
      const key = decodeRecordKey(ShareSnapshot, cursor.key);
      const snapshot = cursor.value && decodeRecordValue(ShareSnapshot, cursor.value).value;
      if (snapshot === null) states.delete(coordinatorKey(key));
      else states.set(coordinatorKey(key), { ...key, stateEpoch: snapshot.stateEpoch });
    }
  }

  /** Returns the group coordinator's records for the groups that `includes` selects, without members. */
  toRecords(topics: TopicsImage, includes: (groupId: string) => boolean): CoordinatorRecord[] {
    const groups = new Map<
      string,
      { epoch: number; initialized: Map<string, StateTopic & { partitions: number[] }> }
    >();
    for (const { groupId, topicId, partition, stateEpoch } of this.states.values()) {
      const topicName = topics.byId.get(topicId)?.name;
      if (topicName === undefined || !includes(groupId)) continue;
      const group = groups.get(groupId) ?? { epoch: 1, initialized: new Map() };
      groups.set(groupId, group);
      // A later reset must have a higher epoch than the state.
      group.epoch = Math.max(group.epoch, stateEpoch);
      if (!group.initialized.has(topicId)) group.initialized.set(topicId, { topicId, topicName, partitions: [] });
      group.initialized.get(topicId)?.partitions.push(partition);
    }
    return [...groups].flatMap(([groupId, { epoch, initialized }]) => [
      groupEpochRecord(groupId, epoch, NO_METADATA),
      stateTopicsRecord(groupId, { ...NO_STATE, initialized }),
    ]);
  }
}
