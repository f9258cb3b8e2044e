import { compareLastBatch } from "../../admin/backup/batches.ts";
import { type Cut, type CutLog, isSameLeader, leadershipOf } from "../../admin/backup/cut.ts";
import { type LogReader, OutdatedCut } from "../../admin/backup/log-reader.ts";
import { type Chunk, keyOf, type Manifest } from "../../admin/backup/manifest.ts";
import { Failure } from "../../runtime/failure.ts";
import { newCopyId, newEntry } from "./log-tail.ts";
import type { RoundLog } from "./round.ts";

/** A backup that was made while the rounds continued. */
export interface NewBase {
  readonly manifest: Manifest;
  readonly cut: Cut;
  /** The first round that may have batches beyond the backup. */
  readonly fromRound: number;
}

/** The logs of the rounds, at a cut that is newer than the new base. */
export interface Current {
  readonly base: Manifest;
  readonly logs: readonly RoundLog[];
  readonly cut: Cut;
  /** The highest round that is known to lack an object; 0 if there is none. */
  readonly lostRound: number;
}

/**
 * Returns the logs as they build on a new base, before the round `next`. A log keeps the pieces of the last rounds if
 * they are known to continue the base. Otherwise the next round reads them again.
 */
export async function rebase(
  fresh: NewBase,
  current: Current | null,
  next: number,
  reader: LogReader,
): Promise<RoundLog[]> {
  const byKey = <T extends Parameters<typeof keyOf>[0]>(logs: readonly T[] = []): Map<string, T> =>
    new Map(logs.map((log) => [keyOf(log), log]));
  const [entries, older] = [byKey(current?.logs), byKey(current?.base.logs)];
  const [copied, leaders] = [byKey(fresh.cut.logs), byKey(current?.cut.logs)];
  const lostRound = current?.lostRound ?? 0;
  const result = byKey(current?.logs.filter(({ chunks, since }) => chunks === 0 && since > lostRound));
  for (const saved of fresh.manifest.logs) {
    const key = keyOf(saved);
    const { start, end, chunks } = saved;
    const entry = entries.get(key);
    const leader = leadershipOf(copied.get(key) ?? { leaderEpoch: -1 });
    result.set(key, { ...newEntry(saved, start, chunks, next), ...leader, retentionMs: saved.retention?.ms ?? -1 });
    if (entry === undefined || saved.isGenerated) continue;
    const used = older.get(key)?.chunks.slice(0, entry.chunks) ?? [];
    if (!copied.has(key)) {
      // The partition was offline, so the rounds have more of it than the base.
      if (entry.since > lostRound && used.every(({ sha256 }, at) => sha256 === chunks.at(at)?.sha256))
        result.set(key, entry);
      continue;
    }
    const since = entry.end === end ? next : Math.max(entry.since, fresh.fromRound);
    if (entry.end < end || entry.cleanedIn >= fresh.fromRound || since <= lostRound) continue;
    if (!isSameLeader(entry, leader) && !(await hasChunk(reader, leaders.get(key), entry, chunks.at(-1)))) continue;
    const cleanedAmong = (all: readonly Chunk[]): string =>
      all.flatMap((each) => ((each.gaps || each.hasHorizon) && each.end > entry.start ? each.sha256 : [])).join();
    const hasSameBytes = entry.cleanedIn === 0 && cleanedAmong(used) === cleanedAmong(chunks);
    result.set(key, {
      ...entry,
      ...(entry.end === end && chunks.length > 0 && { lastCrc: chunks[chunks.length - 1].lastCrc }),
      start: Math.max(entry.start, start),
      chunks: chunks.length,
      since,
      copy: hasSameBytes ? entry.copy : newCopyId(),
      cleanedIn: 0,
    });
  }
  return [...result.values()];
}

/** Returns whether the leader that has confirmed `entry` has the last batch of a chunk too. */
async function hasChunk(
  reader: LogReader,
  log: CutLog | undefined,
  entry: RoundLog,
  chunk: Chunk | undefined,
): Promise<boolean> {
  if (chunk === undefined || chunk.end <= entry.start) return true;
  if (log === undefined || !isSameLeader(log, entry)) return false;
  try {
    return compareLastBatch(chunk, await reader.fetchBatch(log, chunk.end - 1, false)) === "same";
  } catch (error) {
    if (error instanceof Failure || error instanceof OutdatedCut) return false;
    throw error;
  }
}
