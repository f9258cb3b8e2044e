import {
  baseOffset,
  computeCrc,
  crc,
  lastOffset,
  partitionLeaderEpoch,
  producerId,
} from "../../protocol/records/batch.ts";
import { findNextBatch } from "../damage/next-batch.ts";
import { recordRepair } from "../damage/repair-stats.ts";
import { addUnlistedGaps } from "../damage/unlisted-gaps.ts";
import { removeFile } from "../deletion/files.ts";
import { checksum } from "../files/checksum.ts";
import { removeDamageFile, writeDamageFile } from "../files/damage-file.ts";
import { DELETED_FILE_SUFFIX, TRUNCATION_FILE } from "../files/file-names.ts";
import { BAD_CRC, type Flaw, type FlawKind } from "../flaw.ts";
import type { BatchEnd } from "../journal/journal-format.ts";
import type { JournalTail } from "../journal/stored-journal.ts";
import { Log } from "../log.ts";
import type { LogConfig } from "../log-config.ts";
import type { LogContext, LogIdentity } from "../log-context.ts";
import type { LogDamage } from "../log-listener.ts";
import { SegmentScan } from "../log-scan.ts";
import type { Segment } from "../segment.ts";
import { FLAW_RULES, flawOf, type LoadPosition, mayHaveGap } from "./batch-checks.ts";
import { setAsideCut, setAsideJournaled } from "./cut-records.ts";
import { type LoadOptions, LoadPlan } from "./load-plan.ts";
import { rebuildProducers, requireReplayAfterHoles, trimLoaded } from "./log-replay.ts";
import { readHeader } from "./stored-segments.ts";
import { rewriteFrom } from "./unsynced-records.ts";

/** Number of bytes to scan in one step. This amount takes a few milliseconds. */
const STEP_BYTES = 2097152;

/**
 * Loads a log from its directory. After a clean shutdown, the loader reads only the end of the last
 * segment. Otherwise it checks every batch above the recovery point, rebuilds the indexes and the
 * producer state, truncates an incomplete tail, and appends what the journal has beyond it. Damaged data that was durable is not truncated.
 * It becomes a hole if intact batches follow it, and otherwise the log is marked as damaged. Call
 * `step()` until it returns true. Throws DiskError.
 */
export class LogLoader implements LoadPosition {
  readonly log: Log;
  private readonly context: LogContext;
  private readonly options: LoadOptions;
  private readonly plan: LoadPlan;
  /** Checksum of the batch header at which the log ends because of damage; −1 if there is none. */
  private rejectedHeader = -1;
  /** Leader epoch of the last checked batch; −1 if there is none. */
  lastEpoch = -1;
  private mustRebuildEpochs = false;
  private readonly steps: Generator<void> = this.load();
  /** Index of the current segment. The fields below track the progress of reading it. */
  private index = 0;
  private scan: SegmentScan | null = null;
  private fileBytes = 0;
  nextOffset = 0;
  /** Last offset of the batch at which a partial recovery starts; −1 once that batch is read. */
  indexedOffset = -1;
  private isPartial = false;
  private startPosition = -1;
  private truncatedBytes = 0;
  private truncatedFrom = -1;
  private lastFlaw: FlawKind | undefined;
  private needsSync = false;
  private damage: LogDamage | null = null;
  /** The batches that are being appended from the journal; null before that begins. */
  private journalTail: JournalTail | null = null;
  private journalBytes = 0;
  private hasRejectedJournal = false;

  constructor(context: LogContext, identity: LogIdentity, config: LogConfig, options: LoadOptions) {
    this.log = new Log(context, identity, config);
    this.context = context;
    this.options = options;
    this.plan = new LoadPlan(this.log, options);
  }

  /** Runs the next few milliseconds of loading. Returns true once the log is loaded. */
  step(): boolean {
    return this.steps.next().done === true;
  }

