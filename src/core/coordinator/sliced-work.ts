import type { Ports, TimerTask } from "../ports/index.ts";
import type { CoordinatorResult } from "./coordinator-result.ts";

/** The shard that owns a long-running task. */
export interface SliceOwner {
  /** Whether the shard is still loaded. If it is not, its remaining slices are dropped. */
  readonly isActive: boolean;
  commit(result: CoordinatorResult): void;
  run(step: () => void): void;
}

interface PendingWork {
  readonly owner: SliceOwner;
  readonly slices: Iterator<CoordinatorResult, void>;
}

/**
 * Runs the long-running tasks of a coordinator's shards, one slice per turn of the event loop. The
 * shards take turns, and requests are handled between slices, so each slice must use the current
 * state.
 */
export class SlicedWork implements TimerTask {
  private readonly ports: Ports;
  private readonly pending: PendingWork[] = [];
  private isScheduled = false;

  constructor(ports: Ports) {
    this.ports = ports;
  }

  /** Schedules a task to start in a later turn of the event loop. */
  add(owner: SliceOwner, slices: Iterator<CoordinatorResult, void>): void {
    this.pending.push({ owner, slices });
    this.schedule();
  }

  onTimer(): void {
    this.isScheduled = false;
    let work = this.pending.shift();
    while (work !== undefined && !work.owner.isActive) work = this.pending.shift();
    if (work === undefined) return;
    const { owner, slices } = work;
    owner.run(() => {
      const { done, value } = slices.next();
      if (done) return;
      this.pending.push({ owner, slices });
      owner.commit(value);
    });
    this.schedule();
  }

  private schedule(): void {
    if (this.isScheduled || this.pending.length === 0) return;
    this.isScheduled = true;
    this.ports.timers.schedule(0, this);
  }
}
