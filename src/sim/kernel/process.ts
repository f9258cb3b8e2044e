import type { TurnTask } from "../../core/ports/index.js";
import type { SimEvent } from "./event-queue.js";
import type { Machine } from "./machine.js";

/**
 * One run of a program on a machine. When the process dies, its events are discarded. While it is
 * stalled, its events are queued in order.
 */
export class SimProcess {
  readonly machine: Machine;
  readonly name: string;
  /** Id of the process, starting at 1. */
  readonly id: number;
  alive: boolean;
  /** Whether the event loop is stalled, as if the process were paused. */
  stalled: boolean;
  stalledSinceUs: number;
  /** Total time that the event loop has been stalled, in µs. See `Loop.stalledMs`. */
  stalledTotalUs: number;
  /** Total duration of all long stalls, in µs. See `Loop.longStallsMs`. */
  longStallsTotalUs: number;
  /** Events that arrived while the process was stalled. */
  readonly backlog: SimEvent[];
  turnTasks: TurnTask[];
  /** Connections that have data to send after the turn's tasks have run. */
  flushes: TurnTask[];
  /** Whether the process is currently running a turn. */
  inTurn: boolean;
  /** Whether the current turn is running its end-of-turn tasks. */
  endingTurn: boolean;
  /** Sockets, locks and other resources that are notified when the process dies. */
  readonly resources: Set<ProcessResource>;

  constructor(machine: Machine, name: string, id: number) {
    this.machine = machine;
    this.name = name;
    this.id = id;
    this.alive = true;
    this.stalled = false;
    this.stalledSinceUs = 0;
    this.stalledTotalUs = 0;
    this.longStallsTotalUs = 0;
    this.backlog = [];
    this.turnTasks = [];
    this.flushes = [];
    this.inTurn = false;
    this.endingTurn = false;
    this.resources = new Set();
  }
}

export interface ProcessResource {
  /**
   * Called when the process dies. `powerLost` means that the machine went down too, so peers are
   * not notified.
   */
  onProcessDied(powerLost: boolean): void;
}