  private *load(): Generator<void> {
    yield* this.open();
    while (this.index < this.log.segments.all.length || this.appendFromJournal()) {
      if (this.index < this.plan.recoverIndex) this.replay();
      else this.recover();
      yield;
    }
    // Otherwise the first lookup by time would read from all these indexes in one turn.
    for (const { timeIndex } of this.log.segments.all.filter(({ maxTimestamp }) => maxTimestamp === -2)) {
      timeIndex.loadLast();
      yield;
    }
    yield* this.finish();
  }

  /** Returns what the journal has beyond the checked batches; null if it has nothing, or must not be used. */
  private findJournalTail(): JournalTail | null {
    const { log, options, nextOffset: offset, lastEpoch: epoch } = this;
    if (this.plan.isClean || offset < options.recoveryPoint || this.journalTail !== null) return null;
    return options.journal?.tailAfter(log.topicId, log.partition, { offset, epoch }) ?? null;
  }

  /** Returns whether the journal has every durable record that follows, so that the rest of the files is not needed. */
  private isRestInJournal(): boolean {
    const { damagedFrom, storedEnd, durableEnd } = this.plan;
    // Intact records may follow the damage that an earlier run has found, although no checkpoint counts them.
    return (this.findJournalTail()?.endOffset ?? -1) >= (this.nextOffset > damagedFrom ? storedEnd : durableEnd);
  }

  /** Writes the journal's next batches, which are then checked like any others. Returns false if there are none. */
  private appendFromJournal(): boolean {
    // After a flaw among the journal's own batches, the log ends there.
    if (this.damage !== null || this.hasRejectedJournal) return false;
    this.journalTail ??= this.findJournalTail();
    const batches = this.journalTail?.next() ?? null;
    if (batches === null) return false;
    const segment = this.log.activeSegment;
    segment.file.open(false).writeSync(batches, segment.size);
    segment.writtenBytes = segment.size + batches.length;
    this.journalBytes += batches.length;
    this.fileBytes = segment.writtenBytes;
    this.scan = new SegmentScan(this.context, segment, segment.size, segment.writtenBytes);
    this.startPosition = -1;
    this.index = this.log.segments.all.length - 1;
    return true;
  }

  private *open(): Generator<void> {
    const { log, plan } = this;
    yield* plan.make();
    this.rejectedHeader = plan.rejectedHeader;
    this.isPartial = plan.isPartial;
    this.needsSync = plan.needsSync;
    this.nextOffset = log.segments.all[plan.recoverIndex].baseOffset;
    this.index = Math.min(log.segments.indexFor(plan.replayFrom), plan.recoverIndex);
  }

  /** Updates the producer state from a segment that needs no recovery. */
  private replay(): void {
    const { log } = this;
    const segment = log.segments.all[this.index];
    if ((log.holes.of(segment)?.holes.length ?? 0) > 0) {
      // Nothing in the file can be trusted. It is replayed after its repair.
      this.index++;
      return;
    }
    if (this.scan === null) {
      const position =
        this.plan.replayFrom > segment.baseOffset
          ? Math.max(0, segment.offsetIndex.positionFor(this.plan.replayFrom))
          : 0;
      this.scan = new SegmentScan(this.context, segment, position, segment.writtenBytes);
    }
    const scan = this.scan;
    const until = scan.nextPosition + STEP_BYTES;
    while (scan.nextPosition < until) {
      const hasNext = scan.next();
      if (!hasNext || crc(scan.bytes, scan.at) !== computeCrc(this.context.ports.digest, scan.bytes, scan.at)) {
        const flaw = hasNext ? BAD_CRC.text : scan.flaw;
        const to = log.segments.endOffsetOf(segment);
        const hole = { from: segment.baseOffset, to, detail: `${flaw}, in ${segment.path}` };
        if (flaw !== null) log.holes.add(segment, hole, false);
        this.scan = null;
        this.index++;
        return;
      }
      this.updateProducers(scan.bytes, scan.at);
    }
  }

