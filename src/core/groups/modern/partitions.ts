import type { Uuid } from "../../base/uuid.ts";

/**
 * A set of partition numbers in one topic. A map with partition numbers as its keys is also
 * accepted.
 */
interface PartitionIndexes {
  readonly size: number;
  has(index: number): boolean;
  keys(): Iterable<number>;
}

/** Sets of partitions by topic id. Topics without partitions are omitted. */
export type Partitions = ReadonlyMap<Uuid, PartitionIndexes>;

/** Partitions of a member, each with the epoch in which it was assigned (KIP-1251). */
export type PartitionsWithEpochs = ReadonlyMap<Uuid, ReadonlyMap<number, number>>;

export const NO_PARTITIONS: PartitionsWithEpochs = new Map();

/** The format of partitions in requests, responses and records. */
interface ListedPartitions {
  readonly topicId: Uuid;
  readonly partitions: readonly number[];
}

export function toPartitions(topics: readonly ListedPartitions[]): Partitions {
  const all = new Map<Uuid, Set<number>>();
  for (const { topicId, partitions } of topics) {
    if (partitions.length === 0) continue;
    const existing = all.get(topicId);
    if (existing === undefined) all.set(topicId, new Set(partitions));
    else for (const index of partitions) existing.add(index);
  }
  return all;
}

export function listPartitions(all: Partitions): { topicId: Uuid; partitions: number[] }[] {
  return Array.from(all, ([topicId, indexes]) => ({
    topicId,
    partitions: [...indexes.keys()].sort((a, b) => a - b),
  }));
}

export function hasPartition(all: Partitions, topicId: Uuid, index: number): boolean {
  return all.get(topicId)?.has(index) ?? false;
}

export function isSubset(some: Partitions, all: Partitions): boolean {
  for (const [topicId, indexes] of some) {
    const others = all.get(topicId);
    if (others === undefined || others.size < indexes.size) return false;
    for (const index of indexes.keys()) if (!others.has(index)) return false;
  }
  return true;
}

export function haveSamePartitions(a: Partitions, b: Partitions): boolean {
  return a === b || (isSubset(a, b) && isSubset(b, a));
}

export function haveCommonPartition(a: Partitions, b: Partitions): boolean {
  for (const [topicId, indexes] of a) {
    for (const index of indexes.keys()) if (hasPartition(b, topicId, index)) return true;
  }
  return false;
}
