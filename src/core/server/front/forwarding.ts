import { concatBytes, EMPTY_BYTES } from "../../base/bytes.ts";
import { addressToBytes } from "../../base/network-address.ts";
import type { ControllerChannel } from "../../client/controller-channel.ts";
import type { ChangeHandler } from "../../client/forwarder.ts";
import type { NoResponse } from "../../client/peer-link.ts";
import { type Api, Apis, type RequestOf, type ResponseOf } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { decodeResponse, encodeRequest } from "../../protocol/frames.ts";
import { ProtocolError } from "../../protocol/protocol-error.ts";
import type { Input } from "../../protocol/schema.ts";
import { encodePrincipal } from "./principal.ts";
import type { Request } from "./request.ts";
import { effectOf } from "./request-effects.ts";
import type { ServerScope } from "./scope.ts";
import type { ServerMetrics } from "./server-metrics.ts";

/**
 * Timeout of a forwarded request, in ms, unless the request sets a shorter one. Apache Kafka uses
 * the same value.
 */
const FORWARD_TIMEOUT_MS = 60_000;
const LENGTH_BYTES = 4;
const UNKNOWN_ADDRESS = new Uint8Array(4);

/** Callbacks for the result of a forwarded request. Exactly one of them is called, once. */
export interface ForwardedCall<A extends Api = Api> {
  onForwarded(response: ResponseOf<A>): void;
  /**
   * Called if the request could not be forwarded. UNSUPPORTED_VERSION means that the controller
   * does not support the request's version, so the client must query the supported versions again.
   */
  onNotForwarded(errorCode: number): void;
}

/**
 * Forwards a client's request to the active controller, in an Envelope with the client's identity
 * (KIP-590), and returns the response to the client.
 */
export function forward(request: Request, scope: ServerScope): void {
  forwardAs(request, request.body as RequestOf<Api>, scope, new ForwardedRequest(request));
}

/** Like `forward`, but sends `body` and passes the response to `call`. */
export function forwardAs(request: Request, body: RequestOf<Api>, scope: ServerScope, call: ForwardedCall): void {
  send(request, request.api, request.version, body, scope.channel, scope.services.metrics, call);
}

/** Sends this broker's own request on behalf of a client. */
export function forwardOnBehalf<A extends Api>(
  request: Request,
  api: A,
  body: Input<A["request"]>,
  channel: ControllerChannel,
  metrics: ServerMetrics,
  call: ForwardedCall<A>,
): void {
  send(request, api, api.maxVersion, body, channel, metrics, call);
}

function send<A extends Api>(
  request: Request,
  api: A,
  version: number,
  body: Input<A["request"]>,
  channel: ControllerChannel,
  metrics: ServerMetrics,
  call: ForwardedCall<A>,
): void {
  metrics.requestsForwarded++;
  const chunks = encodeRequest(api, version, request.correlationId, request.clientId, body);
  const envelope = {
    requestData: concatBytes(chunks).subarray(LENGTH_BYTES),
    requestPrincipal: encodePrincipal(request.caller.principal),
    clientHostAddress: addressToBytes(request.caller.host) ?? UNKNOWN_ADDRESS,
  };
  const handler = new EnvelopeCall(request, api, version, call as unknown as ForwardedCall);
  channel.call(Apis.Envelope, envelope, handler, { timeoutMs: forwardTimeoutMs(body), isEffect: effectOf(api, body) });
}

function forwardTimeoutMs({ timeoutMs = 0 }: { readonly timeoutMs?: number }): number {
  return timeoutMs > 0 ? Math.min(timeoutMs, FORWARD_TIMEOUT_MS) : FORWARD_TIMEOUT_MS;
}

class EnvelopeCall implements ChangeHandler {
  private readonly request: Request;
  private readonly api: Api;
  private readonly version: number;
  private readonly call: ForwardedCall;

  constructor(request: Request, api: Api, version: number, call: ForwardedCall) {
    this.request = request;
    this.api = api;
    this.version = version;
    this.call = call;
  }

  get isAbandoned(): boolean {
    return !this.request.connection.isOpen;
  }

  onResponse(envelope: ResponseOf<typeof Apis.Envelope>): void {
    if (envelope.errorCode !== ErrorCode.NONE) {
      // An error in the envelope itself is a problem between the brokers, so the client only gets a
      // generic error.
      const isUnsupportedVersion = envelope.errorCode === ErrorCode.UNSUPPORTED_VERSION;
      this.call.onNotForwarded(isUnsupportedVersion ? ErrorCode.UNSUPPORTED_VERSION : ErrorCode.UNKNOWN_SERVER_ERROR);
      return;
    }
    let response: ResponseOf<Api>;
    try {
      response = decodeResponse(this.api, this.version, envelope.responseData ?? EMPTY_BYTES).body as ResponseOf<Api>;
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      this.call.onNotForwarded(ErrorCode.UNKNOWN_SERVER_ERROR);
      return;
    }
    // A client that exceeds the controller's mutation quota is throttled by this broker (KIP-599).
    this.request.throttle((response as { readonly throttleTimeMs?: number }).throttleTimeMs ?? 0);
    this.call.onForwarded(response);
  }

  onNoResponse(why: NoResponse): void {
    const isUnknown = why === "unsupported" || why === "malformed";
    this.call.onNotForwarded(isUnknown ? ErrorCode.UNKNOWN_SERVER_ERROR : ErrorCode.REQUEST_TIMED_OUT);
  }
}

class ForwardedRequest implements ForwardedCall {
  private readonly request: Request;

  constructor(request: Request) {
    this.request = request;
  }

  onForwarded(response: ResponseOf<Api>): void {
    this.request.run(() => this.request.respond(response as Input<Api["response"]>));
  }

  onNotForwarded(errorCode: number): void {
    const { request } = this;
    if (errorCode === ErrorCode.UNSUPPORTED_VERSION) request.abort("the controller does not support this version");
    else request.run(() => request.respondWithError(errorCode));
  }
}
