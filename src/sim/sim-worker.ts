import type { SeededRandom } from "../core/base/random.ts";
import type { Worker, WorkerCompletion, WorkerJob, WorkerResult, WorkerRun } from "../core/ports/index.ts";
import type { JobPorts } from "../core/storage/jobs/job-kind.ts";
import { runJob } from "../core/storage/jobs/run-job.ts";
import { EVENT_WORKER, SimEvent } from "./kernel/event-queue.ts";
import type { SimProcess } from "./kernel/process.ts";
import type { Simulation } from "./kernel/simulation.ts";

type SimCodecs = Omit<JobPorts, "allocate">;

/** Behaviour of a process's worker thread. */
export interface WorkerPlan {
  /**
   * Load above which a job runs on the worker instead of the event loop. Simulated batches are
   * small, so only values far below 1 use the worker.
   */
  readonly loopLoad: number;
  /** Maximum duration of a job, in µs. */
  readonly jobUs: number;
  /** Loss rate: one in this many jobs is lost; 0 for no losses. */
  readonly loseOneOf: number;
}

/** An observer of the jobs that a worker runs. */
export interface WorkerObserver {
  onJob?(isLost: boolean): void;
}

export const PLAIN_WORKER: WorkerPlan = { loopLoad: 1, jobUs: 100_000, loseOneOf: 0 };

/** A worker thread in virtual time. Its jobs are slow and are occasionally lost. */
export class SimWorker implements Worker {
  private readonly simulation: Simulation;
  private readonly process: SimProcess;
  private readonly codecs: SimCodecs;
  private readonly plan: WorkerPlan & WorkerObserver;
  private random: SeededRandom | null = null;

  constructor(simulation: Simulation, process: SimProcess, codecs: SimCodecs, plan: WorkerPlan & WorkerObserver) {
    this.simulation = simulation;
    this.process = process;
    this.codecs = codecs;
    this.plan = plan;
  }

  takes(load: number): boolean {
    return load > this.plan.loopLoad;
  }

  allocate(bytes: number): ArrayBufferLike {
    return new ArrayBuffer(bytes);
  }

  run(job: WorkerJob, completion: WorkerCompletion): WorkerRun {
    const { loseOneOf, jobUs } = this.plan;
    this.random ??= this.simulation.random.fork();
    const isLost = loseOneOf > 0 && this.random.below(loseOneOf) === 0;
    this.plan.onJob?.(isLost);
    const event = new JobEvent(this.process, { ...this.codecs, allocate: this.allocate }, job, completion, isLost);
    this.simulation.schedule(event, 1 + this.random.below(jobUs));
    return {
      cancel: () => {
        event.isLost = true;
      },
    };
  }
}

class JobEvent extends SimEvent {
  readonly kind = EVENT_WORKER;
  private readonly ports: JobPorts;
  private readonly job: WorkerJob;
  private readonly completion: WorkerCompletion;
  isLost: boolean;

  constructor(process: SimProcess, ports: JobPorts, job: WorkerJob, completion: WorkerCompletion, isLost: boolean) {
    super(process);
    this.ports = ports;
    this.job = job;
    this.completion = completion;
    this.isLost = isLost;
  }

  run(): void {
    const result: WorkerResult | null = this.isLost ? null : runJob(this.ports, this.job);
    this.completion.onWorkerDone(result, this.isLost ? "the thread died" : "");
  }
}
