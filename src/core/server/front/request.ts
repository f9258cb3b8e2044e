import { fatalWorkOf } from "../../base/containment.ts";
import type { SecurityProtocol } from "../../config/node-config.ts";
import type { Api } from "../../protocol/apis.ts";
import { errorResponse } from "../../protocol/error-response.ts";
import type { DecodedRequestHeader } from "../../protocol/frames.ts";
import type { Stamp } from "../../protocol/header/request-header.ts";
import type { Input, Value } from "../../protocol/schema.ts";
import type { RejectedBatches } from "../../replication/operations/rejected-batches.ts";
import type { Authentication } from "../../security/authentication.ts";
import type { Loan } from "../../storage/files/slabs.ts";
import type { RequestContext } from "./request-context.ts";
import type { RequestMemory } from "./request-memory.ts";

const NO_LOANS: readonly Loan[] = [];

/** The listener that accepted a connection. */
export interface ListenerInfo {
  readonly name: string;
  readonly kind: "broker" | "controller";
  readonly securityProtocol: SecurityProtocol;
  /** APIs served on this listener, by key, as ApiVersions lists them. */
  readonly served: readonly Api[];
}

/** A client's connection, as handlers see it. */
export interface ClientConnection {
  /** Id of the connection, unique within this process. */
  readonly id: number;
  readonly listener: ListenerInfo;
  readonly remoteAddress: string;
  readonly remotePort: number;
  readonly localPort: number;
  readonly authentication: Authentication;
  /** Name of the client software (KIP-511); "unknown" until the client sends ApiVersions. */
  clientSoftwareName: string;
  clientSoftwareVersion: string;
  /** Whether a failed login has been recorded for this connection. */
  hasFailedLogin: boolean;
  /** Monotonic time of the last ApiVersions request, in ms. The times in stamps count from it. */
  handshakeMs: number;
  /** Monotonic time since which the client has asked this isolated broker for a leader, in ms; otherwise null. */
  strandedSinceMs: number | null;
  /**
   * Callback for raw SASL tokens, which clients send without a request header after SaslHandshake
   * version 0; null while the client sends ordinary requests.
   */
  onToken: ((token: Uint8Array) => void) | null;
  readonly isOpen: boolean;
  readonly rejected: RejectedBatches;
  /** Monotonic time at which data was last sent or received, in ms. */
  readonly lastActiveMs: number;
  /** Whether responses wait because the client has not read earlier data. */
  readonly hasUnsentData: boolean;
  /** Exempts the connection from the limits on memory, because a follower fetches on it. */
  prioritize(): void;
  /** Delays all later requests on this connection until the current one has its response. */
  holdRequests(): void;
  /** Called after each successful step of `authentication`. */
  onAuthenticated(): void;
  /** Sends a SASL token without a response header. */
  sendToken(token: Uint8Array): void;
  /** Logs the reason and closes the connection once all data has been sent. */
  reject(reason: string): void;
  /** Registers `observer`, whose `onConnectionClosed` is called once when the connection closes. */
  observe(observer: ConnectionObserver): void;
  unobserve(observer: ConnectionObserver): void;
}

export interface ConnectionObserver {
  onConnectionClosed(connection: ClientConnection): void;
}

/** Origin of a request. */
export interface RequestOrigin {
  readonly connection: ClientConnection;
  /**
   * Identity of the client. For a request in an envelope, this is the original client, not the
   * broker that forwarded it.
   */
  readonly caller: RequestContext;
  /** Monotonic time when the last byte arrived, in ms. */
  readonly receivedMs: number;
  /** Size of the request's frame, in bytes. */
  readonly size: number;
}

/** Destination of a response: a connection, or the envelope that contained the request. */
export interface Responder {
  readonly isEnvelope?: boolean;
  /** Encodes and sends the response, in the order of the connection's requests. */
  respond(request: Request, response: unknown): void;
  /** Completes a request that has no response (Produce with acks=0). */
  finish(request: Request): void;
  /** Closes the connection, because the request cannot get a response. */
  abort(request: Request, reason: string): void;
  /** Called when the request's own code throws. See `Request.run`. */
  onThrown(request: Request, error: unknown): void;
}

/**
 * A decoded request. Exactly one call to `respond`, `finish` or `abort` must follow, in this turn
 * or later.
 */