  private updateProducers(bytes: Uint8Array, at: number, segment: Segment | null = null): void {
    const { producers } = this.log;
    if (lastOffset(bytes, at) < producers.endOffset) return;
    if (producerId(bytes, at) < 0) {
      producers.endOffset = lastOffset(bytes, at) + 1;
      return;
    }
    const { size } = producers;
    const completed = producers.update(bytes, at, this.context.cursor);
    this.context.replayedProducers += producers.size - size;
    trimLoaded(producers, this.context);
    if (segment !== null && completed?.isAborted) {
      segment.transactionIndex.append(
        completed.producerId,
        completed.firstOffset,
        completed.lastOffset,
        completed.lastStableOffset,
      );
    }
  }

  /**
   * Checks the batches of a segment. Valid batches are indexed, and the log ends at the first
   * invalid one.
   */
  private recover(): void {
    const { log } = this;
    const segment = log.segments.all[this.index];
    if (this.scan === null) this.scan = this.startRecovery(segment);
    const scan = this.scan;
    const until = scan.nextPosition + STEP_BYTES;
    let flaw: Flaw | null = null;
    while (scan.nextPosition < until) {
      if (!scan.next()) {
        if (scan.flaw === null) {
          this.endSegment(segment);
          return;
        }
        flaw = { kind: "unreadable", text: scan.flaw };
        break;
      }
      const { bytes, at } = scan;
      const first = baseOffset(bytes, at);
      flaw = flawOf(this.plan, this, segment, bytes, at);
      if (flaw !== null) break;
      if (this.indexedOffset < 0 && !log.offsets.gaps.isInheritedAt(first)) {
        if (first > this.nextOffset) log.offsets.gaps.allowBelow(first);
        if (log.offsets.gaps.isCompactedAt(this.nextOffset)) log.holes.addReindexed(segment);
      }
      this.indexedOffset = -1;
      this.nextOffset = lastOffset(bytes, at) + 1;
      segment.append(bytes, at, log.config);
      const epoch = partitionLeaderEpoch(bytes, at);
      this.lastEpoch = epoch;
      if (this.mustRebuildEpochs) {
        // All batches from here on are read again, so their epochs are rebuilt too.
        this.mustRebuildEpochs = false;
        log.epochs.truncateFromEnd(Math.max(first, 1));
      }
      if (epoch > log.epochs.latestEpoch) log.epochs.assign(epoch, first);
      this.updateProducers(bytes, at, segment);
    }
    if (flaw === null) return;
    if (this.isPartial && segment.size === this.startPosition && this.startPosition > 0) {
      // There is no valid batch where the index points. The index may be wrong, so read the segment
      // from its start.
      this.isPartial = false;
      this.scan = null;
      return;
    }
    const next = log.segments.all[this.index + 1];
    if (next !== undefined && next.baseOffset === this.nextOffset) this.repeatTruncation(segment, flaw);
    else if (!this.skipHole(segment, flaw)) this.endAt(segment, flaw);
  }

  /**
   * Continues after damaged bytes in the durable part of the log, and records them as a hole.
   * Returns false if nothing durable follows them.
   */
  private skipHole(segment: Segment, flaw: Flaw): boolean {
    const { log, nextOffset: from } = this;
    const { durableEnd } = this.plan;
    if (from >= durableEnd || this.isRestInJournal()) return false;
    // Nothing would know the epochs of such a hole, so no replica could fill it.
    if (from >= this.plan.savedEnd && FLAW_RULES[flaw.kind].hasUnknownEpoch === true) return false;
    const nextBase = log.segments.all[this.index + 1]?.baseOffset ?? Number.MAX_SAFE_INTEGER;
    const position = segment.size;
    const search = {
      position,
      limit: this.fileBytes,
      minOffset: from + 1,
      maxOffset: Math.min(durableEnd, nextBase - 1),
    };
    const found = FLAW_RULES[flaw.kind].mayTrustFile ? findNextBatch(this.context, segment, search) : null;
    if (found === null && nextBase > durableEnd) return false;
    const to = found?.baseOffset ?? nextBase;
    log.holes.add(segment, { from, to, detail: `${flaw.text}, in ${segment.path} at ${position}` }, found === null);
    if (found !== null) this.guessEpochOfHole(segment, position, found.position);
    if (position === 0 && this.options.listed === undefined) segment.firstCrc = -1;
    this.nextOffset = to;
    this.indexedOffset = -1;
    this.startPosition = -1;
    segment.size = found?.position ?? this.fileBytes;
    // Index the next batch, so that a read can start after the hole.
    segment.nextOffset = -1;
    if (found === null) this.endSegment(segment);
    else this.scan = new SegmentScan(this.context, segment, found.position, this.fileBytes);
    return true;
  }

