import { nameOf } from "../../core/base/topic-partition.ts";
import { SHARE_COORDINATOR } from "../../core/metadata/coordinator-types.ts";
import { decodeRecordKey, decodeRecordValue, recordTypeOf } from "../../core/protocol/coordinator-record.ts";
import { ShareRecords } from "../../core/protocol/share-records.ts";
import { mergeBatches, type StateBatch } from "../../core/shares/state-batches.ts";
import { coordinatorKey, type ShareKey } from "../../core/shares/state-operations.ts";
import type { Admin } from "../admin.ts";
import type { RecordPorts } from "../client/client-runtime.ts";
import { LATEST, offsetsAt } from "../records/partition-offsets.ts";
import { RecordReader, requireTopic } from "../records/record-reader.ts";

const { ShareSnapshot, ShareUpdate } = ShareRecords;
/** Number of records at the end of each of the share coordinator's logs that one read covers. */
const MAX_SEARCHED_RECORDS = 50_000;
/** Number of batches that are kept for each share partition. */
const MAX_BATCHES = 2_000;

export type SharePlace = Omit<ShareKey, "groupId">;

/**
 * Follows the states of one share group's records in the share coordinator's log. The coordinator
 * itself forgets the records below the start offset, but its log keeps them for some minutes.
 */
export class ShareStateLog {
  private readonly groupId: string;
  private readonly keeps: (batch: StateBatch) => boolean;
  /** Next offset to read, by partition of the coordinator's topic. */
  private readonly positions = new Map<number, number>();
  private readonly states = new Map<string, { stateEpoch: number; batches: StateBatch[] }>();

  /** `keeps` selects the batches to remember. */
  constructor(groupId: string, keeps: (batch: StateBatch) => boolean) {
    this.groupId = groupId;
    this.keeps = keeps;
  }

  /** Reads what has been stored for `places` since the last call. Throws a `Failure` if the log cannot be read. */
  async read(admin: Admin, ports: RecordPorts, places: readonly SharePlace[]): Promise<void> {
    const { topic } = SHARE_COORDINATOR;
    const { length } = (await requireTopic(admin, topic)).partitions;
    const indexes = new Set(places.map((place) => SHARE_COORDINATOR.partitionOf(this.keyOf(place), length)));
    const logs = [...indexes].map((partition) => ({ topic, partition }));
    const ends = await offsetsAt(admin, logs, LATEST);
    const endOf = (partition: number): number => ends.get(nameOf({ topic, partition })) as number;
    // The log is shorter after a restore.
    if (logs.some(({ partition }) => endOf(partition) < (this.positions.get(partition) ?? 0))) {
      this.positions.clear();
      this.states.clear();
    }
    const from = new Map<number, number>();
    for (const partition of indexes) {
      const start = Math.max(this.positions.get(partition) ?? 0, endOf(partition) - MAX_SEARCHED_RECORDS);
      if (start < endOf(partition)) from.set(partition, start);
    }
    if (from.size === 0) return;
    const options = { partitions: [...from.keys()], fromBeginning: true, follow: false, from };
    await new RecordReader(admin, topic, ports, options).read(({ partition, offset, key, value }) => {
      this.positions.set(partition, offset + 1);
      if (key !== null) this.apply(key, value);
      return true;
    });
    for (const state of this.states.values()) state.batches = mergeBatches([], state.batches, 0).slice(-MAX_BATCHES);
  }

  /** Returns the latest state of the remembered records, in offset order. */
  batchesOf(place: SharePlace): readonly StateBatch[] {
    return this.states.get(this.keyOf(place))?.batches ?? [];
  }

  private apply(key: Uint8Array, value: Uint8Array | null): void {
    if (recordTypeOf(key) > ShareUpdate.type) return;
    const isSnapshot = recordTypeOf(key) === ShareSnapshot.type;
    const shareKey = isSnapshot ? decodeRecordKey(ShareSnapshot, key) : decodeRecordKey(ShareUpdate, key);
    if (shareKey.groupId !== this.groupId) return;
    const name = coordinatorKey(shareKey);
    if (value === null) {
      this.states.delete(name);
      return;
    }
    const snapshot = isSnapshot ? decodeRecordValue(ShareSnapshot, value).value : null;
    let state = this.states.get(name) ?? { stateEpoch: -1, batches: [] };
    // A reset starts the history again.
    if (snapshot !== null && snapshot.stateEpoch !== state.stateEpoch)
      state = { stateEpoch: snapshot.stateEpoch, batches: [] };
    const { stateBatches } = snapshot ?? decodeRecordValue(ShareUpdate, value).value;
    for (const batch of stateBatches) if (this.keeps(batch)) state.batches.push(batch);
    this.states.set(name, state);
  }

  private keyOf({ topicId, partition }: SharePlace): string {
    return coordinatorKey({ groupId: this.groupId, topicId, partition });
  }
}
