import type { TopicsImage } from "../../metadata/image.ts";
import type { Timer, Timers, TimerTask } from "../../ports/index.ts";
import { Apis } from "../../protocol/apis.ts";
import { decode, encode } from "../../protocol/codec.ts";
import { ErrorCode, errorName } from "../../protocol/errors.ts";
import { MetadataResponse } from "../../protocol/messages/03-metadata.ts";
import type { Input } from "../../protocol/schema.ts";
import { OWN_CLIENT } from "../clients/own-requests.ts";
import type { Request, Responder } from "./request.ts";
import {
  failTopic,
  involvesTopic,
  isIncrementalFetch,
  type TopicTest,
  topicTest,
  withoutSession,
} from "./topic-faults.ts";

/** An interceptor between a connection and its request handlers, used for testing clients. */
export interface RequestInterceptor {
  /**
   * Returns whether the interceptor takes over the request. If so, it either calls `proceed` or
   * responds itself, now or later.
   */
  intercept(request: Request, proceed: (request: Request) => void, topics: TopicsImage): boolean;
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
  /** Topic to affect; absent for all topics. */
  readonly topic?: string;
  /** Number of requests to affect; null for all requests until the fault is removed. */
  readonly times: number | null;
}

/**
 * The faults injected into one broker. Without faults, the overhead is one comparison per request.
 */
export class RequestFaults implements RequestInterceptor {
  private readonly timers: Timers;
  private active: { readonly fault: RequestFault; remaining: number }[] = [];
  /** The tasks that continue delayed requests, oldest first. */
  private readonly delayed = new Map<TimerTask, { readonly faultId: number; readonly timer: Timer }>();

  constructor(timers: Timers) {
    this.timers = timers;
  }

  /** Replaces all current faults, and ends the delays of those that are gone. */
  set(faults: readonly RequestFault[]): void {
    this.active = faults.map((fault) => {
      const known = this.active.find((each) => each.fault.id === fault.id);
      return { fault, remaining: known?.remaining ?? fault.times ?? Number.POSITIVE_INFINITY };
    });
    for (const [task, { faultId, timer }] of this.delayed) {
      if (faults.some(({ id }) => id === faultId)) continue;
      this.delayed.delete(task);
      timer.cancel();
      this.timers.schedule(0, task);
    }
  }

  intercept(request: Request, proceed: (request: Request) => void, topics: TopicsImage): boolean {
    if (this.active.length === 0) return false;
    const candidates = this.active.filter(({ fault, remaining }) => remaining > 0 && affects(fault, request));
    // A fetch in a session omits its unchanged topics, so the client must fetch without a session.
    const needsTopics = request.api.key === Apis.Fetch.key && candidates.some(({ fault }) => fault.topic !== undefined);
    if (needsTopics && isIncrementalFetch(request)) {
      request.respond({ errorCode: ErrorCode.FETCH_SESSION_ID_NOT_FOUND, sessionId: 0, responses: [] });
      return true;
    }
    const admitted = needsTopics ? withoutSession(request) : request;
    for (const candidate of candidates) {
      const { fault } = candidate;
      const isTopic = fault.topic === undefined ? null : topicTest(fault.topic, topics);
      if (isTopic !== null && !involvesTopic(request, isTopic)) continue;
      candidate.remaining--;
      this.inject(fault, isTopic, admitted, proceed);
      return true;
    }
    if (needsTopics) proceed(admitted);
    return needsTopics;
  }

  private inject(
    fault: RequestFault,
    isTopic: TopicTest | null,
    request: Request,
    proceed: (request: Request) => void,
  ): void {
    switch (fault.type) {
      case "reset":
        request.abort("injected fault: connection reset");
        break;
      case "delay":
        // Later requests may not be delayed, but must not overtake this one.
        if (isTopic !== null || fault.times !== null) request.connection.holdRequests();
        this.delay(fault, () => proceed(request));
        break;
      case "error":
        respondWithFault(request, fault.errorCode, isTopic, proceed);
    }
  }

  private delay({ id, ms }: RequestFault, proceed: () => void): void {
    const task: TimerTask = {
      onTimer: () => {
        this.delayed.delete(task);
        proceed();
      },
    };
    this.delayed.set(task, { faultId: id, timer: this.timers.schedule(ms, task) });
  }
}

function affects(fault: RequestFault, request: Request): boolean {
  if (fault.apiKey !== request.api.key || request.connection.listener.kind !== "broker") return false;
  const clientId = request.clientId ?? "";
  return fault.clientId === null ? !OWN_CLIENT.test(clientId) : fault.clientId === clientId;
}

/** Fails a request, or only the part that `isTopic` selects, as Kafka would report the error. */
export function respondWithFault(
  request: Request,
  errorCode: number,
  isTopic: TopicTest | null,
  proceed: (request: Request) => void,
): void {
  if (request.api.key === Apis.Metadata.key) {
    // Clients need the list of brokers even if the topics have errors.
    proceed(request.withResponder(new MetadataErrorInjector(request, errorCode, isTopic ?? (() => true))));
  } else if (isTopic !== null) {
    failTopic(request, isTopic, errorCode, proceed);
  } else if (request.api.key === Apis.Produce.key && (request.body as { acks: number }).acks === 0) {
    // Close the connection, as Kafka does, because the client expects no response.
    request.abort(`injected fault: ${errorName(errorCode)} without a response`);
  } else {
    request.respondWithError(errorCode);
  }
}

/** A responder that adds the injected error to the selected topics in the handler's response. */
class MetadataErrorInjector implements Responder {
  private readonly request: Request;
  private readonly errorCode: number;
  private readonly isTopic: TopicTest;

  constructor(request: Request, errorCode: number, isTopic: TopicTest) {
    this.request = request;
    this.errorCode = errorCode;
    this.isTopic = isTopic;
  }

  respond(_request: Request, response: unknown): void {
    // The handler may have encoded the topics already.
    const { version } = this.request;
    const bytes = encode(MetadataResponse, version, response as Input<typeof MetadataResponse>);
    const { topics, ...rest } = decode(MetadataResponse, version, bytes);
    const failedTopics = topics.map((topic) =>
      this.isTopic(topic) ? { ...topic, errorCode: this.errorCode, partitions: [] } : topic,
    );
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
