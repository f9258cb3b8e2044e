import type { CoordinatorType } from "../../metadata/coordinator-types.ts";
import type { Api, ListenerKind } from "../../protocol/apis.ts";
import type { Dispatcher } from "./dispatcher.ts";
import type { Request } from "./request.ts";
import type { BrokerScope, ControllerScope, ServerScope } from "./scope.ts";

/**
 * The handler of one API. `handlers/registry.ts` lists all handlers. `onBroker` and `onController`
 * respond now, or keep the request and respond later. They throw only for programming errors.
 */
export interface Handler<A extends Api = Api> {
  readonly api: A;
  /**
   * Whether a request may start while earlier pipelined requests on its connection still await
   * their responses. Otherwise, a request starts only after the previous response, as in Kafka. On
   * a controller's listener, all requests are pipelined.
   */
  readonly pipelined?: boolean;
  /** Whether `onBroker` finishes another node's notice at once, so that it may start while any request waits. */
  readonly takesNotices?: boolean;
  /**
   * Whether requests on a broker's listener are forwarded to the controller, which then authorizes
   * them.
   */
  readonly isForwarded?: boolean;
  /**
   * Whether the quorum itself serves the API. If so, the error is NOT_LEADER_OR_FOLLOWER instead of
   * NOT_CONTROLLER.
   */
  readonly isQuorumApi?: boolean;
  /**
   * Coordinator that clients look up before they send this request. The request waits until this
   * broker's metadata contains the coordinator's topic.
   */
  readonly coordinator?: CoordinatorType;
  /** Handles a request on a broker's listener. */
  readonly onBroker?: (request: Request<A>, scope: BrokerScope) => void;
  /** Handles a request on a controller's listener. `dispatcher` takes any embedded request. */
  readonly onController?: (request: Request<A>, scope: ControllerScope, dispatcher: Dispatcher) => void;
}

/** Declares a handler so that the compiler checks its fields against each other. */
export function handler<A extends Api>(declaration: Handler<A>): Handler {
  return declaration as unknown as Handler;
}

/** Declares a handler that is the same for brokers and controllers. */
export function sharedHandler<A extends Api>(declaration: {
  readonly api: A;
  readonly handle: (request: Request<A>, scope: ServerScope) => void;
}): Handler {
  const { api, handle } = declaration;
  return handler({ api, onBroker: handle, onController: handle });
}

/** Returns the types of listeners on which Kafka serves the API and the handler implements it. */
export function listenersOf({ api, onBroker, onController }: Handler): ListenerKind[] {
  return api.listeners.filter((kind) => (kind === "broker" ? onBroker : onController) !== undefined);
}
