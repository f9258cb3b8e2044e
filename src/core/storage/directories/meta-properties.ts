import type { Uuid } from "../../base/uuid.ts";
import { decodeProperties } from "../../config/file-text.ts";
import { formatProperties, type Property, parseProperties } from "../../config/properties.ts";
import { type Disk, DiskError } from "../../ports/index.ts";
import { asciiBytes, asciiText } from "../files/checkpoint-file.ts";
import { OWN_FILES } from "../files/own-files.ts";

export const META_PROPERTIES = "meta.properties";
export const VERSION_STAMP: string = OWN_FILES["version-stamp"].name;
/**
 * Format version of the files that Holdfast adds to Kafka's layout. Directories with a later
 * version are rejected.
 */
export const STORAGE_FORMAT = 2;
/** The format of a directory without a journal, as after a clean stop. */
const PLAIN_FORMAT = 1;

/** The contents of a log directory's `meta.properties`. */
export interface MetaProperties {
  readonly clusterId: string;
  readonly nodeId: number;
  readonly directoryId: Uuid;
}

export function encodeMetaProperties(meta: MetaProperties): Uint8Array {
  const { clusterId, nodeId, directoryId } = meta;
  const properties = { "node.id": `${nodeId}`, version: "1", "directory.id": directoryId, "cluster.id": clusterId };
  return asciiBytes(`#\n${formatProperties(properties)}`);
}

/**
 * Reads `meta.properties`. Returns null if the file is missing. `directoryId` is null if an older
 * release wrote the file. Throws DiskError.
 */
export function readMetaProperties(
  disk: Disk,
  directory: string,
): { clusterId: string | null; nodeId: number | null; directoryId: Uuid | null; version: string | null } | null {
  const values = readProperties(disk, `${directory}/${META_PROPERTIES}`);
  if (values === null) return null;
  const textOf = (name: string): string | null => values.get(name)?.value ?? null;
  const node = (textOf("node.id") ?? textOf("broker.id") ?? "").trim();
  return {
    clusterId: textOf("cluster.id"),
    nodeId: /^\d+$/.test(node) ? Number(node) : null,
    directoryId: textOf("directory.id")?.trim() ?? null,
    version: textOf("version")?.trim() ?? null,
  };
}

/** The contents of `holdfast.version`. */
export interface VersionStamp {
  /** Storage format; NaN if the file is damaged. */
  readonly format: number;
  readonly release: string;
  /**
   * Whether a release that keeps an inventory and a voter file has used the directory, so that it
   * is a loss if they are missing.
   */
  readonly isListed: boolean;
  /** Whether the logs are Apache Kafka's, and `Adoption` has not checked yet what would expire. */
  readonly isAdopting: boolean;
}

/** Formats `holdfast.version`. The copy of the format number tells a damaged number from a later release's. */
export function formatVersionStamp(
  release: string,
  isListed: boolean,
  hasJournal: boolean,
  isAdopting = false,
): string {
  const flags = `${isListed ? "inventory=1\n" : ""}${isAdopting ? "adopting=1\n" : ""}`;
  const format = hasJournal ? STORAGE_FORMAT : PLAIN_FORMAT;
  return `format=${format}\nrelease=${release}\n${flags}format.copy=${format}\n`;
}

/**
 * Reads `holdfast.version`. Returns null if the file is missing, which means that the directory is
 * new or was written by Apache Kafka.
 */
export function readVersionStamp(disk: Disk, directory: string): VersionStamp | null {
  const values = readProperties(disk, `${directory}/${VERSION_STAMP}`);
  if (values === null) return null;
  const format = Number(values.get("format")?.value ?? "NaN");
  return {
    format: Number(values.get("format.copy")?.value ?? format) === format ? format : Number.NaN,
    release: values.get("release")?.value ?? "unknown",
    isListed: values.has("inventory"),
    isAdopting: values.has("adopting"),
  };
}

function readProperties(disk: Disk, path: string): ReadonlyMap<string, Property> | null {
  const bytes = readBytes(disk, path);
  return bytes === null ? null : parseProperties(decodeProperties(bytes));
}

/** Returns the text of a small file, or null if it is missing. Throws DiskError. */
export function readText(disk: Disk, path: string): string | null {
  const bytes = readBytes(disk, path);
  return bytes === null ? null : asciiText(bytes);
}

/** Returns the bytes of a small file, or null if it is missing. Throws DiskError. */
export function readBytes(disk: Disk, path: string): Uint8Array | null {
  try {
    return disk.readFile(path);
  } catch (error) {
    if (error instanceof DiskError && error.code === "ENOENT") return null;
    throw error;
  }
}

/** Encodes `partition.metadata`. */
export function encodePartitionMetadata(topicId: Uuid): Uint8Array {
  return asciiBytes(`version: 0\ntopic_id: ${topicId}`);
}

/**
 * Reads the topic id from `partition.metadata`. Returns null if the file or the id is missing.
 * Throws DiskError.
 */
export function readPartitionMetadata(disk: Disk, path: string): Uuid | null {
  const values = readProperties(disk, path);
  return values?.get("version")?.value.trim() === "0" ? (values.get("topic_id")?.value.trim() ?? null) : null;
}
