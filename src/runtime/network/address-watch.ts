import type { LookupAddress } from "node:dns";
import type { LookupFunction } from "node:net";
import { NetworkError, type Timer, type Timers, type TimerTask } from "../../core/ports/index.ts";
import type { HostNames } from "./host-names.ts";

/** Time for which a connection waits for its peer before the peer's address is checked, in ms. */
const ADDRESS_CHECK_MS = 1000;

/**
 * Ends an outgoing connection whose host has moved. Nothing responds at the old address, so the connection would last
 * until a request times out. A new address alone proves nothing, so the peer must also be silent.
 */
export class AddressWatch implements TimerTask {
  private readonly names: HostNames;
  private readonly timers: Timers;
  private readonly host: string;
  private readonly onMoved: (error: NetworkError) => void;
  private readonly unwatch: () => void;
  /** Addresses that the socket was given; empty until then. */
  private used: readonly string[] = [];
  /** Whether the name has lost all of `used` since the peer last responded. */
  private isOutdated = false;
  private state: "connecting" | "idle" | "waiting" = "connecting";
  private timer: Timer | null = null;

  constructor(names: HostNames, timers: Timers, host: string, onMoved: (error: NetworkError) => void) {
    this.names = names;
    this.timers = timers;
    this.host = host;
    this.onMoved = onMoved;
    this.unwatch = names.watch(host, (addresses) => this.onResolved(addresses));
    this.updateTimer();
  }

  /** The `lookup` option of the socket. */
  readonly lookup: LookupFunction = (host, { all }, callback) =>
    this.names.lookUp(host, (error, addresses) => {
      this.used = addresses.map(({ address }) => address);
      if (error !== null || all === true) callback(error, addresses);
      else callback(null, addresses[0].address, addresses[0].family);
    });

  onSent(): void {
    this.state = "waiting";
    this.updateTimer();
  }

  /** Called when the connection has opened or received data. */
  onResponded(): void {
    this.state = "idle";
    this.isOutdated = false;
    this.updateTimer();
  }

  close(): void {
    this.unwatch();
    this.timer?.cancel();
  }

  onTimer(): void {
    this.timer = null;
    if (this.isOutdated) {
      this.onMoved(new NetworkError("EHOSTUNREACH", `${this.host} is no longer at ${this.used.join(" or ")}`));
      return;
    }
    this.names.refresh(this.host);
    this.updateTimer();
  }

  private onResolved(addresses: readonly LookupAddress[]): void {
    this.isOutdated = this.used.length > 0 && !addresses.some(({ address }) => this.used.includes(address));
    this.updateTimer();
  }

  private updateTimer(): void {
    if (this.state === "connecting" || (this.state === "waiting" && this.isOutdated)) {
      this.timer ??= this.timers.schedule(ADDRESS_CHECK_MS, this);
    } else if (this.timer !== null) {
      this.timer.cancel();
      this.timer = null;
    }
  }
}
