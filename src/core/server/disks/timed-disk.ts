import { awakeMs } from "../../base/awake-time.ts";
import type { DiskCompletion, DiskError, DiskFile, DiskReadCompletion, Ports } from "../../ports/index.ts";
import { type DiskOperation, ForwardingDisk, ForwardingFile } from "../../storage/files/forwarding-disk.ts";

/** An operation that has taken too long. */
export interface SlowOperation {
  readonly operation: DiskOperation;
  readonly path: string;
  readonly latencyMs: number;
  readonly isPending: boolean;
}

/** A disk that times its asynchronous operations. Stalls of the event loop do not count. */
export class TimedDisk extends ForwardingDisk {
  /** Called when an operation starts. */
  onStarted: () => void = () => {};
  private readonly ports: Ports;
  private readonly slowMs: number;
  private readonly pending = new Set<TimedOperation>();
  private completed: SlowOperation[] = [];

  constructor(ports: Ports, slowMs: number) {
    super(ports.disk);
    this.ports = ports;
    this.slowMs = slowMs;
  }

  get isBusy(): boolean {
    return this.pending.size > 0;
  }

  /** Returns the slow operations that are pending, or have completed since the last call. */
  takeSlow(): SlowOperation[] {
    const nowMs = awakeMs(this.ports);
    const slow = this.completed;
    this.completed = [];
    for (const { operation, path, startMs } of this.pending)
      if (nowMs - startMs >= this.slowMs) slow.push({ operation, path, latencyMs: nowMs - startMs, isPending: true });
    return slow;
  }

  override open(path: string, create: boolean): DiskFile {
    return new ForwardingFile(this.inner.open(path, create), this);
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
    this.pending.add(timed);
    this.onStarted();
    return timed;
  }

  onCompleted(timed: TimedOperation): void {
    this.pending.delete(timed);
    const { operation, path, startMs } = timed;
    const latencyMs = awakeMs(this.ports) - startMs;
    if (latencyMs >= this.slowMs) this.completed.push({ operation, path, latencyMs, isPending: false });
  }
}

class TimedOperation implements DiskCompletion, DiskReadCompletion {
  readonly operation: DiskOperation;
  readonly path: string;
  readonly startMs: number;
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
