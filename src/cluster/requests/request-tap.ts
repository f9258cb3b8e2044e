import type { TopicsImage } from "../../core/metadata/image.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import { isOwnRequest } from "../../core/server/clients/own-requests.ts";
import type { ClientConnection, Request } from "../../core/server/front/request.ts";
import type { RequestInterceptor } from "../../core/server/front/request-faults.ts";
import { involvesTopic, isIncrementalFetch, topicTest, withoutSession } from "../../core/server/front/topic-faults.ts";
import { type ClientRequest, describeRequest } from "./client-request.ts";
import { TappedConnection, type WaitingRequest } from "./tapped-connection.ts";

/** Selects requests to hold, and receives them. */
export interface HoldRule {
  readonly apis: readonly ClientRequest["api"][];
  readonly broker?: number | undefined;
  readonly clientId?: string | undefined;
  readonly topic?: string | undefined;
  /** Whether to hold the requests of other brokers, instead of those of clients. */
  readonly isForBrokers?: boolean;
  where?(summary: ClientRequest, request: Request, topics: TopicsImage): boolean;
  onHeld(waiting: WaitingRequest, topics: TopicsImage): void;
}

/** Sees the requests of clients before they are held or handled. */
export interface RequestWatcher {
  /** Returns the request, or a copy through which the watcher sees the response. */
  onRequest(summary: ClientRequest, request: Request): Request;
  onConnectionClosed(connection: number): void;
}

/** Lets tests watch and hold the requests of an in-process cluster. Until one does, a request costs two comparisons. */
export class RequestTap {
  watcher: RequestWatcher | null = null;
  /** The active rules. The oldest one that matches gets a request. */
  readonly rules = new Set<HoldRule>();
  private readonly connections = new Map<ClientConnection, TappedConnection>();
  private lastConnectionId = 0;

  /** Returns the interceptor for one run of a broker. Requests that are not held, or are released, go to `next`. */
  interceptor(broker: number, run: (turn: () => void) => void, next: RequestInterceptor): RequestInterceptor {
    return {
      intercept: (request, proceed, topics) => {
        const isUnused = this.watcher === null && this.rules.size + this.connections.size === 0;
        if (isUnused || request.connection.listener.kind !== "broker") return next.intercept(request, proceed, topics);
        const isOwn = isOwnRequest(request);
        const rules = [...this.rules].filter((rule) => mayMatch(rule, request, broker, isOwn));
        if (isOwn && rules.length === 0) return next.intercept(request, proceed, topics);
        const passOn = (later: Request): void => {
          if (!next.intercept(later, proceed, topics)) proceed(later);
        };
        const connection = this.connectionOf(request, broker, run);
        const summary = describeRequest(request, topics, broker, connection.id);
        const watched = isOwn ? request : (this.watcher?.onRequest(summary, request) ?? request);
        admit(rules, connection, summary, watched, passOn, topics);
        return true;
      },
    };
  }

  /** Drops the requests of a broker that has stopped, because its connections send no notification. */
  onBrokerEnded(broker: number): void {
    for (const [connection, tapped] of this.connections) if (tapped.broker === broker) this.onClosed(connection);
  }

  private connectionOf({ connection }: Request, broker: number, run: (turn: () => void) => void): TappedConnection {
    let tapped = this.connections.get(connection);
    if (tapped === undefined) {
      tapped = new TappedConnection(++this.lastConnectionId, broker, connection, run);
      this.connections.set(connection, tapped);
      connection.observe({ onConnectionClosed: () => this.onClosed(connection) });
    }
    return tapped;
  }

  private onClosed(connection: ClientConnection): void {
    const tapped = this.connections.get(connection);
    if (tapped === undefined) return;
    this.connections.delete(connection);
    tapped.onClosed();
    this.watcher?.onConnectionClosed(tapped.id);
  }
}

function mayMatch(rule: HoldRule, { api, clientId }: Request, broker: number, isOwn: boolean): boolean {
  return (
    rule.apis.some((name) => name === api.name) &&
    (rule.broker ?? broker) === broker &&
    (rule.clientId === undefined || rule.clientId === (clientId ?? "")) &&
    (rule.isForBrokers ? clientId?.startsWith("broker-") === true : !isOwn)
  );
}

/** Holds a request, queues it behind a held one, or passes it on. */
function admit(
  rules: readonly HoldRule[],
  connection: TappedConnection,
  summary: ClientRequest,
  received: Request,
  passOn: (request: Request) => void,
  topics: TopicsImage,
): void {
  // A fetch in a session omits its unchanged topics, so the client must fetch without a session.
  const needsTopics = summary.api === "Fetch" && rules.some(({ topic }) => topic !== undefined);
  if (needsTopics && isIncrementalFetch(received)) {
    received.respond({ errorCode: ErrorCode.FETCH_SESSION_ID_NOT_FOUND, sessionId: 0, responses: [] });
    return;
  }
  const request = needsTopics ? withoutSession(received) : received;
  const rule = rules.find(
    (each) =>
      (each.topic === undefined || involvesTopic(request, topicTest(each.topic, topics))) &&
      (each.where?.(summary, request, topics) ?? true),
  );
  if (rule !== undefined) rule.onHeld(connection.enqueue(summary, request, passOn), topics);
  else if (connection.isBlocked) connection.enqueue(summary, request, passOn).release();
  else passOn(request);
}
