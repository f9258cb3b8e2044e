import { type Task, wait } from "../base/tasks.ts";
import type { Uuid } from "../base/uuid.ts";
import { DiskError } from "../ports/index.ts";
import {
  BATCH_HEADER_BYTES,
  baseOffset,
  batchBytes,
  batchFlaw,
  computeCrc,
  crc,
  lastOffset,
} from "../protocol/records/batch.ts";
import type { KeptRecords } from "../replication/tiers/tier-manager.ts";
import type { KeptCopy, KeptSegment } from "../storage/kept/kept-copy.ts";
import { coveredFrom, segmentsOf } from "../storage/kept/kept-source.ts";
import type { Log } from "../storage/log.ts";
import type { CopyReport, LackReport } from "./catalogue.ts";
import type { UndoContext } from "./context.ts";
import { UndoError } from "./errors.ts";

const READ_BYTES = 1048576;
/** Number of files in which the position of the last read is remembered. */
const MAX_CURSORS = 256;
const NOTHING = new Uint8Array(0);

interface KeptPartition {
  readonly topicId: Uuid;
  readonly partition: number;
}

/** The position of a batch in a file, and the offset after the previous batch. */
interface Cursor {
  readonly position: number;
  readonly offset: number;
}

/** Memory for reads, which its owner may use for one after the other. */
export class ReadMemory {
  /** Size of a read, unless a batch is larger. */
  readonly readBytes: number;
  private bytes = NOTHING;

  constructor(readBytes: number) {
    this.readBytes = readBytes;
  }

  /** Overwrites what was read before. */
  take(length: number): Uint8Array {
    if (this.bytes.length < length) this.bytes = new Uint8Array(length);
    return this.bytes.subarray(0, length);
  }

  /** Leaves what was read to those who still use it. */
  abandon(): void {
    this.bytes = NOTHING;
  }
}

/** Reads what this broker keeps, and checks every batch. Kept files have no indexes, so it reads them in order. */
export class KeptReader {
  private readonly context: UndoContext;
  private readonly cursors = new Map<string, Cursor>();

  constructor(context: UndoContext) {
    this.context = context;
  }

  /** Returns the copies, with the offsets that this broker can serve, and the removed offsets that it cannot. */
  *reports(): Task<{ copies: CopyReport[]; lacking: LackReport[] }> {
    const lacking: LackReport[] = [];
    const reportOf = (copy: KeptCopy): CopyReport | [] => {
      if (copy.isErased) return [];
      const { state, to } = copy;
      const isWhole = state.kind === "deleted" || state.isTiered;
      const floor = Math.max(state.from, state.ownFrom);
      const files = this.filesOf(state, state.kind, to);
      const from = isWhole ? floor : Math.max(floor, coveredFrom(files, to, floor));
      if (state.from < from) lacking.push({ ...state, to: Math.min(from, to) });
      if (from >= to && state.kind !== "deleted") return [];
      const bytes = Math.round(bytesBetween(files, from, to));
      const lastEpoch = state.epochs.at(-1)?.epoch ?? -1;
      return { ...state, timeMs: state.steps[0].firstMs, from, to, bytes, lastEpoch };
    };
    const copies = yield* this.context.inSlices(this.context.kept.copies, (some) => some.flatMap(reportOf));
    return { copies, lacking };
  }

  /** Returns batches from the one with `offset` on. Beyond a range of removed records, it reads the rest of the log. */
  *read(name: KeptPartition, kind: string, offset: number, memory = new ReadMemory(READ_BYTES)): Task<KeptRecords> {
    const copies = this.context.kept.copiesOf(name);
    const deleted = copies.find(({ state }) => state.kind === "deleted");
    const copy = kind === "deleted" ? deleted : copies.find((each) => isInRange(each, kind, offset));
    const end = copy?.to ?? deleted?.state.committedEnd ?? this.liveLog(name)?.highWatermark ?? 0;
    if (offset >= end) return { records: NOTHING, nextOffset: offset };
    const file = this.filesOf(name, kind, end).find(({ from, to }) => from <= offset && offset < to);
    if (file !== undefined) return yield* this.readFile(file, offset, end, memory);
    const stored = copy ?? deleted;
    const log = this.liveLog(name);
    const topic = stored?.state.topic ?? log?.topic ?? "";
    const isTiered = stored?.state.isTiered ?? log?.remote != null;
    const entries = stored?.state.epochs ?? log?.epochs.entries ?? [];
    const { tiers } = this.context.replicas;
    if (tiers === null || !isTiered || offset < (entries[0]?.startOffset ?? end))
      return { records: NOTHING, nextOffset: offset };
    const lineage = { epochs: { entries }, appendEndOffset: end };
    const { topicId, partition } = name;
    const result = yield* wait<KeptRecords | string>((done) =>
      tiers.readKept({ topic, topicId, partition }, lineage, offset, done),
    );
    if (typeof result === "string") throw new UndoError(result);
    return result;
  }