  /**
   * Takes the epoch of a hole that is newer than the saved epochs from the batches around it. After
   * a wrong guess, no replica can fill the hole, and the log is fetched again from there.
   */
  private guessEpochOfHole(segment: Segment, position: number, nextPosition: number): void {
    const { log, nextOffset } = this;
    if (nextOffset < this.plan.savedEnd) return;
    const [own, next] = [position, nextPosition].map((at) => {
      const header = readHeader(segment, at);
      return header === null ? -1 : partitionLeaderEpoch(header, 0);
    });
    const previous = log.epochs.latestEpoch;
    if (next > (this.options.knownEnd?.epoch ?? next)) return;
    if (own > previous && own <= next) log.epochs.assign(own, nextOffset);
    else if (previous < 0 && next >= 0) log.epochs.assign(next, nextOffset);
  }

  /**
   * Truncates a segment at its first invalid batch if the next segment continues exactly there. In
   * that case, the segment had already been truncated, but a power failure undid the truncation.
   */
  private repeatTruncation(segment: Segment, flaw: Flaw): void {
    this.recordTruncation();
    const file = segment.file.open(false);
    file.truncate(segment.size);
    file.syncSync();
    segment.writtenBytes = segment.size;
    this.context.ports.logger.warn(
      "Removed extra bytes at the end of a segment; the log continues in the next segment.",
      {
        path: segment.path,
        position: segment.size,
        flaw: flaw.text,
      },
    );
    this.endSegment(segment);
  }

  /**
   * Writes a marker file to record that a truncation must be synced. If this run is killed before
   * the sync, the next run finds the marker and performs the sync.
   */
  private recordTruncation(): void {
    this.needsSync = true;
    this.context.ports.disk.open(`${this.log.directory}/${TRUNCATION_FILE}`, true).close();
  }

