import { readInt32, readInt64, readUint32, writeInt32, writeInt64 } from "../../base/bytes.ts";
import type { Uuid } from "../../base/uuid.ts";
import {
  type Disk,
  type DiskCompletion,
  DiskError,
  type DiskFile,
  type Loop,
  type TurnTask,
} from "../../ports/index.ts";
import { removeFile } from "../deletion/files.ts";
import { readBytes } from "../directories/meta-properties.ts";
import { asciiBytes } from "../files/checkpoint-file.ts";
import { checksum } from "../files/checksum.ts";
import { originOf } from "../files/identified-write.ts";
import { OWN_FILES } from "../files/own-files.ts";

export const WRITTEN_ENDS_FILE: string = OWN_FILES.ends.name;

/**
 * A slot has a checksum, two hashes that identify the log, an epoch and two offsets. The first
 * slot identifies the boot and the file instead. Each log has a second slot, with the base offset and the first
 * CRC of its active segment.
 */
const SLOT_BYTES = 32;
/** The changes of one turn within this many bytes are written together. */
const PAGE_BYTES = 32768;

/** An end up to which a replica may have acknowledged records. */
export interface WrittenEnd {
  readonly offset: number;
  /** Upper bound for the leader epochs of the log's batches. */
  readonly epoch: number;
  /** For the metadata log, the upper bound for the epochs of the batches beyond `offset`. */
  readonly electionEpoch?: number;
  /** See `LogGaps.end`. */
  readonly gapsEnd?: number;
  /** The batch with which the active segment began, which the inventory may not list yet. */
  readonly firstBatch?: { readonly segment: number; readonly crc: number };
}

/**
 * The file in which a log directory notes the end of each log in every turn that writes it. The inventory lags
 * by seconds, so without this file a killed broker would not notice that its last records were
 * lost. A higher end is not synced, so a log may go beyond its note. A lower one is, so a log that falls short of
 * its note has lost records. The ends are used only until the operating system restarts.
 */
export class WrittenEnds implements TurnTask, DiskCompletion {
  /** Whether the file was written during this boot. */
  isCurrent = false;
  private readonly disk: Disk;
  private readonly directory: string;
  private readonly path: string;
  private readonly slots = new Map<string, EndSlot>();
  private readonly freePositions: number[] = [];
  private size: number = SLOT_BYTES;
  private file: DiskFile | null = null;
  private loop: Loop | null = null;
  /** What the file contains once the changed ranges are written. */
  private contents: Uint8Array = new Uint8Array(0);
  /** The range that has changed in each page, by the page's number. */
  private readonly changed = new Map<number, { from: number; to: number }>();
  private isSyncing = false;
  private needsSync = false;

  constructor(disk: Disk, directory: string) {
    this.disk = disk;
    this.directory = directory;
    this.path = `${directory}/${WRITTEN_ENDS_FILE}`;
  }

  /** Reads the ends that an earlier process noted during this boot, if `usesEnds`. Throws DiskError. */
  load(usesEnds: boolean): void {
    const bytes = usesEnds ? readBytes(this.disk, this.path) : null;
    if (bytes === null) return;
    const isNamed = (identity: string): boolean => keyAt(bytes, 0) === keyOf(this.headName(identity));
    this.isCurrent = this.isAdopted(bytes) || originOf(this.disk, this.path, isNamed) !== "copy";
    if (!this.isCurrent) return;
    this.contents = Uint8Array.from(bytes);
    this.size = bytes.length - (bytes.length % SLOT_BYTES);
    for (let at = SLOT_BYTES; at < this.size; at += SLOT_BYTES) {
      const key = keyAt(bytes, at);
      if (key === null) this.freePositions.push(at);
      else this.slots.set(key, new EndSlot(this, at, Uint8Array.from(bytes.subarray(at, at + SLOT_BYTES))));
    }
  }

