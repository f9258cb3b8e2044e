import { performance } from "../../runtime/time/real-time.ts";
/**
 * Emulates a separate operating system process for a broker that shares its process with other
 * brokers. All events of the broker pass through the gate. While the broker is paused, they are
 * queued in order. After the broker is killed, its code never runs again, and its resources are
 * released immediately.
 */
export class ProcessGate {
  private state: "running" | "paused" | "dead" = "running";
  private backlog: (() => void)[] = [];
  private readonly resources = new Set<GateResource>();
  private readonly onUncaughtError: (error: unknown) => void;
  private pausedSinceMs = 0;
  private pausedTotalMs = 0;

  /**
   * `onUncaughtError` is called after the gate has killed the broker because the broker's code
   * threw an error.
   */
  constructor(onUncaughtError: (error: unknown) => void) {
    this.onUncaughtError = onUncaughtError;
  }

  get isDead(): boolean {
    return this.state === "dead";
  }

  get isPaused(): boolean {
    return this.state === "paused";
  }

  /**
   * Returns the total time for which the broker has been paused, in ms. Its event loop makes no
   * progress during that time.
   */
  pausedMs(): number {
    return this.pausedTotalMs + (this.state === "paused" ? performance.now() - this.pausedSinceMs : 0);
  }

  /**
   * Runs broker code immediately or, if the broker is paused, when it resumes. Does nothing if the
   * broker is dead.
   */
  run(turn: () => void): void {
    if (this.state === "dead") return;
    if (this.state === "paused") {
      this.backlog.push(turn);
      return;
    }
    try {
      turn();
    } catch (error) {
      this.kill();
      this.onUncaughtError(error);
    }
  }

  addResource(resource: GateResource): void {
    this.resources.add(resource);
  }

  removeResource(resource: GateResource): void {
    this.resources.delete(resource);
  }

  pause(): void {
    if (this.state !== "running") return;
    this.state = "paused";
    this.pausedSinceMs = performance.now();
  }

  resume(): void {
    if (this.state !== "paused") return;
    this.pausedTotalMs += performance.now() - this.pausedSinceMs;
    this.state = "running";
    const backlog = this.backlog;
    this.backlog = [];
    for (const turn of backlog) this.run(turn);
  }

  kill(): void {
    if (this.state === "dead") return;
    this.state = "dead";
    this.backlog = [];
    const resources = [...this.resources];
    this.resources.clear();
    for (const resource of resources) resource.onProcessKilled();
  }
}

/** A socket, timer or lock, which the operating system would release when a process dies. */
export interface GateResource {
  onProcessKilled(): void;
}
