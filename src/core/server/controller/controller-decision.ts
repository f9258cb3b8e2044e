import type { ControllerHandler } from "../../metadata/controller/handler.ts";
import type { ApiError } from "../../metadata/controller/options.ts";
import type { Api } from "../../protocol/apis.ts";
import { errorResponse } from "../../protocol/error-response.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { Input } from "../../protocol/schema.ts";
import { callerText } from "../front/access.ts";
import { type Handler, handler } from "../front/handler.ts";
import type { Request } from "../front/request.ts";
import type { ControllerScope } from "../front/scope.ts";

/** Time limit for committing a decision if the request has no timeout, in ms. */
const TIMEOUT_MS = 30_000;

/** An API that is handled by the active controller, with its timeout rules. */
export interface ControllerApi<A extends Api = Api> extends ControllerHandler<A> {
  /**
   * Whether a timeout of 0 or less fails the request immediately, as in Apache Kafka. Other APIs
   * ignore such timeouts.
   */
  readonly expiresImmediately?: boolean;
  /**
   * First version whose clients support THROTTLING_QUOTA_EXCEEDED. Set only for APIs that create or
   * delete partitions and are therefore subject to `controller_mutation_rate`.
   */
  readonly quotaErrorFrom?: number;
}

/** The part of a request that the client is authorized for. */
export interface Restriction<A extends Api> {
  readonly body: Input<A["request"]>;
  /**
   * Completes the controller's response, for example with the results for the denied part of the
   * request.
   */
  complete(response: Input<A["response"]>): Input<A["response"]>;
}

interface Rules<A extends Api> extends Pick<ControllerApi, "expiresImmediately" | "isSplittable" | "quotaErrorFrom"> {
  /**
   * Reduces the request to the part that its client is authorized for. Only called if there is an
   * authorizer.
   */
  readonly restrict?: (request: Request<A>, scope: ControllerScope) => Restriction<A>;
  /** Returns the error for the whole request if the API is disabled on this controller, or null. */
  readonly disabledError?: (request: Request<A>, scope: ControllerScope) => ApiError | null;
}

/** Declares an API so that the compiler checks its fields against each other. */
export function controllerApi<A extends Api>(declaration: ControllerApi<A>): ControllerApi {
  return declaration as unknown as ControllerApi;
}

/** Returns the handler of an API that is handled by the active controller. */
export function handledByController<A extends Api>(
  api: A,
  decide: ControllerApi<A>["decide"],
  { restrict, disabledError, ...rules }: Rules<A> = {},
): Handler {
  const decided = controllerApi({ api, decide, ...rules });
  return handler<A>({
    api,
    onController(request, scope) {
      const untyped = request as unknown as Request;
      const error = disabledError?.(request, scope) ?? null;
      if (error !== null) request.respondWithError(error.code, error.message ?? undefined);
      else if (restrict === undefined || scope.authorizer === null || !scope.controller.active) {
        handleLocally(decided, untyped, untyped.body, scope, (response) => untyped.respond(response));
      } else {
        const { body, complete } = restrict(request, scope);
        handleLocally(decided, untyped, body, scope, (response) =>
          request.respond(complete(response as Input<A["response"]>)),
        );
      }
    },
  });
}

/**
 * Passes the request to this node's controller. Responds with NOT_CONTROLLER if that controller is
 * not active.
 */
export function handleLocally(
  decided: ControllerApi,
  request: Request,
  body: unknown,
  scope: ControllerScope,
  reply: (response: Input<Api["response"]>) => void,
): void {
  const { controller } = scope;
  const { version } = request;
  const { timeoutMs } = body as { timeoutMs?: number };
  if (timeoutMs !== undefined && timeoutMs <= 0 && decided.expiresImmediately === true) {
    reply(errorResponse(decided.api, version, body, ErrorCode.REQUEST_TIMED_OUT));
    return;
  }
  const waitMs = timeoutMs === undefined ? TIMEOUT_MS : Math.max(0, timeoutMs);
  const { quotaErrorFrom } = decided;
  const mutations =
    quotaErrorFrom === undefined
      ? null
      : scope.services.quotas.mutationQuotaFor(request, version >= quotaErrorFrom, scope.image.clientQuotas);
  const later = request.wrapCallback((response: unknown) => {
    if (mutations !== null) request.throttle(mutations.throttleTimeMs);
    scope.services.audit?.changes(request, body, response);
    reply(response as Input<Api["response"]>);
  });
  const by = callerText(request);
  controller.handle(
    { handler: decided, version, body, timeoutMs: waitMs, mutations: mutations ?? undefined, by },
    later,
  );
}