export class Request<A extends Api = Api> implements RequestOrigin {
  readonly api: A;
  readonly version: number;
  readonly correlationId: number;
  readonly clientId: string | null;
  readonly stamp: Stamp | undefined;
  /**
   * The decoded request body. Its byte arrays are views of the received frame, which is never
   * overwritten. A log may keep and modify the record bytes.
   */
  readonly body: Value<A["request"]>;
  readonly connection: ClientConnection;
  readonly caller: RequestContext;
  readonly receivedMs: number;
  readonly size: number;
  /**
   * How long the client should pause after the response, in ms. Must be set before responding. The
   * response contains this value, and the connection is not read during the pause (KIP-219).
   */
  throttleMs = 0;
  /** Whether the byte arrays of `body` are no longer in use after the handler has returned. */
  isCopied = false;
  /** Buffers that the response uses. They are released once the response has been sent. */
  loans: readonly Loan[] = NO_LOANS;
  isDone = false;
  /** Observer of the response, for the audit log. */
  onResponse: ((response: unknown) => void) | null = null;
  /** Topics that the response to a Metadata request for all topics omits; null if there are none. */
  unlistedTopics: ReadonlySet<string> | null = null;
  /** Whether the request's memory is no longer in use. */
  isReleased = false;
  /** Tracker that counts the request's memory; null if the request is not counted. */
  private memory: RequestMemory | null = null;
  private readonly responder: Responder;

  constructor(
    api: A,
    header: Pick<DecodedRequestHeader, "apiVersion" | "correlationId" | "clientId" | "stamp">,
    body: Value<A["request"]>,
    arrival: RequestOrigin,
    responder: Responder,
  ) {
    this.api = api;
    this.version = header.apiVersion;
    this.correlationId = header.correlationId;
    this.clientId = header.clientId;
    this.stamp = header.stamp;
    this.body = body;
    this.connection = arrival.connection;
    this.caller = arrival.caller;
    this.receivedMs = arrival.receivedMs;
    this.size = arrival.size;
    this.responder = responder;
  }

  /** Whether a broker forwarded this request to the controller. */
  get isForwarded(): boolean {
    return this.responder.isEnvelope === true;
  }

  /** Counts the request's memory until `release` is called. */
  hold(memory: RequestMemory): void {
    this.memory = memory;
    memory.hold(this.size);
  }

  /**
   * Stops counting the request's memory. Called when the records in `body` are appended, or at the
   * latest when the response is sent.
   */
  release(): void {
    this.isReleased = true;
    this.memory?.release(this.size);
    this.memory = null;
  }

  /** Returns a copy of the request whose response goes to `responder`. */
  withResponder(responder: Responder): Request<A> {
    const { api, version: apiVersion, correlationId, clientId, stamp, body } = this;
    return new Request(api, { apiVersion, correlationId, clientId, stamp }, body, this, responder);
  }

  /**
   * Runs code that belongs only to this request, such as a part of its handler that continues in a
   * later turn. If the code throws, only the request's connection is closed. Otherwise a request
   * that always fails would stop one broker after another as its client retries.
   */
  run(work: () => void): void {
    try {
      work();
    } catch (error) {
      this.fail(error);
    }
  }

  /** Wraps `callback` in `run`. Handlers use this for callbacks that run in a later turn. */
  wrapCallback<T extends unknown[]>(callback: (...values: T) => void): (...values: T) => void {
    return (...values) => this.run(() => callback(...values));
  }

  /** Handles an exception thrown by the request's code. Rethrows a fatal one. */
  fail(error: unknown): void {
    if (fatalWorkOf(error) !== null) throw error;
    this.responder.onThrown(this as unknown as Request, error);
  }

  /** Makes the client pause for at least `ms` after the response. */
  throttle(ms: number): void {
    if (ms > this.throttleMs) this.throttleMs = ms;
  }

  respond(response: Input<A["response"]>): void {
    if (this.isDone) return;
    this.onResponse?.(response);
    this.isDone = true;
    const { throttleMs } = this;
    this.responder.respond(
      this as unknown as Request,
      throttleMs > 0 ? { ...response, throttleTimeMs: throttleMs } : response,
    );
  }

  /**
   * Responds with the same error for every item in the request. `message` defaults to
   * `errorMessage(errorCode)`.
   */
  respondWithError(errorCode: number, message?: string): void {
    this.respond(errorResponse(this.api, this.version, this.body, errorCode, message) as Input<A["response"]>);
  }

  finish(): void {
    if (this.isDone) return;
    this.isDone = true;
    this.responder.finish(this as unknown as Request);
  }

  abort(reason: string): void {
    if (this.isDone) return;
    this.isDone = true;
    this.responder.abort(this as unknown as Request, reason);
  }
}
