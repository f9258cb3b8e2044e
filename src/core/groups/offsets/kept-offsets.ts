import { type Uuid, ZERO_UUID } from "../../base/uuid.ts";
import type { Tally } from "../../config/memory/state-kinds.ts";
import {
  type CoordinatorRecord,
  type CoordinatorResult,
  record,
  resultOf,
  tombstone,
} from "../../coordinator/coordinator-result.ts";
import type { ShardContext } from "../../coordinator/shard.ts";
import type { MetadataDelta } from "../../metadata/delta.ts";
import { readNote, restoresIn } from "../../metadata/undo-notes.ts";
import { decodeRecordKey, decodeRecordValue } from "../../protocol/coordinator-record.ts";
import { KeptOffset } from "../../protocol/group-records/kept-offset.ts";
import { offsetRecord, offsetTombstone } from "../group-records.ts";
import type { GroupOffsets } from "./group-offsets.ts";
import { PackedTable } from "./packed-offsets.ts";

/** Each shard writes its first slice in the turn of the deletion, so a slice is small. */
const RECORDS_PER_SLICE = 200;
/** The restored batches have new leader epochs. */
const NOT_KEPT = { recordOffset: -1, leaderEpoch: -1, commitTimestampMs: -1, expireTimestampMs: -1 };

type Slices = Generator<CoordinatorResult, void>;

/**
 * Removes the offsets of deleted topics from one shard. They are kept for an undo as long as the topic has its note in
 * the metadata.
 */
export class KeptOffsets {
  /** The offsets by group, topic id and partition. */
  private readonly kept = new PackedTable();
  private readonly offsets: GroupOffsets;
  private readonly context: ShardContext;
  /** The unfinished removals, by the names of their topics. */
  private readonly removals = new Map<ReadonlySet<string>, Slices>();

  constructor(offsets: GroupOffsets, context: ShardContext) {
    this.offsets = offsets;
    this.context = context;
  }

  replay(key: Uint8Array, value: Uint8Array | null): void {
    const { group, topicId, partition } = decodeRecordKey(KeptOffset, key);
    if (value === null) this.kept.delete(group, topicId, partition);
    else
      this.kept.set(group, topicId, partition, { ...NOT_KEPT, topicId, ...decodeRecordValue(KeptOffset, value).value });
  }

  weigh(tally: Tally): void {
    this.kept.weigh(tally);
  }

  /** Looks at all topics, because one may have changed while the shard was not loaded, or could not write. */
  catchUp(): void {
    this.startRemoval(new Set(this.offsets.committed.topics()), new Map());
    this.finishOvertaken();
    this.followNotes([...this.kept.topics()]);
  }

  /** Starts removing the offsets of the topics that were deleted. */
  followTopics(delta: MetadataDelta): void {
    if (delta.topics.deleted.size > 0) {
      const deleted = new Map(Array.from(delta.topics.deleted, ([id, name]) => [name, id]));
      const pending: CoordinatorRecord[] = [];
      this.offsets.forEachPending((group, topic, partition, { topicId }) => {
        if (topicId === ZERO_UUID ? deleted.has(topic) : deleted.get(topic) === topicId)
          pending.push(offsetTombstone(group, topic, partition));
      });
      this.startRemoval(new Set(deleted.keys()), deleted);
      // These tombstones also delete the committed offsets, which must be kept first.
      if (pending.length > 0) for (const slices of this.removals.values()) this.finish(slices);
      this.commit(pending);
    }
    this.finishOvertaken();
  }

  /**
   * Gives the topics that are being restored their offsets, before any member can be assigned their partitions. Drops
   * the offsets of those among `topicIds` whose note is gone.
   */
  followNotes(topicIds: readonly Uuid[]): void {
    const { image } = this.context;
    for (const topicId of restoresIn(image).keys()) this.commit(this.restore(topicId, new Set()));
    const ended = topicIds.filter((id) => this.kept.hasTopic(id) && !image.topics.byId.has(id) && !this.isUndoable(id));
    if (ended.length > 0) this.start(this.drop(new Set(ended)));
  }

