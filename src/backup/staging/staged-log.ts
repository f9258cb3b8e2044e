import { checkedBatches } from "../../admin/backup/batches.ts";
import { type LogName, type SavedLog, sha256Of } from "../../admin/backup/manifest.ts";
import { nameOf } from "../../core/base/topic-partition.ts";
import type { Disk } from "../../core/ports/index.ts";
import { baseOffset, batchBytes, lastOffset, partitionLeaderEpoch } from "../../core/protocol/records/batch.ts";
import { encodePartitionMetadata } from "../../core/storage/directories/meta-properties.ts";
import { encodeEpochs } from "../../core/storage/files/checkpoint-file.ts";
import {
  INDEX_SUFFIX,
  LEADER_EPOCH_CHECKPOINT,
  LOG_SUFFIX,
  offsetName,
  PARTITION_METADATA,
  SNAPSHOT_SUFFIX,
  TIME_INDEX_SUFFIX,
  TRANSACTION_INDEX_SUFFIX,
} from "../../core/storage/files/file-names.ts";
import type { EpochEntry } from "../../core/storage/leader-epochs.ts";
import { loadLogNow } from "../../core/storage/loading/log-loader.ts";
import { DEFAULT_LOG_CONFIG } from "../../core/storage/log-config.ts";
import type { LogContext } from "../../core/storage/log-context.ts";
import { MAX_RELATIVE_OFFSET } from "../../core/storage/segment.ts";
import { StorageError } from "../../core/storage/storage-error.ts";
import { type OpenTransactions, type RemotePart, trackTransaction } from "../saved-cluster.ts";
import { withFile } from "./disk-steps.ts";

const INDEX_SUFFIXES = [INDEX_SUFFIX, TIME_INDEX_SUFFIX, TRANSACTION_INDEX_SUFFIX];
const READ_BYTES = 1024 * 1024;

/** What a staged log's files hold. Anything beyond it is removed after a crash. */
export interface LogState extends LogName {
  /** Index of the log directory, and name of the folder in its staging area. */
  readonly directory: number;
  readonly folder: string;
  readonly copy: string;
  /** The last round whose batches the log has in full. */
  round: number;
  start: number;
  end: number;
  /** Whether compaction has removed batches. */
  hasGaps: boolean;
  readonly segments: { readonly base: number; bytes: number }[];
  readonly epochs: EpochEntry[];
  readonly open: OpenTransactions;
  /** The offset below which the log is indexed, the segment of that offset, and the checksum of its indexes. */
  indexed: { readonly end: number; readonly base: number; readonly sum: string };
  unindexedBytes: number;
}

/** The folder of one replica before a broker gets it. It is only appended to, and trimmed by whole segments. */
export class StagedLog {
  readonly state: LogState;
  readonly path: string;
  private readonly context: LogContext;
  private readonly disk: Disk;
  private readonly unsynced = new Set<string>();
  private hasNewNames = true;

  constructor(context: LogContext, path: string, state: LogState) {
    this.context = context;
    this.disk = context.ports.disk;
    this.path = path;
    this.state = state;
  }

  static create(
    context: LogContext,
    path: string,
    log: LogName,
    own: Pick<LogState, "directory" | "folder" | "copy" | "start">,
  ): StagedLog {
    const { topic, topicId, partition } = log;
    context.ports.disk.makeDirectory(path);
    const empty = { round: 0, end: own.start, hasGaps: false, segments: [], epochs: [], open: {}, unindexedBytes: 0 };
    const indexed = { end: 0, base: 0, sum: "" };
    return new StagedLog(context, path, { topic, topicId, partition, ...own, ...empty, indexed });
  }

