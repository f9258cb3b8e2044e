import { assert } from "../../base/assert.ts";
import { contain } from "../../base/containment.ts";
import { type Api, Apis, type ListenerKind } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { ProtocolError } from "../../protocol/protocol-error.ts";
import { API_RULES } from "../../security/authorizer-rules.ts";
import { isAuthorized, unmetRule } from "./access.ts";
import { type Handler, listenersOf } from "./handler.ts";
import { NODE_CLIENT } from "./limits/node-reserve.ts";
import type { Request } from "./request.ts";
import type { RequestInterceptor } from "./request-faults.ts";
import type { NodeScopes, ServerScope } from "./scope.ts";
import type { ServerMetrics } from "./server-metrics.ts";
import { StampCheck } from "./stamp-check.ts";
import { whenCoordinated } from "./when-coordinated.ts";

/** Looks up the handler for an API and listener type, and passes requests to it. */
export class Dispatcher {
  /** Interceptor that receives requests before their handlers do. Only set when testing clients. */
  interceptor: RequestInterceptor | null = null;
  private readonly scope: ServerScope;
  private readonly scopes: NodeScopes;
  private readonly metrics: ServerMetrics;
  private readonly stamps: StampCheck;
  /** Handlers by API key. */
  private readonly brokerHandlers: (Handler | null)[];
  private readonly controllerHandlers: (Handler | null)[];

  constructor(scopes: NodeScopes, handlers: readonly Handler[], metrics: ServerMetrics) {
    this.scope = scopes.server;
    this.scopes = scopes;
    this.metrics = metrics;
    this.stamps = new StampCheck(this.scope);
    this.brokerHandlers = buildHandlerTable(handlers, "broker");
    this.controllerHandlers = buildHandlerTable(handlers, "controller");
  }

  /** Returns the handler, or null if the API is not served on listeners of this type. */
  getHandler(kind: ListenerKind, apiKey: number): Handler | null {
    const table = kind === "broker" ? this.brokerHandlers : this.controllerHandlers;
    return table[apiKey] ?? null;
  }

  /** Returns the served APIs, sorted by key. */
  servedApis(kind: ListenerKind): readonly Api[] {
    const table = kind === "broker" ? this.brokerHandlers : this.controllerHandlers;
    return table.filter((handler) => handler !== null).map((handler) => handler.api);
  }

  /**
   * Passes the request to its handler. See `Request.run` for what happens if the handler throws,
   * now or in a later turn.
   */
  dispatch(handler: Handler, request: Request): void {
    this.metrics.requests[request.api.key]++;
    const { ports, services, image } = this.scope;
    services.connectedSettings.onRequest(request);
    if (!services.quotas.hasRequestTimeQuota(image.clientQuotas) || isExempt(request, this.scope)) {
      this.startHandling(handler, request);
      return;
    }
    request.throttle(services.quotas.requestThrottleTimeMs(request, image.clientQuotas));
    const startMs = ports.clock.monotonicMs();
    this.startHandling(handler, request);
    services.quotas.countTime(ports.clock.monotonicMs() - startMs, request, image.clientQuotas);
  }

  private startHandling(handler: Handler, request: Request): void {
    const { interceptor } = this;
    if (interceptor !== null && this.intercept(interceptor, handler, request)) return;
    this.callHandler(handler, request);
  }

  private intercept(interceptor: RequestInterceptor, handler: Handler, request: Request): boolean {
    return interceptor.intercept(request, (later) => this.callHandler(handler, later), this.scope.image.topics);
  }

  private callHandler(handler: Handler, request: Request): void {
    try {
      if (this.scope.authorizer !== null && !this.authorizeOrReject(handler, request)) return;
      const { audit } = this.scope.services;
      if (audit !== null && !isPassedOn(handler, request) && !isNodesMarker(request, this.scope))
        audit.watch(request, this.scope.image);
      if (request.connection.listener.kind === "broker") this.callOnBroker(handler, request);
      else this.callOnController(handler, request);
    } catch (error) {
      request.fail(error);
    }
  }

  private callOnBroker({ onBroker, coordinator }: Handler, request: Request): void {
    const scope = this.scopes.broker;
    assert(scope !== null && onBroker !== undefined, "only a broker handles requests on a broker's listener");
    scope.groupWatch.onRequest(request);
    if (coordinator !== undefined) {
      const handle = request.wrapCallback(() => {
        if (this.admit(request)) onBroker(request, scope);
      });
      whenCoordinated(coordinator, scope, handle);
    } else if (this.admit(request)) onBroker(request, scope);
  }

