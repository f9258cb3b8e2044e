import { awakeMs } from "../base/awake-time.ts";
import { contain } from "../base/containment.ts";
import { hostPortText } from "../base/network-address.ts";
import {
  NetworkError,
  type NodeAddress,
  type Ports,
  type Timer,
  type TimerTask,
  UNKNOWN_NODE,
  type WrongPeer,
} from "../ports/index.ts";
import { type Api, Apis, type ResponseOf } from "../protocol/apis.ts";
import type { Stamp } from "../protocol/header/request-header.ts";
import { type ApiVersionsResponse, OWN_CLIENT } from "../protocol/messages/18-api-versions.ts";
import type { Input } from "../protocol/schema.ts";
import { type Ask, identifyPeer } from "./peer-identity.ts";
import { type SentRequest, Session, type SessionOwner } from "./session.ts";
import type { Stamper, StampTerms } from "./stamper.ts";

/**
 * Why there is no response. Only `refused` and `unsupported` prove that the request did not take
 * effect.
 *
 * - `refused`: nothing listens on the port, or a firewall rejects the connection;
 * - `disconnected`: the connection broke, could not be made, or led to the wrong process;
 * - `timeout`: no response arrived in time; the connection is closed, because a late response could
 *   be mistaken for another;
 * - `unsupported`: the peer and this node have no common version of this API, or the request cannot be encoded;
 * - `malformed`: the data received is not a valid response; the connection is closed.
 */
export type NoResponse = "refused" | "disconnected" | "timeout" | "unsupported" | "malformed";

/**
 * Receives the outcome of a call. Only one of the two methods is called, and only once.
 * `onNoResponse` may be called before `callNewest` or `close` returns. This is an interface rather
 * than a callback so that pooled operations can implement it.
 */
export interface CallHandler<A extends Api = Api> extends StampTerms {
  onResponse(response: ResponseOf<A>, version: number): void;
  onNoResponse(why: NoResponse): void;
}

export interface PeerLinkOptions {
  readonly host: string;
  readonly port: number;
  readonly clientId: string;
  /** Default timeout of calls, in ms. */
  readonly requestTimeoutMs: number;
  /** Maximum size of a response, in bytes. */
  readonly maxResponseBytes?: number;
  /**
   * The node that must be at this address, or `UNKNOWN_NODE` for any node of the cluster. Each connection then begins
   * with ApiVersions, and carries nothing else until the peer is identified. Only clients leave this out.
   */
  readonly nodeId?: number;
  /**
   * The registered process that must be at this address. A copy of the cluster has the same ids and epochs, and one
   * outdated `advertised.listeners` would lead it to the original.
   */
  readonly incarnationId?: string;
  /**
   * Whether to abandon a connection attempt after 1 s and let the next call try again, because the
   * operating system retries only rarely after a network partition. On such a link, a call does not
   * time out while its response is arriving.
   */
  readonly isUrgent?: boolean;
  /** Stamps the requests. Requires `nodeId`. */
  readonly stamper?: Stamper;
}

/** Receives events about a link's connection, as opposed to the outcomes of calls. */
export interface PeerLinkListener {
  onLinkOpen(link: PeerLink): void;
  /**
   * Called when the connection has broken, or could not be made (`wasOpen` is false). By then,
   * pending calls have failed. If it led to the wrong process, the error's code is the kind of `WrongPeer`.
   */
  onLinkClosed(link: PeerLink, wasOpen: boolean, error: NetworkError | null, wasIdentified: boolean): void;
  /** Called when part of a response has arrived from the expected peer. */
  onLinkData?(link: PeerLink): void;
}

interface PendingCall extends SentRequest {
  readonly handler: CallHandler;
  readonly deadlineMs: number;
}

/** A call that waits until the peer's versions are known. */
interface QueuedCall {
  readonly api: Api;
  readonly minVersion: number;
  readonly maxVersion: number;
  readonly body: unknown;
  readonly handler: CallHandler;
  readonly timeoutMs: number;
  readonly stamp: Stamp | null;
}

const MAX_RESPONSE_BYTES = 104857600;
/**
 * Timeout for connecting, and maximum pause within a response, in ms. Applies only to links with
 * `isUrgent`.
 */
