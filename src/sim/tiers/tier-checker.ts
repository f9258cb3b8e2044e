import { REMOTE_METADATA_TOPIC } from "../../core/config/tiered-storage.ts";
import { readNote } from "../../core/metadata/undo-notes.ts";
import type { ReplicaManager } from "../../core/replication/replica-manager.ts";
import type { Log } from "../../core/storage/log.ts";
import { clusterFolder, decodeState, logFolder, type SavedState, versionsIn } from "../../core/tiers/saved/format.ts";
import { metadataPartitionOf, SegmentState } from "../../core/tiers/segment-events.ts";
import type { Tiers } from "../../core/tiers/tiers.ts";
import type { CheckedCluster } from "../checkers/cluster-checker.ts";
import { readBatches } from "../checkers/disk-log.ts";
import type { PartitionChecker } from "../checkers/partition-checker.ts";
import { isSameBatch, type ShadowBatch } from "../checkers/shadow-log.ts";
import { Violation } from "../checkers/violation.ts";
import type { SimStore, StoredSegment } from "./sim-store.ts";

/** Time after an upload during which its partition counts as still catching up, in ms. */
const SETTLE_MS = 4000;

/** Compares the store and the tiered replicas with the committed records (invariants 41 to 45, 47 and 48). */
export class TierChecker {
  /** Ids of the deleted segments that a fault has brought back. The brokers look for them only now and then. */
  readonly reappeared = new Set<string>();
  /** For each topic, the highest offset below which a replica has had no local records. */
  private readonly offloadedEnds = new Map<string, number>();
  private readonly world: CheckedCluster;
  private readonly store: SimStore;
  private readonly batches = new WeakMap<Uint8Array, ShadowBatch[]>();
  /** The highest log start offset that any replica of a partition has had. */
  private readonly starts = new Map<PartitionChecker, number>();

  /** Virtual time of each partition's last upload, in ms. */
  private readonly uploadedMs = new Map<PartitionChecker, number>();
  /** Base offset of each log's active segment at the last check. */
  private readonly activeBases = new WeakMap<Log, number>();

  /** The leader epoch in which each log was last compared with its saved state. */
  private readonly checkedEpochs = new WeakMap<Log, number>();
  /** The last leader epoch that began while the store had no saved state, by the folder of that state. */
  private readonly unsavedEpochs = new Map<string, number>();
  private checkedLogs: readonly { log: Log; truth: PartitionChecker }[] = [];

  constructor(world: CheckedCluster, store: SimStore) {
    this.world = world;
    this.store = store;
  }

  private replicasOf(nodeId: number): ReplicaManager | null {
    return (this.world.checker.states[nodeId - 1].probe?.replicas as ReplicaManager | undefined) ?? null;
  }

  tiersOf(nodeId: number): Tiers | null {
    return (this.replicasOf(nodeId)?.tiers ?? null) as Tiers | null;
  }

  /** Returns the tiered logs of the running brokers, except for partitions that may have lost records. */
  logs(): { nodeId: number; log: Log; truth: PartitionChecker; isLeader: boolean }[] {
    return this.world.nodes.flatMap(({ id: nodeId }) =>
      (this.replicasOf(nodeId)?.partitions() ?? []).flatMap(({ log, isLeader }) => {
        if (log?.remote == null || this.world.checker.committed?.topics.byId.has(log.topicId) !== true) return [];
        const truth = this.world.checker.checkerOf(log.topicId, log.topic, log.partition);
        return truth.tainted ? [] : [{ nodeId, log, truth, isLeader }];
      }),
    );
  }