  private liveLog({ topicId, partition }: KeptPartition): Log | null {
    return this.context.replicas.partitionById(topicId, partition)?.log ?? null;
  }

  /** Returns the files that may have records of this kind below `end`, with the least compacted first. */
  private filesOf(name: KeptPartition, kind: string, end: number): KeptSegment[] {
    const copies = this.context.kept.copiesOf(name);
    const kinds = kind === "deleted" ? [kind] : ["compacted", "removed", "deleted"];
    const kept = kinds.flatMap((each) => copies.filter(({ state }) => state.kind === each));
    const log = kind === "deleted" ? null : this.liveLog(name);
    return [...kept.flatMap(({ segments }) => segments), ...(log === null ? [] : segmentsOf(log, end))];
  }

  private *readFile(file: KeptSegment, offset: number, limit: number, memory: ReadMemory): Task<KeptRecords> {
    const { digest } = this.context.ports;
    const end = Math.min(file.to, limit);
    // Compaction gives a new file the name of an old one, but hardly its size.
    const key = `${file.path} ${file.mayHaveGaps ? file.bytes : ""}`;
    const known = this.cursors.get(key);
    let { position, offset: next } = known !== undefined && known.offset <= offset ? known : start(file);
    const damage = (flaw: string): UndoError => {
      this.cursors.delete(key);
      return new UndoError(`${file.path} on broker ${this.context.replicas.nodeId} ${flaw} at position ${position}`);
    };
    for (let length = memory.readBytes; next < end && position < file.bytes;) {
      const bytes = yield* this.load(file.path, position, memory.take(Math.min(length, file.bytes - position)));
      let first = -1;
      let at = 0;
      for (; next < end && batchFlaw(bytes, at, bytes.length) !== "incomplete"; at += batchBytes(bytes, at)) {
        if (batchFlaw(bytes, at, bytes.length) !== null || crc(bytes, at) !== computeCrc(digest, bytes, at))
          throw damage("has a damaged batch");
        // The CRC does not cover the offset.
        const base = baseOffset(bytes, at);
        if (base < next || (base > next && !file.mayHaveGaps)) throw damage("has a batch with a wrong offset");
        next = lastOffset(bytes, at) + 1;
        position += batchBytes(bytes, at);
        if (first < 0 && next > offset) first = at;
      }
      this.remember(key, { position, offset: next });
      if (first >= 0) return { records: bytes.subarray(first, at), nextOffset: next };
      const needed = bytes.length < BATCH_HEADER_BYTES ? 0 : batchBytes(bytes, 0);
      if (at === 0 && (needed <= length || needed > file.bytes - position)) throw damage("ends within a batch");
      length = at === 0 ? needed : memory.readBytes;
    }
    if (next < end && !file.mayHaveGaps) throw damage("ends too early");
    return { records: NOTHING, nextOffset: end };
  }

  private remember(key: string, cursor: Cursor): void {
    this.cursors.delete(key);
    this.cursors.set(key, cursor);
    const [oldest] = this.cursors.keys();
    if (this.cursors.size > MAX_CURSORS) this.cursors.delete(oldest);
  }

  private *load(path: string, position: number, bytes: Uint8Array): Task<Uint8Array> {
    try {
      const file = this.context.ports.disk.open(path, false);
      const result = yield* wait<DiskError | number>((done) => {
        file.read(position, bytes, { onDiskRead: (error, count) => done(error ?? count) });
        file.close();
      });
      if (result instanceof DiskError) throw result;
      return bytes.subarray(0, result);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      throw new UndoError(`broker ${this.context.replicas.nodeId} cannot read ${path}: ${error.message}`);
    }
  }
}

function start({ from }: KeptSegment): Cursor {
  return { position: 0, offset: from };
}

function isInRange({ state, to }: KeptCopy, kind: string, offset: number): boolean {
  return state.kind === kind && Math.max(state.from, state.ownFrom) <= offset && offset < to;
}

/** Estimates the size of the offsets `[from, to)` in the files, of which earlier ones hide later ones. */
function bytesBetween(files: readonly KeptSegment[], from: number, to: number): number {
  const seen = new Set<number>();
  let bytes = 0;
  for (const file of files) {
    const count = Math.min(file.to, to) - Math.max(file.from, from);
    if (count > 0 && !seen.has(file.from)) bytes += (file.bytes * count) / (file.to - file.from);
    seen.add(file.from);
  }
  return bytes;
}