  private startRecovery(segment: Segment): SegmentScan {
    const { log } = this;
    this.fileBytes = segment.writtenBytes;
    let position = 0;
    const { offsetIndex, timeIndex, transactionIndex } = segment;
    if (this.isPartial && this.index === this.plan.recoverIndex && offsetIndex.count > 0) {
      // Start early enough to rebuild the producer state, which requires every batch after its
      // snapshot.
      const from = Math.min(this.plan.isClean ? Number.MAX_SAFE_INTEGER : this.plan.savedEnd, log.producers.endOffset);
      const entry = offsetIndex.floor(from - 1);
      if (entry >= 0 && offsetIndex.positionAt(entry) < segment.writtenBytes) {
        position = offsetIndex.positionAt(entry);
        const indexed = offsetIndex.offsetAt(entry);
        this.indexedOffset = position === 0 ? -1 : indexed;
        segment.nextOffset = Number.NaN;
        if (!this.plan.isClean || entry < offsetIndex.count - 1) {
          offsetIndex.truncateTo(indexed + 1);
          timeIndex.truncateTo(indexed + 1);
        }
        // The batch at this position starts after the previous index entry, so any lower offset
        // would be invalid.
        this.nextOffset = entry > 0 ? offsetIndex.offsetAt(entry - 1) + 1 : segment.baseOffset;
        segment.maxTimestamp = timeIndex.lastTimestamp;
        segment.offsetOfMaxTimestamp = timeIndex.lastOffset;
      }
    }
    if (position === 0) {
      offsetIndex.reset();
      timeIndex.reset();
      if (log.producers.endOffset <= segment.baseOffset) transactionIndex.reset();
      if (log.holes.of(segment)?.holes.length === 0) log.holes.remove(segment);
      if (this.options.listed === undefined || segment.baseOffset >= this.plan.savedEnd) {
        // The inventory does not know which batch should come first.
        const noted = this.options.knownEnd?.firstBatch;
        segment.firstCrc = noted?.segment === segment.baseOffset ? noted.crc : -1;
      }
      this.indexedOffset = -1;
      segment.nextOffset = segment.baseOffset;
      segment.maxTimestamp = -1;
      segment.offsetOfMaxTimestamp = segment.baseOffset;
      segment.firstTimestamp = -1;
      this.nextOffset = Math.max(this.index === this.plan.recoverIndex ? 0 : this.nextOffset, segment.baseOffset);
    }
    this.mustRebuildEpochs =
      !this.plan.isClean &&
      this.index === this.plan.recoverIndex &&
      this.options.listed === undefined &&
      this.options.isMetadata !== true;
    transactionIndex.truncateTo(Math.max(log.producers.endOffset, segment.baseOffset));
    segment.size = position;
    segment.bytesSinceIndexEntry = 0;
    this.startPosition = position;
    return new SegmentScan(this.context, segment, position, segment.writtenBytes);
  }

  private endSegment(segment: Segment): void {
    this.scan = null;
    this.index++;
    if (this.index < this.log.segments.all.length) {
      segment.completeTimeIndex();
      segment.saveIndexes();
      const next = this.log.segments.all[this.index];
      if (next.baseOffset < this.nextOffset)
        this.endAt(segment, { kind: "overlap", text: "a segment overlaps the next one" });
      else if (next.baseOffset > this.nextOffset) this.crossGap(segment, next.baseOffset);
    }
  }

  /** Handles offsets that are missing between `segment` and the next one, which starts at `to`. */
  private crossGap(segment: Segment, to: number): void {
    const { log, nextOffset: from } = this;
    if (this.plan.isAnnouncedGap(from, to)) return;
    const flaw: Flaw = { kind: "missing-segment", text: "a segment is missing or ends too early" };
    // A follower puts a copied gap into the next segment if it fits, and compaction stays below the recovery point.
    const gapsEnd = Math.min(log.offsets.gaps.end, this.options.recoveryPoint);
    const isAllowed = to <= log.localLogStartOffset || mayHaveGap(this.plan, from, to, gapsEnd);
    // Unlike Holdfast, Apache Kafka compacts above the recovery point that it has saved.
    const isInherited = log.offsets.gaps.isInheritedAt(from) && this.options.inventoryLoss !== "lost";
    const mayBeTorn = from >= this.plan.durableEnd && !(isInherited && isAllowed);
    if (mayBeTorn || this.isRestInJournal()) this.endAt(segment, flaw);
    else if (isAllowed) log.offsets.gaps.allowBelow(log.offsets.gaps.isInheritedAt(from) ? 0 : to);
    else if (to > this.plan.durableEnd) this.endAt(segment, flaw);
    else log.holes.add(segment, { from, to, detail: `${flaw.text}, in ${segment.path}` }, true);
  }

