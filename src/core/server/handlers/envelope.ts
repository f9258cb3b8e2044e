import { concatBytes, EMPTY_BYTES } from "../../base/bytes.ts";
import { addressFromBytes } from "../../base/network-address.ts";
import { type Api, Apis, apiByKey } from "../../protocol/apis.ts";
import { decode } from "../../protocol/codec.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { type DecodedRequestHeader, decodeRequestHeader } from "../../protocol/frames.ts";
import { ProtocolError } from "../../protocol/protocol-error.ts";
import type { Value } from "../../protocol/schema.ts";
import { PROPAGATION_WAIT_MS } from "../controller/metadata-propagation.ts";
import type { Dispatcher } from "../front/dispatcher.ts";
import { encodeOrFail } from "../front/encoded-response.ts";
import { type Handler, handler } from "../front/handler.ts";
import { decodePrincipal } from "../front/principal.ts";
import { Request, type Responder } from "../front/request.ts";
import type { ControllerScope } from "../front/scope.ts";

type EnvelopeApi = typeof Apis.Envelope;

const NOT_ACTIVE: readonly number[] = [ErrorCode.NOT_CONTROLLER];
/**
 * For quorum requests, a restarted former leader must also return NOT_CONTROLLER, although Apache
 * Kafka's controllers do not. Otherwise, an Apache Kafka broker would keep sending requests to it.
 */
const NOT_LEADING: readonly number[] = [ErrorCode.NOT_CONTROLLER, ErrorCode.NOT_LEADER_OR_FOLLOWER];

/**
 * Envelope (key 58): unpacks a client's request that a broker forwarded with the client's identity
 * (KIP-590), and handles it like any other request.
 */
export function envelope(isForwardable: (api: Api) => boolean): Handler {
  return handler({
    api: Apis.Envelope,
    onController(attempt, scope, dispatcher) {
      const request = scope.forwarded.admit(attempt, scope.raft.epoch);
      if (request === null) return;
      const inner = unpack(request, scope, dispatcher, isForwardable);
      if (typeof inner === "number") request.respond({ errorCode: inner });
      else dispatcher.dispatch(inner.handler, inner.request);
    },
  });
}

/** Returns the embedded request, or the error code of the envelope. */
function unpack(
  request: Request<EnvelopeApi>,
  scope: ControllerScope,
  dispatcher: Dispatcher,
  isForwardable: (api: Api) => boolean,
): { readonly handler: Handler; readonly request: Request } | number {
  const { body, connection } = request;
  const principal = decodeOrNull(() => decodePrincipal(body.requestPrincipal ?? EMPTY_BYTES));
  if (principal === null) return ErrorCode.PRINCIPAL_DESERIALIZATION_FAILURE;
  const host = addressFromBytes(body.clientHostAddress);
  if (host === null) return ErrorCode.INVALID_REQUEST;
  const data = body.repeatedData ?? body.requestData;
  const header = decodeOrNull(() => decodeRequestHeader(data));
  // INVALID_REQUEST would mean that the envelope itself is invalid. UNSUPPORTED_VERSION means that
  // this controller cannot read the embedded request.
  if (header === null) return ErrorCode.UNSUPPORTED_VERSION;
  const api = apiByKey(header.apiKey);
  if (api === undefined || !isForwardable(api)) return ErrorCode.INVALID_REQUEST;
  const innerHandler = dispatcher.getHandler(connection.listener.kind, header.apiKey);
  const innerBody = innerHandler === null ? null : readBody(api, header, data);
  if (innerHandler === null || innerBody === null) return ErrorCode.UNSUPPORTED_VERSION;
  const { receivedMs, size } = request;
  const caller = { principal, host, listener: connection.listener.name };
  const inner = new Request(
    api,
    header,
    innerBody,
    { connection, caller, receivedMs, size },
    new EnvelopeResponder(request, scope, dispatcher, innerHandler.isQuorumApi === true),
  );
  return { handler: innerHandler, request: inner };
}

function readBody(api: Api, header: DecodedRequestHeader, bytes: Uint8Array): Value<Api["request"]> | null {
  const { apiVersion, bodyAt } = header;
  if (apiVersion < api.minVersion || apiVersion > api.maxVersion) return null;
  return decodeOrNull(() => decode(api.request, apiVersion, bytes, bodyAt));
}

/** Returns the decoded value, or null if the data is malformed. */
function decodeOrNull<T>(decodeValue: () => T): T | null {
  try {
    return decodeValue();
  } catch (error) {
    if (error instanceof ProtocolError) return null;
    throw error;
  }
}

/** A responder that wraps the response to the embedded request in the Envelope response. */
class EnvelopeResponder implements Responder {
  readonly isEnvelope = true;
  private readonly envelope: Request<EnvelopeApi>;
  private readonly scope: ControllerScope;
  private readonly dispatcher: Dispatcher;
  private readonly isQuorumApi: boolean;

  constructor(
    envelopeRequest: Request<EnvelopeApi>,
    scope: ControllerScope,
    dispatcher: Dispatcher,
    isQuorumApi: boolean,
  ) {
    this.envelope = envelopeRequest;
    this.scope = scope;
    this.dispatcher = dispatcher;
    this.isQuorumApi = isQuorumApi;
  }

  respond(request: Request, response: unknown): void {
    // The forwarding broker must find the active controller and retry, so return the error in the
    // envelope itself.
    if (hasError(response, this.isQuorumApi ? NOT_LEADING : NOT_ACTIVE)) {
      this.envelope.respond({ errorCode: ErrorCode.NOT_CONTROLLER });
      return;
    }
    const respondWithError = (): void => this.envelope.respond({ errorCode: ErrorCode.UNKNOWN_SERVER_ERROR });
    const chunks = encodeOrFail(request, response, {
      fail: respondWithError,
      reject: respondWithError,
      onThrown: (_, error) => this.onThrown(request, error),
    });
    if (chunks === null) return;
    const responseData = concatBytes(chunks).subarray(4);
    const send = this.envelope.wrapCallback(() => this.envelope.respond({ responseData }));
    const { propagation, image, config } = this.scope;
    if (this.isQuorumApi || config.boolean("holdfast.strict")) send();
    else propagation.wait(image.offset, propagationLimitMs(request.body as { timeoutMs?: number }), send);
  }

  finish(_request: Request): void {
    this.envelope.finish();
  }

  abort(_request: Request, reason: string): void {
    this.envelope.abort(reason);
  }

  onThrown(request: Request, error: unknown): void {
    this.dispatcher.onThrown(request, error);
  }
}

/** Returns how long the response may wait for the brokers, so that its request does not time out. */
function propagationLimitMs({ timeoutMs = 0 }: { readonly timeoutMs?: number }): number {
  return timeoutMs > 0 ? Math.min(PROPAGATION_WAIT_MS, timeoutMs / 2) : PROPAGATION_WAIT_MS;
}

/** Returns whether the response contains any of these error codes. */
function hasError(value: unknown, codes: readonly number[]): boolean {
  if (typeof value !== "object" || value === null || value instanceof Uint8Array) return false;
  if (Array.isArray(value)) return value.some((each) => hasError(each, codes));
  for (const [name, field] of Object.entries(value)) {
    if (name === "errorCode" ? codes.includes(field) : hasError(field, codes)) return true;
  }
  return false;
}
