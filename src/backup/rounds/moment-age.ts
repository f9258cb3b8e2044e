import type { Time } from "../service.ts";

/** The age of the last moment that a reader has seen. It grows from then on, whichever clock is wrong. */
export class MomentAge {
  private readonly time: Time;
  private takenAt = 0;
  private seenNs: number;

  constructor(time: Time) {
    this.time = time;
    this.seenNs = time.monotonicNs();
  }

  onSeen(takenAt: number): void {
    [this.takenAt, this.seenNs] = [takenAt, this.time.monotonicNs()];
  }

  /** Before the first moment, the age counts from 1970. */
  ms(): number {
    return Math.max(this.time.wallMs() - this.takenAt, (this.time.monotonicNs() - this.seenNs) / 1e6);
  }
}