  /** Ends the log at the current size of `segment`, and sets aside what is intact beyond that. */
  private endAt(segment: Segment, flaw: Flaw): void {
    const { log } = this;
    const { disk, logger } = this.context.ports;
    this.recordTruncation();
    const position = segment.size;
    const at = log.segments.all.indexOf(segment);
    const later = log.segments.removeFrom(at + 1);
    const lost = this.fileBytes - position;
    const isDamage = this.isDamage(flaw);
    this.lastFlaw = flaw.kind;
    this.hasRejectedJournal = this.journalTail !== null;
    // Bad bytes show at the next start too, and the batch that replaces them has the same header.
    const isEvident = flaw.kind === "bad-crc" || flaw.kind === "unreadable";
    const header = isDamage && !isEvident ? readHeader(segment, position) : null;
    this.rejectedHeader = header === null ? -1 : checksum(header);
    // The damage file comes first, because the log will look complete without the later segments.
    if (isDamage) this.recordDamage(this.nextOffset);
    // The voter file has the end of all acknowledged metadata.
    const isMetadata = this.options.isMetadata === true;
    // Damaged bytes stay in their file, so an earlier start has copied them. Replayed ones are still in the journal.
    const hasCopy = (isDamage && this.plan.damagedFrom === this.nextOffset) || this.hasRejectedJournal;
    const fileBytes = hasCopy || isMetadata ? position : this.fileBytes;
    if (isDamage || !isMetadata) setAsideCut(log, { offset: this.nextOffset, segment, fileBytes, later }, isDamage);
    for (const other of later) {
      other.retire();
      for (const path of other.renameFiles(DELETED_FILE_SUFFIX)) removeFile(disk, path, "discarded");
    }
    if (position === 0) segment.firstCrc = -1;
    segment.writtenBytes = position;
    if (isDamage) {
      segment.hasExcessBytes = true;
      this.damage = {
        offset: this.nextOffset,
        reason: "bad bytes",
        expectedEnd: this.plan.durableEnd,
        detail: `${flaw.text}, in ${segment.path} at ${position}`,
      };
      logger.error("A log is damaged below its durable end; this replica cannot lead until it has caught up again.", {
        topic: log.topic,
        partition: log.partition,
        offset: this.nextOffset,
        durableEnd: this.plan.durableEnd,
        detail: this.damage.detail,
      });
    } else {
      this.truncatedBytes += lost;
      this.truncatedFrom = this.nextOffset;
      segment.file.open(false).truncate(position);
      const { topic, partition } = log;
      const fields = {
        topic,
        partition,
        offset: this.nextOffset,
        bytes: lost,
        segments: later.length,
        flaw: flaw.text,
      };
      if (this.findJournalTail() === null)
        logger.warn("A log's incomplete end was truncated; it was never durable.", fields);
    }
    this.scan = null;
    this.index = log.segments.all.length;
  }

  /** Returns whether a flaw at the current end is damage, rather than a torn write. */
  private isDamage({ kind }: Flaw): boolean {
    const { provesDamage } = FLAW_RULES[kind];
    if (provesDamage === "always") return true;
    if (this.isRestInJournal()) return false;
    if (this.nextOffset < this.plan.durableEnd) return true;
    return provesDamage === "in a topic" && this.options.isMetadata !== true;
  }

  private recordDamage(offset: number): void {
    // The voter file remembers the end of the metadata log.
    if (this.options.isMetadata === true) return;
    writeDamageFile(this.log, { offset, expectedEnd: this.plan.durableEnd, rejectedHeader: this.rejectedHeader });
  }

  /** The journal is removed after the start, so what it has and the log lacks must be kept elsewhere. */
  private setAsideUnreplayed(): void {
    const { log, nextOffset, lastEpoch } = this;
    const holes = log.holes.all;
    // Entries of an earlier epoch were set aside when they were truncated.
    const isLacking = (from: number, { offset, epoch }: BatchEnd): boolean =>
      offset > log.logStartOffset &&
      ((offset > nextOffset && epoch >= lastEpoch) || holes.some((hole) => hole.from < offset && from < hole.to));
    setAsideJournaled(log, this.options.journal?.select(log.topicId, log.partition, isLacking) ?? null);
  }

