import { type Filling, SegmentRepair } from "../damage/segment-repair.ts";
import type { Log } from "../log.ts";
import type { OpenedLog } from "./opened.ts";

/** The answer when no other replica has the offsets. */
export function missingUpTo(nextOffset: number): Filling {
  return { batches: new Uint8Array(0), nextOffset, isMissing: true };
}

/** Repairs all segments that need it, with the batches that `supply` returns. Throws if a repair fails. */
export function repairWith({ ports, log }: OpenedLog, supply: (from: number, to: number) => Filling): void {
  for (const segment of log.holes.segments) {
    const results: boolean[] = [];
    new SegmentRepair(log, segment, (from, to, done) => {
      ports.timers.schedule(0, { onTimer: () => done(supply(from, to)) });
    }).start((isRepaired) => results.push(isRepaired));
    while (results.length === 0) ports.advance(1);
    if (!results[0]) throw new Error(`the repair of ${segment.path} failed`);
  }
}

/**
 * Starts to repair the segments whose gaps a start has indexed again, as a broker without other replicas would. Throws
 * if the log has holes.
 */
export function confirmAlone(log: Log): void {
  const { holes, context } = log;
  if (holes.all.length > 0) throw new Error(`the log has a hole: ${holes.all[0].detail}`);
  if (holes.segments.length === 0) return;
  const later = (onTimer: () => void): unknown => context.ports.timers.schedule(1, { onTimer });
  new SegmentRepair(log, holes.segments[0], (_from, to, done) => later(() => done(missingUpTo(to)))).start(() =>
    later(() => confirmAlone(log)),
  );
}