const URGENT_TIMEOUT_MS = 1000;

/**
 * Sends requests to one peer over one connection, which is opened on the first call and reopened on
 * the first call after it breaks. Retries and backoff are left to the caller. Requests are
 * pipelined, and responses arrive in order.
 */
export class PeerLink implements TimerTask, SessionOwner<PendingCall> {
  readonly host: string;
  readonly port: number;
  listener: PeerLinkListener | null;
  /** Result of the last check of a connection; null if the expected process responded. */
  wrongPeer: WrongPeer | null = null;
  private readonly ports: Ports;
  private readonly options: PeerLinkOptions;
  private session: Session<PendingCall> | null = null;
  private queued: QueuedCall[] = [];
  /** Time at which connecting began or data last arrived. Only used on links with `isUrgent`. */
  private receivedMs = 0;
  /** Time of the first failed attempt to connect since the last successful one; null if there is none. */
  private failingSinceMs: number | null = null;
  /** Whether the present connection leads to the expected process. */
  private isIdentified = false;
  /** Monotonic time at which the peer's versions arrived, including stalls. The times in stamps count from it. */
  private handshakeMs = 0;
  private timer: Timer | null = null;
  /** Time at which the timer is due. Like all times here, it excludes stalls of the event loop. */
  private timerDueMs = 0;

  constructor(ports: Ports, options: PeerLinkOptions, listener: PeerLinkListener | null = null) {
    this.ports = ports;
    this.options = options;
    this.host = options.host;
    this.port = options.port;
    this.listener = listener;
  }

  leadsTo({ nodeId, host, port }: NodeAddress): boolean {
    return nodeId === this.options.nodeId && host === this.host && port === this.port;
  }

  private get isToNode(): boolean {
    return this.options.nodeId !== undefined || this.options.incarnationId !== undefined;
  }

  get isOpen(): boolean {
    return this.session?.isOpen ?? false;
  }

  /** Time for which no attempt to connect has succeeded, in ms. */
  get unreachableMs(): number {
    return this.failingSinceMs === null ? 0 : awakeMs(this.ports) - this.failingSinceMs;
  }

  /** Number of calls that are awaiting a response. */
  get pendingCount(): number {
    return (this.session?.pending.size ?? 0) + this.queued.length;
  }

  /**
   * Connects without waiting for a call, so that `listener` learns whether the peer is reachable.
   * Does nothing if a connection exists.
   */
  connect(): void {
    if (this.session !== null) return;
    this.open();
    if (!this.isIdentified) this.negotiate(3);
  }

  private open(): void {
    const { clientId, maxResponseBytes = MAX_RESPONSE_BYTES, isUrgent } = this.options;
    const peer = { host: this.host, port: this.port, clientId, maxResponseBytes };
    this.session = new Session<PendingCall>(this.ports.network, peer, this);
    this.isIdentified = !this.isToNode;
    if (isUrgent === true) this.startConnectTimeout();
  }

  /**
   * Sends ApiVersions, whose response also identifies the peer, so that a probe takes one round trip. A link that is
   * used for probes carries no other calls.
   */
  probe(
    version: number,
    fields: Input<typeof Apis.ApiVersions.request>,
    handler: CallHandler<typeof Apis.ApiVersions>,
    timeoutMs = this.options.requestTimeoutMs,
  ): void {
    if (this.session === null) this.open();
    const { nodeId = UNKNOWN_NODE, incarnationId } = this.options;
    const onNoResponse = (why: NoResponse): void => handler.onNoResponse(why);
    const ask: Ask = (api, askedVersion, body, onResponse) =>
      this.send(api, askedVersion, body, { onResponse, onNoResponse }, timeoutMs);
    ask(Apis.ApiVersions, version, { ...OWN_CLIENT, incarnationId, ...fields }, (response) => {
      if (this.isIdentified) {
        handler.onResponse(response, version);
        return;
      }
      const { membership } = this.ports;
      identifyPeer({ clusterId: membership?.clusterId, nodeId }, response, ask, (wrong) => {
        membership?.onChecked({ nodeId, host: this.host, port: this.port }, wrong);
        this.onIdentified(wrong);
        if (this.wrongPeer === null) handler.onResponse(response, version);
        else onNoResponse("disconnected");
      });
    });
  }

