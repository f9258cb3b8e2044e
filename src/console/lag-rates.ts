// Measures how fast records arrive in a partition and how fast a group reads them.

import type { Rates } from "./shapes.ts";

/** A group's offsets in one partition at time `at`, in ms. */
export interface Sample {
  readonly at: number;
  readonly committed: number;
  readonly end: number;
  readonly unread: number;
}

/** Period over which rates are measured, in ms. */
export const RATE_WINDOW_MS = 60_000;
/**
 * Minimum period over which a rate is measured, in ms. Consumers commit every 5 s by default, so
 * they would appear stuck over a shorter period.
 */
const MIN_MEASURING_MS = 8_000;
/** Maximum relative difference between two rates that count as equal. */
const RATE_TOLERANCE = 0.1;

/** Measures the rates of a partition. Returns null if there is not enough data yet. */
export function measureRates(history: readonly Sample[]): Rates | null {
  const last = history.at(-1);
  const earlier = history.findLast(({ at }) => (last?.at ?? 0) - at >= MIN_MEASURING_MS);
  if (last === undefined || earlier === undefined) return null;
  const samples = history.filter(({ at }) => at >= Math.min(earlier.at, last.at - RATE_WINDOW_MS));
  const [first] = samples;
  const arrivalRate = perSecond(first.end, last.end, last.at - first.at);
  const consumptionRate = readRate(first, last, samples.filter(isCommit));
  const isKeepingUp = last.committed >= earlier.end;
  const difference = arrivalRate - consumptionRate;
  const isEqual = Math.abs(difference) <= RATE_TOLERANCE * Math.max(arrivalRate, consumptionRate);
  // The two rates cover different periods, so they may differ although no lag has built up.
  const hasGrown = !isKeepingUp && last.unread > first.unread;
  const hasShrunk = last.unread < first.unread;
  const trend = isEqual
    ? "steady"
    : difference > 0 && hasGrown
      ? "grows"
      : difference < 0 && hasShrunk
        ? "shrinks"
        : "steady";
  const moved = lastMove(history) ?? last;
  return { arrivalRate, consumptionRate, trend, stuckMs: last.at - moved.at, isKeepingUp };
}

/** Returns the last sample with a new commit or nothing to read, or else the first sample. */
export function lastMove(history: readonly Sample[]): Sample | undefined {
  return history.findLast((each, index) => each.unread === 0 || isCommit(each, index, history)) ?? history[0];
}

function isCommit({ committed }: Sample, index: number, samples: readonly Sample[]): boolean {
  return index > 0 && committed !== samples[index - 1].committed;
}

/**
 * Returns the rate at which records are read. Consumers commit only from time to time, so the rate
 * is measured between two commits if possible.
 */
function readRate(first: Sample, last: Sample, steps: readonly Sample[]): number {
  const from = steps[0];
  const to = steps.at(-1);
  if (from !== undefined && to !== undefined && to !== from) {
    const intervalMs = (to.at - from.at) / (steps.length - 1);
    if (last.at - to.at <= 2 * intervalMs) return perSecond(from.committed, to.committed, to.at - from.at);
  }
  return perSecond(first.committed, last.committed, last.at - first.at);
}

function perSecond(from: number, to: number, ms: number): number {
  return ((to - from) * 1000) / ms;
}
