import { keyOf, type Manifest } from "../../admin/backup/manifest.js";
import { nameOf } from "../../core/base/topic-partition.js";
import type { MetadataImage } from "../../core/metadata/image.js";
import { isCompacted, isPurgedRoutinely } from "../early-deletions.js";
import { hasRunSince, MAX_TIME_MS } from "../history.js";
import type { Hold, RoundLog } from "./round.js";
import type { RoundReading } from "./round-reader.js";

interface Before {
  readonly base: Manifest;
  readonly image: MetadataImage;
  readonly logs: readonly RoundLog[];
}

/**
 * Returns the longest reason to keep a chain: `known`, or records that its rounds have and the cluster has just lost or
 * deleted early. `History` cannot see these records, because no base has them.
 */
export function holdAfter(known: Hold | null, before: Before, { cut, tails }: RoundReading): Hold | null {
  let longest = known;
  const hold = (what: string, forMs: number): void => {
    const until = forMs < 0 || cut.takenAt + forMs > MAX_TIME_MS ? null : cut.takenAt + forMs;
    if (longest === null || (longest.until !== null && (until === null || until > longest.until)))
      longest = { what, until };
  };
  const baseEnds = new Map(before.base.logs.map((log) => [keyOf(log), log.end]));
  const current = new Map(tails.map((tail, at) => [keyOf(tail.entry), { tail, log: cut.logs.at(at) }]));
  for (const entry of before.logs) {
    const { topic, retentionMs } = entry;
    const { tail, log } = current.get(keyOf(entry)) ?? {};
    if (tail?.hasDiverged) hold(`the last records of ${nameOf(entry)}`, -1);
    const from = Math.max(entry.start, baseEnds.get(keyOf(entry)) ?? 0);
    if (from >= entry.end) continue;
    if (tail === undefined) hold(`the topic ${topic}`, hasRunSince(before.image, cut.image) ? retentionMs : -1);
    else if (isCompacted(cut.image, topic) && !isCompacted(before.image, topic))
      hold(`${nameOf(entry)} before its compaction`, retentionMs);
    else if (log !== undefined && log.logStartOffset > from && !isPurgedRoutinely(topic)) {
      // These records were written after the base.
      const mayBeOld = retentionMs >= 0 && before.base.takenAt + retentionMs <= cut.earliestMs;
      const isFull = log.retentionBytes >= 0 && (log.isTiered || log.sizeBytes >= log.retentionBytes);
      if (!mayBeOld && !isFull) hold(`${nameOf(entry)} below offset ${log.logStartOffset}`, retentionMs);
    }
  }
  return longest;
}
