import { type Uuid, ZERO_UUID } from "../../base/uuid.ts";
import { type Disk, DiskError } from "../../ports/index.ts";
import { readPartitionMetadata, readText } from "../directories/meta-properties.ts";
import { asciiBytes } from "../files/checkpoint-file.ts";
import { checksum } from "../files/checksum.ts";
import {
  isDeletedDirectoryName,
  isStrayDirectoryName,
  METADATA_TOPIC,
  PARTITION_METADATA,
  parsePartitionDirectoryName,
} from "../files/file-names.ts";
import { statOf } from "../files/on-disk.ts";
import { OWN_FILES } from "../files/own-files.ts";
import { KeptCopy } from "../kept/kept-copy.ts";
import type { StoredCopy } from "./retained-copy.ts";

// Reads both formats of a copy's folder, and describes `-stray` folders. Functions that take a disk throw DiskError.

/** File that describes a `-stray` folder: `<from> <to> <time>`, then the reason. */
export const DESCRIPTION_FILE: string = OWN_FILES["set-aside"].name;
/** Earlier releases accept nothing more in that file, so the name of an empty one has the rest, and the checksum. */
const LABEL_PREFIX: string = OWN_FILES.label.name;
const SEGMENT_FILE = /^\d{20}(\.log|-.+\.kept)$/;

/** Why records are set aside. */
export interface Cause {
  readonly kind: "cut-tail" | "spare" | "set-aside";
  readonly reason: string;
}

export const CUT_TAIL: Cause = { kind: "cut-tail", reason: "cut from the end of the log, and kept as a precaution" };
/**
 * The log of a removed replica that no new replica replaces, or that is tiered. It is kept because nobody has checked
 * the remaining copies: reading them first would make a move take hours, and Apache Kafka's tool would not wait.
 */
export const MOVED: Cause = { kind: "spare", reason: "a spare copy, kept after the partition was moved" };

type Description = Cause & Pick<StoredCopy, "topicId" | "fromOffset" | "toOffset" | "timeMs" | "purgedMs">;

/** Returns the kind of a copy whose description is in the old format, which has only the reason. */
function kindOfReason(reason: string): Cause["kind"] {
  return [CUT_TAIL, MOVED].find((each) => each.reason === reason)?.kind ?? "set-aside";
}

/** Labels the folder at `path`, and returns the contents for its `DESCRIPTION_FILE`. */
export function labelFolder(disk: Disk, path: string, copy: Description): Uint8Array {
  const text = `${copy.fromOffset} ${copy.toOffset} ${Math.floor(copy.timeMs)}\n${copy.reason}\n`;
  disk.open(`${path}/${labelOf([copy.kind, copy.topicId, Math.ceil(copy.purgedMs)], text)}`, true).close();
  return asciiBytes(text);
}

function labelOf(fields: readonly (string | number)[], text: string): string {
  return LABEL_PREFIX + [...fields, checksum(asciiBytes(fields.join() + text)).toString(16)].join(".");
}

/** Returns the paths of the folders in a log directory that may be copies. */
export function copyFolders(disk: Disk, directory: string): string[] {
  return disk
    .list(directory)
    .filter(({ name, isDirectory }) => isDirectory && (isStrayDirectoryName(name) || isDeletedDirectoryName(name)))
    .map(({ name }) => `${directory}/${name}`);
}

/** Returns the copies in the log directory of a node that is not running, oldest first. */
export function listCopies(disk: Disk, directory: string): StoredCopy[] {
  return copyFolders(disk, directory)
    .flatMap((path) => readCopy(disk, path) ?? [])
    .sort((a, b) => a.timeMs - b.timeMs);
}

/** Returns the copy in a folder; null if it has none, as when it only awaits its deletion. */
export function readCopy(disk: Disk, path: string): StoredCopy | null {
  const isStray = isStrayDirectoryName(path);
  if (!isStray && !disk.exists(`${path}/${OWN_FILES.kept.name}`)) return null;
  const kept = isStray ? null : KeptCopy.load(disk, path);
  if (kept !== null) return kept;
  const names = disk.list(path).flatMap(({ name, isDirectory }) => (isDirectory ? [] : name));
  const copy = strayLog(disk, path, names);
  if (copy === null) return null;
  const unreadable = { ...copy, isUnreadable: true, reason: "its description is damaged" };
  if (!isStray)
    return copy.bytes === 0 ? null : { ...unreadable, kind: copy.topicId === ZERO_UUID ? "removed" : "deleted" };
  const label = fieldsOf(names, LABEL_PREFIX);
  if (label.length === 0 && !names.includes(DESCRIPTION_FILE)) return copy;
  const text = readDescription(disk, path);
  const match = /^(\d+) (\d+) (\d+)\n(.*)\n$/.exec(text);
  if (match === null || (label.length > 0 && !names.includes(labelOf(label.slice(0, 3), text)))) return unreadable;
  const [fromOffset, toOffset, timeMs] = match.slice(1, 4).map(Number);
  const described = { ...copy, fromOffset, toOffset, timeMs, reason: match[4] };
  if (label.length > 0) return { ...described, kind: label[0] as Cause["kind"], purgedMs: Number(label[2]) };
  // The old format has no checksum, so the file's own time must confirm the age.
  const laterMs = Math.max(timeMs, Math.floor(statOf(disk, `${path}/${DESCRIPTION_FILE}`).modifiedMs));
  return { ...described, kind: kindOfReason(described.reason), timeMs: laterMs, purgedMs: laterMs };
}

/** Returns what a folder shows without a description; null if its name is not that of a log. */
function strayLog(disk: Disk, path: string, names: readonly string[]): StoredCopy | null {
  const directory = path.slice(0, path.lastIndexOf("/"));
  const log = parsePartitionDirectoryName(path.slice(directory.length + 1, path.lastIndexOf(".")));
  if (log === null) return null;
  const segments = names
    .filter((name) => SEGMENT_FILE.test(name))
    .map((name) => ({ path: `${path}/${name}`, to: Number.POSITIVE_INFINITY, ...statOf(disk, `${path}/${name}`) }));
  const timeMs = Math.floor(segments.reduce((latest, { modifiedMs }) => Math.max(latest, modifiedMs), 0));
  const topicId: Uuid | null =
    fieldsOf(names, LABEL_PREFIX)[1] ??
    fieldsOf(names, OWN_FILES.owner.name)[0] ??
    readPartitionMetadata(disk, `${path}/${PARTITION_METADATA}`);
  return {
    ...log,
    kind: "stray",
    path,
    directory,
    topicId: topicId ?? ZERO_UUID,
    fromOffset: -1,
    toOffset: -1,
    segments,
    bytes: segments.reduce((sum, { bytes }) => sum + bytes, 0),
    timeMs,
    purgedMs: timeMs,
    reason:
      log.topic === METADATA_TOPIC
        ? "the quorum was rebuilt, or this node had led it alone"
        : "the metadata does not assign this log to this broker",
    isUnreadable: false,
  };
}

function fieldsOf(names: readonly string[], prefix: string): string[] {
  const name = names.find((each) => each.startsWith(prefix));
  return name?.slice(prefix.length).split(".") ?? [];
}

/** Returns an empty text if the file is missing or on a bad sector, so that the copy is reported as unreadable. */
function readDescription(disk: Disk, path: string): string {
  try {
    return readText(disk, `${path}/${DESCRIPTION_FILE}`) ?? "";
  } catch (error) {
    if (error instanceof DiskError) return "";
    throw error;
  }
}
