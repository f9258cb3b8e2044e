import { awakeTimers } from "../../base/awake-time.ts";
import type { Timer, TimerTask } from "../../ports/index.ts";
import type { Apis } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { CheckSettings } from "../../protocol/records/batch-checks.ts";
import { estimateBatchLoad } from "../../protocol/records/batch-load.ts";
import type { CheckedBatch } from "../../protocol/records/validate.ts";
import type { AppendOperation, AppendPart } from "../../replication/operations/append-operation.ts";
import type { ReplicaManager } from "../../replication/replica-manager.ts";
import { type CheckResult, checkBatches } from "../../storage/jobs/check-batches.ts";
import type { JobListener, JobQueue, QueuedJob } from "../../storage/jobs/job-queue.ts";
import type { ConnectionObserver, Request } from "../front/request.ts";

type ProduceRequest = Request<typeof Apis.Produce>;

/**
 * Appends the batches of a Produce request. If validating them would block the event loop for too
 * long, a worker thread validates them first. Meanwhile, later requests on the same connection
 * wait, so that batches stay in order.
 */
export function appendProduced(
  operation: AppendOperation,
  request: ProduceRequest,
  replicas: ReplicaManager,
  append: () => void,
): void {
  const { jobs } = replicas.options.logs.context;
  const { parts } = operation;
  const isLarge = jobs.worker.takes(totalLoad(parts, true)) && jobs.worker.takes(totalLoad(parts, false));
  if (isLarge) new LargeProduce(request, replicas, append).begin(parts, jobs);
  else append();
}

function totalLoad(parts: readonly AppendPart[], isUpperBound: boolean): number {
  let load = 0;
  for (let i = 0; i < parts.length; i++) load += estimateBatchLoad(parts[i].records, 0, isUpperBound);
  return load;
}

/** A Produce request whose batches are validated by the worker thread. */
class LargeProduce implements ConnectionObserver, TimerTask {
  private readonly request: ProduceRequest;
  private readonly replicas: ReplicaManager;
  private readonly append: () => void;
  private readonly checks: BatchCheckJob[] = [];
  private timer: Timer | null = null;
  private pendingCount = 0;

  constructor(request: ProduceRequest, replicas: ReplicaManager, append: () => void) {
    this.request = request;
    this.replicas = replicas;
    this.append = append;
  }

  begin(parts: readonly AppendPart[], jobs: JobQueue): void {
    const { request } = this;
    let check = new BatchCheckJob(this);
    for (const part of parts) {
      const settings = this.checkSettingsFor(part);
      // The append will fail anyway, because this broker does not lead the partition.
      if (settings === null) continue;
      check.add(part, settings);
      if (!jobs.worker.takes(check.load)) continue;
      this.checks.push(check);
      check = new BatchCheckJob(this);
    }
    if (check.load > 0) this.checks.push(check);
    this.pendingCount = this.checks.length;
    if (this.pendingCount === 0) {
      this.append();
      return;
    }
    request.connection.holdRequests();
    request.connection.observe(this);
    this.timer = awakeTimers(this.replicas.ports).schedule(Math.max(0, request.body.timeoutMs), this);
    for (const each of this.checks) each.begin(jobs, request.connection);
  }

  /**
   * Returns the settings for validating the batch, or null if this broker does not lead the
   * partition.
   */
  private checkSettingsFor(part: AppendPart): CheckSettings | null {
    const partition = this.replicas.partitionOf(part);
    const log = partition?.isLeader ? partition.log : null;
    if (log === null) return null;
    const { ports, config } = log.context;
    return {
      rules: log.context.retention.appendRulesOf(log),
      now: log.context.retention.clock.wallMs(),
      skippedMs: ports.clock.skippedMs(),
      requestVersion: this.request.version,
      maxDecompressedBytes: config.decompressedBatchBytes,
    };
  }

  onChecked(): void {
    this.pendingCount--;
    if (this.pendingCount === 0) this.end();
  }

  private end(): void {
    this.timer?.cancel();
    this.request.connection.unobserve(this);
    // If the connection is closed, the client resends its batches on another connection, so do not
    // append them here.
    if (this.request.connection.isOpen) this.request.run(this.append);
  }

  /**
   * Fails the request if it is still queued after its timeout. Once validation has started, the
   * request continues.
   */
  onTimer(): void {
    this.timer = null;
    if (this.checks.some(({ hasStarted }) => hasStarted)) return;
    const { timeoutMs } = this.request.body;
    for (const check of this.checks) {
      check.cancel();
      check.fail(`The batch waited ${timeoutMs} ms behind other large batches and was not checked.`);
    }
    this.end();
  }

  onConnectionClosed(): void {
    this.timer?.cancel();
    for (const check of this.checks) check.cancel();
  }
}

/** A job for the worker thread, with enough batches to be worth the transfer. */
class BatchCheckJob implements JobListener<CheckResult> {
  load = 0;
  private readonly produce: LargeProduce;
  private readonly parts: AppendPart[] = [];
  private readonly settings: CheckSettings[] = [];
  private job: QueuedJob | null = null;

  constructor(produce: LargeProduce) {
    this.produce = produce;
  }

  get hasStarted(): boolean {
    return this.job?.hasStarted === true;
  }

  add(part: AppendPart, settings: CheckSettings): void {
    this.parts.push(part);
    this.settings.push(settings);
    this.load += Math.max(estimateBatchLoad(part.records, 0), Number.MIN_VALUE);
  }

  begin(jobs: JobQueue, owner: object): void {
    const job = { bytes: this.parts.map(({ records }) => records), settings: this.settings };
    this.job = jobs.add(checkBatches, job, this.load, owner, this);
  }

  cancel(): void {
    this.job?.cancel();
  }

  /** Fails the batches with a retriable error, because they may be valid. */
  fail(message: string): void {
    const outcome = { ...UNCHECKED, message };
    for (const part of this.parts) part.checked = outcome;
  }

  onJobDone(result: CheckResult | null, failure: string): void {
    if (result === null) this.fail(`Checking the batch failed: ${failure}.`);
    else
      this.parts.forEach((part, i) => {
        part.checked = { ...result.checked[i], bytes: result.bytes[i] };
      });
    this.produce.onChecked();
  }
}

const UNCHECKED: CheckedBatch = {
  error: ErrorCode.REQUEST_TIMED_OUT,
  message: null,
  recordErrors: [],
  bytes: new Uint8Array(0),
  recordCount: 0,
  maxTimestamp: -1,
};
