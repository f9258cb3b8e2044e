import { awakeMs } from "../base/awake-time.ts";
import type { Ports } from "../ports/index.ts";

/**
 * A monotonic clock that excludes stalls of the event loop. Liveness deadlines use it, so that a
 * process does not fence other nodes because of its own stalls.
 */
export class AwakeClock {
  private readonly ports: Ports;

  constructor(ports: Ports) {
    this.ports = ports;
  }

  nowMs(): number {
    return awakeMs(this.ports);
  }
}
