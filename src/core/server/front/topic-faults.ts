// Limits an injected fault to one topic, although a request may name several.

import type { TopicsImage } from "../../metadata/image.ts";
import { type Api, Apis } from "../../protocol/apis.ts";
import { errorResponse } from "../../protocol/error-response.ts";
import { Request } from "./request.ts";

type Struct = Readonly<Record<string, unknown>>;

/** Names of the lists of topics in the request and the response of each API whose faults can select a topic. */
export const TOPIC_LISTS: ReadonlyMap<number, readonly [request: string, response: string]> = new Map([
  [Apis.Produce.key, ["topicData", "responses"]],
  [Apis.Fetch.key, ["topics", "responses"]],
  [Apis.ListOffsets.key, ["topics", "topics"]],
  [Apis.Metadata.key, ["topics", "topics"]],
  [Apis.OffsetCommit.key, ["topics", "topics"]],
  [Apis.TxnOffsetCommit.key, ["topics", "topics"]],
  [Apis.OffsetForLeaderEpoch.key, ["topics", "topics"]],
]);

/** Session epoch of a fetch that uses no session (KIP-227). */
const NO_SESSION_EPOCH = -1;

/** Returns whether an entry in a list of topics is the selected topic. */
export type TopicTest = (entry: Struct) => boolean;

/** Returns a test for the topic `name`, which messages identify by name or by id. */
export function topicTest(name: string, topics: TopicsImage): TopicTest {
  const id = topics.byName.get(name)?.id;
  return (entry) => entry["name"] === name || entry["topic"] === name || (id !== undefined && entry["topicId"] === id);
}

/** Returns whether a request involves the topic. A request for the metadata of all topics does. */
export function involvesTopic({ api, version, body }: Request, isTopic: TopicTest): boolean {
  const [list] = TOPIC_LISTS.get(api.key) ?? [];
  if (list === undefined) return false;
  const entries = (body as Struct)[list] as readonly Struct[] | null;
  const isForAll = entries === null || (api.key === Apis.Metadata.key && version === 0 && entries.length === 0);
  return isForAll || entries.some(isTopic);
}

/** Returns whether a request is a fetch that lists only the changes to its session. */
export function isIncrementalFetch({ api, body }: Request): boolean {
  return api.key === Apis.Fetch.key && ((body as Struct)["sessionEpoch"] as number) > 0;
}

/** Returns a copy of a fetch that opens no session, so that the client lists all topics again next time. */
export function withoutSession(request: Request): Request {
  return derive(request, { sessionEpoch: NO_SESSION_EPOCH }, (response) => request.respond(response));
}

/** Fails the topic's part of a request with `errorCode`. The other topics go to `proceed`. */
export function failTopic(
  request: Request,
  isTopic: TopicTest,
  errorCode: number,
  proceed: (request: Request) => void,
): void {
  const { api, version } = request;
  const body = request.body as Struct;
  const [inRequest, inResponse] = TOPIC_LISTS.get(api.key) as readonly [string, string];
  const entries = body[inRequest] as readonly Struct[];
  const failure = errorResponse(api, version, { ...body, [inRequest]: entries.filter(isTopic) }, errorCode) as Struct;
  const others = {
    [inRequest]: entries.filter((entry) => !isTopic(entry)),
    // A broker does not wait for records if it has an error to report.
    ...(api.key === Apis.Fetch.key ? { maxWaitMs: 0 } : {}),
  };
  const respond = (response: Struct): void => {
    const served = (response[inResponse] ?? []) as readonly Struct[];
    request.respond({ ...response, [inResponse]: [...served, ...(failure[inResponse] as readonly Struct[])] });
  };
  // With acks=0, Kafka reports an error by closing the connection.
  proceed(derive(request, others, respond, () => request.abort("injected fault: an error without a response")));
}

/** Returns a copy of the request with changes to its body. Its response goes to `respond`. */
function derive(
  request: Request,
  changes: Struct,
  respond: (response: Struct) => void,
  finish = (): void => request.finish(),
): Request {
  const { api, version: apiVersion, correlationId, clientId } = request;
  const body = { ...(request.body as Struct), ...changes };
  return new Request<Api>(api, { apiVersion, correlationId, clientId }, body, request, {
    respond: (copy, response) => {
      request.loans = copy.loans;
      request.throttle(copy.throttleMs);
      respond(response as Struct);
    },
    finish,
    abort: (_copy, reason) => request.abort(reason),
    onThrown: (_copy, error) => request.fail(error),
  });
}