  private callOnController({ onController }: Handler, request: Request): void {
    const scope = this.scopes.controller;
    assert(scope !== null && onController !== undefined, "only a controller handles requests on its listener");
    if (this.admit(request)) onController(request, scope, this);
  }

  /** Returns whether the request may be handled now, and rejects it otherwise. Only a node's stamp counts. */
  private admit(request: Request): boolean {
    const { stamp } = request;
    if (stamp === undefined || !isAuthorized(request, this.scope, API_RULES.Fetch.follower, "")) return true;
    return this.stamps.admit(request, stamp);
  }

  /** Returns whether the client may send this request at all. If not, responds with an error. */
  private authorizeOrReject(handler: Handler, request: Request): boolean {
    if (isPassedOn(handler, request)) return true;
    const rule = unmetRule(request, this.scope);
    if (rule === null) return true;
    // Only the active controller is guaranteed to know all ACLs, so the client must send the
    // request there.
    const isElsewhere =
      request.connection.listener.kind === "controller" &&
      handler.isQuorumApi !== true &&
      this.scopes.controller?.controller.active === false;
    request.respondWithError(isElsewhere ? ErrorCode.NOT_CONTROLLER : rule.errorCode);
    return false;
  }

  /**
   * Closes the connection of a request whose handler threw. A ProtocolError means that a message
   * embedded in the request is malformed. Anything else is a bug in Holdfast.
   */
  onThrown(request: Request, error: unknown): void {
    if (error instanceof ProtocolError) {
      this.metrics.protocolErrors++;
      request.abort(error.message);
      return;
    }
    const { api, version, clientId, connection } = request;
    this.contain(
      error,
      `${api.name} request`,
      `version ${version}, from ${connection.remoteAddress}, client ${clientId}`,
    );
    request.abort("the request handler failed");
  }

  /** Called when a request is complete. `response` is null if it has none. */
  onCompleted(request: Request, response: unknown): void {
    this.scope.services.clientFailures.onResponse(request, response);
  }

  /** Reports a bug that affects one connection, which the caller must close. */
  contain(error: unknown, job: string, detail: string): void {
    contain(this.scope.ports, error, { job, detail });
    this.metrics.handlerFailures++;
  }
}

/** Returns whether this broker only forwards the request to the controller. */
function isPassedOn({ isForwarded }: Handler, { connection }: Request): boolean {
  return isForwarded === true && connection.listener.kind === "broker";
}

/** Returns whether a coordinator ends a transaction, and not an administrator. */
function isNodesMarker(request: Request, scope: ServerScope): boolean {
  if (request.api.key !== Apis.WriteTxnMarkers.key) return false;
  return NODE_CLIENT.test(request.clientId ?? "") && isAuthorized(request, scope, API_RULES.Fetch.follower, "");
}

/** First version of AddPartitionsToTxn that brokers send. */
const BROKERS_ADD_PARTITIONS_FROM = 4;

/**
 * Returns whether `request_percentage` does not apply. Other clients depend on the requests between
 * nodes, and a login has no user yet, so all logins would share one quota.
 */
function isExempt(request: Request, scope: ServerScope): boolean {
  const { listener, authentication } = request.connection;
  if (listener.kind === "controller" || !authentication.isComplete) return true;
  return claimsToBeFromNode(request) && isAuthorized(request, scope, API_RULES.Fetch.follower, "");
}

function claimsToBeFromNode({ api, version, body, clientId }: Request): boolean {
  if (api.key === Apis.ApiVersions.key) return NODE_CLIENT.test(clientId ?? "");
  if (api.key === Apis.WriteTxnMarkers.key) return true;
  if (api.key === Apis.AddPartitionsToTxn.key) return version >= BROKERS_ADD_PARTITIONS_FROM;
  const { replicaId = -1, replicaState } = body as { replicaId?: number; replicaState?: { replicaId: number } };
  return replicaId >= 0 || (replicaState?.replicaId ?? -1) >= 0;
}

function buildHandlerTable(handlers: readonly Handler[], kind: ListenerKind): (Handler | null)[] {
  const keyMax = handlers.reduce((max, { api }) => Math.max(max, api.key), 0);
  const table: (Handler | null)[] = new Array(keyMax + 1).fill(null);
  for (const handler of handlers) {
    if (!listenersOf(handler).includes(kind)) continue;
    assert(table[handler.api.key] === null, `two handlers of ${handler.api.name} on one listener`);
    table[handler.api.key] = handler;
  }
  return table;
}
