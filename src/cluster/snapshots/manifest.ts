import type { TimeSkip } from "../../runtime/time/skipping-clock.ts";
import { MAX_LOCAL_BROKERS } from "../local-cluster-options.ts";

/**
 * The first line of an uncompressed snapshot file. The contents of the brokers' files follow it.
 */
export interface Manifest {
  readonly format: "holdfast-snapshot";
  readonly version: 1;
  /** Release of Holdfast that wrote the file. */
  readonly release: string;
  readonly clusterId: string;
  readonly brokers: number;
  /** Absent in older files, whose brokers count from 1. */
  readonly brokerIds?: readonly number[] | undefined;
  readonly takenAt: number;
  readonly skips: readonly TimeSkip[];
  readonly properties: Readonly<Record<string, string>>;
  /**
   * Lengths of the distinct file contents, in bytes. The first content is the metadata, in the
   * format of bootstrap.checkpoint.
   */
  readonly contents: readonly number[];
  readonly files: readonly ManifestFile[];
}

/**
 * One of a broker's files. Replicas often have identical files, whose content is stored only once.
 */
export interface ManifestFile {
  /** Position of the broker, from 1. */
  readonly broker: number;
  /** Path relative to the broker's log directory. */
  readonly path: string;
  readonly content: number;
  readonly modifiedMs: number;
}

const MANIFEST_START = '{"format":"holdfast-snapshot",';
/** Maximum total size of the file contents, in bytes, because readers hold them in memory. */
export const MAX_CONTENT_BYTES = 4 * 1024 ** 3;

export function encodeManifest(manifest: Omit<Manifest, "format" | "version">): string {
  // The field `members` is unused, but some readers of version 1 require it.
  return `${JSON.stringify({ format: "holdfast-snapshot", version: 1, ...manifest, members: {} })}\n`;
}

/** Returns whether `bytes` are the start of a snapshot file. */
export function isSnapshotStart(bytes: Uint8Array): boolean {
  return Buffer.from(bytes.subarray(0, MANIFEST_START.length)).toString("latin1") === MANIFEST_START;
}

/**
 * Parses the first line. Snapshots may come from untrusted sources, so every field is checked.
 * Throws an Error that names the first invalid field.
 */
export function parseManifest(line: string): Manifest {
  const manifest = JSON.parse(line) as Manifest;
  if (manifest.version !== 1) {
    throw new Error(`it has version ${String(manifest.version)}, but this release of Holdfast reads version 1`);
  }
  const { brokers, brokerIds: ids, contents: lengths, files } = manifest;
  const checks: Readonly<Record<string, boolean>> = {
    clusterId: isString(manifest.clusterId),
    brokers: isCount(brokers) && brokers > 0 && brokers <= MAX_LOCAL_BROKERS,
    brokerIds: ids === undefined || (isListOf(ids, isCount) && ids.length === brokers && new Set(ids).size === brokers),
    takenAt: isCount(manifest.takenAt),
    skips: isListOf(manifest.skips, ({ atMs, ms }) => Number.isFinite(atMs) && Number.isFinite(ms)),
    properties: isRecordOf(manifest.properties, isString),
    contents: isListOf(lengths, isCount) && lengths.length > 0 && sumOf(lengths) <= MAX_CONTENT_BYTES,
    files: isListOf(files, (file) => {
      const isOfBroker = isCount(file.broker) && file.broker > 0 && file.broker <= brokers;
      return (
        isOfBroker && isSafeRelativePath(file.path) && isValidIndex(lengths, file.content) && isCount(file.modifiedMs)
      );
    }),
  };
  const invalid = Object.keys(checks).find((name) => !checks[name]);
  if (invalid !== undefined) throw new Error(`its field \`${invalid}\` is invalid`);
  return manifest;
}

export function sumOf(numbers: readonly number[]): number {
  return numbers.reduce((sum, each) => sum + each, 0);
}

function isString(value: unknown): boolean {
  return typeof value === "string";
}

function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}

function isValidIndex(list: readonly unknown[], value: unknown): boolean {
  return isCount(value) && value < list.length;
}

function isListOf<T>(value: readonly T[], isValid: (each: T) => boolean): boolean {
  return Array.isArray(value) && value.every((each) => each !== null && isValid(each));
}

function isRecordOf<T>(value: Readonly<Record<string, T>>, isValid: (each: T) => boolean): boolean {
  return typeof value === "object" && value !== null && Object.values(value).every(isValid);
}

/** Returns whether a relative path stays inside its directory. */
function isSafeRelativePath(path: unknown): boolean {
  return typeof path === "string" && path.split("/").every((name) => /^[\w.-]+$/.test(name) && !/^\.+$/.test(name));
}
