import type { Timer, Timers, TimerTask } from "../../ports/index.ts";
import { type Api, Apis } from "../../protocol/apis.ts";

const POLL_MS = 5;

/** APIs that other brokers need to restore contact, and whose responses do not depend on the controller. */
const NEVER_HELD: ReadonlySet<number> = new Set(
  [Apis.ApiVersions, Apis.SaslHandshake, Apis.SaslAuthenticate, Apis.Fetch].map(({ key }) => key),
);

export interface HeldConnection {
  onReleased(): void;
}

/**
 * Connections whose next request waits while the broker does not know whether it was replaced during
 * a stall (`QuorumContact.isInDoubt`). A rejection would be wrong if the whole cluster stalled, and
 * an acknowledgement if only this broker did.
 */
export class HeldConnections implements TimerTask {
  private readonly timers: Timers;
  private readonly isInDoubt: () => boolean;
  private readonly connections = new Set<HeldConnection>();
  private timer: Timer | null = null;

  constructor(timers: Timers, isInDoubt: () => boolean) {
    this.timers = timers;
    this.isInDoubt = isInDoubt;
  }

  /** Returns whether a request must wait. If so, calls `connection.onReleased` when the doubt has ended. */
  holds(connection: HeldConnection, api: Api): boolean {
    if (NEVER_HELD.has(api.key) || !this.isInDoubt()) return false;
    this.connections.add(connection);
    this.timer ??= this.timers.schedule(POLL_MS, this);
    return true;
  }

  onTimer(): void {
    this.timer = this.isInDoubt() ? this.timers.schedule(POLL_MS, this) : null;
    if (this.timer !== null) return;
    const connections = [...this.connections];
    this.connections.clear();
    for (const connection of connections) connection.onReleased();
  }

  stop(): void {
    this.timer?.cancel();
    this.timer = null;
    this.connections.clear();
  }
}
