import { awakeMs } from "../../base/awake-time.ts";
import { type Uuid, ZERO_UUID } from "../../base/uuid.ts";
import { type NoResponse, PeerLink } from "../../client/peer-link.ts";
import type { NetworkError, NodeAddress, Ports } from "../../ports/index.ts";
import type { ApiVersionsResponse, LinkReport } from "../../protocol/messages/18-api-versions.ts";

/** Time for the response over a link that has worked so far, in ms. */
const FIRST_TIMEOUT_MS = 1500;
/** Time for each further attempt, in ms. It includes a TLS handshake and a login over a slow link. */
const RETRY_TIMEOUT_MS = 3000;
/** Interval between thorough probes of a link that is not suspected, in ms. */
const THOROUGH_INTERVAL_MS = 60_000;
/** Makes a message larger than a jumbo frame. */
export const PADDING: Uint8Array = new Uint8Array(10_000);

/** A port of another node. */
export interface LinkTarget extends NodeAddress {
  /** The process that has registered this replication port; `ZERO_UUID` for a controller port. */
  readonly incarnationId: Uuid;
}

export interface LinkProbeOwner {
  ownReport(): LinkReport;
  /** `report` is null if the peer is Apache Kafka or an earlier release. */
  onProbed(probe: LinkProbe, report: LinkReport | null): void;
  /** Called when the link has begun to fail. */
  hurry(): void;
  /** Called when the peer has closed the connection, as opposed to resetting it. */
  onClosedByPeer(probe: LinkProbe): void;
}

/**
 * Probes one port of another node in two ways. A small request on a lasting connection exchanges the nodes' reports.
 * A thorough probe sends a large request on a new connection, because a firewall may block only new connections, and
 * a wrong MTU drops only large packets.
 */
export class LinkProbe {
  readonly target: LinkTarget;
  private readonly ports: Ports;
  private readonly owner: LinkProbeOwner;
  private readonly lasting: ProbeConnection;
  private readonly thorough: ProbeConnection;
  private thoroughDueMs: number;

  constructor(ports: Ports, nodeId: number, target: LinkTarget, owner: LinkProbeOwner) {
    this.ports = ports;
    this.target = target;
    this.owner = owner;
    this.lasting = new ProbeConnection(ports, nodeId, target, () => owner.onClosedByPeer(this));
    this.thorough = new ProbeConnection(ports, nodeId, target, () => {});
    this.thoroughDueMs = awakeMs(ports) + THOROUGH_INTERVAL_MS;
  }

  get isController(): boolean {
    return this.target.incarnationId === ZERO_UUID;
  }

  /** Whether the last small request got no response. */
  get isSilent(): boolean {
    return this.lasting.failure !== null;
  }

  /** How the link fails: an error code of the network, or a key of `REASONS` in link-findings.ts. Null if it works. */
  get failure(): string | null {
    const { failure, wasOpen } = this.thorough;
    if (this.isSilent || failure !== "timeout") return this.lasting.failure ?? failure;
    return wasOpen ? "large-packets" : "new-connections";
  }

  /** Makes the next probe a thorough one. */
  suspect(): void {
    this.thoroughDueMs = Number.NEGATIVE_INFINITY;
  }

  /** Starts a probe, unless one is pending. */
  send(): void {
    const wasSilent = this.isSilent;
    this.lasting.call({ linkReport: this.owner.ownReport() }, (response) => {
      if (response === null) {
        this.thorough.close();
        this.thorough.failure = null;
        if (!wasSilent) this.owner.hurry();
        return;
      }
      if (this.thorough.failure !== null || awakeMs(this.ports) >= this.thoroughDueMs) this.sendThorough();
      this.owner.onProbed(this, response.linkReport);
    });
  }

  /** Abandons pending probes. The next one connects again. */
  close(): void {
    this.lasting.close();
    this.thorough.close();
  }

  private sendThorough(): void {
    this.thoroughDueMs = awakeMs(this.ports) + THOROUGH_INTERVAL_MS;
    this.thorough.call({ padding: PADDING }, (response) => {
      this.thorough.close();
      if (response === null) this.owner.hurry();
    });
  }
}

type OnResult = (response: ApiVersionsResponse | null) => void;

/** A connection with one ApiVersions request at a time, which remembers how the last one failed. */
export class ProbeConnection {
  failure: string | null = null;
  /** Whether the connection of the last failure had been established. */
  wasOpen = false;
  private readonly link: PeerLink;
  private readonly onClosedByPeer: () => void;
  private pending: OnResult | null = null;
  private why: NoResponse = "disconnected";

  constructor(ports: Ports, nodeId: number, target: LinkTarget, onClosedByPeer: () => void) {
    const clientId = `node-${nodeId}-link-probe`;
    this.onClosedByPeer = onClosedByPeer;
    this.link = new PeerLink(ports, { ...target, clientId, requestTimeoutMs: RETRY_TIMEOUT_MS });
  }

  /** Calls `done` with the response, or with null after a failure. Does nothing while a request is pending. */
  call(fields: { linkReport?: LinkReport; padding?: Uint8Array }, done: OnResult): void {
    if (this.pending !== null) return;
    this.pending = done;
    this.why = "disconnected";
    this.link.listener = this;
    this.link.probe(3, fields, this, this.failure === null ? FIRST_TIMEOUT_MS : RETRY_TIMEOUT_MS);
  }

  close(): void {
    this.pending = null;
    this.link.listener = null;
    this.link.close();
  }

  onResponse(response: ApiVersionsResponse): void {
    this.finish(null, response);
  }

  onNoResponse(why: NoResponse): void {
    this.why = why;
  }

  onLinkOpen(): void {}

  onLinkClosed(_link: PeerLink, wasOpen: boolean, error: NetworkError | null, wasIdentified: boolean): void {
    this.wasOpen = wasOpen;
    if (wasIdentified && error === null && this.why === "disconnected") this.onClosedByPeer();
    this.finish(error === null ? this.why : error.code === "ETIMEDOUT" ? "timeout" : error.code, null);
  }

  private finish(failure: string | null, response: ApiVersionsResponse | null): void {
    const { pending } = this;
    if (pending === null) return;
    this.pending = null;
    this.failure = failure;
    pending(response);
  }
}
