import { randomBytes } from "node:crypto";
import { compareLastBatch, hasDeleteHorizon } from "../../admin/backup/batches.ts";
import { type CutLog, isSameLeader, leadershipOf } from "../../admin/backup/cut.ts";
import { type Instant, isRereading, mayLackTombstones, type Origin } from "../../admin/backup/log-copy.ts";
import { type Chunk, type LogName, type SavedLog, sha256Of } from "../../admin/backup/manifest.ts";
import { baseOffset, crc, lastOffset, partitionLeaderEpoch, recordCount } from "../../core/protocol/records/batch.ts";
import type { Parts, Placement } from "./parts.ts";
import type { RoundLog } from "./round.ts";

export function newCopyId(): string {
  return randomBytes(8).toString("base64url");
}

/** Returns a new copy of a log, which has only `chunks` of its base before the round `since`. */
export function newEntry(
  { topic, topicId, partition }: LogName,
  start: number,
  chunks: readonly Chunk[],
  since: number,
): RoundLog {
  const { end = start, lastEpoch = -1, lastCrc = 0 } = chunks.at(-1) ?? {};
  const unread = { copy: newCopyId(), leaderEpoch: -1, cleanedIn: 0, retentionMs: -1 };
  return { topic, topicId, partition, start, end, chunks: chunks.length, since, lastEpoch, lastCrc, ...unread };
}

/** What one round adds to a log. It may take several cuts. */
export class LogTail {
  entry: { -readonly [Field in keyof RoundLog]: RoundLog[Field] };
  pieces: Placement[] = [];
  /** Whether the cluster has lost or replaced records that earlier rounds have. */
  hasDiverged = false;
  /** Why the log could not be read up to the current cut; null if it could. */
  problem: string | null = null;
  private readonly before: RoundLog;
  private readonly base: SavedLog | undefined;
  private readonly round: number;
  /** The first gap since the current cut. Only the next cut shows whether it is harmless. */
  private gap: { readonly offset: number; readonly log: CutLog } | null = null;
  /** Null unless this round has read the whole log. */
  private origin: Origin | null = null;
  /** Number of offsets without a record since `origin`, and the same for the read before; null if that does not count. */
  private gaps = 0;
  private earlierGaps: number | null = null;
  private mustCompare = false;
  private isAtCut = false;

  constructor(before: RoundLog, base: SavedLog | undefined, round: number) {
    this.entry = { ...before };
    this.before = before;
    this.base = base;
    this.round = round;
  }

  get needsAnotherCut(): boolean {
    return this.gap !== null || this.problem !== null;
  }

  /** The offset to fetch next; null if there is nothing more to read for this cut. */
  get fetchOffset(): number | null {
    if (this.problem !== null) return null;
    return this.mustCompare ? this.entry.end - 1 : this.isAtCut ? null : this.entry.end;
  }

  /** Prepares to read up to a cut. `isDoubted` compares the log with the copy even if it seems unchanged. */
  aim(log: CutLog, now: Instant, isDoubted: boolean): void {
    this.earlierGaps = isRereading(this.origin, log) ? this.gaps : null;
    if (this.mayLackTombstones(log, now)) this.restart(log, []);
    [this.gap, this.problem] = [null, null];
    if (log.highWatermark < this.entry.end) this.fallBack(log);
    if (log.logStartOffset > this.entry.end) this.restart(log, []);
    // A copy with records is compared first, because the cluster may have lost its last ones too.
    if (this.hasRegained(log) && this.entry.end === this.entry.start) this.restart(log, this.baseChunks(log));
    const { entry } = this;
    entry.start = Math.max(entry.start, log.logStartOffset);
    this.isAtCut = entry.end >= log.highWatermark;
    // Comparing before each read also notices a cluster that has gone back in time within a leader epoch.
    const mayDiffer = isDoubted || this.hasNewLeader(log) || this.hasRegained(log);
    this.mustCompare = entry.end > entry.start && (!this.isAtCut || mayDiffer);
    if (entry.end > entry.start) return;
    [this.origin, this.gaps] = [{ log, at: now }, 0];
    Object.assign(entry, leadershipOf(log));
  }

  /** Takes the whole of a generated log, unless it is unchanged. */
  replace(log: CutLog, batches: Uint8Array, parts: Parts): void {
    const copy = sha256Of(batches).slice(0, 32);
    this.isAtCut = true;
    if (copy === this.entry.copy) return;
    this.entry = { ...newEntry(log, 0, [], this.round), end: log.highWatermark, copy };
    this.pieces = batches.length === 0 ? [] : [parts.add(batches)];
  }

