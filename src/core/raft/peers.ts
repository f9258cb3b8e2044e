import { type NoResponse, PeerLink, type PeerLinkListener } from "../client/peer-link.ts";
import { Stamper } from "../client/stamper.ts";
import type { NetworkError, NodeAddress, Ports } from "../ports/index.ts";
import { Apis } from "../protocol/apis.ts";

/**
 * How a connection ended. It is `closed` by the peer, as at the exit of its process. It is `reset` or refused by the
 * peer's machine or by a firewall. It is `misdirected` if another node has responded. Any other failure
 * is `silent`.
 */
export type Ending = "closed" | "reset" | "misdirected" | "silent";

export interface PeersListener {
  /** Called when a connection is established. */
  onPeerOpen(peer: Peer): void;
  /** Called when a connection ends or cannot be made. */
  onPeerClosed(peer: Peer, ending: Ending): void;
  /** Called when some or all bytes of a response have arrived. */
  onPeerData(peer: Peer): void;
}

/** Kinds of requests to a peer. At most one request of each kind is in flight. */
export type RequestKind = "vote" | "begin" | "end" | "fetch" | "update" | "join" | "poll";

/** A controller at a given endpoint, and this node's connection to it. */
export class Peer implements PeerLinkListener {
  readonly endpoint: NodeAddress;
  readonly link: PeerLink;
  /** Earliest time of the next request after a failure, measured by `AwakeClock`. */
  notBeforeMs = 0;
  private readonly listener: PeersListener;
  private readonly inFlight = new Set<RequestKind>();
  /** Reason why the last call failed; null once the connection is reported as closed. */
  private lastFailure: NoResponse | null = null;

  constructor(
    ports: Ports,
    endpoint: NodeAddress,
    clientId: string,
    requestTimeoutMs: number,
    listener: PeersListener,
  ) {
    this.endpoint = endpoint;
    this.listener = listener;
    const { nodeId, host, port } = endpoint;
    // Raft's epochs cover the other requests.
    const stamper = new Stamper(ports, { apis: [Apis.AddRaftVoter, Apis.RemoveRaftVoter, Apis.UpdateRaftVoter] });
    this.link = new PeerLink(ports, { host, port, clientId, requestTimeoutMs, nodeId, isUrgent: true, stamper }, this);
  }

  canSend(kind: RequestKind, nowMs: number): boolean {
    return !this.inFlight.has(kind) && nowMs >= this.notBeforeMs;
  }

  beginRequest(kind: RequestKind): void {
    this.inFlight.add(kind);
  }

  end(kind: RequestKind): void {
    this.inFlight.delete(kind);
  }

  /** Ends a request that got no response. */
  failRequest(kind: RequestKind, why: NoResponse): void {
    this.inFlight.delete(kind);
    this.lastFailure = why;
  }

  /** Ends the connection, even an idle one, without taking that for a sign of the peer's exit. */
  abandon(): void {
    this.lastFailure = "timeout";
    this.link.giveUp();
    this.lastFailure = null;
  }

  backOff(untilMs: number): void {
    this.notBeforeMs = Math.max(this.notBeforeMs, untilMs);
  }

  onLinkOpen(): void {
    this.listener.onPeerOpen(this);
  }

  onLinkData(): void {
    this.listener.onPeerData(this);
  }

  onLinkClosed(link: PeerLink, wasOpen: boolean, error: NetworkError | null, wasIdentified: boolean): void {
    const hasGivenUp = this.lastFailure === "timeout" || this.lastFailure === "malformed";
    this.lastFailure = null;
    const code = error?.code;
    const hasBroken = wasOpen && (error === null || code === "ECONNRESET" || code === "EPIPE");
    if (code !== undefined && code === link.wrongPeer?.kind) this.listener.onPeerClosed(this, "misdirected");
    else if (code !== "ECONNREFUSED" && (!hasBroken || hasGivenUp)) this.listener.onPeerClosed(this, "silent");
    else this.listener.onPeerClosed(this, error === null && wasIdentified ? "closed" : "reset");
  }
}

/** Connections to other controllers, by node id and endpoint. */
export class Peers {
  private readonly ports: Ports;
  private readonly clientId: string;
  private readonly requestTimeoutMs: number;
  private readonly listener: PeersListener;
  private readonly byEndpoint = new Map<string, Peer>();

  constructor(ports: Ports, clientId: string, requestTimeoutMs: number, listener: PeersListener) {
    this.ports = ports;
    this.clientId = clientId;
    this.requestTimeoutMs = requestTimeoutMs;
    this.listener = listener;
  }

  at(endpoint: NodeAddress): Peer {
    const key = `${endpoint.nodeId}@${endpoint.host}:${endpoint.port}`;
    let peer = this.byEndpoint.get(key);
    if (peer === undefined) {
      peer = new Peer(this.ports, endpoint, this.clientId, this.requestTimeoutMs, this.listener);
      this.byEndpoint.set(key, peer);
    }
    return peer;
  }

  close(): void {
    for (const peer of this.byEndpoint.values()) peer.link.close();
    this.byEndpoint.clear();
  }
}