  /** Called before a broker changes objects. A deletion may follow a start that no periodic check has seen. */
  onChange(nodeId: number, uploaded: StoredSegment | null): void {
    for (const { log, topicId, topic, index } of this.replicasOf(nodeId)?.partitions() ?? [])
      if (log !== null) this.noteStart(this.world.checker.checkerOf(topicId, topic, index), log);
    if (uploaded === null) return;
    const { topicId, topic, partition, endOffset } = uploaded.info;
    const truth = this.world.checker.checkerOf(topicId, topic, partition);
    this.world.count("segment uploaded");
    this.uploadedMs.set(truth, this.world.simulation.nowUs / 1000);
    if (truth.tainted) return;
    const stable = this.replicasOf(nodeId)?.partitionById(topicId, partition)?.log?.lastStableOffset ?? 0;
    if (endOffset >= Math.min(stable, truth.trueHighWatermark))
      truth.fail(42, `node ${nodeId} uploads offset ${endOffset}, but its last stable offset is ${stable}`);
    for (const batch of this.batchesOf(uploaded)) {
      const committed = truth.truth.find(batch.base);
      if (committed !== null && !isSameBatch(batch, committed))
        truth.fail(42, `node ${nodeId} uploads a batch at offset ${batch.base} that was not committed`);
    }
  }

  private noteStart(truth: PartitionChecker, log: Log): void {
    this.starts.set(truth, Math.max(this.starts.get(truth) ?? 0, log.logStartOffset));
  }

  private batchesOf({ objects }: StoredSegment): ShadowBatch[] {
    const records = objects.get("records");
    if (records === undefined) return [];
    const batches = this.batches.get(records) ?? readBatches(records, []);
    this.batches.set(records, batches);
    return batches;
  }

  offloadedEndOf(topic: string): number {
    this.noteOffloads();
    return this.offloadedEnds.get(topic) ?? 0;
  }

  private noteOffloads(): void {
    for (const { id } of this.world.nodes)
      for (const { topic, log } of this.replicasOf(id)?.partitions() ?? [])
        this.offloadedEnds.set(topic, Math.max(this.offloadedEnds.get(topic) ?? 0, log?.localLogStartOffset ?? 0));
  }

  /** Checks that no leader is behind what its predecessors have uploaded, even if all replicas have lost records. */
  private checkLeaders(): void {
    for (const { id } of this.world.nodes) {
      for (const { log, isLeader, leaderEpoch } of this.replicasOf(id)?.partitions() ?? []) {
        if (!isLeader || log?.remote == null || this.checkedEpochs.get(log) === leaderEpoch) continue;
        this.checkedEpochs.set(log, leaderEpoch);
        const saved = this.savedState(id, log);
        // A state that returns with a copy of the store is too late for those who have led without it.
        if (saved === null) this.unsavedEpochs.set(logFolder(log), leaderEpoch);
        if (saved === null || saved.leaderEpoch < (this.unsavedEpochs.get(logFolder(log)) ?? 0)) continue;
        if (saved.leaderEpoch >= leaderEpoch || saved.end <= log.appendEndOffset) continue;
        const what = `node ${id} leads with end ${log.appendEndOffset}, but the store has the offsets below ${saved.end}`;
        throw new Violation(48, `${log.topic}-${log.partition}: ${what}`);
      }
    }
  }

  check(): void {
    this.noteOffloads();
    this.checkLeaders();
    // A broker that has stopped since the last check may have raised a start, and begun a deletion that another ends.
    for (const { log, truth } of this.checkedLogs) this.noteStart(truth, log);
    const logs = this.logs();
    this.checkedLogs = logs;
    for (const { log, truth } of logs) {
      this.noteStart(truth, log);
      this.activeBases.set(log, log.activeSegment.baseOffset);
    }
    for (const { nodeId, log, truth } of logs) {
      if (log.damage !== null || log.localLogStartOffset <= log.logStartOffset) continue;
      let offset = this.starts.get(truth) as number;
      const stored = [...this.store.segments.values()]
        .filter(({ info }) => info.topicId === log.topicId && info.partition === log.partition)
        .filter(({ objects }) => objects.has("records") && objects.has("producerSnapshot"))
        .sort((a, b) => a.info.startOffset - b.info.startOffset);
      for (const { info } of stored) if (info.startOffset <= offset) offset = Math.max(offset, info.endOffset + 1);
      if (offset < log.localLogStartOffset)
        truth.fail(41, `offset ${offset} is neither on the disk of node ${nodeId} nor in the store`, offset);
      for (const { base, epoch } of truth.truth.batches) {
        if (base < log.logStartOffset || base >= log.localLogStartOffset) continue;
        const known = log.epochs.epochForOffset(base);
        if (known !== epoch) truth.fail(43, `node ${nodeId} has epoch ${known} for offset ${base} of epoch ${epoch}`);
      }
    }
  }

