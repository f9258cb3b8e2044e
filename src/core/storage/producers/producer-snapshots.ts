import type { Ports } from "../../ports/index.ts";
import { removeFile } from "../deletion/files.ts";
import { readBytes } from "../directories/meta-properties.ts";
import { asciiBytes } from "../files/checkpoint-file.ts";
import { checksum } from "../files/checksum.ts";
import { offsetName, parseOffsetName, SNAPSHOT_SUFFIX, WINDOWS_SUFFIX } from "../files/file-names.ts";
import type { LogContext, LogIdentity } from "../log-context.ts";
import {
  applyProducerWindows,
  decodeProducerSnapshot,
  encodeProducerSnapshot,
  encodeProducerWindows,
} from "./producer-snapshot.ts";
import type { ProducerState } from "./producer-state.ts";

interface SnapshotsOwner extends LogIdentity {
  readonly logStartOffset: number;
}

/** A snapshot within a segment only shortens the next start, so it must cost far less than the records that it covers. */
const MIN_COVERED_BYTES = 262144;
const COVERED_PER_SNAPSHOT_BYTE = 8;

/**
 * The `.snapshot` files of a log. There is one at the base offset of each segment, plus a more
 * recent one that is replaced as the log grows. Each snapshot has a companion file with the
 * producers' older batches.
 */
export class ProducerSnapshots {
  /** Whether the producer state is incomplete, so that no snapshot may be taken of it. */
  isSuspended = false;
  /** Offset at which the last `load` had to start without a snapshot; −1 if it found one. */
  missingAt = -1;
  private readonly ports: Ports;
  private readonly log: SnapshotsOwner;
  private readonly context: LogContext;
  /** Checksum of the log's name. */
  readonly owner: number;
  /** End offsets of the existing snapshots, in increasing order. */
  private offsets: number[] = [];
  /** Number of bytes to append until the next snapshot is worth its cost. */
  private dueInBytes: number;

  constructor(context: LogContext, log: SnapshotsOwner) {
    this.ports = context.ports;
    this.log = log;
    this.context = context;
    this.owner = checksum(asciiBytes(`${log.topic} ${log.partition}`));
    this.dueInBytes = this.minCoveredBytes;
  }

  private get minCoveredBytes(): number {
    return Math.min(MIN_COVERED_BYTES, (this.ports.smallSizes?.segmentBytes ?? Number.POSITIVE_INFINITY) / 8);
  }

  onAppended(bytes: number): void {
    this.dueInBytes -= bytes;
  }

  /** Whether the next checkpoint should take a snapshot. One below the log's start is of no use. */
  get isDue(): boolean {
    return this.dueInBytes <= 0 || Math.max(this.latestOffset, 0) < this.log.logStartOffset;
  }

  /** Finds the existing snapshots in a directory listing. */
  attach(names: readonly string[]): void {
    this.offsets = [];
    for (const name of names) {
      const offset = parseOffsetName(name, SNAPSHOT_SUFFIX);
      if (offset >= 0) this.offsets.push(offset);
    }
    for (const name of names) {
      const offset = parseOffsetName(name, WINDOWS_SUFFIX);
      if (offset >= 0 && !this.offsets.includes(offset))
        removeFile(this.ports.disk, `${this.log.directory}/${name}`, "derived");
    }
    this.offsets.sort((a, b) => a - b);
  }

  get latestOffset(): number {
    return this.offsets.length === 0 ? -1 : this.offsets[this.offsets.length - 1];
  }

  /**
   * Returns the paths of the snapshot at `offset` and its companion file, or an empty array if
   * there is no such snapshot.
   */
  pathsOf(offset: number): string[] {
    return this.offsets.includes(offset) ? [this.windowsPath(offset), this.path(offset)] : [];
  }

  private path(offset: number): string {
    return `${this.log.directory}/${offsetName(offset)}${SNAPSHOT_SUFFIX}`;
  }

  private windowsPath(offset: number): string {
    return `${this.log.directory}/${offsetName(offset)}${WINDOWS_SUFFIX}`;
  }