  /** Takes the batches that were fetched from `fetchOffset`. Returns false if they brought no progress. */
  take(log: CutLog, batches: Iterable<Uint8Array>, parts: Parts, now: Instant): boolean {
    const { entry, fetchOffset } = this;
    for (const batch of batches) {
      if (this.mustCompare && !this.compare(log, batch)) {
        this.aim(log, now, true);
        return true;
      }
      if (this.isAtCut) break;
      const [first, next] = [baseOffset(batch, 0), lastOffset(batch, 0) + 1];
      if (next <= entry.end) continue;
      const isBeyond = next > log.highWatermark;
      if (isBeyond || first > entry.end || recordCount(batch, 0) < next - first)
        this.gap ??= { offset: entry.end, log };
      if (this.gap !== null || hasDeleteHorizon(batch)) entry.cleanedIn = this.round;
      this.isAtCut = next >= log.highWatermark;
      if (isBeyond) break;
      this.gaps += next - Math.min(first, entry.end) - recordCount(batch, 0);
      if (this.isAtCut && this.origin?.log === log && this.gaps === this.earlierGaps) this.gap = null;
      this.addPiece(parts.add(batch));
      [entry.end, entry.lastEpoch, entry.lastCrc] = [next, partitionLeaderEpoch(batch, 0), crc(batch, 0)];
    }
    return this.fetchOffset !== fetchOffset;
  }

  /** Gives up what this round has read if it has a gap that no later cut has cleared. */
  settle(): void {
    if (this.gap !== null) [this.entry, this.pieces] = [{ ...this.before }, []];
  }

  private addPiece([part, position, bytes]: Placement): void {
    const { pieces } = this;
    const last = pieces.at(-1);
    if (last?.[0] === part && last[1] + last[2] === position)
      pieces[pieces.length - 1] = [part, last[1], last[2] + bytes];
    else pieces.push([part, position, bytes]);
  }

  /** Returns whether the log continues the copy. If not, shortens the copy. */
  private compare(log: CutLog, batch: Uint8Array): boolean {
    const { entry } = this;
    const verdict = compareLastBatch(entry, batch);
    if (verdict === "replaced") this.fallBack(log);
    else if (verdict === "compacted" && this.hasNewLeader(log)) this.restart(log, []);
    else if (this.hasRegained(log)) this.restart(log, this.baseChunks(log));
    else {
      this.mustCompare = false;
      Object.assign(entry, leadershipOf(log));
    }
    return !this.mustCompare;
  }

  private mayLackTombstones(log: CutLog, now: Instant): boolean {
    const { gap, origin } = this;
    if (gap === null) return false;
    if (origin !== null) return mayLackTombstones(origin, log, now);
    const isSameLog = isSameLeader(gap.log, log) && gap.log.refills === log.refills;
    // A broker that has a gap but no clean offset does not report what it has forgotten.
    return !isSameLog || log.cleanBelow === 0 || log.forgottenBelow > gap.offset;
  }

  private hasNewLeader(log: CutLog): boolean {
    return !isSameLeader(this.entry, log);
  }

  /** Returns whether the cluster has records before the copy's start again, as after a rollback. */
  private hasRegained(log: CutLog): boolean {
    return log.logStartOffset < this.entry.start;
  }

  /** Goes back to the last chunk of the base that may still match. */
  private fallBack(log: CutLog): void {
    const { entry } = this;
    this.hasDiverged = true;
    this.restart(
      log,
      this.baseChunks(log).filter(({ end }) => end < entry.end),
    );
  }

  /** Returns the chunks of the base with which a new copy of the log can begin. */
  private baseChunks({ logStartOffset, highWatermark }: CutLog): Chunk[] {
    const { base, entry } = this;
    const chunks = base?.chunks.slice(0, entry.chunks).filter(({ end }) => end <= highWatermark) ?? [];
    return (base?.start ?? 0) <= logStartOffset && (chunks.at(-1)?.end ?? 0) > logStartOffset ? chunks : [];
  }

  private restart(log: CutLog, chunks: readonly Chunk[]): void {
    this.entry = { ...newEntry(log, log.logStartOffset, chunks, this.round), cleanedIn: this.round };
    [this.pieces, this.origin] = [[], null];
  }
}
