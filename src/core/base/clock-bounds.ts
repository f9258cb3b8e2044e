/**
 * One reading of a remote clock. The observer sends a request at `fromNs` and receives the response
 * `tNs` at `toNs`, both by its own clock. The remote clock therefore showed `tNs` at some moment in
 * between, however slow the network was.
 */
export interface ClockSample {
  /** Time on the remote clock, in ns. */
  readonly tNs: number;
  readonly fromNs: number;
  readonly toNs: number;
}

/** An interval on the observer's clock, in ns. Either end may be infinite. */
export interface Bounds {
  readonly low: number;
  readonly high: number;
}

export const UNBOUNDED: Bounds = { low: Number.NEGATIVE_INFINITY, high: Number.POSITIVE_INFINITY };

/**
 * Maximum drift between two monotonic clocks. Each clock may be slewed by up to 500 ppm, the
 * kernel's limit when it follows NTP.
 */
const MAX_DRIFT = 1e-3;

/**
 * Returns the interval on the observer's clock during which the remote clock showed `tNs`.
 * `samples` is ordered oldest first. Every sample narrows the interval, but older samples narrow it
 * less because clocks drift. A sample that contradicts newer ones is ignored, because the machine
 * must have been suspended in between.
 */
export function observedAt(samples: readonly ClockSample[], tNs: number): Bounds {
  let { low, high } = UNBOUNDED;
  for (let index = samples.length - 1; index >= 0; index--) {
    const sample = samples[index];
    const elapsed = tNs - sample.tNs;
    const slack = Math.abs(elapsed) * MAX_DRIFT;
    const nextLow = Math.max(low, sample.fromNs + elapsed - slack);
    const nextHigh = Math.min(high, sample.toNs + elapsed + slack);
    if (nextLow > nextHigh) break;
    low = nextLow;
    high = nextHigh;
  }
  return { low, high };
}

/**
 * Combines several samples into one, which has the remote time of the sample with the shortest
 * round trip. `samples` must not be empty.
 */
export function combineSamples(samples: readonly ClockSample[]): ClockSample {
  const narrowest = samples.reduce((a, b) => (b.toNs - b.fromNs < a.toNs - a.fromNs ? b : a));
  const { low, high } = observedAt([...samples.filter((each) => each !== narrowest), narrowest], narrowest.tNs);
  return { tNs: narrowest.tNs, fromNs: low, toNs: high };
}

export function intersection(a: Bounds, b: Bounds): Bounds | null {
  const low = Math.max(a.low, b.low);
  const high = Math.min(a.high, b.high);
  return low > high ? null : { low, high };
}
