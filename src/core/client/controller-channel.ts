import type { Uuid } from "../base/uuid.ts";
import type { NodeConfig } from "../config/node-config.ts";
import type { Ports } from "../ports/index.ts";
import { type Api, Apis } from "../protocol/apis.ts";
import type { Input } from "../protocol/schema.ts";
import { ControllerLink, type ControllerLocation } from "./controller-link.ts";
import { type EffectTest, Forwarder } from "./forwarder.ts";
import type { CallHandler } from "./peer-link.ts";

type EnvelopeApi = typeof Apis.Envelope;

export interface ControllerCallOptions {
  /** Timeout of the call including retries, in ms; `request.timeout.ms` by default. */
  readonly timeoutMs?: number;
  /** Newest API version to use. */
  readonly maxVersion?: number;
  /** Set for an Envelope with a change, which is then applied at most once. See `Forwarder`. */
  readonly isEffect?: EffectTest | null;
}

/**
 * How long forwarded requests wait for responses on the old connection before they are resent on a
 * new one, in ms. If this broker was merely paused, the responses are about to arrive, and
 * Apache Kafka's controller would not recognize a repeat.
 */
const FORWARDED_GRACE_MS = 1000;

/**
 * Sends requests to the active controller, whichever node that is. After a broken connection or
 * NOT_CONTROLLER, a call is retried on the current controller until it times out. The broker's own
 * calls may therefore take effect twice, but the changes that it forwards for clients do not.
 */
export class ControllerChannel {
  /** Broker epoch; −1 before this broker registers. Set by `BrokerLifecycle`. */
  brokerEpoch = -1;
  /**
   * Connection for heartbeats only. When it breaks, the controller checks whether this broker died.
   */
  readonly heartbeats: ControllerLink;
  readonly forwarder: Forwarder;
  private readonly requests: ControllerLink;
  private readonly forwarding: ControllerLink;
  private readonly timeoutMs: number;

  constructor(ports: Ports, config: NodeConfig, controller: ControllerLocation, incarnationId: Uuid) {
    this.timeoutMs = config.number("request.timeout.ms");
    this.heartbeats = new ControllerLink(ports, controller, `broker-${config.nodeId}-heartbeat`);
    this.requests = new ControllerLink(ports, controller, `broker-${config.nodeId}-controller`);
    const clientId = `broker-${config.nodeId}-forwarding`;
    this.forwarding = new ControllerLink(ports, controller, clientId, FORWARDED_GRACE_MS);
    this.forwarder = new Forwarder(this.forwarding, controller, incarnationId);
  }

  /**
   * Sends a request to the active controller. `handler.onResponse` receives the response, which may
   * have any error code except NOT_CONTROLLER. `handler.onNoResponse` receives "timeout" if no
   * controller responded in time, "unsupported" if the controller does not support the API,
   * "malformed" if the response is invalid, and "disconnected" if this node stops. The handler is
   * always called in a later turn of the event loop. Envelope requests, which carry users'
   * requests, use a separate connection, so that they neither delay the broker's own requests nor
   * wait behind them.
   */
  call<A extends Api>(
    api: A,
    body: Input<A["request"]>,
    handler: CallHandler<A>,
    options: ControllerCallOptions = {},
  ): void {
    const link = api.key === Apis.Envelope.key ? this.forwarding : this.requests;
    const { timeoutMs = this.timeoutMs, maxVersion, isEffect = null } = options;
    if (isEffect === null) link.call(api, body, handler, timeoutMs, maxVersion);
    else this.forwarder.call(body as Input<EnvelopeApi["request"]>, isEffect, handler as CallHandler, timeoutMs);
  }

  /** Called when the quorum has elected a new leader or lost its leader. */
  onLeaderChanged(): void {
    this.heartbeats.onLeaderChanged();
    this.requests.onLeaderChanged();
    this.forwarding.onLeaderChanged();
  }

  /** Opens new connections, because this node has regained contact with the quorum. */
  reconnect(): void {
    this.heartbeats.reconnect();
    this.requests.reconnect();
    this.forwarding.reconnect();
  }

  close(): void {
    this.heartbeats.close();
    this.requests.close();
    this.forwarding.close();
  }
}
