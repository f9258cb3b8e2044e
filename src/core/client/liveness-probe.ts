import { awakeMs } from "../base/awake-time.ts";
import type { Loop, NodeAddress, Ports } from "../ports/index.ts";
import type { ApiVersionsResponse } from "../protocol/messages/18-api-versions.ts";
import { PeerLink, type PeerLinkListener } from "./peer-link.ts";
import { SlowestResponse } from "./slowest-response.ts";

/** Delay before an unanswered probe is repeated on a new connection, in ms. */
const REPEAT_MS = 200;
const REQUEST_TIMEOUT_MS = 60_000;

type ProbedProcess = NodeAddress & { readonly incarnationId: string };

/**
 * Probes whether a broker is alive by sending ApiVersions on a persistent connection. That request
 * is used because it needs neither the broker's disk nor other nodes. A response proves that the
 * broker can receive and send. All times exclude stalls of this event loop. The caller decides when
 * a silent broker counts as dead.
 */
export class LivenessProbe implements PeerLinkListener {
  readonly target: ProbedProcess;
  /** Time of the last response; −∞ if there was none. */
  respondedMs: number = Number.NEGATIVE_INFINITY;
  /** Time at which the pending probe was sent; null if none is pending. */
  sentMs: number | null = null;
  readonly slowestResponse = new SlowestResponse();
  /** Names of the features in the last response. */
  features: readonly string[] = [];
  private readonly ports: Ports;
  private readonly clientId: string;
  /** Open connections, starting with the connection that delivered the latest response. */
  private links: PeerLink[] = [];

  constructor(ports: Ports, clientId: string, target: ProbedProcess) {
    this.ports = ports;
    this.clientId = clientId;
    this.target = target;
  }

  start(nowMs: number): void {
    if (this.sentMs !== null) return;
    this.sentMs = nowMs;
    if (this.links.length === 0) this.links.push(this.newLink());
    this.send(this.links[0]);
  }

  /**
   * Repeats the probe if it is due. Returns the time of the next check, or infinity after the
   * second attempt.
   */
  repeatIfDue(nowMs: number): number {
    const { sentMs } = this;
    if (sentMs === null) return Number.POSITIVE_INFINITY;
    if (nowMs < sentMs + REPEAT_MS) return sentMs + REPEAT_MS;
    // The second attempt uses a new connection, because TCP may be too slow to retransmit data lost
    // on the first connection.
    if (this.links.length < 2) {
      const link = this.newLink();
      this.links.push(link);
      this.send(link);
    }
    return Number.POSITIVE_INFINITY;
  }

  /** Records that the broker is alive, because it responded to a probe or sent a request. */
  confirmAlive(nowMs: number): void {
    if (this.sentMs !== null) this.slowestResponse.add(nowMs - this.sentMs, nowMs);
    this.sentMs = null;
    this.respondedMs = nowMs;
  }

  /** Stops probing. The next probe opens a new connection. */
  close(): void {
    this.sentMs = null;
    const { links } = this;
    this.links = [];
    for (const link of links) link.close();
  }

  onLinkOpen(): void {}

  onLinkClosed(link: PeerLink): void {
    this.links = this.links.filter((each) => each !== link);
  }

  private newLink(): PeerLink {
    const { ports, clientId, target } = this;
    return new PeerLink(ports, { ...target, clientId, requestTimeoutMs: REQUEST_TIMEOUT_MS }, this);
  }

  private send(link: PeerLink): void {
    link.probe(
      3,
      {},
      {
        onResponse: (response) => this.onResponse(link, response),
        onNoResponse: () => {},
      },
    );
  }

  private onResponse(link: PeerLink, response: ApiVersionsResponse): void {
    if (!this.links.includes(link)) return;
    this.features = response.supportedFeatures.map(({ name }) => name);
    const others = this.links.filter((each) => each !== link);
    this.links = [link];
    for (const other of others) other.close();
    this.confirmAlive(awakeMs(this.ports));
  }
}

/**
 * Minimum duration of an event loop stall that restarts all peers' timeouts, in ms. Peers may have
 * stalled at the same time and may resume a little later.
 */
const STALL_MS = 100;

export class StallDetector {
  private readonly loop: Loop;
  private stalledMs: number;

  constructor(loop: Loop) {
    this.loop = loop;
    this.stalledMs = loop.stalledMs();
  }

  /** Returns whether the loop has stalled for at least `STALL_MS` since the last call. */
  hasStalled(): boolean {
    const stalledMs = this.loop.stalledMs();
    const isLong = stalledMs - this.stalledMs >= STALL_MS;
    this.stalledMs = stalledMs;
    return isLong;
  }
}
