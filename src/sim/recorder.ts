import type { BrokerEvent } from "../core/base/events.ts";
import type { SimNode } from "./sim-node.ts";

/**
 * Receives the events that brokers publish during a run, and is notified when brokers start and
 * stop. Recording does not affect the run.
 */
export interface Recorder {
  /** Called when a broker publishes an event. `nowUs` is virtual time. */
  onEvent(nowUs: number, node: SimNode, event: BrokerEvent): void;
  onStarted(nowUs: number, node: SimNode): void;
  onStopped(nowUs: number, node: SimNode, reason: string): void;
}
