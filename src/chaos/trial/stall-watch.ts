import { clearInterval, performance, setInterval, wallMs } from "../../runtime/time/real-time.ts";

const PROBE_MS = 100;

/** Measures the stalls of this process, which holds the brokers and shares its machine with the program. */
export class StallWatch {
  private readonly probe = setInterval(() => this.read(), PROBE_MS).unref();
  private lastMonotonicMs = performance.now();
  private lastWallMs = wallMs();
  private longestMs = 0;

  /** Returns the longest stall since the last call, in ms. */
  takeLongestMs(): number {
    this.read();
    const { longestMs } = this;
    this.longestMs = 0;
    return longestMs;
  }

  close(): void {
    clearInterval(this.probe);
  }

  private read(): void {
    const [monotonicMs, nowMs] = [performance.now(), wallMs()];
    // The monotonic clock may stop while the machine sleeps.
    this.longestMs = Math.max(this.longestMs, monotonicMs - this.lastMonotonicMs, nowMs - this.lastWallMs);
    [this.lastMonotonicMs, this.lastWallMs] = [monotonicMs, nowMs];
  }
}
