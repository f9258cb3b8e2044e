import { crc32c, crc32cUpdate } from "../../base/crc32c.ts";
import { SeededRandom } from "../../base/random.ts";
import { REGEXP_PATTERNS } from "../../base/regexp-patterns.ts";
import {
  type Clock,
  type CodecId,
  type Compression,
  CompressionError,
  type Connection,
  type Digest,
  type LogFields,
  type Logger,
  type Loop,
  type Network,
  type NetworkListener,
  type Patterns,
  type Ports,
  type Random,
  type Secrets,
  type Timer,
  type Timers,
  type TimerTask,
  type TurnTask,
  type Worker,
  type WorkerCompletion,
  type WorkerJob,
  type WorkerRun,
} from "../../ports/index.ts";
import { PlainSecrets } from "../../security/plain-secrets.ts";
import { runJob } from "../jobs/run-job.ts";
import { TestDisk } from "./test-disk.ts";

/**
 * Ports for unit tests, with an in-memory disk. Time and turns advance only under the test's
 * control.
 */
export class TestPorts implements Ports {
  readonly clock = new TestClock();
  readonly timers: TestTimers;
  readonly loop = new TestLoop();
  readonly disk: TestDisk;
  readonly network: Network = new NoNetwork();
  readonly random: Random;
  readonly compression: Compression;
  readonly digest: Digest;
  readonly patterns: Patterns = REGEXP_PATTERNS;
  readonly secrets: Secrets;
  readonly logger = new TestLogger();
  readonly worker: TestWorker;

  constructor(disk: TestDisk = new TestDisk(), compression: Compression = new NoCompression(), seed = 1) {
    this.timers = new TestTimers(this.clock);
    this.disk = disk;
    this.random = new SeededRandom(seed);
    this.compression = compression;
    this.digest = { crc32c, crc32cUpdate };
    this.secrets = new PlainSecrets(this.timers);
    this.worker = new TestWorker(this);
  }

  /** Runs turns, disk operations and jobs until there is nothing left to do. Timers do not fire. */
  settle(): void {
    for (;;) {
      this.loop.endTurn();
      if (!this.disk.runOne() && !this.worker.runOne() && !this.loop.hasWork) return;
    }
  }

  /** Advances time. Timers fire in order, each in its own turn. */
  advance(ms: number): void {
    const end = this.clock.monotonic + ms;
    for (;;) {
      const next = this.timers.nextDue();
      if (next === null || next > end) break;
      this.clock.moveTo(next);
      this.timers.fireOne();
      this.settle();
    }
    this.clock.moveTo(end);
    this.settle();
  }

  /** Returns the ports of a new process with the same disk. */
  afterCrash(): TestPorts {
    const ports = new TestPorts(this.disk.afterCrash(), this.compression);
    ports.clock.wall = this.clock.wall;
    return ports;
  }
}

class TestClock implements Clock {
  monotonic = 0;
  wall = 1_700_000_000_000;

  monotonicMs(): number {
    return this.monotonic;
  }

  wallMs(): number {
    return Math.floor(this.wall);
  }

  skippedMs(): number {
    return 0;
  }

  clusterTimeOf(timestamp: number): number {
    return timestamp;
  }

  moveTo(monotonic: number): void {
    this.wall += monotonic - this.monotonic;
    this.monotonic = monotonic;
  }
}

class TestTimers implements Timers {
  private readonly clock: TestClock;
  private readonly waiting: { due: number; order: number; task: TimerTask }[] = [];
  private order = 0;

  constructor(clock: TestClock) {
    this.clock = clock;
  }

  schedule(delayMs: number, task: TimerTask): Timer {
    const entry = { due: this.clock.monotonic + delayMs, order: this.order++, task };
    this.waiting.push(entry);
    return {
      cancel: () => {
        const at = this.waiting.indexOf(entry);
        if (at >= 0) this.waiting.splice(at, 1);
      },
    };
  }

  nextDue(): number | null {
    return this.first()?.due ?? null;
  }

  fireOne(): void {
    const entry = this.first();
    if (entry === null) return;
    this.waiting.splice(this.waiting.indexOf(entry), 1);
    entry.task.onTimer();
  }

