import type { Admin } from "../../../admin/admin.ts";
import type { HttpAddress } from "../../../admin/client/broker-link.ts";
import type { ScheduledCall } from "../../../admin/client/client-runtime.ts";
import { findHttpAddress } from "../../../admin/http-address.ts";
import { Failure } from "../../../runtime/failure.ts";
import type { Target } from "../target.ts";

const FIRST_PAUSE_MS = 2_000;
const MAX_PAUSE_MS = 30_000;

/** Asks the brokers where they publish their events, and keeps asking those that join. */
export class EventDiscovery {
  private readonly target: Target;
  private readonly onFound: (address: HttpAddress) => void;
  /** Advertised hosts of the brokers that were found, by id. */
  private readonly hosts = new Map<number, string>();
  private timer: ScheduledCall | null = null;
  private isClosed = false;

  constructor(target: Target, onFound: (address: HttpAddress) => void) {
    this.target = target;
    this.onFound = onFound;
    void this.round(FIRST_PAUSE_MS);
  }

  close(): void {
    this.isClosed = true;
    this.timer?.cancel();
  }

  private async round(pauseMs: number): Promise<void> {
    try {
      await this.target.ask((admin) => this.discover(admin));
    } catch (error) {
      // The next round asks again, and the findings say that brokers do not respond.
      if (!(error instanceof Failure)) throw error;
    }
    const next = (): void => void this.round(Math.min(MAX_PAUSE_MS, 2 * pauseMs));
    if (!this.isClosed) this.timer = this.target.runtime.later(pauseMs, next, false);
  }

  private async discover(admin: Admin): Promise<void> {
    const unknown = (await admin.metadata([])).brokers.filter(({ nodeId, host }) => this.hosts.get(nodeId) !== host);
    const found = (await Promise.all(unknown.map(({ nodeId, host }) => findHttpAddress(admin, nodeId, host)))).flat();
    // Polling sees more than the events of only some brokers.
    if (this.isClosed || (this.hosts.size === 0 && found.length < unknown.length)) return;
    for (const address of found) {
      this.hosts.set(address.broker, address.host);
      this.onFound(address);
    }
  }
}
