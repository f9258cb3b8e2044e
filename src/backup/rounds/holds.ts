import type { Cut } from "../../admin/backup/cut.ts";
import { keyOf, type Manifest } from "../../admin/backup/manifest.ts";
import { nameOf } from "../../core/base/topic-partition.ts";
import type { MetadataImage } from "../../core/metadata/image.ts";
import { isCompacted, isPurgedRoutinely } from "../early-deletions.ts";
import { hasRunSince } from "../history.ts";
import { type Hold, MAX_TIME_MS, type RoundLog } from "./round.ts";
import type { RoundReading } from "./round-reader.ts";

interface Before {
  readonly base: Manifest;
  readonly image: MetadataImage;
  readonly logs: readonly RoundLog[];
}

/** A log as the previous round saw it, and as the cluster has it now. */
interface LogFacts {
  readonly before: Before;
  readonly entry: RoundLog;
  /** The offset from which only the rounds have the log's records. */
  readonly from: number;
  readonly cut: Cut;
  /** Undefined if the log no longer exists. */
  readonly tail: RoundReading["tails"][number] | undefined;
  /** Undefined if the log no longer exists, or is offline. */
  readonly log: Cut["logs"][number] | undefined;
}

/** The ways to lose records. A chain is kept for ever after a failure, and otherwise for the topic's retention. */
const LOSSES = {
  diverged: { isFailure: true, what: ({ entry }) => `the last records of ${nameOf(entry)}` },
  forgotten: { isFailure: true, what: ({ entry }) => `the topic ${entry.topic}` },
  deleted: { isFailure: false, what: ({ entry }) => `the topic ${entry.topic}` },
  compacted: { isFailure: false, what: ({ entry }) => `${nameOf(entry)} before its compaction` },
  trimmed: { isFailure: false, what: ({ entry, log }) => `${nameOf(entry)} below offset ${log?.logStartOffset}` },
} satisfies Record<string, { isFailure: boolean; what(facts: LogFacts): string }>;

/** Decides how the cluster has lost records that only the rounds have, if at all. The first rule that applies counts. */
function lossOf({ before, entry, from, cut, tail, log }: LogFacts): keyof typeof LOSSES | null {
  const { topic, retentionMs } = entry;
  if (tail?.hasDiverged) return "diverged";
  if (from >= entry.end) return null;
  // Only a broker that has kept running proves that the metadata was not rolled back.
  if (tail === undefined) return hasRunSince(before.image, cut.image) ? "deleted" : "forgotten";
  if (isCompacted(cut.image, topic) && !isCompacted(before.image, topic)) return "compacted";
  if (log === undefined || log.logStartOffset <= from || isPurgedRoutinely(topic)) return null;
  // Retention may explain the new start. The records were written after the base, so they are no older than it.
  const mayBeOld = retentionMs >= 0 && before.base.takenAt + retentionMs <= cut.earliestMs;
  const isFull = log.retentionBytes >= 0 && (log.isTiered || log.sizeBytes >= log.retentionBytes);
  return mayBeOld || isFull ? null : "trimmed";
}

/**
 * Returns the longest reason to keep a chain: `known`, or records that its rounds have and the cluster has just lost or
 * deleted early. `History` cannot see these records, because no base has them.
 */
export function holdAfter(known: Hold | null, before: Before, { cut, tails }: RoundReading): Hold | null {
  const baseEnds = new Map(before.base.logs.map((log) => [keyOf(log), log.end]));
  const current = new Map(tails.map((tail, at) => [keyOf(tail.entry), { tail, log: cut.logs.at(at) }]));
  let longest = known;
  for (const entry of before.logs) {
    const { tail, log } = current.get(keyOf(entry)) ?? {};
    const facts = { before, entry, from: Math.max(entry.start, baseEnds.get(keyOf(entry)) ?? 0), cut, tail, log };
    const loss = lossOf(facts);
    if (loss === null) continue;
    const { isFailure, what } = LOSSES[loss];
    const endMs = cut.takenAt + entry.retentionMs;
    const until = isFailure || entry.retentionMs < 0 || endMs > MAX_TIME_MS ? null : endMs;
    if (longest === null || (until ?? Infinity) > (longest.until ?? Infinity)) longest = { what: what(facts), until };
  }
  return longest;
}
