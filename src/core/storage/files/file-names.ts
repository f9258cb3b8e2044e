import { isUuid, type Uuid, uuidToBytes } from "../../base/uuid.ts";
import type { Random } from "../../ports/index.ts";
import { OWN_FILES } from "./own-files.ts";

/** Kafka's names for the files and directories in a log directory. */
export const LOG_SUFFIX = ".log";
export const INDEX_SUFFIX = ".index";
export const TIME_INDEX_SUFFIX = ".timeindex";
export const TRANSACTION_INDEX_SUFFIX = ".txnindex";
export const SNAPSHOT_SUFFIX = ".snapshot";
/**
 * Suffix of the Holdfast-specific file that accompanies a `.snapshot` file. See
 * `encodeProducerWindows`.
 */
export const WINDOWS_SUFFIX: string = OWN_FILES.producers.name;
export const DELETED_FILE_SUFFIX = ".deleted";
export const CLEANED_FILE_SUFFIX = ".cleaned";
export const SWAP_FILE_SUFFIX = ".swap";
/** Suffix of a segment file that does not fit into its log. The broker ignores such files. */
export const DAMAGED_FILE_SUFFIX: string = OWN_FILES.misfit.name;
export const TEMPORARY_SUFFIX = ".tmp";
export const LEADER_EPOCH_CHECKPOINT = "leader-epoch-checkpoint";
export const PARTITION_METADATA = "partition.metadata";
/**
 * Holdfast-specific file in the directory of a damaged log. It records the damaged range as
 * `<offset> <end>`, so that the log is still marked as damaged after a restart.
 */
export const DAMAGE_FILE: string = OWN_FILES.damage.name;
/**
 * Holdfast-specific file that exists while a log is being truncated, so that an interrupted
 * truncation is detected at the next startup.
 */
export const TRUNCATION_FILE: string = OWN_FILES.truncation.name;
/** Holdfast-specific file next to the metadata log's directory. See `VoterFile`. */
export const VOTER_FILE: string = OWN_FILES.voter.name;
export const QUORUM_STATE = "quorum-state";
export const METADATA_TOPIC = "__cluster_metadata";

/** Formats an offset with 20 digits: `00000000000000000042`. */
export function offsetName(offset: number): string {
  return String(offset).padStart(20, "0");
}

/**
 * Returns the offset at the start of `name`, or −1 if `name` is not a log file name ending in
 * `suffix`.
 */
export function parseOffsetName(name: string, suffix: string): number {
  if (!name.endsWith(suffix) || name.length !== 20 + suffix.length) return -1;
  const digits = name.slice(0, 20);
  for (let i = 0; i < 20; i++) {
    const code = digits.charCodeAt(i);
    if (code < 48 || code > 57) return -1;
  }
  const offset = Number(digits);
  return Number.isSafeInteger(offset) ? offset : -1;
}

export function partitionDirectoryName(topic: string, partition: number): string {
  return `${topic}-${partition}`;
}

/**
 * Parses a directory name into a topic and partition. Returns null if the name is not that of a
 * partition directory.
 */
export function parsePartitionDirectoryName(name: string): { topic: string; partition: number } | null {
  const dash = name.lastIndexOf("-");
  if (dash <= 0 || dash === name.length - 1) return null;
  const digits = name.slice(dash + 1);
  if (!/^(0|[1-9][0-9]{0,9})$/.test(digits)) return null;
  const topic = name.slice(0, dash);
  if (!/^[a-zA-Z0-9._-]+$/.test(topic)) return null;
  const partition = Number(digits);
  return partition > 2147483647 ? null : { topic, partition };
}

const MAX_DIRECTORY_NAME = 255;

/**
 * Returns a unique name of the form `<topic>-<n>.<32 hex>-delete` (or `-stray`, or `-future`), at most 255
 * characters long.
 */
export function setAsideName(
  topic: string,
  partition: number,
  random: Random,
  ending: "delete" | "stray" | "future",
): string {
  const bytes = new Uint8Array(16);
  random.fill(bytes);
  let hex = "";
  for (const byte of bytes) hex += byte.toString(16).padStart(2, "0");
  const suffix = `-${partition}.${hex}-${ending}`;
  return topic.slice(0, MAX_DIRECTORY_NAME - suffix.length) + suffix;
}

export function isDeletedDirectoryName(name: string): boolean {
  return /\.[0-9a-f]{32}-delete$/.test(name);
}

export function isStrayDirectoryName(name: string): boolean {
  return /\.[0-9a-f]{32}-stray$/.test(name);
}

/** Returns whether a directory id is valid. The first hundred UUIDs are reserved. */
export function isUsableDirectoryId(id: Uuid): boolean {
  if (!isUuid(id)) return false;
  const bytes = new Uint8Array(16);
  uuidToBytes(id, bytes, 0);
  for (let i = 0; i < 15; i++) if (bytes[i] !== 0) return true;
  return bytes[15] >= 100;
}