  /** Writes a snapshot of the state, without syncing it. Throws DiskError. */
  take(state: ProducerState): void {
    // A snapshot would hide that the producers of the remote records are unknown.
    if (this.isSuspended || this.missingAt > this.log.logStartOffset) return;
    const offset = state.endOffset;
    const bytes = encodeProducerSnapshot(this.ports.digest, state);
    const windows = encodeProducerWindows(this.ports.digest, state, bytes, this.owner);
    writeFileWithoutSync(this.ports, this.windowsPath(offset), windows);
    writeFileWithoutSync(this.ports, this.path(offset), bytes);
    this.dueInBytes = Math.max(this.minCoveredBytes, COVERED_PER_SNAPSHOT_BYTE * (bytes.length + windows.length));
    if (this.offsets.includes(offset)) return;
    this.offsets.push(offset);
    this.offsets.sort((a, b) => a - b);
  }

  /** Removes all snapshots except the latest one, the latest one up to `writtenPoint`, and those at a segment's base. */
  removeStrays(segmentBases: readonly number[], writtenPoint = -1): void {
    const kept = new Set([...segmentBases, this.latestOffset, this.offsets.findLast((at) => at <= writtenPoint)]);
    this.removeWhere((offset) => !kept.has(offset));
  }

  removeAbove(offset: number): void {
    this.removeWhere((at) => at > offset);
  }

  remove(offset: number): void {
    this.removeWhere((at) => at === offset);
  }

  /** Stops using a snapshot. Returns a function that removes its files, unless it has been taken again. */
  retire(offset: number): () => void {
    const exists = this.offsets.includes(offset);
    this.offsets = this.offsets.filter((at) => at !== offset);
    return () => {
      if (exists && !this.offsets.includes(offset)) this.removeFiles(offset);
    };
  }

  private removeWhere(mustRemove: (offset: number) => boolean): void {
    const kept: number[] = [];
    for (const offset of this.offsets) {
      if (mustRemove(offset)) this.removeFiles(offset);
      else kept.push(offset);
    }
    this.offsets = kept;
  }

  private removeFiles(offset: number): void {
    removeFile(this.ports.disk, this.path(offset), "derived");
    removeFile(this.ports.disk, this.windowsPath(offset), "derived");
  }

  /**
   * Loads the newest valid snapshot at or below `offset` into `state`, and sets `state.endOffset`
   * to the snapshot's offset. If there is no such snapshot, the state is empty and starts at
   * `localLogStartOffset`. Damaged snapshots are removed. So are snapshots with a mismatched
   * `.producers` file, because retries of older batches would not be recognized. Snapshots written
   * by Apache Kafka have no such file, and are used without it.
   */
  load(state: ProducerState, offset: number, localLogStartOffset: number): void {
    this.missingAt = -1;
    // The caller replays an unknown amount, which the next start should be spared.
    this.dueInBytes = 0;
    for (let i = this.offsets.length - 1; i >= 0; i--) {
      const at = this.offsets[i];
      if (at > offset) continue;
      if (at < localLogStartOffset) break;
      const snapshot = readBytes(this.ports.disk, this.path(at));
      const entries = snapshot === null ? null : decodeProducerSnapshot(this.ports.digest, snapshot);
      if (snapshot === null || entries === null) {
        this.ports.logger.warn("A damaged producer snapshot was removed.", { path: this.path(at) });
        this.remove(at);
        continue;
      }
      const windows = readBytes(this.ports.disk, this.windowsPath(at));
      if (windows !== null && !applyProducerWindows(this.ports.digest, windows, at, snapshot, entries, this.owner)) {
        this.ports.logger.warn("A producer snapshot with a damaged .producers file was removed.", {
          path: this.path(at),
        });
        this.remove(at);
        continue;
      }
      const { isClockTrusted, hasCurrentConfig, config } = this.context;
      state.restore(
        entries,
        at,
        this.ports.clock,
        isClockTrusted && hasCurrentConfig ? config.producerIdExpirationMs : Number.POSITIVE_INFINITY,
      );
      return;
    }
    this.missingAt = localLogStartOffset;
    state.clear(localLogStartOffset);
  }
}

/** Writes a small file without syncing it. */
function writeFileWithoutSync(ports: Ports, path: string, bytes: Uint8Array): void {
  const file = ports.disk.open(path, true);
  try {
    file.writeSync(bytes, 0);
    if (file.size() > bytes.length) file.truncate(bytes.length);
  } finally {
    file.close();
  }
}
