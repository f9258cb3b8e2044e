import { assert } from "../../base/assert.ts";
import { TaskRunner } from "../../base/tasks.ts";
import { type Uuid, ZERO_UUID } from "../../base/uuid.ts";
import { DiskError, type Ports } from "../../ports/index.ts";
import type { DiskReserve } from "../directories/disk-reserve.ts";
import { setAsideName } from "../files/file-names.ts";
import { tryOnCopy } from "../files/on-disk.ts";
import type { Segment } from "../segment.ts";
import { type KeptCause, KeptCopy, type KeptKind, type KeptSegment, type KeptState } from "./kept-copy.ts";
import {
  coveredFrom,
  describeSegment,
  isKeptCause,
  type KeepingRules,
  type KeptSource,
  type Leadership,
  lastStateOf,
  type Removal,
} from "./kept-source.ts";

/** Removals within this part of the window expire together. */
const STEPS_PER_WINDOW = 24;
/** Number of copies that are synced at a time, so that a large deletion does not delay acknowledgements. */
const PARALLEL_SAVES = 2;

/**
 * Keeps what requests remove from this broker's logs, for `holdfast undo`. An error of the disk costs only the kept
 * data, never a log. `RetainedCopies` erases it.
 */
export class KeptData {
  /** Null until the broker has caught up with the metadata. Until then, nothing is kept or expires. */
  rules: KeepingRules | null = null;
  private readonly ports: Ports;
  /** The copies by topic id and partition, oldest first. */
  private readonly byTopic = new Map<Uuid, Map<number, KeptCopy[]>>();
  private readonly tasks = new TaskRunner(DiskError);
  private readonly unsaved = new Set<KeptCopy>();
  /** All copies; null after a change. Each look at the broker visits them several times. */
  private all: readonly KeptCopy[] | null = null;
  private saving = 0;
  private readonly afterNextSave: (() => void)[] = [];

  constructor(ports: Ports) {
    this.ports = ports;
  }

  get isEmpty(): boolean {
    return this.byTopic.size === 0;
  }

  get copies(): readonly KeptCopy[] {
    if (this.all !== null) return this.all;
    const all: KeptCopy[] = [];
    for (const partitions of this.byTopic.values()) for (const copies of partitions.values()) all.push(...copies);
    this.all = all;
    return all;
  }

