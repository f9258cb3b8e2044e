/**
 * A second thread for work that grows with the size of a client's data, such as decompressing a
 * large batch. On the event loop, this work would delay all other clients.
 *
 * A broker whose loop stalls is fenced, so one client's data could make it unavailable to all. Small work stays on the
 * loop, because the handover takes about 0.1 ms. A job's result may arrive after its log was truncated or deleted, or
 * when the broker no longer leads, so every caller must check for that.
 */
export interface Worker {
  /**
   * Returns whether a job should run on the worker. `load` is the job's relative size, where 1 is
   * the most work that one turn of the event loop should do.
   */
  takes(load: number): boolean;
  /** Allocates memory that jobs use in place instead of copying it. */
  allocate(bytes: number): ArrayBufferLike;
  /** Runs a job, then calls `completion` once, in a later turn. Jobs run one at a time. */
  run(job: WorkerJob, completion: WorkerCompletion): WorkerRun;
}

export interface WorkerRun {
  /** Ends the job early if possible. `completion` is still called. */
  cancel(): void;
}

/**
 * A job, which consists of plain data. `bytes` must not change until the job is done. Typed arrays
 * in memory from `Worker.allocate` are shared, not copied.
 */
export interface WorkerJob {
  /** Name of the function that does the work. */
  readonly kind: string;
  readonly bytes: readonly Uint8Array[];
}

export interface WorkerResult {
  readonly bytes: readonly Uint8Array[];
}

export interface WorkerCompletion {
  /**
   * Called when the job is done. If the job was lost because memory ran out or the thread died,
   * `result` is null and `failure` gives the reason.
   */
  onWorkerDone(result: WorkerResult | null, failure: string): void;
}
