import type { TurnTask } from "../../core/ports/index.ts";
import type { SimEvent } from "./event-queue.ts";
import type { Machine } from "./machine.ts";

/**
 * One run of a program on a machine. When the process dies, its events are discarded. While it is
 * stalled, its events are queued in order.
 */
export class SimProcess {
  readonly machine: Machine;
  readonly name: string;
  /** Id of the process, starting at 1. */
  readonly id: number;
  alive = true;
  /** Whether the event loop is stalled, as if the process were paused. */
  stalled = false;
  stalledSinceUs = 0;
  /** Total time that the event loop has been stalled, in µs. See `Loop.stalledMs`. */
  stalledTotalUs = 0;
  /** Total duration of all long stalls, in µs. See `Loop.longStallsMs`. */
  longStallsTotalUs = 0;
  /** Events that arrived while the process was stalled. */
  readonly backlog: SimEvent[] = [];
  turnTasks: TurnTask[] = [];
  /** Connections that have data to send after the turn's tasks have run. */
  flushes: TurnTask[] = [];
  /** Whether the process is currently running a turn. */
  inTurn = false;
  /** Whether the current turn is running its end-of-turn tasks. */
  endingTurn = false;
  /** Sockets, locks and other resources that are notified when the process dies. */
  readonly resources = new Set<ProcessResource>();

  constructor(machine: Machine, name: string, id: number) {
    this.machine = machine;
    this.name = name;
    this.id = id;
  }
}

export interface ProcessResource {
  /**
   * Called when the process dies. `powerLost` means that the machine went down too, so peers are
   * not notified.
   */
  onProcessDied(powerLost: boolean): void;
}
