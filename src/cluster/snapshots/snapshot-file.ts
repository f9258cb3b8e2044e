import { createHash } from "node:crypto";
import { createReadStream, createWriteStream, openSync } from "node:fs";
import { rm } from "node:fs/promises";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { createGunzip, createGzip } from "node:zlib";
import { imageFromSnapshot, snapshotRecords } from "../../core/metadata/snapshot.ts";
import { BOOTSTRAP_FILE, decodeBootstrap, encodeBootstrap } from "../../core/server/bootstrap-file.ts";
import { isDeletedDirectoryName, METADATA_TOPIC, partitionDirectoryName } from "../../core/storage/files/file-names.ts";
import { FileBytes, MemoryTree } from "../../core/storage/files/memory-tree.ts";
import { NodeCompression } from "../../runtime/codecs/compression.ts";
import { loadDigest } from "../../runtime/codecs/digest.ts";
import { PRIVATE_MODES } from "../../runtime/disk/file-modes.ts";
import { renameWhenReleased } from "../../runtime/disk/held-files.ts";
import { ExitCode, Failure, messageOf } from "../../runtime/failure.ts";
import { RELEASE } from "../../runtime/release.ts";
import { wallMs } from "../../runtime/time/real-time.ts";
import { asFailure } from "../system-failure.ts";
import { type ClusterSnapshot, memoryDirectoryOf } from "./cluster-snapshot.ts";
import {
  encodeManifest,
  isSnapshotStart,
  MAX_CONTENT_BYTES,
  type Manifest,
  type ManifestFile,
  parseManifest,
  sumOf,
} from "./manifest.ts";
import { isPortableRecord, portableProperties } from "./portable.ts";

/** A fast gzip level, because records are usually compressed already. */
const GZIP_LEVEL = 3;
const NEWLINE = 10;

/** Summary of a snapshot file's contents, for the user who shares the file. */
export interface SnapshotSummary {
  readonly file: string;
  readonly topics: readonly string[];
}

/**
 * Writes a snapshot to a file, without passwords, private keys or machine-specific settings. Throws
 * a `Failure` that suggests a remedy if the file cannot be written.
 */
export async function writeSnapshotFile(snapshot: ClusterSnapshot, path: string): Promise<SnapshotSummary> {
  const ports = { digest: loadDigest(), compression: new NodeCompression() };
  const records = [...snapshotRecords(snapshot.image)].filter(isPortableRecord);
  const metadata = new FileBytes(snapshot.takenAt);
  metadata.write(encodeBootstrap(records, snapshot.takenAt, ports), 0);
  const { contents, files } = distinctContents(metadata, snapshot.disks);
  const lengths = contents.map(({ length }) => length);
  if (sumOf(lengths) > MAX_CONTENT_BYTES) throw tooLargeFailure(sumOf(lengths));
  const line = encodeManifest({
    release: RELEASE,
    clusterId: snapshot.clusterId,
    brokers: snapshot.disks.length,
    brokerIds: snapshot.brokerIds,
    takenAt: snapshot.takenAt,
    skips: snapshot.skips,
    properties: portableProperties(snapshot.properties),
    contents: lengths,
    files,
  });
  const partial = `${path}.partial`;
  try {
    const all = function* (): Generator<Uint8Array> {
      yield Buffer.from(line);
      for (const content of contents) yield* content.pieces();
    };
    await rm(partial, { force: true });
    await pipeline(
      Readable.from(all()),
      createGzip({ level: GZIP_LEVEL }),
      createWriteStream(partial, { mode: PRIVATE_MODES.file, flags: "wx" }),
    );
    await renameWhenReleased(partial, path);
  } catch (error) {
    await rm(partial, { force: true });
    const known = asFailure(error, path);
    if (known instanceof Failure) throw known;
    throw new Failure(
      `The snapshot file ${path} cannot be written: ${messageOf(error)}.`,
      "Choose a file in an existing directory.",
      ExitCode.usage,
    );
  }
  return { file: path, topics: [...snapshot.image.topics.byName.keys()].sort() };
}

export function tooLargeFailure(bytes: number): Failure {
  const [actual, maximum] = [bytes, MAX_CONTENT_BYTES].map((each) => (each / 1024 ** 3).toFixed(1));
  return new Failure(
    `The cluster has ${actual} GiB of data, but a snapshot can contain at most ${maximum} GiB.`,
    "Delete topics or records that are not needed, for example with `holdfast topic delete-records`.",
  );
}

/** Returns the files of all brokers, and a list of their distinct contents. */
function distinctContents(
  metadata: FileBytes,
  disks: readonly MemoryTree[],
): { contents: FileBytes[]; files: ManifestFile[] } {
  const contents = [metadata];
  const files: ManifestFile[] = [];
  const known = new Map<string, number>();
  disks.forEach((disk, index) => {
    const directory = memoryDirectoryOf(index + 1);
    for (const [path, file] of disk.filesBelow(directory)) {
      const inner = path.slice(directory.length + 1);
      if (isOmitted(inner)) continue;
      const hash = createHash("sha256");
      for (const piece of file.pieces()) hash.update(piece);
      const key = hash.digest("hex");
      const content = known.get(key) ?? contents.push(file) - 1;
      known.set(key, content);
      files.push({ broker: index + 1, path: inner, content, modifiedMs: Math.round(file.modifiedMs) });
    }
  });
  return { contents, files };
}

