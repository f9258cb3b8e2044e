import {
  decodeRecordKey,
  decodeRecordValue,
  encodeRecordKey,
  encodeRecordValue,
  recordTypeOf,
} from "../../protocol/coordinator-record.ts";
import { isControl } from "../../protocol/records/batch.ts";
import type { RecordInput } from "../../protocol/records/builder.ts";
import { RecordCursor } from "../../protocol/records/cursor.ts";
import type { ShareSnapshotValue } from "../../protocol/share-records/00-share-snapshot.ts";
import { ShareRecords } from "../../protocol/share-records.ts";
import { countFinished, mergeBatches } from "../../shares/state-batches.ts";
import { coordinatorKey, type ShareKey } from "../../shares/state-operations.ts";
import type { RecordCodecs } from "./format.ts";

const { ShareSnapshot, ShareUpdate } = ShareRecords;

/** The latest states in one partition of `__share_group_state`. */
export class SharePositions {
  private readonly states = new Map<string, ShareKey & ShareSnapshotValue>();
  private readonly cursor: RecordCursor;

  constructor({ compression }: RecordCodecs) {
    this.cursor = new RecordCursor(compression);
  }

  replay(batch: Uint8Array): void {
    // WriteTxnMarkers can name any topic, and a marker's key begins like that of a snapshot.
    if (isControl(batch, 0)) return;
    const { cursor, states } = this;
    for (cursor.reset(batch, 0); cursor.next();) {
      const { key: keyBytes, value } = cursor;
      const type = keyBytes === null ? -1 : recordTypeOf(keyBytes);
      if (keyBytes === null || (type !== ShareSnapshot.type && type !== ShareUpdate.type)) continue;
      const key = decodeRecordKey(type === ShareSnapshot.type ? ShareSnapshot : ShareUpdate, keyBytes);
      const id = coordinatorKey(key);
      const state = states.get(id);
      if (value === null) states.delete(id);
      else if (type === ShareSnapshot.type)
        states.set(id, { ...key, ...decodeRecordValue(ShareSnapshot, value).value });
      else if (state !== undefined) {
        const update = decodeRecordValue(ShareUpdate, value).value;
        const startOffset = Math.max(state.startOffset, update.startOffset);
        const stateBatches = mergeBatches(state.stateBatches, update.stateBatches, startOffset);
        states.set(id, { ...state, startOffset, stateBatches });
      }
    }
  }

  /** Returns a snapshot of each state, lowered to its log's end. `endOf` returns undefined for a log that is gone. */
  toRecords(endOf: (key: ShareKey) => number | undefined): RecordInput[] {
    return [...this.states.values()].flatMap((state) => {
      const end = endOf(state);
      if (end === undefined) return [];
      const startOffset = Math.min(state.startOffset, end);
      const stateBatches = state.stateBatches
        .filter(({ firstOffset }) => firstOffset < end)
        .map((batch) => ({ ...batch, lastOffset: Math.min(batch.lastOffset, end - 1) }));
      const deliveryCompleteCount = startOffset < 0 ? -1 : countFinished(stateBatches);
      const value = { ...state, startOffset, stateBatches, deliveryCompleteCount };
      return { key: encodeRecordKey(ShareSnapshot, state), value: encodeRecordValue(ShareSnapshot, 0, value) };
    });
  }
}
