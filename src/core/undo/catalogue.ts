// Decides from the controller's notes and the brokers' copies what can be restored, and from which copies.

import { type OffsetRange, subtractRanges } from "../base/offset-ranges.ts";
import { type Uuid, uuidToBytes } from "../base/uuid.ts";
import { ConfigResource, type MetadataImage } from "../metadata/image.ts";
import { PROTECTED } from "../metadata/protection.ts";
import { type DeletedTopic, type FinalState, notesIn, readNote } from "../metadata/undo-notes.ts";
import type { UndoResponse } from "./context.ts";
import type { MissingRecords } from "./missing.ts";

export type CopyReport = NonNullable<UndoResponse["kept"]>["copies"][number];
export type BrokerCopy = CopyReport & { readonly brokerId: number };
export type LackReport = NonNullable<UndoResponse["kept"]>["lacking"][number];

/** What the brokers have reported. */
export interface Reports {
  readonly copies: readonly BrokerCopy[];
  readonly lacking: readonly LackReport[];
  readonly missingBrokers: readonly number[];
}

/** A broker that can serve the offsets `[from, to)`. */
export interface Source {
  readonly brokerId: number;
  readonly from: number;
  readonly to: number;
}

/** The offsets of a partition that a restore brings back. */
export interface KeptRange {
  readonly from: number;
  readonly to: number;
  /** Whether these are known to be all the committed records. */
  readonly isComplete: boolean;
  /** The offsets that are known to be missing. */
  readonly missing: readonly OffsetRange[];
  readonly bytes: number;
  /** The best source comes first. */
  readonly sources: readonly Source[];
}

/** Something that can be restored. */
export interface Entry {
  readonly id: string;
  readonly kind: string;
  readonly topic: string;
  readonly topicId: Uuid;
  readonly cause: string;
  readonly by: string;
  readonly timeMs: number;
  readonly replicationFactor: number;
  /** The overrides for the restored topic. */
  readonly configs: Readonly<Record<string, string>>;
  readonly partitions: readonly KeptRange[];
}

const NOTHING: KeptRange = { from: 0, to: 0, isComplete: false, missing: [], bytes: 0, sources: [] };
/** The limits that removed records would remove them again. */
const KEEPS_ALL = { "retention.ms": "-1", "retention.bytes": "-1", "cleanup.policy": "delete" };

/** Returns the entries, newest first. If the reports cover only some topics, `topicIds` names them. */
export function catalogue(
  image: MetadataImage,
  { copies, lacking, missingBrokers }: Reports,
  topicIds: Iterable<Uuid> = notesIn(image, "deleted").keys(),
): Entry[] {
  const keyOf = ({ topicId, kind }: LackReport): string => `${topicId} ${kind}`;
  const [grouped, lacks] = [Map.groupBy(copies, keyOf), Map.groupBy(lacking, keyOf)];
  const entries = [...topicIds]
    .flatMap((topicId) => {
      const note = readNote(image.configs.byResource, "deleted", topicId);
      return note === null ? [] : [[topicId, note] as const];
    })
    .filter(([topicId]) => !image.topics.byId.has(topicId))
    // A deleted topic's note outlasts copies that have given way.
    .filter(([topicId]) => missingBrokers.length > 0 || grouped.has(`${topicId} deleted`))
    .map(([topicId, note]) => deletedEntry(topicId, note, grouped.get(`${topicId} deleted`) ?? []));
  for (const [key, each] of grouped) {
    if (each[0].kind !== "deleted")
      entries.push(...rangeEntries(image, { copies: each, lacking: lacks.get(key) ?? [], missingBrokers }));
  }
  return entries.sort((a, b) => b.timeMs - a.timeMs);
}

export function missingOf({ partitions }: Entry): MissingRecords[] {
  return partitions.flatMap(({ isComplete, missing }, partition) => (isComplete ? [] : { partition, ranges: missing }));
}

function deletedEntry(topicId: Uuid, note: DeletedTopic, copies: readonly BrokerCopy[]): Entry {
  const { topic, by, timeMs, replicationFactor } = note;
  const byPartition = Map.groupBy(copies, ({ partition }) => partition);
  const partitions = note.partitions.map((state, index) => deletedRange(state, byPartition.get(index) ?? []));
  const identity = { id: entryId(topicId, "deleted"), kind: "deleted", cause: "delete-topic" };
  return { ...identity, topic, topicId, by, timeMs, replicationFactor, configs: portable(note.configs), partitions };
}

/**
 * Chooses among the copies of a deleted partition like an election. The last leader knew what was committed.
 * Without it, each replica of the last ISR or ELR has all committed records, so the shortest has the fewest others.
 */
export function deletedRange({ leaderEpoch, eligible }: FinalState, copies: readonly BrokerCopy[]): KeptRange {
  const members = copies.filter(({ brokerId }) => eligible.includes(brokerId));
  const known = Math.max(0, ...members.map(({ committedEnd }) => committedEnd));
  const complete = members.filter(({ isIntact, to }) => isIntact && to >= known).sort((a, b) => a.to - b.to);
  const leader = complete.find(({ ledEpoch }) => ledEpoch === leaderEpoch);
  const [longest] = members.toSorted((a, b) => b.lastEpoch - a.lastEpoch || b.to - a.to);
  const [surest] = copies.toSorted((a, b) => b.committedEnd - a.committedEnd);
  const best: BrokerCopy | undefined = leader ?? complete[0] ?? longest ?? surest;
  if (best === undefined) return NOTHING;
  const to = best === leader ? known : members.includes(best) ? best.to : Math.min(best.to, best.committedEnd);
  // A follower may not have learned of the last rise of the log start offset.
  const from = Math.min(to, Math.max(best.from, ...members.map((copy) => copy.from)));
  // Logs that end in the same leader epoch are equal as far as both reach.
  const sources = [best, ...copies.filter((copy) => copy !== best)].flatMap((copy) => {
    const end = copy.lastEpoch === best.lastEpoch ? copy.to : members.includes(copy) ? copy.committedEnd : 0;
    return copy.from < end ? { brokerId: copy.brokerId, from: copy.from, to: Math.min(end, copy.to) } : [];
  });
  const missing = to < known ? [{ from: to, to: known }] : [];
  return { from, to, isComplete: complete.length > 0, missing, bytes: best.bytes, sources };
}

