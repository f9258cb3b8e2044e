import { readInt32, readInt64, readUint32, writeInt32, writeInt64 } from "../../base/bytes.ts";
import { type Uuid, uuidFromBytes, uuidToBytes } from "../../base/uuid.ts";
import type { Digest } from "../../ports/index.ts";
import { OWN_FILES } from "../files/own-files.ts";

// A journal file is a sequence of frames, one per commit. Each starts at a block boundary, so that a torn
// write cannot reach an earlier commit.
//
//   frame: CRC-32C of the rest (4), length (4), lap (8), entries
//   entry: topic id (16), partition (4), previous end offset (8), previous epoch (4), length (4), record batches

/** Apache Kafka refuses to start with a folder that is not a partition's, so it cannot overlook the journal. */
export const JOURNAL_FOLDER: string = OWN_FILES.journal.name;
export const JOURNAL_FILES: readonly string[] = ["a.journal", "b.journal"];

export const BLOCK_BYTES = 4096;
export const FRAME_HEADER_BYTES = 16;
const NAME_BYTES = 20;
export const ENTRY_HEADER_BYTES: number = NAME_BYTES + 16;

/** The end of a batch. As in Raft, two logs that have a batch with the same end and epoch are equal up to it. */
export interface BatchEnd {
  readonly offset: number;
  readonly epoch: number;
}

export interface EntryHeader {
  readonly topicId: Uuid;
  readonly partition: number;
  /** The batch that the entry's batches follow. */
  readonly previous: BatchEnd;
  readonly length: number;
}

export function encodeLogName(topicId: Uuid, partition: number): Uint8Array {
  const name = new Uint8Array(NAME_BYTES);
  uuidToBytes(topicId, name, 0);
  writeInt32(name, 16, partition);
  return name;
}

export function paddedLength(length: number): number {
  return Math.ceil(length / BLOCK_BYTES) * BLOCK_BYTES;
}

/** Collects the entries of one commit. */
export class FrameBuilder {
  length: number = FRAME_HEADER_BYTES;
  private bytes: Uint8Array = new Uint8Array(0);

  /** Copies `chunks`, which have `length` bytes together. */
  add(name: Uint8Array, previous: BatchEnd, chunks: readonly Uint8Array[], length: number): void {
    let at = this.length;
    const end = at + ENTRY_HEADER_BYTES + length;
    if (end > this.bytes.length) {
      const larger = new Uint8Array(paddedLength(2 * end));
      larger.set(this.bytes);
      this.bytes = larger;
    }
    const { bytes } = this;
    bytes.set(name, at);
    writeInt64(bytes, at + NAME_BYTES, previous.offset);
    writeInt32(bytes, at + NAME_BYTES + 8, previous.epoch);
    writeInt32(bytes, at + NAME_BYTES + 12, length);
    at += ENTRY_HEADER_BYTES;
    for (const chunk of chunks) {
      bytes.set(chunk, at);
      at += chunk.length;
    }
    this.length = end;
  }

  /** Returns the padded frame, which stays valid until the next `add`, and starts a new one. */
  finish(digest: Digest, lap: number): Uint8Array {
    const { bytes, length } = this;
    writeInt32(bytes, 4, length);
    writeInt64(bytes, 8, lap);
    writeInt32(bytes, 0, digest.crc32c(bytes, 4, length));
    this.length = FRAME_HEADER_BYTES;
    return bytes.subarray(0, paddedLength(length)).fill(0, length);
  }
}

export function frameLength(bytes: Uint8Array, at: number): number {
  return readInt32(bytes, at + 4);
}

export function frameLap(bytes: Uint8Array, at: number): number {
  return readInt64(bytes, at + 8);
}

export function isIntactFrame(digest: Digest, bytes: Uint8Array, at: number): boolean {
  return readUint32(bytes, at) === digest.crc32c(bytes, at + 4, at + frameLength(bytes, at));
}

export function readEntryHeader(bytes: Uint8Array, at: number): EntryHeader {
  return {
    topicId: uuidFromBytes(bytes, at),
    partition: readInt32(bytes, at + 16),
    previous: { offset: readInt64(bytes, at + NAME_BYTES), epoch: readInt32(bytes, at + NAME_BYTES + 8) },
    length: readInt32(bytes, at + NAME_BYTES + 12),
  };
}
