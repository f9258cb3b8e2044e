import { sleep, type Task, TaskRunner } from "../../base/tasks.ts";
import type { Uuid } from "../../base/uuid.ts";
import { supportsDirectories } from "../../metadata/feature-levels.ts";
import { directoryOf } from "../../metadata/partition.ts";
import { DiskError } from "../../ports/index.ts";
import type { LogDirectory } from "../../storage/directories/log-directory.ts";
import { deleteFutureFolder, setAsideFutureFolder } from "../../storage/moves/future-folder.ts";
import type { FutureLog } from "../../storage/moves/future-log.ts";
import { LogSwitch } from "../../storage/moves/log-switch.ts";
import type { Partition } from "../partition.ts";
import type { ReplicaContext } from "../replica-context.ts";
import type { MoveThrottle } from "./move-throttle.ts";

/** The part of `ReplicaManager` that moves use. */
export interface MoveOwner extends ReplicaContext {
  readonly assignments: {
    assign(partition: Partition, directory: Uuid): void;
    isPending(partition: Partition): boolean;
  };
}

/** Shortest and longest pause while a move waits for the controller or tries its switch again, in ms. */
const MIN_PAUSE_MS = 5;
const MAX_PAUSE_MS = 500;

/** The move of one replica to another log directory of this broker (KIP-113, KIP-858). */
export class DirectoryMove {
  readonly partition: Partition;
  readonly future: FutureLog;
  readonly target: LogDirectory;
  isRunning = false;
  isCancelled = false;
  /** Whether the metadata should name the target, because the copy has caught up. */
  wantsTarget = false;
  /** Directory that was requested when this move could no longer be changed; null if none was. */
  nextTarget: LogDirectory | null = null;
  private readonly owner: MoveOwner;
  private readonly throttle: MoveThrottle;
  private runner = new TaskRunner(DiskError);
  private attempt: LogSwitch | null = null;

  constructor(owner: MoveOwner, throttle: MoveThrottle, partition: Partition, future: FutureLog) {
    this.owner = owner;
    this.throttle = throttle;
    this.partition = partition;
    this.future = future;
    this.target = future.folder.directory;
  }

  /** Whether the log is in the target directory, so that the move can no longer be cancelled. */
  get isCommitted(): boolean {
    return this.attempt?.isCommitted === true;
  }

  /** Whether the log's files can be copied. Repairs, refetches and compactions replace them. */
  get mayRun(): boolean {
    const { log } = this.future;
    const isIntact = log.damage === null && !log.holes.needsRepair;
    return isIntact && log.failure === null && log.compaction === null;
  }

  /** Copies and switches. Calls `done` when the move is complete, must wait for `mayRun`, or has failed. */
  run(done: (error: DiskError | null) => void): void {
    this.isRunning = true;
    this.runner.run(this.steps(), (error) => {
      this.isRunning = false;
      this.future.close();
      if (!this.isCommitted) this.setWantsTarget(false);
      done(error ?? null);
    });
  }

  private *steps(): Task {
    const { future, throttle, owner } = this;
    for (let pauseMs = MIN_PAUSE_MS; this.mayRun;) {
      const isCopied = yield* future.pass(throttle.pace);
      if (!isCopied || future.missingBytes > throttle.finalBytes) {
        this.setWantsTarget(false);
        yield* sleep(owner.ports.timers, 0);
        continue;
      }
      // Apache Kafka would prefer a copy that the metadata names, so a stop should not leave one.
      if (owner.image.cluster.brokers.get(owner.nodeId)?.inControlledShutdown !== true) this.setWantsTarget(true);
      if (this.maySwitch) {
        this.attempt = new LogSwitch(owner.options.logs, future);
        yield* this.attempt.run(throttle.finalPace, () => this.maySwitch);
        if (this.isCommitted) return;
      }
      yield* sleep(owner.ports.timers, pauseMs);
      pauseMs = Math.min(2 * pauseMs, MAX_PAUSE_MS);
    }
  }

  private setWantsTarget(wantsTarget: boolean): void {
    if (this.wantsTarget === wantsTarget) return;
    this.wantsTarget = wantsTarget;
    const { owner, partition } = this;
    const { log } = this.future;
    // The metadata does not show a request that is in flight, so the new wish is always sent.
    if (log.damage === null) owner.assignments.assign(partition, wantsTarget ? this.target.id : log.directoryId);
  }

  /** Whether the controller has recorded the target, so that it would know what a failure of the target affects. */
  private get maySwitch(): boolean {
    const { owner, partition } = this;
    if (!this.wantsTarget || !this.mayRun || owner.assignments.isPending(partition)) return false;
    const isRecorded = directoryOf(partition.image, owner.nodeId) === this.target.id;
    return isRecorded || !supportsDirectories(owner.image.features.metadataVersion);
  }

  /** Removes the future log of a move that has not committed. Calls `done` once the log is free, possibly at once. */
  cancel(done: () => void): void {
    this.isCancelled = true;
    this.runner.stop();
    this.runner = new TaskRunner(DiskError);
    this.future.close();
    this.setWantsTarget(false);
    if (this.isLastCopy) this.setAsideCopy();
    else deleteFutureFolder(this.owner.ports, this.future.folder);
    if (this.attempt === null) done();
    else this.attempt.abort(this.runner, done);
  }

  /** Whether the log has failed, and no other replica is known to have the records that were copied. */
  private get isLastCopy(): boolean {
    const { owner, partition, future } = this;
    if (partition.isRemoved || future.log.failure === null || future.sizeInBytes === 0) return false;
    return partition.image.isr.every((id) => id === owner.nodeId);
  }

  private setAsideCopy(): void {
    const { logs } = this.owner.options;
    try {
      if (this.target.online) setAsideFutureFolder(logs.context, this.future.folder);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      logs.fail(this.target, error, false);
    }
  }

  /** Leaves the future log for the next start. */
  stop(): void {
    this.runner.stop();
    this.attempt?.stop(!this.isCancelled);
    this.future.close();
  }
}