  get bytes(): number {
    return this.state.segments.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  /** Cuts the files back to the state. Returns false if they have less. */
  recover(): boolean {
    const { disk, state } = this;
    if (!disk.exists(this.path)) return false;
    for (const { base, bytes } of state.segments) {
      const path = this.fileOf(base, LOG_SUFFIX);
      const size = withFile(disk, path, (file) => file.size());
      if (size < bytes) return false;
      if (size > bytes) withFile(disk, path, (file) => file.truncate(bytes));
    }
    // Even a kill leaves a previous run's truncation unsynced.
    for (const { base } of state.segments.slice(-1)) this.unsynced.add(this.fileOf(base, LOG_SUFFIX));
    const { base } = state.indexed;
    // The loader rewrites the ends of the last indexes.
    const isIndexed = this.indexSum(base) === state.indexed.sum;
    if (!isIndexed) {
      state.indexed = { end: base, base, sum: "" };
      state.unindexedBytes = state.segments.reduce((sum, each) => sum + (each.base >= base ? each.bytes : 0), 0);
    }
    const bases = new Set(state.segments.map((each) => each.base));
    const belongs = (name: string, offset: number): boolean => {
      if (name.endsWith(LOG_SUFFIX)) return bases.has(offset);
      if (!INDEX_SUFFIXES.some((suffix) => name.endsWith(suffix))) return offset <= state.indexed.end;
      return bases.has(offset) && (offset < base || (offset === base && isIndexed));
    };
    for (const { name } of disk.list(this.path))
      if (!belongs(name, Number.parseInt(name, 10))) disk.remove(`${this.path}/${name}`);
    return true;
  }

  /** Returns whether appending and trimming can turn this log into `log`. */
  leadsTo(log: SavedLog, copy: string): boolean {
    const { state } = this;
    const isUseful = state.end > log.start || state.start === log.start;
    return state.copy === copy && state.start <= log.start && state.end <= log.end && isUseful;
  }

  /**
   * Whether a transaction is open although the log has none of its batches any more. A replica that never had them
   * would get no marker for it, and without a marker this one would stall its consumers.
   */
  get hasForgottenTransaction(): boolean {
    return Object.values(this.state.open).some(({ end }) => end <= this.state.start);
  }

  /** Appends whole batches. `onFull` is called before each new segment. */
  append(batches: Uint8Array, segmentBytes: number, onFull?: () => void): void {
    const { state } = this;
    let written = 0;
    const flush = (to: number): void => {
      const segment = state.segments[state.segments.length - 1];
      this.write(this.fileOf(segment.base, LOG_SUFFIX), batches.subarray(written, to), segment.bytes);
      segment.bytes += to - written;
      state.unindexedBytes += to - written;
      written = to;
    };
    for (let at = 0; at < batches.length; at += batchBytes(batches, at)) {
      const first = baseOffset(batches, at);
      const last = lastOffset(batches, at);
      const epoch = partitionLeaderEpoch(batches, at);
      // The log may start within its first batch, or in a gap before it.
      const segment = state.segments.at(-1) ?? this.addSegment(Math.min(first, state.end));
      const size = segment.bytes + at - written;
      if ((size > 0 && size + batchBytes(batches, at) > segmentBytes) || last - segment.base > MAX_RELATIVE_OFFSET) {
        flush(at);
        onFull?.();
        this.addSegment(last - state.end > MAX_RELATIVE_OFFSET ? first : state.end);
      }
      if (first > state.end) state.hasGaps = true;
      if (epoch > (state.epochs.at(-1)?.epoch ?? -1)) state.epochs.push({ epoch, startOffset: first });
      trackTransaction(state.open, batches, at);
      state.end = last + 1;
    }
    if (batches.length > 0) flush(batches.length);
  }

  /** Moves the start. Returns the files that can be removed once the new state is durable. */
  trim(start: number): string[] {
    const { segments, epochs } = this.state;
    this.state.start = start;
    while (epochs.length > 1 && epochs[1].startOffset <= start) epochs.shift();
    const count = segments.findLastIndex(({ base }) => base <= start);
    if (count <= 0) return [];
    segments.splice(0, count);
    const old = this.disk.list(this.path).filter(({ name }) => Number.parseInt(name, 10) < segments[0].base);
    return old.map(({ name }) => `${this.path}/${name}`);
  }

  /** Calls `visit` with each batch from the start on. */
  read(visit: (batch: Uint8Array) => void): void {
    for (const { base, bytes } of this.state.segments) {
      const path = this.fileOf(base, LOG_SUFFIX);
      for (let position = 0, size = READ_BYTES; position < bytes;) {
        const from = position;
        const buffer = new Uint8Array(Math.min(size, bytes - position));
        withFile(this.disk, path, (file) => file.readSync(buffer, 0, buffer.length, from));
        for (const batch of checkedBatches(buffer, this.context.ports.digest, path)) {
          if (lastOffset(batch, 0) >= this.state.start) visit(batch);
          position += batch.length;
        }
        if (position === from && size >= bytes) throw this.damage();
        if (position === from) size *= 2;
      }
    }
  }

  /** Lets the brokers' own loader index the new batches, so that a start need not read them. */
  index(): void {
    const { state, path: directory } = this;
    if (state.unindexedBytes === 0) return;
    const { end: recoveryPoint, base: from } = state.indexed;
    const identity = { ...state, directory, parentDirectory: directory, directoryId: "" };
    const options = { clean: false, recoveryPoint, writtenPoint: recoveryPoint, logStartOffset: 0, mustRewrite: false };
    const log = loadLogNow(this.context, identity, DEFAULT_LOG_CONFIG, options);
    try {
      if (log.damage !== null || log.appendEndOffset !== state.end) throw this.damage();
      log.prepareClose();
    } finally {
      log.dispose("it is indexed");
    }
    for (const { name } of this.disk.list(directory))
      if (Number.parseInt(name, 10) >= from && !name.endsWith(LOG_SUFFIX)) this.unsynced.add(`${directory}/${name}`);
    const { base } = state.segments[state.segments.length - 1];
    state.indexed = { end: state.end, base, sum: this.indexSum(base) };
    state.unindexedBytes = 0;
    this.hasNewNames = true;
  }

  /** Adds the files that a broker expects besides the batches. */
  complete(remote: RemotePart | null): void {
    const { state, path } = this;
    if (state.segments.length === 0)
      this.write(this.fileOf(this.addSegment(state.end).base, LOG_SUFFIX), new Uint8Array(0));
    if (remote === null) this.index();
    else this.write(this.fileOf(state.segments[0].base, SNAPSHOT_SUFFIX), remote.producers);
    const epochs =
      remote?.epochs ??
      state.epochs.map(({ epoch, startOffset }) => ({ epoch, startOffset: Math.max(startOffset, state.start) }));
    if (epochs.length > 0) this.write(`${path}/${LEADER_EPOCH_CHECKPOINT}`, encodeEpochs(epochs));
    this.write(`${path}/${PARTITION_METADATA}`, encodePartitionMetadata(state.topicId));
    this.hasNewNames = true;
  }

  /** Returns what must be synced before the current state is saved, and counts it as synced. */
  takeUnsynced(): { files: string[]; folders: string[] } {
    const unsynced = { files: [...this.unsynced], folders: this.hasNewNames ? [this.path] : [] };
    this.unsynced.clear();
    this.hasNewNames = false;
    return unsynced;
  }

  private addSegment(base: number): LogState["segments"][number] {
    const segment = { base, bytes: 0 };
    this.state.segments.push(segment);
    this.hasNewNames = true;
    return segment;
  }

  private write(path: string, bytes: Uint8Array, position = 0): void {
    withFile(this.disk, path, (file) => file.writeSync(bytes, position));
    this.unsynced.add(path);
  }

  private indexSum(base: number): string {
    const { disk } = this;
    const paths = INDEX_SUFFIXES.map((suffix) => this.fileOf(base, suffix));
    return sha256Of(paths.map((path) => (disk.exists(path) ? sha256Of(disk.readFile(path)) : "")).join()).slice(0, 16);
  }

  private fileOf(base: number, suffix: string): string {
    return `${this.path}/${offsetName(base)}${suffix}`;
  }

  private damage(): StorageError {
    const text = `The copy of ${nameOf(this.state)} in ${this.path} is damaged. Remove that folder, and repeat the command.`;
    return new StorageError("DAMAGED", this.path, text);
  }
}
