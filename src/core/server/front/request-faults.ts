import type { Timers } from "../../ports/index.js";
import { Apis } from "../../protocol/apis.js";
import { errorName } from "../../protocol/errors.js";
import type { Handler } from "./handler.js";
import type { Request, Responder } from "./request.js";

/** An interceptor between a connection and its request handlers, used for testing clients. */
export interface RequestInterceptor {
  /**
   * Returns whether the interceptor takes over the request. If so, it either calls `proceed` or
   * responds itself, now or later.
   */
  intercept(handler: Handler, request: Request, proceed: (request: Request) => void): boolean;
}

/** An injected fault for client requests on the brokers' listeners. */
export interface RequestFault {
  /** Id of the fault. If a fault with the same id is set again, its request count is preserved. */
  readonly id: number;
  /**
   * Type of the fault. `error` responds with an error, `delay` handles the request later, and
   * `reset` closes the connection without handling the request.
   */
  readonly type: "error" | "delay" | "reset";
  readonly apiKey: number;
  /** Error code to return if `type` is `error`. */
  readonly errorCode: number;
  /** Delay in ms if `type` is `delay`. */
  readonly ms: number;
  /** Client id to affect; null for all clients except other brokers and Holdfast's own tools. */
  readonly clientId: string | null;
  /** Number of requests to affect; null for all requests until the fault is removed. */
  readonly times: number | null;
}

/**
 * Client ids of brokers, quorum members and Holdfast's own tools. These clients are affected only
 * by faults that name them.
 */
const OWN_CLIENT = /^(broker-\d+-|raft-client-\d+$|holdfast-cli$)/;

/**
 * The faults injected into one broker. Without faults, the overhead is one comparison per request.
 */
export class RequestFaults implements RequestInterceptor {
  private readonly timers: Timers;
  private active: { readonly fault: RequestFault; remaining: number }[];

  constructor(timers: Timers) {
    this.timers = timers;
    this.active = [];
  }

  /** Replaces all current faults. */
  set(faults: readonly RequestFault[]): void {
    this.active = faults.map((fault) => {
      const known = this.active.find((each) => each.fault.id === fault.id);
      return { fault, remaining: known?.remaining ?? fault.times ?? Number.POSITIVE_INFINITY };
    });
  }

  intercept(handler: Handler, request: Request, proceed: (request: Request) => void): boolean {
    if (this.active.length === 0) return false;
    const match = this.active.find(({ fault, remaining }) => remaining > 0 && affects(fault, request));
    if (match === undefined) return false;
    match.remaining--;
    const { fault } = match;
    switch (fault.type) {
      case "reset":
        request.abort("injected fault: connection reset");
        break;
      case "delay":
        this.timers.schedule(fault.ms, { onTimer: () => proceed(request) });
        break;
      case "error":
        respondWithFault(handler, request, fault.errorCode, proceed);
    }
    return true;
  }
}

function affects(fault: RequestFault, request: Request): boolean {
  if (fault.apiKey !== request.api.key || request.connection.listener.kind !== "broker") return false;
  const clientId = request.clientId ?? "";
  return fault.clientId === null ? !OWN_CLIENT.test(clientId) : fault.clientId === clientId;
}

function respondWithFault(
  handler: Handler,
  request: Request,
  errorCode: number,
  proceed: (request: Request) => void,
): void {
  if (request.api.key === Apis.Produce.key && (request.body as { acks: number }).acks === 0) {
    // Close the connection, as Kafka does, because the client expects no response.
    request.abort(`injected fault: ${errorName(errorCode)} without a response`);
  } else if (handler.api.key === Apis.Metadata.key) {
    // Clients need the list of brokers even if the topics have errors.
    proceed(request.withResponder(new MetadataErrorInjector(request, errorCode)));
  } else {
    request.respondWithError(errorCode);
  }
}

/** A responder that adds the injected error to each topic in the handler's response. */
class MetadataErrorInjector implements Responder {
  private readonly request: Request;
  private readonly errorCode: number;

  constructor(request: Request, errorCode: number) {
    this.request = request;
    this.errorCode = errorCode;
  }

  respond(_request: Request, response: unknown): void {
    const { topics = [], ...rest } = response as { topics?: readonly object[] };
    const failedTopics = topics.map((topic) => ({ ...topic, errorCode: this.errorCode, partitions: [] }));
    this.request.respond({ ...rest, topics: failedTopics } as object);
  }

  finish(): void {
    this.request.finish();
  }

  abort(_request: Request, reason: string): void {
    this.request.abort(reason);
  }

  onThrown(_request: Request, error: unknown): void {
    this.request.fail(error);
  }
}