  private onIdentified(wrong: WrongPeer | null): void {
    this.wrongPeer = wrong;
    if (wrong === null) {
      this.isIdentified = true;
      this.failingSinceMs = null;
      this.listener?.onLinkData?.(this);
      return;
    }
    this.failingSinceMs ??= awakeMs(this.ports);
    this.ports.refreshHost?.(this.host, this.session?.remoteAddress);
    this.drop(
      "disconnected",
      new NetworkError(wrong.kind, `another process responds at ${hostPortText(this.host, this.port)}`),
    );
  }

  /** Sends a request using exactly the given version. */
  call<A extends Api>(
    api: A,
    version: number,
    body: Input<A["request"]>,
    handler: CallHandler<A>,
    timeoutMs = this.options.requestTimeoutMs,
  ): void {
    this.connect();
    if (this.isToNode && this.session?.knowsVersions !== true)
      this.callNewest(api, body, handler, version, timeoutMs, version);
    else {
      const stamp = this.options.stamper?.next(api, timeoutMs, handler);
      this.send(api, version, body, handler as CallHandler, timeoutMs, stamp);
    }
  }

  /**
   * Sends a request using the newest common version between `minVersion` and `maxVersion`. Requires
   * the option `nodeId`.
   */
  callNewest<A extends Api>(
    api: A,
    body: Input<A["request"]>,
    handler: CallHandler<A>,
    maxVersion = api.maxVersion,
    timeoutMs = this.options.requestTimeoutMs,
    minVersion = api.minVersion,
  ): void {
    this.connect();
    const stamp = this.options.stamper?.next(api, timeoutMs, handler) ?? null;
    const queued = { api, minVersion, maxVersion, body, handler: handler as CallHandler, timeoutMs, stamp };
    if (this.session?.knowsVersions === true) this.sendQueued(queued);
    else this.queued.push(queued);
  }

  /**
   * Sends a notice, which gets no response and does not wait behind earlier calls. It is dropped unless the link is
   * connected. Requires the option `stamper`.
   */
  notify<A extends Api>(api: A, version: number, body: Input<A["request"]>): void {
    const stamp = this.options.stamper?.next(api, this.options.requestTimeoutMs, {}) ?? null;
    if (stamp === null || this.session?.knowsVersions !== true) return;
    stamp.isNotice = true;
    this.session.write(api, version, body, this.sinceHandshake(stamp));
  }

  /** Calls `Connection.recycle`. Use it only on links with a single caller. */
  recycle(isUnused: boolean): void {
    this.session?.recycle(isUnused);
  }

  /** Returns the newest common version, −1 if there is none, or null if it is not known yet. */
  versionOf(api: Api): number | null {
    return this.session?.knowsVersions === true ? this.session.versionOf(api) : null;
  }

  /**
   * Closes the connection, if any. Pending calls fail with `disconnected`. A later call reconnects.
   */
  close(): void {
    if (this.session !== null) this.drop("disconnected", null);
  }

  /** Closes the connection to a silent peer. Pending calls fail with `timeout`. */
  giveUp(): void {
    if (this.session !== null) this.drop("timeout", null);
  }

  private send(
    api: Api,
    version: number,
    body: unknown,
    handler: CallHandler,
    timeoutMs: number,
    stamp: Stamp | null = null,
  ): void {
    const now = awakeMs(this.ports);
    const deadlineMs = now + timeoutMs;
    this.session?.send({ api, version, handler, deadlineMs }, body, stamp && this.sinceHandshake(stamp));
    if (this.timer === null || deadlineMs < this.timerDueMs) this.setTimer(deadlineMs, now);
  }

  private sinceHandshake(stamp: Stamp): Stamp {
    stamp.sentMs = Math.floor(stamp.sentMs - this.handshakeMs);
    return stamp;
  }

