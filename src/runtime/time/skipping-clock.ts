import { SkippedTime, type TimeSkip } from "../../core/base/skipped-time.ts";
import { NodeClock } from "./clock.ts";

export type { TimeSkip };

/** A clock that lets tests shift its wall-clock time. */
export class SkippingClock extends NodeClock {
  private readonly skipped: SkippedTime;

  constructor(skips: readonly TimeSkip[] = []) {
    super();
    this.skipped = new SkippedTime(skips);
  }

  /** All skips, oldest first. Setting them moves the wall clock, possibly backwards. */
  get skips(): readonly TimeSkip[] {
    return this.skipped.skips;
  }

  set skips(skips: readonly TimeSkip[]) {
    this.skipped.skips = skips;
  }

  skip(ms: number): void {
    this.skips = [...this.skips, { atMs: super.wallMs(), ms }];
  }

  override wallMs(): number {
    return super.wallMs() + this.skipped.totalMs;
  }

  override skippedMs(): number {
    return this.skipped.totalMs;
  }

  override clusterTimeOf(timestamp: number): number {
    return this.skipped.clusterTimeOf(timestamp, super.wallMs());
  }
}