  /** Returns whether `adoptCopy` has written the file during this boot. Throws DiskError. */
  isAdopted(bytes: Uint8Array | null = readBytes(this.disk, this.path)): boolean {
    return bytes !== null && keyAt(bytes, 0) === keyOf(this.disk.bootId());
  }

  /** Opens the file for writing, and starts it anew unless it is current. Throws DiskError. */
  open(loop: Loop): void {
    this.loop = loop;
    if (!this.isCurrent) removeFile(this.disk, this.path, "marker");
    this.file = this.disk.open(this.path, true);
  }

  /** Lets the next start believe the file. The inventory must already say which logs an earlier file had lost. */
  activate(): void {
    this.write(newSlot(this.headName(this.file?.identity?.() ?? "")), 0);
  }

  private headName(identity: string): string {
    return `${this.disk.bootId()} ${identity}`;
  }

  /** Returns the noted end of a log; null if there is none. */
  endOf(topicId: Uuid, partition: number): WrittenEnd | null {
    const [end, first] = namesOf(topicId, partition).map((name) => this.slots.get(keyOf(name))?.end);
    if (end === undefined || first === undefined || first.offset === 0) return end ?? null;
    return { ...end, firstBatch: { segment: first.offset - 1, crc: first.epoch >>> 0 } };
  }

  /** Returns the slots in which a log notes its end. */
  slotsOf(topicId: Uuid, partition: number): LogSlots {
    const [end, first] = namesOf(topicId, partition).map((name) => this.slotNamed(name));
    return new LogSlots(end, first);
  }

  private slotNamed(name: string): EndSlot {
    const key = keyOf(name);
    let slot = this.slots.get(key);
    if (slot === undefined) {
      const position = this.freePositions.pop() ?? this.size;
      this.size = Math.max(this.size, position + SLOT_BYTES);
      slot = new EndSlot(this, position, newSlot(name));
      this.slots.set(key, slot);
    }
    return slot;
  }

  /** Frees the slots of a deleted log. */
  forget(topicId: Uuid, partition: number): void {
    for (const key of namesOf(topicId, partition).map(keyOf)) {
      const slot = this.slots.get(key);
      if (slot === undefined) continue;
      this.slots.delete(key);
      this.freePositions.push(slot.position);
      if (slot.end.offset > 0) this.withdraw(new Uint8Array(SLOT_BYTES), slot.position);
    }
  }

  /** Replaces a note that is no longer true. If the sync does not finish, a log may be fetched again needlessly. */
  withdraw(slot: Uint8Array, position: number): void {
    this.write(slot, position);
    this.sync();
  }

  private sync(): void {
    this.needsSync = this.isSyncing;
    if (this.isSyncing || this.file === null) return;
    this.isSyncing = true;
    this.file.sync(this);
  }

  onDiskDone(error: DiskError | null): void {
    this.isSyncing = false;
    if (error !== null && this.file !== null) this.giveUp();
    if (this.needsSync) this.sync();
  }

  write(slot: Uint8Array, position: number, atTurnEnd = false): void {
    const end = position + SLOT_BYTES;
    if (end > this.contents.length) {
      const larger = new Uint8Array(2 * end);
      larger.set(this.contents);
      this.contents = larger;
    }
    this.contents.set(slot, position);
    const page = Math.floor(position / PAGE_BYTES);
    const range = this.changed.get(page);
    if (!atTurnEnd) this.writeRange(position, end);
    else if (range !== undefined) {
      range.from = Math.min(range.from, position);
      range.to = Math.max(range.to, end);
    } else {
      if (this.changed.size === 0) this.loop?.atTurnEnd(this);
      this.changed.set(page, { from: position, to: end });
    }
  }

  onTurnEnd(): void {
    for (const { from, to } of this.changed.values()) this.writeRange(from, to);
    this.changed.clear();
  }

  private writeRange(from: number, to: number): void {
    try {
      this.file?.writeSync(this.contents.subarray(from, to), from);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.giveUp();
    }
  }

