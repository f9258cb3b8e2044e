import type { Holes, LogHole, SegmentState } from "../holes.ts";
import type { LocalLog } from "../local-log.ts";
import type { LogListener } from "../log-listener.ts";
import type { Segment } from "../segment.ts";

/** The part of `Log` that `LogHoles` uses. */
export interface HolesOwner extends LocalLog {
  readonly listener: LogListener | null;
}

/** The damage of one segment. */
export interface SegmentFlaw {
  /**
   * The holes. Until the segment is surveyed, there is one, which extends to the segment's end. If
   * only an index is damaged, there is none.
   */
  holes: readonly LogHole[];
  isSurveyed: boolean;
  /** Whether the file is missing or has the wrong size, so that its end cannot be trusted. This survives a restart. */
  isCut: boolean;
  /** Whether the only sign of damage is a gap after the segment, in a log that had no inventory. */
  readonly isUnlistedGap: boolean;
  /** Whether every other replica has reported that it cannot fill a hole. */
  isIrreparable: boolean;
  /** Whether the only reason for the repair is that a start has indexed gaps again, which needs no fault. */
  readonly isReindexed?: boolean;
}

export const NO_DAMAGE: SegmentFlaw = {
  holes: [],
  isSurveyed: false,
  isCut: false,
  isUnlistedGap: false,
  isIrreparable: false,
};

/**
 * The segments of a log that must be repaired. The rest of the log stays readable, and the log
 * still knows its end, so the replica can stay in service.
 */
export class LogHoles implements Holes {
  private readonly log: HolesOwner;
  private flaws: Map<Segment, SegmentFlaw> | null = null;

  constructor(log: HolesOwner) {
    this.log = log;
  }

  get all(): readonly LogHole[] {
    const { localLogStartOffset: start, appendEndOffset } = this.log.offsets;
    return this.segments
      .flatMap((segment) => this.of(segment)?.holes ?? [])
      .map((hole) => ({ ...hole, from: Math.max(hole.from, start), to: Math.min(hole.to, appendEndOffset) }))
      .filter(({ from, to }) => from < to);
  }

  /** The segments that must be repaired, in order. */
  get segments(): readonly Segment[] {
    if (this.flaws === null) return NO_SEGMENTS;
    for (const segment of this.flaws.keys()) if (segment.isRemoved) this.flaws.delete(segment);
    return [...this.flaws.keys()].sort((a, b) => a.baseOffset - b.baseOffset);
  }

  get needsReplay(): boolean {
    return this.log.segments.all.some(({ needsReplay }) => needsReplay);
  }

  get needsRepair(): boolean {
    return this.segments.length > 0 || this.needsReplay;
  }

  stateOf(segment: Segment): SegmentState {
    const flaw = this.of(segment);
    if (flaw === undefined) return "intact";
    return flaw.isCut ? "cut" : flaw.holes.length > 0 ? "holed" : "bad-index";
  }

  of(segment: Segment): SegmentFlaw | undefined {
    return this.flaws?.get(segment);
  }

  isUnconfirmed(segment: Segment): boolean {
    const { offsets, segments } = this.log;
    if (!segment.offsetIndex.isDamaged || !offsets.gaps.isCompactedAt(segment.baseOffset)) return false;
    return !offsets.gaps.isInheritedAt(segments.endOffsetOf(segment) - 1);
  }

  isIrreparableAt(offset: number): boolean {
    const { log } = this;
    return this.of(log.segments.segmentFor(offset))?.isIrreparable === true;
  }

  add(segment: Segment, hole: LogHole, isCut: boolean, isUnlistedGap = false): void {
    this.log.context.ports.observer?.onHole?.(this.log, hole.detail);
    const known = this.of(segment);
    if (known !== undefined && known.holes.length > 0) {
      known.isCut ||= isCut;
      return;
    }
    const { context, topic, partition } = this.log;
    context.repairStats.holesFound++;
    const { from: offset, detail } = hole;
    context.ports.logger.error("Records of a log are damaged or missing; they must be fetched from another replica.", {
      topic,
      partition,
      offset,
      detail,
    });
    if (context.events?.active) context.events.emit({ kind: "damaged", topic, partition, offset, cause: detail });
    this.flag(segment, { holes: [hole], isSurveyed: false, isCut, isUnlistedGap, isIrreparable: false });
  }

  /** Records that the files of `segment` must be written again, although its records are intact. */
  addRebuild(segment: Segment, path: string): void {
    if (segment.isRemoved || this.of(segment) !== undefined) return;
    this.log.context.ports.logger.warn("A file of a segment is damaged or missing, and will be rebuilt.", { path });
    this.flag(segment, { ...NO_DAMAGE });
  }

  /** Records that the index of a segment with gaps was built from its batches, and so cannot confirm their offsets. */
  addReindexed(segment: Segment): void {
    segment.offsetIndex.isDamaged = true;
    if (this.of(segment) === undefined) this.flag(segment, { ...NO_DAMAGE, isReindexed: true });
  }

  onTruncated(segment: Segment, endOffset: number): void {
    const flaw = this.of(segment);
    if (flaw === undefined || flaw.holes.every(({ to }) => to <= endOffset)) return;
    const [first] = flaw.holes;
    if (first.from >= endOffset && !flaw.isCut) this.remove(segment);
    else this.flaws?.set(segment, { ...flaw, isSurveyed: false });
  }

  remove(segment: Segment): void {
    this.flaws?.delete(segment);
  }

  private flag(segment: Segment, flaw: SegmentFlaw): void {
    this.flaws ??= new Map();
    this.flaws.set(segment, flaw);
    this.log.listener?.onLogHole?.();
  }
}

const NO_SEGMENTS: readonly Segment[] = [];
