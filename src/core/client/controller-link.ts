import { awakeMs, awakeTimers } from "../base/awake-time.ts";
import type { NodeAddress, Ports, Timer, TimerTask } from "../ports/index.ts";
import type { Api, ResponseOf } from "../protocol/apis.ts";
import { ErrorCode } from "../protocol/errors.ts";
import type { Input } from "../protocol/schema.ts";
import { type CallHandler, type NoResponse, PeerLink } from "./peer-link.ts";
import { Stamper } from "./stamper.ts";

/** Location of the active controller, as far as this node knows. `RaftNode` implements it. */
export interface ControllerLocation {
  readonly leaderEndpoint: NodeAddress | null;
  readonly epoch: number;
}

/** A call that decides what each attempt sends. */
export interface Attempts<A extends Api = Api> extends CallHandler<A> {
  /** Returns the request to send to the current controller. After "give up", the call fails with `timeout`. */
  nextAttempt(): Input<A["request"]> | "wait" | "give up";
  onAttemptLost?(why: NoResponse): void;
}

/**
 * Minimum and maximum delay before a call is resent to the same controller, in ms. The controller
 * may be starting, or elected but not yet active. If it is dead, the delay grows until
 * `onLeaderChanged` reports another controller.
 */
const RETRY_MIN_MS = 10;
const RETRY_MAX_MS = 80;

/**
 * A connection to the active controller. The connection is replaced when another node becomes
 * active. After a broken connection or NOT_CONTROLLER, a call is retried until it times out.
 */
export class ControllerLink implements TimerTask {
  private readonly ports: Ports;
  private readonly location: ControllerLocation;
  private readonly clientId: string;
  private readonly graceMs: number;
  private readonly stamper: Stamper;
  private peer: PeerLink | null = null;
  /** The previous connection, kept while its calls may still get responses. */
  private previous: PeerLink | null = null;
  /** Calls that have not been sent yet, oldest first. */
  private waiting: ControllerCall[] = [];
  private timer: Timer | null = null;
  private retryMs: number = RETRY_MIN_MS;
  private isClosed = false;
  /** Whether the quorum has lost its leader since `onLeaderChanged` last reported a leader. */
  private hasLostLeader = false;

  /**
   * Creates a link. After a reconnection to the same controller, calls in flight are resent unless
   * their responses arrive on the old connection within `graceMs`.
   */
  constructor(ports: Ports, location: ControllerLocation, clientId: string, graceMs = 0) {
    this.ports = ports;
    this.location = location;
    this.clientId = clientId;
    this.graceMs = graceMs;
    this.stamper = new Stamper(ports, { quorum: location });
  }

  /**
   * Sends a request. In a later turn of the event loop, `handler` receives either the response
   * (never NOT_CONTROLLER) or a failure: `timeout`, `unsupported`, `malformed` or, after `close`,
   * `disconnected`.
   */
  call<A extends Api>(
    api: A,
    body: Input<A["request"]>,
    handler: CallHandler<A>,
    timeoutMs: number,
    maxVersion = api.maxVersion,
  ): void {
    const attempts: Attempts<A> = {
      nextAttempt: () => body,
      onResponse: (response, version) => handler.onResponse(response, version),
      onNoResponse: (why) => handler.onNoResponse(why),
    };
    this.callWith(api, attempts, timeoutMs, maxVersion);
  }

  /** Like `call`, for a request that may not simply be repeated. */
  callWith<A extends Api>(api: A, attempts: Attempts<A>, timeoutMs: number, maxVersion = api.maxVersion): void {
    const call = new ControllerCall(this, api, attempts as Attempts, awakeMs(this.ports) + timeoutMs, maxVersion);
    this.waiting.push(call);
    if (this.waiting.length === 1 && !this.isClosed) this.flush();
    else this.retryLater();
  }

  /**
   * Called when the quorum has elected a new leader or lost its leader. Resends calls in flight to
   * the new leader.
   */
  onLeaderChanged(): void {
    const endpoint = this.location.leaderEndpoint;
    if (endpoint === null) this.hasLostLeader = true;
    if (endpoint === null || this.isClosed) return;
    this.retryMs = RETRY_MIN_MS;
    const peer = this.peer ?? this.previous;
    const isElsewhere = peer !== null && !peer.leadsTo(endpoint);
    // If the same node is the leader again after a power failure, it has forgotten the old
    // connection and will never respond on it.
    const mayBeDead = peer !== null && peer.pendingCount > 0 && this.hasLostLeader;
    this.hasLostLeader = false;
    if (isElsewhere) this.dropPeer();
    else if (mayBeDead) this.renewPeer();
    this.flush();
  }

