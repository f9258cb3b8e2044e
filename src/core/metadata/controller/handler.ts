import type { Ports } from "../../ports/index.ts";
import type { Api } from "../../protocol/apis.ts";
import type { Value } from "../../protocol/schema.ts";
import type { BrokerSessions } from "./broker-sessions.ts";
import type { MutationQuota } from "./mutation-quota.ts";
import type { ControllerDecision, ControllerOptions } from "./options.ts";
import type { ControllerState } from "./state.ts";

/**
 * Input to a request handler. A handler must treat it as read-only, except for the heartbeat data
 * in `sessions`.
 */
export interface HandlerScope {
  readonly ports: Ports;
  readonly options: ControllerOptions;
  readonly state: ControllerState;
  readonly sessions: BrokerSessions;
  /**
   * Returns a lower bound for the next record's offset. The bound is above the offset of every
   * existing record.
   */
  nextOffset(): number;
}

export interface HandlerDecision extends ControllerDecision {
  /**
   * Called after the records have been appended and replayed. `offset` is the offset of the last
   * record.
   */
  readonly onAppended?: (offset: number) => void;
}

/**
 * A request handler that takes several turns of the event loop and yields at the end of each turn.
 * Other requests wait until it has finished.
 */
export type DecisionSteps = Generator<void, HandlerDecision, void>;

/** Handles one of the controller's APIs. */
export interface ControllerHandler<A extends Api = Api> {
  readonly api: A;
  /**
   * Whether users can split a request into smaller requests. If so, a request that would cause too
   * many changes is rejected.
   */
  readonly isSplittable?: boolean;
  readonly decide: (
    scope: HandlerScope,
    version: number,
    request: Value<A["request"]>,
    mutations: MutationQuota,
  ) => HandlerDecision | DecisionSteps;
}

/** A request that only the active controller can handle. */
export interface ControllerRequest {
  readonly handler: ControllerHandler;
  readonly version: number;
  /** Decoded request. */
  readonly body: unknown;
  /** Maximum time to wait for the records to be committed, in ms. */
  readonly timeoutMs: number;
  /** The client's quota for creating and deleting partitions. Unlimited by default. */
  readonly mutations?: MutationQuota;
  /** The client's principal and address. With it, what the request destroys is noted for `holdfast undo`. */
  readonly by?: string;
}
