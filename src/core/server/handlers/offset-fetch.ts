import { ZERO_UUID } from "../../base/uuid.js";
import type { FetchedTopic, FetchResult, FetchTopic } from "../../groups/group-request.js";
import { noOffset } from "../../groups/offsets/fetch.js";
import { GROUP_COORDINATOR } from "../../metadata/coordinator-types.js";
import { Apis } from "../../protocol/apis.js";
import { ErrorCode } from "../../protocol/errors.js";
import type { OffsetFetchRequest } from "../../protocol/messages/09-offset-fetch.js";
import { API_RULES } from "../../security/authorizer-rules.js";
import { authorize, isAuthorized } from "../front/access.js";
import { handler } from "../front/handler.js";
import type { Request } from "../front/request.js";
import type { BrokerScope } from "../front/scope.js";

/** First version in which a group-level error has its own field. */
const GROUP_ERROR_VERSION = 2;
/** First version in which a request can contain several groups (KIP-709). */
const GROUPS_VERSION = 8;
/** First version in which topics are identified by id. */
const TOPIC_ID_VERSION = 10;

const RULES = API_RULES.OffsetFetch;

interface RequestedGroup {
  readonly groupId: string;
  readonly memberId: string | null;
  readonly memberEpoch: number;
  readonly topics: OffsetFetchRequest["groups"][number]["topics"];
}

export const offsetFetch = handler({
  api: Apis.OffsetFetch,
  coordinator: GROUP_COORDINATOR,
  onBroker(request, scope) {
    const groups = requestedGroups(request.body, request.version);
    const results: FetchResult[] = new Array(groups.length);
    let pendingCount = groups.length;
    if (pendingCount === 0) respond(request, groups, results);
    groups.forEach((group, i) => {
      fetchGroup(group, request, scope, (result) => {
        results[i] = result;
        if (--pendingCount === 0) respond(request, groups, results);
      });
    });
  },
});

function requestedGroups(body: OffsetFetchRequest, version: number): RequestedGroup[] {
  if (version >= GROUPS_VERSION) return body.groups;
  const topics = body.topics?.map((topic) => ({ ...topic, topicId: ZERO_UUID })) ?? null;
  return [{ groupId: body.groupId, memberId: null, memberEpoch: -1, topics }];
}

function fetchGroup(
  group: RequestedGroup,
  request: Request<typeof Apis.OffsetFetch>,
  scope: BrokerScope,
  reply: (result: FetchResult) => void,
): void {
  const { groupId } = group;
  const { version, body } = request;
  if (!authorize(request, scope, RULES.group, groupId)) {
    reply({ groupId, errorCode: ErrorCode.GROUP_AUTHORIZATION_FAILED, topics: [] });
    return;
  }
  const { byId, byName } = scope.image.topics;
  const usesIds = version >= TOPIC_ID_VERSION;
  const rejected: FetchedTopic[] = [];
  const topics: FetchTopic[] | null = group.topics === null ? null : [];
  for (const requested of group.topics ?? []) {
    const name = usesIds ? byId.get(requested.topicId)?.name : requested.name;
    if (name === undefined) rejected.push(failedTopic({ ...requested, name: "" }, ErrorCode.UNKNOWN_TOPIC_ID));
    else if (authorize(request, scope, RULES.topic, name)) topics?.push({ ...requested, name });
    else rejected.push(failedTopic(requested, ErrorCode.TOPIC_AUTHORIZATION_FAILED));
  }
  const isVisible = ({ name }: FetchedTopic): boolean =>
    topics !== null || isAuthorized(request, scope, RULES.topic, name);
  const later = request.wrapCallback((result: FetchResult) => {
    if (result.errorCode !== 0) {
      reply(result);
      return;
    }
    const visible = scope.authorizer === null ? result.topics : result.topics.filter(isVisible);
    if (!usesIds) {
      reply({ ...result, topics: [...visible, ...rejected] });
      return;
    }
    const named = visible.map((topic) => {
      const topicId = topic.topicId === ZERO_UUID ? (byName.get(topic.name)?.id ?? ZERO_UUID) : topic.topicId;
      return { ...topic, topicId };
    });
    // Deleted topics no longer have an id, so they are omitted.
    reply({ ...result, topics: [...named.filter(({ topicId }) => topicId !== ZERO_UUID), ...rejected] });
  });
  scope.groups.fetchOffsets({ ...group, topics }, body.requireStable, later);
}

function respond(
  request: Request<typeof Apis.OffsetFetch>,
  groups: readonly RequestedGroup[],
  results: readonly FetchResult[],
): void {
  if (request.version >= GROUPS_VERSION) {
    request.respond({
      groups: results.map(({ groupId, errorCode, topics }) => ({ groupId, errorCode, topics: [...topics] })),
    });
    return;
  }
  const { errorCode, topics } = results[0];
  if (errorCode === 0) request.respond({ topics: [...topics] });
  else if (request.version >= GROUP_ERROR_VERSION) request.respond({ errorCode });
  else request.respond({ topics: (groups[0].topics ?? []).map((topic) => failedTopic(topic, errorCode)) });
}

function failedTopic(topic: FetchTopic, errorCode: number): FetchedTopic {
  const { name, topicId, partitionIndexes } = topic;
  return { name, topicId, partitions: partitionIndexes.map((index) => noOffset(index, errorCode)) };
}
