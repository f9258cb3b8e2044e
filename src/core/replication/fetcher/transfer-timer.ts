import { awakeMs } from "../../base/awake-time.ts";
import type { PeerLinkListener } from "../../client/peer-link.ts";
import type { Ports } from "../../ports/index.ts";

/** Times responses from their first byte, which leaves out the round trip and the wait at the leader. */
export class TransferTimer implements PeerLinkListener {
  /** Whether a response has arrived on the current connection. */
  hasMeasured = false;
  private readonly ports: Ports;
  /** Time at which the current response began to arrive; null if it has not. */
  private startedMs: number | null = null;

  constructor(ports: Ports) {
    this.ports = ports;
  }

  onLinkOpen(): void {}

  onLinkClosed(): void {
    this.hasMeasured = false;
    this.startedMs = null;
  }

  onLinkData(): void {
    this.startedMs ??= awakeMs(this.ports);
  }

  /** Returns how long the response that is now complete took to arrive, in ms. */
  onResponse(): number {
    const { startedMs } = this;
    this.hasMeasured = true;
    this.startedMs = null;
    return startedMs === null ? 0 : awakeMs(this.ports) - startedMs;
  }
}