  get bytes(): number {
    return this.copies.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  copiesOf({ topicId, partition }: { readonly topicId: Uuid; readonly partition: number }): readonly KeptCopy[] {
    return this.byTopic.get(topicId)?.get(partition) ?? NONE;
  }

  /** Returns the copies of these topics, and those that know their topic only by name. */
  copiesOfTopics(topicIds: ReadonlySet<Uuid>): KeptCopy[] {
    return [...new Set([ZERO_UUID, ...topicIds])].flatMap((id) => [...(this.byTopic.get(id)?.values() ?? [])].flat());
  }

  get topicIds(): Uuid[] {
    return [...this.byTopic.keys()];
  }

  get isStopped(): boolean {
    return this.tasks.isStopped;
  }

  stop(): void {
    this.tasks.stop();
  }

  /** Keeps a deleted log. `remove` ends it, and returns the new path of its folder; null if it has none or fails. */
  keepLog(
    log: KeptSource & { readonly reserve: DiskReserve },
    led: Leadership | null,
    remove: () => string | null,
  ): void {
    const { segments, ...standing } = lastStateOf(log, led);
    const { logStartOffset: from, logEndOffset } = log.offsets;
    const state = { ...this.newState(log, "deleted", from, Math.max(from, logEndOffset)), ...standing };
    const isEmpty = log.failure === null && !log.hasDirectory;
    // A start deletes a renamed folder that has no description.
    if (log.failure === null && !isEmpty) this.mark(new KeptCopy(log.directory, state, [...segments]));
    const folder = remove();
    if (isEmpty && log.reserve.admitEmptyFolder("undo"))
      this.create(this.mark(new KeptCopy(this.newFolder(log), state, [])));
    if (folder === null) return;
    const moved = segments.map((each) => ({ ...each, path: folder + each.path.slice(each.path.lastIndexOf("/")) }));
    const copy = new KeptCopy(folder, state, moved);
    copy.unsynced.push(...moved.filter(({ to }) => to > log.offsets.flushedOffset).map((each) => each.path));
    this.create(copy);
  }

  /** Keeps the records `[from, to)`, which a request is about to remove from the start of a log. */
  keepStart(log: KeptSource, from: number, to: number, cause: KeptCause, by: string): void {
    const { rules } = this;
    if (rules === null || rules.windowMs <= 0 || from >= to) return;
    const removal = { from, to, cause, by, timeMs: rules.nowMs(), purgedMs: rules.purgedMs(log.topicId) };
    this.extend(log, "removed", removal, true);
  }

  /** Returns the latest removal that is kept of a log; null if there is none. */
  removalOf(log: KeptSource): Removal | null {
    const copy = this.latest(log, "removed");
    if (copy === undefined) return null;
    const { from, cause, by, steps, purgedMs } = copy.state;
    return { from, to: copy.to, cause, by, timeMs: steps[steps.length - 1].lastMs, purgedMs };
  }

  /**
   * Keeps what the leader keeps, before a follower raises its start. Without `isMatching`, the follower's own
   * records above its high watermark may differ from the leader's.
   */
  followRemoval(log: KeptSource, removal: Removal, isMatching: boolean): void {
    const { rules } = this;
    const { to, timeMs, purgedMs } = removal;
    if (rules === null || to <= (this.latest(log, "removed")?.to ?? 0)) return;
    if (purgedMs < rules.purgedMs(log.topicId) || timeMs + rules.windowMs <= rules.nowMs()) return;
    // A replica without these records must still report them as missing, and spare their remote segments.
    this.extend(log, "removed", removal, isMatching || to <= log.offsets.highWatermark);
  }

  /** Returns whether any of the offsets `[from, to)` below a log's start are kept. */
  keepsRemoved(log: KeptSource, from: number, to: number): boolean {
    return this.copiesOf(log).some((copy) => copy.state.kind === "removed" && from < copy.to && to > copy.state.from);
  }

  /**
   * Adds the segments that are leaving a log, and end at `end`, to the copies that need them. Returns a function that
   * moves their files, which the caller runs right before it discards the segments. If a compacted segment
   * replaces them, `gapsEnd` is the offset below which the log had gaps before.
   */
  takeSegments(
    log: KeptSource,
    leaving: readonly Segment[],
    end: number,
    isCompaction: boolean,
    gapsEnd = 0,
  ): () => void {
    const { rules } = this;
    const by = isCompaction ? (rules?.compactedBy(log) ?? null) : null;
    if (rules !== null && by !== null) {
      const from = Math.max(log.offsets.logStartOffset, log.offsets.cleanedOffset);
      const removal = { from, to: end, cause: "compaction", by, timeMs: rules.nowMs() };
      // A replica that was added or behind has fetched records that its leader had already compacted.
      const isIntact = gapsEnd <= Math.max(from, this.latest(log, "compacted")?.to ?? 0);
      if (from < end)
        this.extend(log, "compacted", { ...removal, purgedMs: rules.purgedMs(log.topicId) }, true, isIntact);
    }
    const copies = this.copiesOf(log).filter(({ directory }) => directory === log.parentDirectory);
    const taken = (copies.length === 0 ? [] : leaving).flatMap((each, at) => {
      const segment = describeSegment(log, each, leaving[at + 1]?.baseOffset ?? end);
      const wanting = copies.filter((copy) => lacks(copy, segment));
      const copy = wanting.find(({ state }) => state.kind === "compacted") ?? wanting[0];
      copy?.segments.push(segment);
      return copy === undefined ? [] : { copy, segment, isDirty: each.dirty, file: each };
    });
    return () => {
      for (const { copy, segment, isDirty, file } of taken) {
        if (copy.isErased || !copy.segments.includes(segment)) continue;
        file.closeFile();
        const path = copy.pathFor(segment);
        // A deleted log has taken its files along, and a new log may have the same paths.
        if (log.failure === null && tryOnCopy(this.ports, copy.path, () => this.ports.disk.rename(file.path, path))) {
          segment.path = path;
          if (isDirty) copy.unsynced.push(path);
          this.save(copy);
        } else copy.segments = copy.segments.filter((each) => each !== segment);
      }
    };
  }

  /** Notes that a copy's records below `end` were erased. Unless they have expired, the removal still includes them. */
  shorten(copy: KeptCopy, end: number, isExpired: boolean): void {
    const { state } = copy;
    copy.segments = copy.segments.filter(({ to }) => to > end && end < copy.to);
    state.ownFrom = Math.max(state.ownFrom, end);
    if (isExpired) {
      state.from = Math.max(state.from, end);
      state.steps = state.steps.filter(({ to }) => to > end);
    }
    assert(state.from < copy.to && state.ownFrom <= copy.to, "a kept copy must not start beyond its end");
    this.save(copy);
  }

  /** Forgets an erased copy. Calls `done` once nothing writes to its folder, which may be immediately. */
  forget(copy: KeptCopy, done: () => void): void {
    copy.isErased = true;
    copy.segments = [];
    this.unsaved.delete(copy);
    this.setCopies(
      copy,
      this.copiesOf(copy).filter((each) => each !== copy),
    );
    if (copy.isSaving) this.afterNextSave.push(() => this.forget(copy, done));
    else done();
  }

  private latest(log: KeptSource, kind: KeptKind): KeptCopy | undefined {
    return this.copiesOf(log).findLast(({ state }) => state.kind === kind);
  }

  /** Adds a removal to the copy that it continues, or else to a new one. */
  private extend(log: KeptSource, kind: KeptKind, removal: Removal, isOwn: boolean, isIntact = true): void {
    const { from, to, by, timeMs, purgedMs } = removal;
    const cause = isKeptCause(removal.cause) ? removal.cause : "";
    const { logStartOffset } = log.offsets;
    const copy = this.latest(log, kind);
    if (copy !== undefined && to <= copy.to) return;
    const isContinued = copy !== undefined && (kind === "compacted" || Math.max(from, logStartOffset) <= copy.to);
    if (!isContinued || !isOwn || copy.directory !== log.parentDirectory) {
      const ownFrom = isOwn ? Math.min(to, Math.max(from, logStartOffset)) : to;
      const steps = [{ to, firstMs: timeMs, lastMs: timeMs }];
      const state = { ...this.newState(log, kind, from, to), cause, by, purgedMs, ownFrom, steps, isIntact } as const;
      this.create(this.mark(new KeptCopy(this.newFolder(log), state, [])));
      return;
    }
    const { state } = copy;
    const last = state.steps[state.steps.length - 1];
    if (timeMs - last.firstMs < (this.rules?.windowMs ?? 0) / STEPS_PER_WINDOW)
      Object.assign(last, { to, lastMs: Math.max(timeMs, last.lastMs) });
    else state.steps.push({ to, firstMs: timeMs, lastMs: timeMs });
    const lastEpoch = state.epochs.at(-1)?.epoch ?? -1;
    state.epochs.push(...epochsBelow(log, to).filter(({ epoch }) => epoch > lastEpoch));
    Object.assign(state, { cause, by, isTiered: log.remote !== null, isIntact: state.isIntact && isIntact });
    this.save(copy);
  }

  private newState(log: KeptSource, kind: KeptKind, from: number, to: number): KeptState {
    const { topic, topicId, partition } = log;
    const nowMs = this.rules?.nowMs() ?? this.ports.clock.wallMs();
    return {
      topic,
      topicId,
      partition,
      kind,
      cause: "",
      by: "",
      purgedMs: this.rules?.purgedMs(topicId) ?? 0,
      from,
      ownFrom: from,
      steps: [{ to, firstMs: nowMs, lastMs: nowMs }],
      isTiered: log.remote !== null || log.offsets.localLogStartOffset > log.offsets.logStartOffset,
      epochs: epochsBelow(log, to),
      committedEnd: to,
      ledEpoch: -1,
      isIntact: true,
    };
  }

  private newFolder({ parentDirectory, topic, partition }: KeptSource): string {
    return `${parentDirectory}/${setAsideName(topic, partition, this.ports.random, "delete")}`;
  }

  /** On a full disk, the copy stays in memory, and gives way like any other. */
  private mark(copy: KeptCopy): KeptCopy {
    tryOnCopy(this.ports, copy.path, () => copy.mark(this.ports.disk));
    return copy;
  }

  private create(copy: KeptCopy): void {
    const { topic, partition, from } = copy.state;
    this.add(copy);
    this.save(copy);
    if (from < copy.to)
      this.ports.logger.info('Keeping removed records for "holdfast undo".', { topic, partition, from, to: copy.to });
  }

  add(copy: KeptCopy): void {
    this.setCopies(
      copy,
      [...this.copiesOf(copy), copy].sort((a, b) => a.to - b.to),
    );
  }

  private setCopies({ topicId, partition }: KeptCopy, copies: KeptCopy[]): void {
    const partitions = this.byTopic.get(topicId) ?? new Map<number, KeptCopy[]>();
    this.all = null;
    if (copies.length > 0) partitions.set(partition, copies);
    else partitions.delete(partition);
    if (partitions.size > 0) this.byTopic.set(topicId, partitions);
    else this.byTopic.delete(topicId);
  }

  private save(copy: KeptCopy): void {
    this.unsaved.add(copy);
    this.saveNext();
  }

  /** Calls `done` once no note of a removal from the log waits for the disk, which may be immediately. */
  whenSaved(log: KeptSource, done: () => void): void {
    if (this.copiesOf(log).some((copy) => copy.isSaving || this.unsaved.has(copy)))
      this.afterNextSave.push(() => this.whenSaved(log, done));
    else done();
  }

  private onSaved(): void {
    this.saveNext();
    for (const each of this.afterNextSave.splice(0)) each();
  }

  private saveNext(): void {
    for (const copy of this.unsaved) {
      if (this.saving >= PARALLEL_SAVES) return;
      if (copy.isSaving) continue;
      this.unsaved.delete(copy);
      this.saving++;
      copy.isSaving = true;
      this.tasks.run(copy.save(this.ports.disk), (error) => {
        this.saving--;
        copy.isSaving = false;
        if (error instanceof DiskError && !copy.isErased) this.warn(copy, error);
        this.ports.timers.schedule(0, { onTimer: () => this.onSaved() });
      });
    }
  }

  private warn({ path }: KeptCopy, { message }: DiskError): void {
    this.ports.logger.warn("Data that is kept for an undo could not be changed on disk.", { path, error: message });
  }
}

const NONE: readonly KeptCopy[] = [];

/** Returns whether a segment has records of the copy that none of its files has. */
function lacks(copy: KeptCopy, { from, to, bytes }: KeptSegment): boolean {
  const { state, segments } = copy;
  if (state.kind === "deleted" || bytes === 0) return false;
  const first = Math.max(from, state.from, state.ownFrom);
  return coveredFrom(segments, Math.min(to, copy.to), first) > first;
}

function epochsBelow(log: KeptSource, end: number): KeptState["epochs"] {
  return log.epochs.entries.filter(({ startOffset }) => startOffset < end).map((entry) => ({ ...entry }));
}