  /**
   * Opens a new connection after the network has recovered, because TCP can take a long time to
   * retransmit data that was lost on the old one.
   */
  reconnect(): void {
    this.retryMs = RETRY_MIN_MS;
    this.renewPeer();
  }

  /**
   * Closes the link. Pending calls fail with `disconnected`, either now or in a later turn of the
   * event loop.
   */
  close(): void {
    this.isClosed = true;
    this.dropPeer();
    this.retryLater();
  }

  /** Queues a call for another attempt, because it got no response from the active controller. */
  retry(call: ControllerCall): void {
    this.waiting.push(call);
    this.retryLater();
  }

  /** Resets the retry delay, because the active controller has responded to a call. */
  resetBackoff(): void {
    this.retryMs = RETRY_MIN_MS;
  }

  onTimer(): void {
    this.timer = null;
    this.retryMs = Math.min(RETRY_MAX_MS, this.retryMs * 2);
    const now = awakeMs(this.ports);
    const late = this.isClosed ? this.waiting : this.waiting.filter((call) => call.deadlineMs <= now);
    this.waiting = this.isClosed ? [] : this.waiting.filter((call) => call.deadlineMs > now);
    this.flush();
    for (const call of late) call.handler.onNoResponse(this.isClosed ? "disconnected" : "timeout");
  }

  private flush(): void {
    if (this.waiting.length === 0 || this.isClosed) return;
    const endpoint = this.location.leaderEndpoint;
    if (endpoint === null) {
      this.retryLater();
      return;
    }
    const now = awakeMs(this.ports);
    const calls = this.waiting;
    this.waiting = [];
    const peer = this.linkTo(endpoint);
    for (const call of calls) {
      const body = call.handler.nextAttempt();
      if (body === "give up") call.deadlineMs = now;
      if (typeof body === "string") this.retry(call);
      else peer.callNewest(call.api, body, call, call.maxVersion, Math.max(1, call.deadlineMs - now));
    }
  }

  private linkTo(endpoint: NodeAddress): PeerLink {
    const { peer } = this;
    if (peer?.leadsTo(endpoint)) return peer;
    if (peer !== null) this.dropPeer();
    const { nodeId, host, port } = endpoint;
    this.peer = new PeerLink(this.ports, {
      host,
      port,
      clientId: this.clientId,
      requestTimeoutMs: 30000,
      nodeId,
      isUrgent: true,
      stamper: this.stamper,
    });
    return this.peer;
  }

  /** Makes the next call open a new connection. */
  private renewPeer(): void {
    const { peer } = this;
    if (peer === null || peer.pendingCount === 0 || this.graceMs === 0) {
      this.dropPeer();
      return;
    }
    this.previous?.close();
    this.previous = peer;
    this.peer = null;
    awakeTimers(this.ports).schedule(this.graceMs, { onTimer: () => peer.close() });
  }

  private dropPeer(): void {
    const { peer, previous } = this;
    this.peer = null;
    this.previous = null;
    peer?.close();
    previous?.close();
  }

  private retryLater(): void {
    if (this.waiting.length > 0) this.timer ??= this.ports.timers.schedule(this.isClosed ? 0 : this.retryMs, this);
  }
}

class ControllerCall implements CallHandler {
  readonly api: Api;
  readonly handler: Attempts;
  deadlineMs: number;
  readonly maxVersion: number;
  readonly maxAgeMs?: number;
  private readonly link: ControllerLink;

  constructor(link: ControllerLink, api: Api, handler: Attempts, deadlineMs: number, maxVersion: number) {
    this.link = link;
    this.api = api;
    this.handler = handler;
    this.deadlineMs = deadlineMs;
    this.maxVersion = maxVersion;
    this.maxAgeMs = handler.maxAgeMs;
  }

  onResponse(response: ResponseOf<Api>, version: number): void {
    if ((response as { errorCode?: number }).errorCode === ErrorCode.NOT_CONTROLLER) this.link.retry(this);
    else {
      this.link.resetBackoff();
      this.handler.onResponse(response, version);
    }
  }

  onNoResponse(why: NoResponse): void {
    if (why === "unsupported" || why === "malformed") this.handler.onNoResponse(why);
    else {
      this.handler.onAttemptLost?.(why);
      this.link.retry(this);
    }
  }
}