  /** Without a reboot, only a failed volume or damage takes records from a segment, which an operator should know. */
  private reportReplay(): void {
    const { log, journalTail, options, nextOffset: to } = this;
    if (journalTail === null || journalTail.startOffset >= (options.knownEnd?.offset ?? 0)) return;
    this.context.repairStats.logsDamaged++;
    const damage = `${log.activeSegment.path} lost records without a reboot`;
    recordRepair(log, { from: journalTail.startOffset, to, damage, remedy: "restored from the journal" });
  }

  private *finish(): Generator<void> {
    const { log, options } = this;
    const end = this.nextOffset;
    const syncedEnd =
      options.isMetadata && !options.syncFailed ? (options.knownEnd?.offset ?? 0) : options.recoveryPoint;
    if (options.mustRewrite && end > syncedEnd) yield* rewriteFrom(log, syncedEnd);
    this.setAsideUnreplayed();
    log.offsets.onLoaded(end, this.plan.isClean ? end : Math.min(options.recoveryPoint, end));
    if (end < this.plan.durableEnd && log.logStartOffset < this.plan.durableEnd && this.damage === null) {
      this.recordDamage(end);
      this.damage = {
        offset: end,
        reason: "missing bytes",
        expectedEnd: this.plan.durableEnd,
        detail: `the log ends at ${end}, but was durable up to ${this.plan.durableEnd}`,
      };
      this.context.ports.logger.error(
        "A log lost records that were durable; this replica cannot lead until it has caught up again.",
        {
          topic: log.topic,
          partition: log.partition,
          offset: end,
          durableEnd: this.plan.durableEnd,
        },
      );
    }
    if (this.plan.damagedFrom >= 0 && this.damage === null) removeDamageFile(log);
    if (options.inventoryLoss !== undefined) yield* addUnlistedGaps(log);
    const holeDamage = requireReplayAfterHoles(log, this.plan.replayFrom, this.plan.durableEnd);
    this.damage ??= holeDamage;
    if (this.damage !== null) this.context.repairStats.logsDamaged++;
    else this.reportReplay();
    const clean = this.plan.isClean;
    const { truncatedBytes, truncatedFrom, journalBytes, needsSync, lastFlaw: flaw } = this;
    log.onLoaded({ clean, flaw, truncatedBytes, truncatedFrom, journalBytes, needsSync }, this.damage);
    log.writer.announcer.onLoaded(Math.min(this.plan.announcedFrom, end));
    if (end === 0) log.segments.mayBeForeign = false;
    log.epochs.truncateFromEnd(end);
    log.activeSegment.forgetLandmarkFrom(end);
    // The index may be from before the log lost its end.
    if (this.damage !== null) log.activeSegment.transactionIndex.truncateTo(end);
    if (log.producers.endOffset > end) rebuildProducers(log);
    log.producers.endOffset = end;
    log.snapshots.removeStrays(log.segments.baseOffsets());
    if (log.localLogStartOffset > end) log.truncateFullyAndStartAt(log.logStartOffset, "damaged");
    log.epochs.truncateFromStart(log.logStartOffset);
    log.offsets.setHighWatermark(log.localLogStartOffset);
    // The next inventory describes the files, so they must have the entries that were rebuilt.
    if (end > log.activeSegment.baseOffset) log.activeSegment.saveIndexes();
    for (const segment of log.segments.all) segment.closeFile();
    const { recoveryPoint, writtenPoint, listed } = options;
    log.checkpoint.onLoaded(recoveryPoint, writtenPoint, listed?.durablePoint ?? 0, end, clean && log.damage === null);
  }
}

/**
 * Loads a log synchronously. Used for the metadata log, which the node needs before it can
 * continue. Throws DiskError.
 */
export function loadLogNow(context: LogContext, identity: LogIdentity, config: LogConfig, options: LoadOptions): Log {
  const loader = new LogLoader(context, identity, config, options);
  while (!loader.step()) {}
  return loader.log;
}
