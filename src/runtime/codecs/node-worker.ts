import type { Worker as Thread } from "node:worker_threads";
import type { Worker, WorkerCompletion, WorkerJob, WorkerResult, WorkerRun } from "../../core/ports/index.ts";
import { DISTRIBUTION, RUNS_FROM_SOURCES } from "../distribution.ts";
import { clearTimeout, setImmediate, setTimeout } from "../time/real-time.ts";
import { isOutOfMemory, requireAddressSpace } from "./out-of-memory.ts";

/** Idle time after which the thread exits to free its memory, in ms. */
const IDLE_TIMEOUT_MS = 30_000;
/**
 * A job that killed its thread is retried once, because something else may have used up the memory.
 */
const MAX_ATTEMPTS = 2;
/**
 * Address space that V8 reserves for a new thread, in bytes. If there is not enough, V8 aborts the
 * process.
 */
const THREAD_ADDRESS_BYTES = 805306368;
/** Jobs create few objects, and each collection of the young generation frees their buffers. */
const YOUNG_GENERATION_MB = 3;

/** The thread's response to a job. */
export interface ThreadResponse {
  readonly result: WorkerResult | null;
  readonly failure: string;
  /** Size of the thread's heap and buffers after the job. */
  readonly memoryBytes?: number;
}

interface Task {
  readonly job: WorkerJob;
  readonly completion: WorkerCompletion;
  attempts: number;
}

/**
 * Runs jobs in a separate thread, one at a time, because each may need as much memory as
 * `holdfast.decompressed.batch.max.bytes` allows. Jobs never fall back to the event loop.
 */
export class NodeWorker implements Worker {
  /** Number of jobs started so far. */
  started = 0;
  private threadBytes = 0;
  private readonly program: URL;
  private readonly shareBytes: number;
  private thread: Thread | null = null;
  private current: Task | null = null;
  private readonly queue: Task[] = [];
  private idleTimer: NodeJS.Timeout | null = null;

  /** `shareBytes` is the memory that the thread may keep between jobs. */
  constructor(program: URL = threadProgram(), shareBytes: number = Number.POSITIVE_INFINITY) {
    this.program = program;
    this.shareBytes = shareBytes;
  }

  get memoryBytes(): number {
    return this.thread === null ? 0 : this.threadBytes;
  }

  takes(load: number): boolean {
    return load > 1;
  }

  allocate(bytes: number): ArrayBufferLike {
    return new SharedArrayBuffer(bytes);
  }

  run(job: WorkerJob, completion: WorkerCompletion): WorkerRun {
    const task = { job, completion, attempts: 0 };
    this.queue.push(task);
    this.startNext();
    return { cancel: () => this.cancel(task) };
  }

  /**
   * Cancels a running job by terminating its thread, because a job cannot be interrupted. Queued
   * jobs wait until the thread has exited, because they are often cancelled too when their clients
   * give up.
   */
  private cancel(task: Task): void {
    if (task !== this.current) return;
    task.attempts = MAX_ATTEMPTS;
    void this.thread?.terminate();
  }

  private startNext(): void {
    if (this.current !== null) return;
    if (this.idleTimer !== null) clearTimeout(this.idleTimer);
    this.idleTimer = null;
    const task = this.queue.shift();
    if (task === undefined) {
      this.idleTimer = setTimeout(() => this.stopThread(), IDLE_TIMEOUT_MS);
      this.idleTimer.unref();
      return;
    }
    this.current = task;
    this.started++;
    this.runOnThread(task);
  }

  private runOnThread(task: Task): void {
    task.attempts++;
    try {
      this.thread ??= this.start();
      // Transferring a view would transfer its whole buffer.
      const bytes = task.job.bytes.map((each) => each.slice());
      this.thread.postMessage(
        { ...task.job, bytes },
        bytes.map(({ buffer }) => buffer),
      );
    } catch (error) {
      // There is not enough memory for the copies, or the thread cannot start.
      const failure = describe(error);
      setImmediate(() => this.settle(task, { result: null, failure }));
    }
  }

  private start(): Thread {
    requireAddressSpace(THREAD_ADDRESS_BYTES);
    const { Worker: Thread } = process.getBuiltinModule("node:worker_threads");
    const thread = new Thread(this.program, {
      execArgv: [],
      workerData: this.shareBytes,
      resourceLimits: { maxYoungGenerationSizeMb: YOUNG_GENERATION_MB },
    });
    let failure = "its thread exited";
    thread.on("message", (response: ThreadResponse) => {
      this.threadBytes = response.memoryBytes ?? 0;
      if (this.thread === thread) this.settle(this.current, response);
    });
    thread.on("error", (error) => {
      failure = describe(error);
    });
    thread.on("exit", () => this.onThreadExit(thread, failure));
    thread.unref();
    return thread;
  }

  private stopThread(): void {
    const { thread } = this;
    this.thread = null;
    this.idleTimer = null;
    void thread?.terminate();
  }

  private onThreadExit(thread: Thread, failure: string): void {
    if (this.thread !== thread) return;
    this.thread = null;
    const { current } = this;
    if (current === null) return;
    if (current.attempts < MAX_ATTEMPTS) this.runOnThread(current);
    else this.settle(current, { result: null, failure });
  }

  private settle(task: Task | null, { result, failure }: ThreadResponse): void {
    if (task === null || task !== this.current) return;
    this.current = null;
    this.startNext();
    task.completion.onWorkerDone(result, failure);
  }
}

function threadProgram(): URL {
  return new URL(
    RUNS_FROM_SOURCES ? "../src/runtime/codecs/worker-thread.ts" : "program/worker-thread.js",
    DISTRIBUTION,
  );
}

function describe(error: unknown): string {
  return isOutOfMemory(error) ? "the broker is out of memory" : String(error);
}
