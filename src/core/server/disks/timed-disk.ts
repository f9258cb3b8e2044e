import { awakeMs } from "../../base/awake-time.ts";
import type { DiskCompletion, DiskError, DiskFile, DiskReadCompletion, Ports } from "../../ports/index.ts";
import { type DiskOperation, ForwardingDisk, ForwardingFile } from "../../storage/files/forwarding-disk.ts";
import { UnsyncedBytes } from "./unsynced-bytes.ts";

/** The lowest rate at which a healthy disk syncs data, in bytes per ms. Other files may be using it too. */
const MIN_SYNC_RATE = 4000;
/** Time that a sync may take on a healthy disk, however much it has to write, in ms. */
const MAX_SYNC_MS = 30_000;

/** An operation that has taken too long. */
export interface SlowOperation {
  readonly operation: DiskOperation;
  readonly path: string;
  readonly latencyMs: number;
  readonly isPending: boolean;
  /** Whether this is a sync that has enough data to write to explain its latency. */
  readonly isExcused: boolean;
}

/** A disk that times its asynchronous operations. Stalls of the event loop do not count. */
export class TimedDisk extends ForwardingDisk {
  /** Called when an operation starts. */
  onStarted: () => void = () => {};
  private readonly ports: Ports;
  private readonly slowMs: number;
  private readonly pending = new Set<TimedOperation>();
  private readonly unsynced = new UnsyncedBytes();
  private completed: SlowOperation[] = [];

  constructor(ports: Ports, slowMs: number) {
    super(ports.disk);
    this.ports = ports;
    this.slowMs = slowMs;
  }

  /** Time for which the oldest pending operation has run, in ms; null if there is none. */
  get oldestPendingMs(): number | null {
    const [oldest] = this.pending;
    return oldest === undefined ? null : awakeMs(this.ports) - oldest.startMs;
  }

  /** Returns the slow operations that are pending, or have completed since the last call. */
  takeSlow(): SlowOperation[] {
    const nowMs = awakeMs(this.ports);
    const slow = this.completed;
    this.completed = [];
    for (const timed of this.pending) if (nowMs - timed.startMs >= this.slowMs) slow.push(this.describe(timed, nowMs));
    this.unsynced.expire(nowMs);
    return slow;
  }

  private describe(timed: TimedOperation, nowMs: number): SlowOperation {
    const { operation, path, startMs, dirtyBytes } = timed;
    const latencyMs = nowMs - startMs;
    const isExcused = latencyMs < Math.min(this.slowMs + dirtyBytes / MIN_SYNC_RATE, MAX_SYNC_MS);
    return { operation, path, latencyMs, isPending: this.pending.has(timed), isExcused };
  }

  override open(path: string, create: boolean): DiskFile {
    return new CountingFile(this.inner.open(path, create), this);
  }

  override wrapCompletion(
    completion: DiskCompletion,
    operation: DiskOperation | "remove",
    path: string,
  ): DiskCompletion {
    return operation === "remove" ? completion : this.start(operation, path, completion, null);
  }

  override wrapRead(completion: DiskReadCompletion, path: string): DiskReadCompletion {
    return this.start("read", path, null, completion);
  }

  private start(
    operation: DiskOperation,
    path: string,
    writer: DiskCompletion | null,
    reader: DiskReadCompletion | null,
  ): TimedOperation {
    const timed = new TimedOperation(this, operation, path, awakeMs(this.ports), writer, reader);
    if (operation === "sync") timed.dirtyBytes = this.unsynced.of(path);
    this.pending.add(timed);
    this.onStarted();
    return timed;
  }

  onWrite(path: string, bytes: number): void {
    this.unsynced.add(path, bytes, awakeMs(this.ports));
  }

  onCompleted(timed: TimedOperation): void {
    this.pending.delete(timed);
    if (timed.dirtyBytes > 0) this.unsynced.subtract(timed.path, timed.dirtyBytes);
    const nowMs = awakeMs(this.ports);
    if (nowMs - timed.startMs >= this.slowMs) this.completed.push(this.describe(timed, nowMs));
  }
}

/** A file that reports the sizes of its writes. */
class CountingFile extends ForwardingFile {
  private readonly owner: TimedDisk;

  constructor(inner: DiskFile, owner: TimedDisk) {
    super(inner, owner);
    this.owner = owner;
  }

  override write(position: number, chunks: readonly Uint8Array[], completion: DiskCompletion): void {
    let bytes = 0;
    for (const chunk of chunks) bytes += chunk.length;
    this.owner.onWrite(this.path, bytes);
    super.write(position, chunks, completion);
  }
}

class TimedOperation implements DiskCompletion, DiskReadCompletion {
  readonly operation: DiskOperation;
  readonly path: string;
  readonly startMs: number;
  /** Number of bytes that a sync may have to write; 0 for other operations. */
  dirtyBytes = 0;
  private readonly disk: TimedDisk;
  private readonly writer: DiskCompletion | null;
  private readonly reader: DiskReadCompletion | null;

  constructor(
    disk: TimedDisk,
    operation: DiskOperation,
    path: string,
    startMs: number,
    writer: DiskCompletion | null,
    reader: DiskReadCompletion | null,
  ) {
    this.disk = disk;
    this.operation = operation;
    this.path = path;
    this.startMs = startMs;
    this.writer = writer;
    this.reader = reader;
  }

  onDiskDone(error: DiskError | null): void {
    this.disk.onCompleted(this);
    this.writer?.onDiskDone(error);
  }

  onDiskRead(error: DiskError | null, bytesRead: number): void {
    this.disk.onCompleted(this);
    this.reader?.onDiskRead(error, bytesRead);
  }
}