  /** Removes the file, so that the next start knows that the ends are unknown. */
  private giveUp(): void {
    try {
      this.remove();
      this.disk.syncDirectorySync(this.directory);
    } catch (error) {
      // The disk has failed, which the directory's own writes report. The file has lower ends then.
      if (!(error instanceof DiskError)) throw error;
    }
  }

  close(): void {
    this.file?.close();
    this.file = null;
  }

  /** Removes the file after a clean stop. Throws DiskError. */
  remove(): void {
    this.close();
    removeFile(this.disk, this.path, "marker");
  }

  /** Makes the file of a copied directory valid during the current boot. Throws DiskError. */
  adoptCopy(): void {
    const bytes = readBytes(this.disk, this.path);
    if (bytes === null || bytes.length < SLOT_BYTES) return;
    const copy = Uint8Array.from(bytes);
    copy.set(newSlot(this.disk.bootId()));
    this.disk.writeFileAtomicallySync(this.path, copy);
  }
}

/** The places of one log in `WrittenEnds`. */
export class LogSlots {
  private readonly end: EndSlot;
  private readonly first: EndSlot;
  /** What `first` was last given, which spares most writes a look at it. */
  private notedFirst = -1;

  constructor(end: EndSlot, first: EndSlot) {
    this.end = end;
    this.first = first;
  }

  get notedOffset(): number {
    return this.end.offset;
  }

  note(offset: number, epoch: number, gapsEnd: number, atTurnEnd = false): void {
    this.end.note(offset, epoch, gapsEnd, atTurnEnd);
  }

  /** Notes the first CRC of the active segment, which is −1 if it is not settled. */
  noteFirstBatch(segment: number, crc: number): void {
    const noted = crc < 0 ? 0 : segment + 1;
    if (noted !== this.notedFirst) this.first.note(noted, crc | 0, 0, false);
    this.notedFirst = noted;
  }
}

class EndSlot {
  readonly position: number;
  private readonly file: WrittenEnds;
  private readonly bytes: Uint8Array;

  constructor(file: WrittenEnds, position: number, bytes: Uint8Array) {
    this.position = position;
    this.file = file;
    this.bytes = bytes;
  }

  get offset(): number {
    return readInt64(this.bytes, 16);
  }

  get end(): WrittenEnd {
    return { offset: this.offset, epoch: readInt32(this.bytes, 12), gapsEnd: readInt64(this.bytes, 24) };
  }

  /** Notes the log's end. */
  note(offset: number, epoch: number, gapsEnd: number, atTurnEnd: boolean): void {
    const { bytes, offset: noted } = this;
    if (offset === noted && gapsEnd === readInt64(bytes, 24)) return;
    writeInt32(bytes, 12, epoch);
    writeInt64(bytes, 16, offset);
    writeInt64(bytes, 24, gapsEnd);
    writeInt32(bytes, 0, checksum(bytes, 4));
    if (offset < noted) this.file.withdraw(bytes, this.position);
    else this.file.write(bytes, this.position, atTurnEnd);
  }
}

function newSlot(name: string): Uint8Array {
  const text = asciiBytes(name);
  const bytes = new Uint8Array(SLOT_BYTES);
  writeInt32(bytes, 4, checksum(text));
  writeInt32(bytes, 8, checksum(text.reverse()));
  writeInt32(bytes, 0, checksum(bytes, 4));
  return bytes;
}

function namesOf(topicId: Uuid, partition: number): string[] {
  return [`${topicId} ${partition}`, `${topicId} ${partition} first`];
}

function keyOf(name: string): string {
  return keyAt(newSlot(name), 0) as string;
}

/** Returns the key of the slot at `at`, or null if the slot is free or damaged. */
function keyAt(bytes: Uint8Array, at: number): string | null {
  if (at + SLOT_BYTES > bytes.length || readUint32(bytes, at) !== checksum(bytes, at + 4, at + SLOT_BYTES)) return null;
  return `${readInt32(bytes, at + 4)} ${readInt32(bytes, at + 8)}`;
}
