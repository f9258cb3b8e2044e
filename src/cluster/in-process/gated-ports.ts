import type {
  Disk,
  DiskCompletion,
  DiskError,
  DiskFile,
  DiskLock,
  DiskReadCompletion,
  HashName,
  KeyDerivation,
  Loop,
  Secrets,
  Timer,
  Timers,
  TimerTask,
  TurnTask,
  Worker,
  WorkerCompletion,
  WorkerJob,
  WorkerRun,
} from "../../core/ports/index.ts";
import { ForwardingDisk, ForwardingFile } from "../../core/storage/files/forwarding-disk.ts";
import type { GateResource, ProcessGate } from "./process-gate.ts";

/** Timers whose tasks pass through a broker's gate. */
export class GatedTimers implements Timers {
  private readonly inner: Timers;
  private readonly gate: ProcessGate;

  constructor(inner: Timers, gate: ProcessGate) {
    this.inner = inner;
    this.gate = gate;
  }

  schedule(delayMs: number, task: TimerTask): Timer {
    return new GatedTimer(this.inner, this.gate, delayMs, task);
  }
}

class GatedTimer implements Timer, TimerTask, GateResource {
  private readonly gate: ProcessGate;
  private readonly inner: Timer;
  private task: TimerTask | null;

  constructor(timers: Timers, gate: ProcessGate, delayMs: number, task: TimerTask) {
    this.gate = gate;
    this.task = task;
    gate.addResource(this);
    this.inner = timers.schedule(delayMs, this);
  }

  cancel(): void {
    this.task = null;
    this.inner.cancel();
    this.gate.removeResource(this);
  }

  onTimer(): void {
    this.gate.removeResource(this);
    this.gate.run(() => {
      const task = this.task;
      this.task = null;
      task?.onTimer();
    });
  }

  onProcessKilled(): void {
    this.task = null;
    this.inner.cancel();
  }
}

/** The event loop as one broker sees it. The broker's tasks wait while the broker is paused. */
export class GatedLoop implements Loop, TurnTask {
  private readonly inner: Loop;
  private readonly gate: ProcessGate;
  private tasks: TurnTask[] = [];

  constructor(inner: Loop, gate: ProcessGate) {
    this.inner = inner;
    this.gate = gate;
  }

  atTurnEnd(task: TurnTask): void {
    this.tasks.push(task);
    if (this.tasks.length === 1) this.inner.atTurnEnd(this);
  }

  onTurnEnd(): void {
    this.gate.run(() => {
      const tasks = this.tasks;
      this.tasks = [];
      for (const task of tasks) task.onTurnEnd();
    });
  }

  beginWork(kind: string, name: string, clientId: string | null): void {
    this.inner.beginWork(kind, name, clientId);
  }

  stalledMs(): number {
    return this.inner.stalledMs() + this.gate.pausedMs();
  }

  longStallsMs(): number {
    return this.inner.longStallsMs() + this.gate.pausedMs();
  }
}

/**
 * A disk whose callbacks pass through a broker's gate, and whose locks are released when the broker
 * is killed.
 */
export class GatedDisk extends ForwardingDisk {
  private readonly gate: ProcessGate;

  constructor(inner: Disk, gate: ProcessGate) {
    super(inner);
    this.gate = gate;
  }

  override open(path: string, create: boolean): DiskFile {
    return new GatedFile(this.inner.open(path, create), this, this.gate);
  }

  override lock(directory: string): DiskLock {
    const lock = this.inner.lock(directory);
    const resource = { onProcessKilled: () => lock.release() };
    this.gate.addResource(resource);
    return {
      release: () => {
        this.gate.removeResource(resource);
        lock.release();
      },
    };
  }

  override wrapCompletion(completion: DiskCompletion): DiskCompletion {
    return new GatedCompletion(this.gate, completion);
  }
}

class GatedCompletion implements DiskCompletion {
  private readonly gate: ProcessGate;
  private readonly completion: DiskCompletion;

  constructor(gate: ProcessGate, completion: DiskCompletion) {
    this.gate = gate;
    this.completion = completion;
  }

  onDiskDone(error: DiskError | null): void {
    this.gate.run(() => this.completion.onDiskDone(error));
  }
}

/**
 * A file that is closed when its broker is killed, just as the operating system closes a dead
 * process's files. Callbacks of pending operations are then never called.
 */
class GatedFile extends ForwardingFile implements GateResource {
  private readonly gate: ProcessGate;

  constructor(inner: DiskFile, disk: GatedDisk, gate: ProcessGate) {
    super(inner, disk);
    this.gate = gate;
    gate.addResource(this);
  }

  override read(position: number, into: Uint8Array, completion: DiskReadCompletion): void {
    const { gate } = this;
    this.inner.read(position, into, {
      onDiskRead: (error, bytesRead) => gate.run(() => completion.onDiskRead(error, bytesRead)),
    });
  }

  override close(): void {
    this.gate.removeResource(this);
    this.inner.close();
  }

  onProcessKilled(): void {
    this.inner.close();
  }
}

/** The process's worker thread. Results pass through a broker's gate. */
export class GatedWorker implements Worker {
  private readonly inner: Worker;
  private readonly gate: ProcessGate;

  constructor(inner: Worker, gate: ProcessGate) {
    this.inner = inner;
    this.gate = gate;
  }

  takes(load: number): boolean {
    return this.inner.takes(load);
  }

  allocate(bytes: number): ArrayBufferLike {
    return this.inner.allocate(bytes);
  }

  run(job: WorkerJob, completion: WorkerCompletion): WorkerRun {
    return this.inner.run(job, {
      onWorkerDone: (result, failure) => this.gate.run(() => completion.onWorkerDone(result, failure)),
    });
  }
}

/** Cryptographic functions that deliver derived keys through a broker's gate. */
export class GatedSecrets implements Secrets {
  private readonly inner: Secrets;
  private readonly gate: ProcessGate;

  constructor(inner: Secrets, gate: ProcessGate) {
    this.inner = inner;
    this.gate = gate;
  }

  hash(name: HashName, bytes: Uint8Array): Uint8Array {
    return this.inner.hash(name, bytes);
  }

  hmac(name: HashName, key: Uint8Array, bytes: Uint8Array): Uint8Array {
    return this.inner.hmac(name, key, bytes);
  }

  derive(derivation: KeyDerivation, onDerived: (key: Uint8Array) => void): void {
    this.inner.derive(derivation, (key) => this.gate.run(() => onDerived(key)));
  }
}