/** Returns one entry for the latest consecutive records of each partition, and further ones for earlier records. */
function rangeEntries(image: MetadataImage, { copies, lacking, missingBrokers }: Reports): Entry[] {
  const [{ topicId, kind }] = copies;
  const shape = shapeOf(image, topicId);
  if (shape === null) return [];
  const byPartition = Map.groupBy(copies, ({ partition }) => partition);
  const lacks = Map.groupBy(lacking, ({ partition }) => partition);
  const runs = shape.partitions.map((_, index) => runsOf(byPartition.get(index) ?? []));
  // Nothing shows which entry a missing record would have joined, so all entries lack it.
  const verdicts = shape.partitions.map((state, index) =>
    completenessOf(state, { copies: byPartition.get(index) ?? [], lacking: lacks.get(index) ?? [], missingBrokers }),
  );
  const { topic, replicationFactor } = shape;
  const configs = { ...portable(shape.configs), ...KEEPS_ALL };
  return Array.from({ length: Math.max(...runs.map(({ length }) => length)) }, (_, age) => {
    const parts = runs.flatMap((each) => each[age] ?? []);
    const { cause, by } = parts.reduce((a, b) => (b.timeMs > a.timeMs ? b : a));
    const timeMs = parts.reduce((first, copy) => Math.min(first, copy.timeMs), Number.POSITIVE_INFINITY);
    const id = entryId(topicId, age === 0 ? kind : `${kind}-${age + 1}`);
    const partitions = runs.map((each, index) => ({
      ...(age < each.length ? rangeOf(each[age]) : NOTHING),
      ...verdicts[index],
    }));
    return { id, kind, topic, topicId, cause, by, timeMs, replicationFactor, configs, partitions };
  });
}

type Completeness = Pick<KeptRange, "isComplete" | "missing">;

/**
 * Returns whether the copies have all that requests removed from a partition. Each replica of the ISR or ELR knows
 * what was removed, even without the records, so one of them must have responded.
 */
function completenessOf({ eligible }: FinalState, { copies, lacking, missingBrokers }: Reports): Completeness {
  const missing = subtractRanges(runsOf(lacking).map(spanOf).reverse(), copies);
  const intact = copies.filter(({ isIntact }) => isIntact);
  const hasWitness = eligible.some((id) => !missingBrokers.includes(id));
  return { isComplete: hasWitness && missing.length === 0 && subtractRanges(copies, intact).length === 0, missing };
}

/** Groups the copies of a partition that overlap or touch, with the highest offsets first. */
function runsOf<T extends OffsetRange>(copies: readonly T[]): T[][] {
  const runs: T[][] = [];
  let from = Number.POSITIVE_INFINITY;
  for (const copy of copies.toSorted((a, b) => b.to - a.to)) {
    if (copy.to < from) runs.push([]);
    runs[runs.length - 1].push(copy);
    from = Math.min(from, copy.from);
  }
  return runs;
}

function spanOf(run: readonly OffsetRange[]): OffsetRange {
  return { from: Math.min(...run.map(({ from }) => from)), to: run[0].to };
}

function rangeOf(run: readonly BrokerCopy[]): Omit<KeptRange, keyof Completeness> {
  const intact = run.filter(({ isIntact }) => isIntact);
  // A copy that may lack records must not stand in for an intact one whose broker fails during the restore.
  const others = run.flatMap((copy) => subtractRanges([copy], intact).map((range) => ({ ...copy, ...range })));
  return {
    ...spanOf(run),
    bytes: Math.max(...run.map(({ bytes }) => bytes)),
    sources: [...intact, ...others].map(({ brokerId, from, to }) => ({ brokerId, from, to })),
  };
}

type Shape = Pick<DeletedTopic, "topic" | "replicationFactor" | "configs" | "partitions">;

/** Returns the name, partitions and configs of a topic that exists or was deleted. */
export function shapeOf(image: MetadataImage, topicId: Uuid): Shape | null {
  const live = image.topics.byId.get(topicId);
  if (live === undefined) return readNote(image.configs.byResource, "deleted", topicId);
  const [{ replicas, addingReplicas }] = live.partitions;
  return {
    topic: live.name,
    partitions: live.partitions.map(({ leaderEpoch, isr, elr }) => ({ leaderEpoch, eligible: [...isr, ...elr] })),
    replicationFactor: replicas.length - addingReplicas.length,
    configs: Object.fromEntries(image.configs.of(ConfigResource.topic, live.name)),
  };
}

/** The lists of throttled replicas name the old topic's brokers, and a copy must be easy to delete. */
function portable(configs: Readonly<Record<string, string>>): Record<string, string> {
  return Object.fromEntries(
    Object.entries(configs).filter(([name]) => !name.endsWith(".throttled.replicas") && name !== PROTECTED),
  );
}

function entryId(topicId: Uuid, ending: string): string {
  const bytes = new Uint8Array(16);
  uuidToBytes(topicId, bytes, 0);
  return `${Array.from(bytes.subarray(0, 4), (byte) => byte.toString(16).padStart(2, "0")).join("")}-${ending}`;
}
