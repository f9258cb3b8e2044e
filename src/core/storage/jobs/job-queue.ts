import type {
  Logger,
  Loop,
  TurnTask,
  Worker,
  WorkerCompletion,
  WorkerJob,
  WorkerResult,
  WorkerRun,
} from "../../ports/index.ts";
import type { JobKind } from "./job-kind.ts";

/**
 * A running job is terminated only if its load exceeds the main thread's limit by this factor. For
 * a smaller job, starting a new worker thread would take longer than finishing the job.
 */
const CANCEL_LOAD_FACTOR = 5;

export interface JobListener<R extends WorkerResult> {
  /**
   * Called once, in a later turn. If the job was lost, `result` is null and `failure` is the
   * reason.
   */
  onJobDone(result: R | null, failure: string): void;
}

/** A job that is running in the worker thread or waiting to run there. */
export class QueuedJob {
  readonly job: WorkerJob;
  readonly load: number;
  /** Position in the order of jobs. The job with the lowest rank runs next. */
  readonly rank: number;
  hasStarted = false;
  listener: JobListener<never> | null;
  private readonly queue: JobQueue;

  constructor(queue: JobQueue, job: WorkerJob, load: number, rank: number, listener: JobListener<never>) {
    this.queue = queue;
    this.job = job;
    this.load = load;
    this.rank = rank;
    this.listener = listener;
  }

  /**
   * Cancels the job, so that its listener is never called. A waiting job never starts, and a large
   * running job is terminated.
   */
  cancel(): void {
    this.listener = null;
    this.queue.remove(this);
  }
}

/**
 * Queue of jobs for the worker thread, which runs one at a time. Each owner (a connection or a
 * cleaning) gets a fair share of the thread's time: a small job does not wait behind another
 * owner's many large jobs, and every job runs eventually.
 *
 * Under overload, the oldest job has already used up most of its client's timeout, so the client
 * disconnects while the job runs. The same then happens to the next job. So that some jobs still
 * complete, the newest job runs next when a running job is cancelled, but never twice in a row.
 */
export class JobQueue implements WorkerCompletion, TurnTask {
  readonly worker: Worker;
  private readonly loop: Loop;
  private readonly logger: Logger;
  private readonly waiting: QueuedJob[] = [];
  private running: QueuedJob | null = null;
  private run: WorkerRun | null = null;
  /** Whether the running job was started ahead of jobs with a lower rank. */
  private isOutOfOrder = false;
  /** The rank of the last job that started in order. */
  private rank = 0;
  /** The rank of the last job of each owner. */
  private readonly ranks = new WeakMap<object, number>();
  /** Load of the work that the main thread did in this turn. */
  private turnLoad = 0;

  constructor({ loop, logger, worker }: { loop: Loop; logger: Logger; worker: Worker }) {
    this.loop = loop;
    this.logger = logger;
    this.worker = worker;
  }

  /**
   * Returns whether this work must be done by a worker thread, because it is large or because the
   * main thread has already done a lot of work in this turn. If not, adds `load` to the work of
   * this turn.
   */
  mustQueue(load: number): boolean {
    if (this.worker.takes(this.turnLoad + load)) return true;
    if (this.turnLoad === 0) this.loop.atTurnEnd(this);
    this.turnLoad += Math.max(load, Number.MIN_VALUE);
    return false;
  }

  onTurnEnd(): void {
    this.turnLoad = 0;
  }

  add<J extends WorkerJob, R extends WorkerResult>(
    kind: JobKind<J, R>,
    job: Omit<J, "kind">,
    load: number,
    owner: object,
    listener: JobListener<R>,
  ): QueuedJob {
    const rank = Math.max(this.rank, this.ranks.get(owner) ?? 0) + load;
    this.ranks.set(owner, rank);
    const queued = new QueuedJob(this, { ...job, kind: kind.name }, load, rank, listener);
    this.waiting.push(queued);
    this.startNext(false);
    return queued;
  }

  remove(queued: QueuedJob): void {
    const at = this.waiting.indexOf(queued);
    if (at >= 0) this.waiting.splice(at, 1);
    else if (queued === this.running && this.worker.takes(queued.load / CANCEL_LOAD_FACTOR)) this.run?.cancel();
  }

  private startNext(preferNewest: boolean): void {
    const { waiting } = this;
    if (this.running !== null || waiting.length === 0) return;
    let first = 0;
    for (let i = 1; i < waiting.length; i++) if (waiting[i].rank < waiting[first].rank) first = i;
    const chosen = preferNewest ? waiting.length - 1 : first;
    const [next] = waiting.splice(chosen, 1);
    next.hasStarted = true;
    this.running = next;
    this.isOutOfOrder = chosen !== first;
    if (!this.isOutOfOrder) this.rank = next.rank;
    this.run = this.worker.run(next.job, this);
  }

  onWorkerDone(result: WorkerResult | null, failure: string): void {
    const { running } = this;
    this.running = null;
    this.run = null;
    if (result === null && running?.listener)
      this.logger.warn("A job failed on the worker thread.", { job: running?.job.kind, failure });
    this.startNext(running?.listener === null && !this.isOutOfOrder);
    running?.listener?.onJobDone(result as never, failure);
  }
}
