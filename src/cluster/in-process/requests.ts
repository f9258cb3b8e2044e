import type { Api, Apis } from "../../core/protocol/apis.ts";
import type { Input } from "../../core/protocol/schema.ts";
import type { Request } from "../../core/server/front/request.ts";

/** Interval at which a waiting request is examined again, in ms. */
export const RETRY_MS = 5;

export function isRequestFor<A extends Api>(api: A, request: Request): request is Request & Request<A> {
  return request.api.key === api.key;
}

/** Returns a copy of the request whose response passes through `hook` before it is sent. */
export function withResponseHook<A extends Api>(
  request: Request<A>,
  hook: (response: Input<A["response"]>) => Input<A["response"]>,
): Request {
  return withResponseHandler(request, (response) => request.respond(hook(response)));
}

/** Returns a copy of the request whose response goes to `handle`, which must respond to the original. */
export function withResponseHandler<A extends Api>(
  request: Request<A>,
  handle: (response: Input<A["response"]>) => void,
): Request {
  return request.withResponder({
    respond: (copy, response) => {
      request.throttle(copy.throttleMs);
      handle(response as Input<A["response"]>);
    },
    finish: () => request.finish(),
    abort: (_copy, reason) => request.abort(reason),
    onThrown: (_copy, error) => request.fail(error),
  }) as unknown as Request;
}

/** Returns a copy of an offset commit whose error codes pass through `replace` before they are sent. */
export function withCommitErrors(
  request: Request<typeof Apis.OffsetCommit>,
  replace: (errorCode: number) => number,
): Request {
  return withResponseHook(request, ({ topics = [], ...rest }) => ({
    ...rest,
    topics: topics.map((topic) => ({
      ...topic,
      partitions: topic.partitions?.map((each) => ({ ...each, errorCode: replace(each.errorCode ?? 0) })) ?? [],
    })),
  }));
}
