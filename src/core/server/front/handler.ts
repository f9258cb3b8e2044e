import type { CoordinatorType } from "../../metadata/coordinator-types.js";
import type { Api } from "../../protocol/apis.js";
import type { Request } from "./request.js";
import type { ServerScope } from "./scope.js";

/** The handler of one API. `handlers/registry.ts` lists all handlers. */
export interface Handler<A extends Api = Api> {
  readonly api: A;
  /** Listeners that serve the API; by default the same as in Kafka (`Api.listeners`). */
  readonly listeners?: readonly ("broker" | "controller")[];
  /**
   * Whether a request may start while earlier pipelined requests on its connection still await
   * their responses. Otherwise, a request starts only after the previous response, as in Kafka. On
   * a controller's listener, all requests are pipelined.
   */
  readonly pipelined?: boolean;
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
  /** Responds now, or keeps the request and responds later. Throws only for programming errors. */
  handle(request: Request<A>, scope: ServerScope): void;
}

/** Declares a handler so that the compiler checks its fields against each other. */
export function handler<A extends Api>(declaration: Handler<A>): Handler {
  return declaration as unknown as Handler;
}
