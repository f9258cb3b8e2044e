import { ZERO_UUID } from "../../base/uuid.ts";
import { baseOffset, partitionLeaderEpoch } from "../../protocol/records/batch.ts";
import { METADATA_TOPIC } from "../files/file-names.ts";
import type { LogFolder } from "../log-context.ts";
import { type Announcement, headerChecksum, logKeyOf } from "./announcement-file.ts";

/** The part of `Log` that its announcements use. */
export interface AnnouncedLog extends LogFolder {
  readonly truncations: number;
}

const NEW_LOG: Announcement = { offset: -1, previousEnd: 0, header: 0 };

/** Returns whether the log was created with announcements, so that it has them for all its batches. */
export function wasAnnounced(announcements: readonly Announcement[]): boolean {
  return announcements.some(({ offset }) => offset === NEW_LOG.offset);
}

/**
 * Announces each batch with which a log begins a leader epoch, and the two with which it begins a segment (see
 * `Segment.landmark`). The announcement is written before the batch, and synced alongside it. The batch is durable only
 * after both, so a start can refuse one that was not announced. Every other batch has the epoch of the previous one,
 * and is in the same file.
 */
export class LogAnnouncer {
  /** Offset from which the log has announced its batches; infinity if it announces none. */
  from: number;
  private readonly log: AnnouncedLog;
  private cachedKey = -1;
  /** The epoch of the last appended batch, and the value of `Log.truncations` then; −1 before the first batch. */
  private lastEpoch = -1;
  private lastTruncations = -1;
  private unwritten: Announcement[] | null = null;
  /** The callbacks that wait for the latest announcement; null if it is durable. */
  private waiting: (() => void)[] | null = null;

  constructor(log: AnnouncedLog) {
    this.log = log;
    // The voter file vouches for the metadata log, and a log without a topic id has no lasting key.
    this.from = log.topic === METADATA_TOPIC || log.topicId === ZERO_UUID ? Number.POSITIVE_INFINITY : 0;
  }

  get key(): number {
    if (this.cachedKey < 0) this.cachedKey = logKeyOf(this.log.topicId, this.log.partition);
    return this.cachedKey;
  }

  get isActive(): boolean {
    return this.from !== Number.POSITIVE_INFINITY;
  }

  get isSyncing(): boolean {
    return this.waiting !== null;
  }

  /** Records that the batches below `offset` are from a run that did not announce them. */
  onLoaded(offset: number): void {
    if (this.isActive) this.from = offset;
  }

  /** Called once the files have no batches from `offset` on. */
  onTruncated(offset: number): void {
    if (this.isActive) this.from = Math.min(this.from, offset);
  }

  /** Called for each batch that is appended to a log that ended at `previousEnd`. */
  onAppended(bytes: Uint8Array, at: number, previousEnd: number, beginsSegment: boolean): void {
    const epoch = partitionLeaderEpoch(bytes, at);
    const { truncations } = this.log;
    if (!beginsSegment && epoch === this.lastEpoch && truncations === this.lastTruncations) return;
    this.lastEpoch = epoch;
    this.lastTruncations = truncations;
    this.unwritten ??= [];
    this.unwritten.push({ offset: baseOffset(bytes, at), previousEnd, header: headerChecksum(bytes, at) });
  }

  /** Announces a new log, which no inventory lists yet. Throws DiskError. */
  announceLog(): void {
    this.announce([NEW_LOG]);
  }

  /** Announces the batches that were appended since the last call. Throws DiskError. */
  announceBatches(): void {
    const { unwritten } = this;
    this.unwritten = null;
    if (unwritten !== null) this.announce(unwritten);
  }

  /** Calls `done` once the announcements so far are durable. */
  whenDurable(done: () => void): void {
    if (this.waiting === null) done();
    else this.waiting.push(done);
  }

  private announce(announcements: readonly Announcement[]): void {
    const file = this.log.context.announcements.get(this.log.parentDirectory);
    if (file === undefined || !this.isActive) return;
    const waiting: (() => void)[] = [];
    file.add(this.key, announcements, () => {
      if (this.waiting === waiting) this.waiting = null;
      for (const done of waiting) done();
    });
    this.waiting = waiting;
  }
}