  /** Returns whether the partition is still being copied. On a slow network, a backlog outlasts the run. */
  isRecent(truth: PartitionChecker): boolean {
    return this.world.simulation.nowUs / 1000 - (this.uploadedMs.get(truth) ?? 0) < SETTLE_MS;
  }

  /** Returns the end up to which a recovery would find the log's records; −1 if it would find no state. */
  private savedEnd(nodeId: number, log: Log): number {
    return this.savedState(nodeId, log)?.end ?? -1;
  }

  private savedState(nodeId: number, log: Log): SavedState | null {
    const folder = `${clusterFolder((this.tiersOf(nodeId) as Tiers).parts.context.clusterId)}/${logFolder(log)}/`;
    const names = [...this.store.objects.keys()].filter((name) => name.startsWith(folder));
    const object = this.store.objects.get(folder + versionsIn(names.map((name) => name.slice(folder.length)))[0]);
    return object === undefined ? null : decodeState(log.context.ports.digest, object);
  }

  /** Checks that copying has caught up, and that every object belongs to a finished segment. */
  finish(): void {
    for (const { nodeId, log, truth, isLeader } of this.logs()) {
      const segments = (this.tiersOf(nodeId) as Tiers).parts.metadata.segmentsOf(log);
      const copiedEnd = segments.coveredEnd(log, log.logStartOffset);
      // A segment that was closed since the last check may be on its way.
      const closedEnd = this.activeBases.get(log) ?? log.activeSegment.baseOffset;
      if (isLeader && copiedEnd < closedEnd && !this.isRecent(truth))
        truth.fail(45, `after healing, node ${nodeId} has copied only the offsets below ${copiedEnd}`);
      const lost = [...segments.spansFrom(log, log.logStartOffset)].find(
        ({ segment }) => !this.store.segments.has(segment.id),
      );
      if (isLeader && lost !== undefined && !this.isRecent(truth))
        truth.fail(45, `after healing, the store still lacks the segment with offset ${lost.from}`);
      if (!isLeader || this.isRecent(truth)) continue;
      const savedEnd = this.savedEnd(nodeId, log);
      // An earlier leader may have saved a deletion of records that this one has not learned of.
      if (savedEnd < copiedEnd || savedEnd > Math.max(copiedEnd, truth.deletableBelow))
        truth.fail(47, `after healing, the saved state ends at ${savedEnd} instead of ${copiedEnd}`);
    }
    const image = this.world.checker.committed;
    const owners = image?.topics.byName.get(REMOTE_METADATA_TOPIC)?.partitions ?? [];
    for (const { info } of this.store.segments.values()) {
      if (this.reappeared.has(info.id)) continue;
      if (image !== null && readNote(image.configs.byResource, "deleted", info.topicId) !== null) continue;
      const { leader } = owners[metadataPartitionOf(info, owners.length)];
      if (leader < 0) throw new Violation(31, `${REMOTE_METADATA_TOPIC} has no leader after healing`);
      const state = this.tiersOf(leader)?.parts.metadata.segmentsOf(info).byId.get(info.id)?.state;
      const truth = this.world.checker.checkerOf(info.topicId, info.topic, info.partition);
      const isDeleted = image?.topics.byId.has(info.topicId) !== true;
      const isRecent = this.isRecent(truth);
      // An unfinished copy of removed records stays as long as they are kept for an undo.
      const isKept = this.checkedLogs.some(
        (each) =>
          each.truth === truth && each.log.context.kept.keepsRemoved(each.log, info.startOffset, info.endOffset + 1),
      );
      if (isKept && state !== undefined) continue;
      if (!isDeleted && (state === SegmentState.COPY_FINISHED || isRecent || (truth.tainted && state !== undefined)))
        continue;
      throw new Violation(45, `${truth.name}: the objects of the segment at offset ${info.startOffset} are orphans`);
    }
  }
}
