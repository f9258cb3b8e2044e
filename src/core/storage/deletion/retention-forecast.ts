import type { Log } from "../log.ts";
import { exceedsRetention, type SizeAndAge, sizeAndAgeOf } from "./retention-limits.ts";

export const UNKNOWN = -1;

/**
 * Returns the log start offset after retention with these limits, or `UNKNOWN`. Local segments of a
 * tiered log count as if they were uploaded. Throws DiskError.
 */
export function firstRetainedOffset(log: Log, limits: SizeAndAge = sizeAndAgeOf(log.config)): number {
  const { clock } = log.context.ports;
  const remote = log.remote?.extents() ?? [];
  const remoteEnd = remote.at(-1)?.end ?? log.logStartOffset;
  const mayExpire = Math.min(limits.retentionMs, limits.retentionBytes) < Number.POSITIVE_INFINITY;
  if (mayExpire && log.remote !== null && remoteEnd < log.localLogStartOffset) return UNKNOWN;
  const { all } = log.segments;
  const local = all.map((segment, at) => ({
    end: all[at + 1]?.baseOffset ?? log.appendEndOffset,
    bytes: segment.size,
    timestamp: () => segment.retentionTimestamp(),
  }));
  const segments = [
    ...remote.map(({ end, bytes, maxTimestamp }) => ({ end, bytes, timestamp: () => maxTimestamp })),
    ...local.filter(({ end }) => end > remoteEnd),
  ];
  let laterBytes = segments.reduce((sum, { bytes }) => sum + bytes, 0);
  let retained = log.logStartOffset;
  for (const { end, bytes, timestamp } of segments) {
    laterBytes -= bytes;
    const ageMs = (): number => clock.wallMs() - clock.clusterTimeOf(timestamp());
    if (end > log.highWatermark || !exceedsRetention(limits, ageMs, laterBytes)) break;
    retained = end;
  }
  return retained;
}