  private first(): { due: number; order: number; task: TimerTask } | null {
    let first: { due: number; order: number; task: TimerTask } | null = null;
    for (const entry of this.waiting) {
      if (first === null || entry.due < first.due || (entry.due === first.due && entry.order < first.order)) {
        first = entry;
      }
    }
    return first;
  }
}

class TestLoop implements Loop {
  private tasks: TurnTask[] = [];

  get hasWork(): boolean {
    return this.tasks.length > 0;
  }

  atTurnEnd(task: TurnTask): void {
    this.tasks.push(task);
  }

  endTurn(): void {
    while (this.tasks.length > 0) {
      const tasks = this.tasks;
      this.tasks = [];
      for (const task of tasks) task.onTurnEnd();
    }
  }

  beginWork(): void {}

  stalledMs(): number {
    return 0;
  }

  longStallsMs(): number {
    return 0;
  }
}

class TestLogger implements Logger {
  readonly lines: { level: string; message: string; fields: LogFields }[];
  private readonly fields: LogFields;

  constructor(lines: { level: string; message: string; fields: LogFields }[] = [], fields: LogFields = {}) {
    this.lines = lines;
    this.fields = fields;
  }

  private add(level: string, message: string, fields: LogFields = {}): void {
    this.lines.push({ level, message, fields: { ...this.fields, ...fields } });
  }

  debug(message: string, fields?: LogFields): void {
    this.add("debug", message, fields);
  }

  info(message: string, fields?: LogFields): void {
    this.add("info", message, fields);
  }

  warn(message: string, fields?: LogFields): void {
    this.add("warn", message, fields);
  }

  error(message: string, fields?: LogFields): void {
    this.add("error", message, fields);
  }

  child(fields: LogFields): Logger {
    return new TestLogger(this.lines, { ...this.fields, ...fields });
  }
}

/** A worker that records its jobs and runs them only when the test allows it. */
export class TestWorker implements Worker {
  /** Maximum load of a job that runs on the main thread. Larger jobs run in this worker. */
  loopLoad = 1;
  /** Whether jobs are held back until the test clears this flag. */
  isHeld = false;
  /** The kinds of all jobs so far. */
  readonly kinds: string[] = [];
  readonly waiting: { readonly job: WorkerJob; readonly completion: WorkerCompletion; isCancelled: boolean }[] = [];
  private readonly codecs: { digest: Digest; compression: Compression };

  constructor(codecs: { digest: Digest; compression: Compression }) {
    this.codecs = codecs;
  }

  takes(load: number): boolean {
    return load > this.loopLoad;
  }

  allocate(bytes: number): ArrayBufferLike {
    return new ArrayBuffer(bytes);
  }

  run(job: WorkerJob, completion: WorkerCompletion): WorkerRun {
    this.kinds.push(job.kind);
    const entry = { job, completion, isCancelled: false };
    this.waiting.push(entry);
    return {
      cancel: () => {
        entry.isCancelled = true;
      },
    };
  }

  /** Completes the oldest job. Returns false if there is none, or if jobs are held. */
  runOne(): boolean {
    if (this.isHeld) return false;
    const next = this.waiting.shift();
    if (next?.isCancelled) next.completion.onWorkerDone(null, "cancelled");
    else next?.completion.onWorkerDone(runJob({ ...this.codecs, allocate: this.allocate }, next.job), "");
    return next !== undefined;
  }

  /** Simulates the worker thread dying and losing its current job. */
  loseOne(): void {
    this.waiting.shift()?.completion.onWorkerDone(null, "its thread exited");
  }
}

/**
 * A `Compression` without codecs, so that only uncompressed batches can be read. Codec tests use
 * the real implementation.
 */
export class NoCompression implements Compression {
  supports(): boolean {
    return false;
  }

  compress(codec: CodecId): Uint8Array {
    throw new CompressionError(`no codec ${codec} in this test`);
  }

  decompress(codec: CodecId): Uint8Array {
    throw new CompressionError(`no codec ${codec} in this test`);
  }
}

class NoNetwork implements Network {
  listen(): NetworkListener {
    throw new Error("no network in this test");
  }

  connect(): Connection {
    throw new Error("no network in this test");
  }
}