  private sendQueued(queued: QueuedCall): void {
    const newest = this.versionOf(queued.api) as number;
    const version = Math.min(newest, queued.maxVersion);
    if (newest < 0 || version < queued.minVersion) {
      queued.handler.onNoResponse("unsupported");
      return;
    }
    try {
      this.send(queued.api, version, queued.body, queued.handler, queued.timeoutMs, queued.stamp);
    } catch (error) {
      // The body may contain a client's input. Nothing is sent before all of it is encoded.
      contain(this.ports, error, {
        job: `${queued.api.name} request`,
        detail: `to ${hostPortText(this.host, this.port)}`,
      });
      queued.handler.onNoResponse("unsupported");
    }
  }

  private setTimer(dueMs: number, nowMs: number): void {
    this.timer?.cancel();
    this.timerDueMs = dueMs;
    this.timer = this.ports.timers.schedule(Math.max(1, dueMs - nowMs), this);
  }

  /** Checks the deadlines of all calls. */
  onTimer(): void {
    this.timer = null;
    const pending = this.session?.pending;
    if (pending === undefined || pending.size === 0) return;
    const now = awakeMs(this.ports);
    let earliest = Number.POSITIVE_INFINITY;
    for (const call of pending.values()) earliest = Math.min(earliest, call.deadlineMs);
    if (this.options.isUrgent === true) {
      const limitMs = this.receivedMs + URGENT_TIMEOUT_MS;
      earliest = this.session?.isOpen === true ? Math.max(earliest, limitMs) : Math.min(earliest, limitMs);
    }
    if (earliest > now) this.setTimer(earliest, now);
    else this.drop("timeout", null);
  }

  /** Starts the connection timeout, which is shorter than any call's timeout. */
  private startConnectTimeout(): void {
    const now = awakeMs(this.ports);
    this.receivedMs = now;
    this.setTimer(now + URGENT_TIMEOUT_MS, now);
  }

  private negotiate(version: number): void {
    // If there is no response, the link itself fails the queued calls.
    this.probe(version, {}, { onResponse: (response) => this.onVersions(response, version), onNoResponse: () => {} });
  }

  private onVersions(response: ApiVersionsResponse, version: number): void {
    if (this.session?.learnVersions(response, version) === false) {
      this.negotiate(0);
      return;
    }
    this.handshakeMs = this.ports.clock.monotonicMs();
    const queued = this.queued;
    this.queued = [];
    for (const each of queued) this.sendQueued(each);
  }

  /**
   * This method and those below implement `SessionOwner`. They ignore events from a dropped
   * session.
   */
  onSessionOpen(session: Session<PendingCall>): void {
    if (session !== this.session) return;
    if (this.wrongPeer === null) this.failingSinceMs = null;
    this.listener?.onLinkOpen(this);
  }

  onSessionData(session: Session<PendingCall>): void {
    if (session !== this.session) return;
    if (this.options.isUrgent === true) this.receivedMs = awakeMs(this.ports);
    if (this.isIdentified) this.listener?.onLinkData?.(this);
  }

  onResponse(session: Session<PendingCall>, call: PendingCall, body: unknown): void {
    if (session !== this.session) return;
    this.ports.loop.beginWork("response", call.api.name, null);
    call.handler.onResponse(body as ResponseOf<Api>, call.version);
  }

  onMalformed(session: Session<PendingCall>, reason: string): void {
    if (session !== this.session) return;
    this.ports.logger.warn("Closing the connection to a peer that sent an invalid response.", {
      host: this.host,
      port: this.port,
      error: reason,
    });
    this.drop("malformed", null);
  }

  onSessionClosed(session: Session<PendingCall>, error: NetworkError | null): void {
    if (session === this.session) this.drop(error?.code === "ECONNREFUSED" ? "refused" : "disconnected", error);
  }

  private drop(why: NoResponse, error: NetworkError | null): void {
    const session = this.session as Session<PendingCall>;
    this.session = null;
    this.timer?.cancel();
    this.timer = null;
    const { queued, isIdentified } = this;
    this.queued = [];
    if (!session.isOpen) this.failingSinceMs ??= awakeMs(this.ports);
    session.close(session.pending.size > 0);
    for (const call of session.pending.values()) call.handler.onNoResponse(why);
    for (const call of queued) call.handler.onNoResponse(why);
    this.listener?.onLinkClosed(this, session.isOpen, error, isIdentified);
  }
}
