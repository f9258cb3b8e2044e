import { type Disk, DiskError } from "../../ports/index.ts";
import type { EpochEntry } from "../leader-epochs.ts";

/**
 * Offsets by `topic-partition`. The checkpoint file has a line `<topic> <partition> <offset>` for
 * each offset.
 */
export type OffsetCheckpoint = Map<string, number>;

/** Encodes text as ASCII, the only encoding that these files need. */
export function asciiBytes(text: string): Uint8Array {
  const bytes = new Uint8Array(text.length);
  for (let i = 0; i < text.length; i++) bytes[i] = text.charCodeAt(i);
  return bytes;
}

/** Decodes ASCII. Other bytes are decoded as Latin-1. */
export function asciiText(bytes: Uint8Array): string {
  let text = "";
  // Spreading the bytes would use their iterator, which is several times slower.
  for (let at = 0; at < bytes.length; at += 8192) {
    text += Reflect.apply(String.fromCharCode, null, bytes.subarray(at, at + 8192));
  }
  return text;
}

/** Formats `0\n<count>\n<line>\n…`, like Kafka's CheckpointFile. */
export function formatCheckpoint(lines: readonly string[]): string {
  return lines.length === 0 ? "0\n0\n" : `0\n${lines.length}\n${lines.join("\n")}\n`;
}

/** Returns the lines of a checkpoint file, or null if it is malformed. */
function decodeCheckpoint(bytes: Uint8Array): string[] | null {
  const lines = asciiText(bytes).split("\n");
  if (lines[lines.length - 1] === "") lines.pop();
  if (lines.length < 2 || lines[0].trim() !== "0") return null;
  const count = Number(lines[1]);
  if (!Number.isInteger(count) || count !== lines.length - 2) return null;
  return lines.slice(2);
}

/**
 * Returns the offsets of a checkpoint file. The result is empty if the file is missing, and null if
 * it is malformed. Throws DiskError.
 */
export function readOffsetCheckpoint(disk: Disk, path: string): OffsetCheckpoint | null {
  const lines = readCheckpoint(disk, path);
  return lines === null ? null : parseOffsets(lines);
}

export function parseOffsets(lines: readonly string[]): OffsetCheckpoint | null {
  const offsets: OffsetCheckpoint = new Map();
  for (const line of lines) {
    const parts = line.trim().split(/\s+/);
    const offset = Number(parts[2]);
    if (parts.length !== 3 || !Number.isSafeInteger(offset) || !/^\d+$/.test(parts[1])) return null;
    offsets.set(`${parts[0]}-${parts[1]}`, offset);
  }
  return offsets;
}

export function readEpochCheckpoint(disk: Disk, path: string): EpochEntry[] | null {
  return parseEpochs(readCheckpoint(disk, path));
}

/** Returns the entries of a leader epoch checkpoint, or null if it is malformed. */
export function parseEpochCheckpoint(bytes: Uint8Array): EpochEntry[] | null {
  return parseEpochs(decodeCheckpoint(bytes));
}

function parseEpochs(lines: readonly string[] | null): EpochEntry[] | null {
  if (lines === null) return null;
  const entries: EpochEntry[] = [];
  for (const line of lines) {
    const parts = line.trim().split(/\s+/);
    const epoch = Number(parts[0]);
    const startOffset = Number(parts[1]);
    if (parts.length !== 2 || !Number.isInteger(epoch) || !Number.isSafeInteger(startOffset)) return null;
    entries.push({ epoch, startOffset });
  }
  return entries;
}

export function encodeEpochs(entries: readonly EpochEntry[]): Uint8Array {
  return asciiBytes(formatCheckpoint(entries.map((entry) => `${entry.epoch} ${entry.startOffset}`)));
}

function readCheckpoint(disk: Disk, path: string): string[] | null {
  try {
    return decodeCheckpoint(disk.readFile(path));
  } catch (error) {
    if (error instanceof DiskError && error.code === "ENOENT") return [];
    throw error;
  }
}