/**
 * Returns whether the snapshot omits a file. It omits deleted partitions, and it omits the metadata
 * log because the metadata is stored separately, without secrets.
 */
function isOmitted(path: string): boolean {
  const [first] = path.split("/");
  const isMetadata = first === partitionDirectoryName(METADATA_TOPIC, 0) || first === BOOTSTRAP_FILE;
  return isMetadata || isDeletedDirectoryName(first);
}

/**
 * Reads a snapshot file. The brokers' clocks continue from the time of the snapshot, because
 * retention would otherwise delete the records of an old snapshot. Throws a `Failure` if the file
 * is damaged or not a snapshot.
 */
export async function readSnapshotFile(path: string): Promise<ClusterSnapshot> {
  const reader = new SnapshotReader();
  try {
    const fd = openSync(path, "r");
    await pipeline(createReadStream(path, { fd }), createGunzip(), async (source: AsyncIterable<Uint8Array>) => {
      for await (const bytes of source) reader.take(bytes);
    });
    return reader.finish();
  } catch (caught) {
    const error = reader.firstError ?? caught;
    const known = asFailure(error, path);
    if (known instanceof Failure) throw known;
    const { code = "" } = error as NodeJS.ErrnoException;
    if (code.startsWith("E")) {
      throw new Failure(`The snapshot file ${path} cannot be read: ${messageOf(error)}.`, "", ExitCode.usage);
    }
    if (!reader.isSnapshot) {
      const advice = "`holdfast snapshot save FILE` and `snapshot.save(file)` write snapshots.";
      throw new Failure(`${path} is not a Holdfast snapshot.`, advice, ExitCode.usage);
    }
    const advice = "Copy the file again, in binary mode, or save a new snapshot.";
    throw new Failure(`The snapshot file ${path} cannot be used: ${messageOf(error)}.`, advice, ExitCode.usage);
  }
}

/** Parses the uncompressed bytes of a snapshot file, chunk by chunk. */
class SnapshotReader {
  /** Whether the first bytes identify the input as a snapshot file. */
  isSnapshot = false;
  /**
   * The first error. It is saved rather than thrown, because the pipeline would replace it with
   * another error.
   */
  firstError: unknown = null;
  private line: Uint8Array[] = [];
  private manifest: Manifest | null = null;
  private readonly contents: FileBytes[] = [];

  take(bytes: Uint8Array): void {
    if (this.firstError !== null) return;
    try {
      this.add(bytes);
    } catch (error) {
      this.firstError = error;
    }
  }

  private add(bytes: Uint8Array): void {
    if (!this.isSnapshot) {
      if (!isSnapshotStart(bytes)) throw new Error("it is another file");
      this.isSnapshot = true;
    }
    if (this.manifest !== null) {
      this.addContents(bytes);
      return;
    }
    const end = bytes.indexOf(NEWLINE);
    this.line.push(end < 0 ? bytes : bytes.subarray(0, end));
    if (end < 0) return;
    this.manifest = parseManifest(Buffer.concat(this.line).toString("utf8"));
    this.line = [];
    this.addContents(bytes.subarray(end + 1));
  }

  private addContents(bytes: Uint8Array): void {
    const { contents: lengths } = this.manifest as Manifest;
    for (let at = 0; at < bytes.length;) {
      const last = this.contents.at(-1);
      if (last === undefined || last.length === lengths[this.contents.length - 1]) {
        if (this.contents.length === lengths.length) throw new Error("it contains more data than its header lists");
        this.contents.push(new FileBytes(0));
        continue;
      }
      const count = Math.min(bytes.length - at, lengths[this.contents.length - 1] - last.length);
      last.write(bytes.subarray(at, at + count), last.length);
      at += count;
    }
  }

  finish(): ClusterSnapshot {
    const { manifest, contents } = this;
    if (this.firstError !== null) throw this.firstError;
    if (manifest === null) throw new Error("it is incomplete");
    // Empty files at the end of the snapshot have no bytes, so no chunk has added them yet.
    while (contents.length < manifest.contents.length) contents.push(new FileBytes(0));
    if (contents.some(({ length }, index) => length !== manifest.contents[index])) throw new Error("it is incomplete");
    const records = decodeBootstrap(contents[0].copy(), { compression: new NodeCompression() });
    const { clusterId, takenAt, skips } = manifest;
    const atMs = wallMs();
    const skippedMs = sumOf(skips.map(({ ms }) => ms));
    return {
      clusterId,
      properties: portableProperties(manifest.properties),
      security: null,
      takenAt,
      skips: [...skips, { atMs, ms: takenAt - skippedMs - atMs }],
      brokerIds: manifest.brokerIds,
      disks: buildDisks(manifest, contents),
      image: imageFromSnapshot(records.filter(isPortableRecord), 0, 0),
    };
  }
}

function buildDisks({ brokers, files }: Manifest, contents: readonly FileBytes[]): MemoryTree[] {
  const disks = Array.from({ length: brokers }, () => new MemoryTree());
  disks.forEach((disk, index) => {
    disk.makeDirectory(memoryDirectoryOf(index + 1));
  });
  for (const { broker, path, content, modifiedMs } of files) {
    const disk = disks[broker - 1];
    const full = `${memoryDirectoryOf(broker)}/${path}`;
    disk.makeDirectory(full.slice(0, full.lastIndexOf("/")));
    const file = contents[content].fork();
    file.modifiedMs = modifiedMs;
    disk.add(full, file);
  }
  return disks;
}
