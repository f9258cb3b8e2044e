import type { Uuid } from "../../base/uuid.ts";
import type { Disk, Ports } from "../../ports/index.ts";
import { baseOffset, lastOffset, partitionLeaderEpoch } from "../../protocol/records/batch.ts";
import { readPartitionMetadata } from "../../storage/directories/meta-properties.ts";
import { METADATA_TOPIC, PARTITION_METADATA, parsePartitionDirectoryName } from "../../storage/files/file-names.ts";
import type { ListedLog } from "../../storage/inventory/inventory.ts";
import { readInventory } from "../../storage/inventory/inventory-file.ts";
import { readJournal, type TailFinder, tailFinder, withJournal } from "./journal-walk.ts";
import { type FileDamage, offsetOfFile, segmentFiles, walkLog } from "./log-walk.ts";

/** A partition's log that a log directory contains or, according to its inventory, should contain. */
export interface StoredLog {
  readonly topic: string;
  readonly partition: number;
  readonly topicId: Uuid | null;
  readonly path: string;
  readonly listed: ListedLog | null;
}

export interface CheckedLog {
  readonly start: number;
  /** End offset (exclusive) and epoch of the last intact batch; the epoch is −1 if there is none. */
  readonly end: number;
  readonly lastEpoch: number;
  /** Total size of the intact batches. */
  readonly bytes: number;
  readonly damage: readonly FileDamage[];
}

/** Lists the logs of a directory, other than the metadata log. Throws DiskError. */
export function listStoredLogs(disk: Disk, directory: string): StoredLog[] {
  const listedLogs = readInventory(disk, directory)?.logs ?? new Map<string, ListedLog>();
  const present = disk.list(directory).flatMap(({ name, isDirectory }) => (isDirectory ? [name] : []));
  return [...new Set([...present, ...listedLogs.keys()])].flatMap((name) => {
    const place = parsePartitionDirectoryName(name);
    if (place === null || place.topic === METADATA_TOPIC) return [];
    const path = `${directory}/${name}`;
    const listed = listedLogs.get(name) ?? null;
    const topicId = listed?.topicId ?? readPartitionMetadata(disk, `${path}/${PARTITION_METADATA}`);
    return [{ ...place, topicId, path, listed }];
  });
}

/** Reads every batch of a directory's logs, and compares them with the inventory. Throws DiskError. */
export function checkLogs(ports: Ports, directory: string): (StoredLog & CheckedLog)[] {
  const journal = readJournal(ports, directory);
  try {
    return listStoredLogs(ports.disk, directory).map((log) => ({
      ...log,
      ...checkLog(ports, log, tailFinder(journal, log.topicId, log.partition)),
    }));
  } finally {
    journal.close();
  }
}

function checkLog(ports: Ports, { path, listed }: StoredLog, findTail: TailFinder): CheckedLog {
  const files = ports.disk.exists(path) ? segmentFiles(ports.disk, path) : [];
  // The first listed segment of a tiered log may be above its start.
  const firstListed = listed?.segments[0]?.baseOffset ?? 0;
  const start = Math.max(listed?.logStartOffset ?? (files.length === 0 ? 0 : offsetOfFile(files[0])), firstListed);
  const damage: FileDamage[] = [];
  let end = start;
  let lastEpoch = -1;
  let bytes = 0;
  const addGap = (file: string, from: number, to: number): void => {
    // Compaction leaves gaps too, and only the inventory knows where.
    if (listed !== null && to > Math.max(start, listed.gapsEnd))
      damage.push({ file, position: -1, from: Math.max(from, start), to, detail: "records are missing" });
  };
  for (const part of withJournal(walkLog(ports, files, false), findTail)) {
    if (part.kind === "damage") damage.push(part.damage);
    else if (part.kind === "gap") addGap(part.file, part.from, part.to);
    else {
      if (bytes === 0 && damage.length === 0) addGap(files[0], start, baseOffset(part.bytes, 0));
      end = Math.max(end, lastOffset(part.bytes, 0) + 1);
      lastEpoch = partitionLeaderEpoch(part.bytes, 0);
      bytes += part.bytes.length;
    }
  }
  if (listed !== null && files.length > 0)
    end = Math.max(end, Math.min(listed.gapsEnd, offsetOfFile(files[files.length - 1])));
  const durableEnd = listed?.durablePoint ?? listed?.recoveryPoint ?? null;
  return { start, end, lastEpoch, bytes, damage: withExpectedEnd(damage, path, end, durableEnd) };
}

/**
 * Completes a log's damage with the end offset that the node recorded as durable, which is null if
 * unknown. Bad bytes beyond that offset are an unfinished write, and not damage.
 */
export function withExpectedEnd(
  damage: readonly FileDamage[],
  path: string,
  end: number,
  durableEnd: number | null,
): readonly FileDamage[] {
  if (durableEnd === null) return damage;
  const isAtEnd = ({ from, to }: FileDamage): boolean => to < 0 && from >= 0;
  if (end >= durableEnd) return damage.filter((each) => !isAtEnd(each));
  if (damage.some(isAtEnd)) return damage.map((each) => (isAtEnd(each) ? { ...each, to: durableEnd } : each));
  const detail = end === 0 ? "the log is missing" : "the end of the log is missing";
  return [...damage, { file: path, position: -1, from: end, to: durableEnd, detail }];
}
