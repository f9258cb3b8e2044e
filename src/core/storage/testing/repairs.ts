import { type Filling, SegmentRepair } from "../damage/segment-repair.ts";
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