  /** Returns the records for the offsets that a topic that is being restored still lacks. Adds all its groups to `groups`. */
  restore(topicId: Uuid, groups: Set<string>): CoordinatorRecord[] {
    const { image, ports } = this.context;
    const plan = readNote(image.configs.byResource, "restoring", topicId);
    const topic = image.topics.byId.get(topicId)?.name;
    const records: CoordinatorRecord[] = [];
    if (plan?.kind !== "deleted" || topic === undefined) return records;
    const commitTimestampMs = ports.clock.wallMs();
    for (const [group, , partitions] of this.kept.within(new Set([plan.sourceId]))) {
      groups.add(group);
      for (const [partition, kept] of partitions)
        if (this.offsets.committed.get(group, topic, partition)?.topicId !== topicId)
          records.push(offsetRecord(group, topic, partition, { ...kept, topicId, commitTimestampMs }));
    }
    return records;
  }

  private isUndoable(topicId: Uuid): boolean {
    const { configs, topics } = this.context.image;
    return !topics.byId.has(topicId) && readNote(configs.byResource, "deleted", topicId) !== null;
  }

  private startRemoval(names: ReadonlySet<string>, justDeleted: ReadonlyMap<string, Uuid>): void {
    const slices = this.remove(names, justDeleted);
    this.removals.set(names, slices);
    this.start(slices);
  }

  /** Finishes the removals that cannot wait: a restore needs their offsets, or commits to a new topic could replace them. */
  private finishOvertaken(): void {
    const { image } = this.context;
    for (const [names, slices] of this.removals)
      if (restoresIn(image).size > 0 || [...names].some((name) => image.topics.byName.has(name))) this.finish(slices);
  }

  /** `justDeleted` has the ids of the topics by name, for offsets that were stored without an id. */
  private *remove(names: ReadonlySet<string>, justDeleted: ReadonlyMap<string, Uuid>): Slices {
    const records: CoordinatorRecord[] = [];
    for (const [group, topic, partitions] of this.offsets.committed.within(names)) {
      const [deletedId, liveId] = [justDeleted.get(topic), this.context.image.topics.byName.get(topic)?.id];
      for (const [partition, { topicId: storedId, offset, metadata }] of partitions) {
        const topicId = storedId === ZERO_UUID ? deletedId : storedId;
        if (topicId === undefined || topicId === liveId) continue;
        const isKept = this.isUndoable(topicId);
        if (isKept) records.push(record(KeptOffset, { group, topicId, partition }, 0, { offset, metadata }));
        if (isKept || topicId === deletedId) records.push(offsetTombstone(group, topic, partition));
      }
      if (records.length >= RECORDS_PER_SLICE) yield resultOf(records.splice(0), false);
    }
    this.removals.delete(names);
    this.commit(records);
  }

  private *drop(topicIds: ReadonlySet<Uuid>): Slices {
    const records: CoordinatorRecord[] = [];
    for (const [group, topicId, partitions] of this.kept.within(topicIds)) {
      for (const [partition] of partitions) records.push(tombstone(KeptOffset, { group, topicId, partition }));
      if (records.length >= RECORDS_PER_SLICE) yield resultOf(records.splice(0), false);
    }
    this.commit(records);
  }

  /** Commits the first slice now, and the others in later turns. */
  private start(slices: Slices): void {
    const { done, value } = slices.next();
    if (done) return;
    this.context.commit(value);
    this.context.commitInSlices(slices);
  }

  private finish(slices: Slices): void {
    for (const result of slices) this.context.commit(result);
  }

  private commit(records: readonly CoordinatorRecord[]): void {
    if (records.length > 0) this.context.commit(resultOf(records, false));
  }
}
