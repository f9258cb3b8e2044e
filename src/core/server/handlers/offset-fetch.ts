import { type Task, wait } from "../../base/tasks.ts";
import { ZERO_UUID } from "../../base/uuid.ts";
import type { FetchedTopic, FetchResult, FetchTopic } from "../../groups/group-request.ts";
import { noOffset } from "../../groups/offsets/fetch.ts";
import { GROUP_COORDINATOR } from "../../metadata/coordinator-types.ts";
import { Apis } from "../../protocol/apis.ts";
import { encodeElements } from "../../protocol/codec.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { OffsetFetchRequest } from "../../protocol/messages/09-offset-fetch.ts";
import { elementSchema } from "../../protocol/schema.ts";
import type { EncodedElements } from "../../protocol/wire.ts";
import { API_RULES } from "../../security/authorizer-rules.ts";
import { authorize, isAuthorized } from "../front/access.ts";
import { handler } from "../front/handler.ts";
import type { Request } from "../front/request.ts";
import type { BrokerScope } from "../front/scope.ts";
import { joinElements, respondInSlices, type Slices } from "../front/sliced-response.ts";

/** First version in which a group-level error has its own field. */
const GROUP_ERROR_VERSION = 2;
/** First version in which a request can contain several groups (KIP-709). */
const GROUPS_VERSION = 8;
/** First version in which topics are identified by id. */
const TOPIC_ID_VERSION = 10;

const GROUP = elementSchema(Apis.OffsetFetch.response, "groups");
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
    const { body, version } = request;
    if (version >= GROUPS_VERSION) {
      respondInSlices(request, scope.ports.timers, (slices) => fetchGroups(request, scope, slices));
      return;
    }
    const requested = body.topics?.map((topic) => ({ ...topic, topicId: ZERO_UUID })) ?? null;
    const group = { groupId: body.groupId, memberId: null, memberEpoch: -1, topics: requested };
    fetchGroup(group, request, scope, ({ errorCode, topics }) => {
      if (errorCode === 0) request.respond({ topics });
      else if (version >= GROUP_ERROR_VERSION) request.respond({ errorCode });
      else request.respond({ topics: (requested ?? []).map((topic) => failedTopic(topic, errorCode)) });
    });
  },
});

/** Encodes each group as soon as its shard responds, because the objects take far more memory than the bytes. */
function* fetchGroups(
  request: Request<typeof Apis.OffsetFetch>,
  scope: BrokerScope,
  slices: Slices,
): Task<{ groups: EncodedElements }> {
  const { groups } = request.body;
  const results: EncodedElements[] = new Array(groups.length);
  let pendingCount = groups.length;
  let onComplete = (): void => {};
  yield* slices.forEach(groups.entries(), ([at, group]) => {
    fetchGroup(group, request, scope, (result) => {
      results[at] = encodeElements(GROUP, request.version, [result]);
      if (--pendingCount === 0) onComplete();
    });
    const counts =
      group.topics?.map(({ partitionIndexes }) => partitionIndexes.length) ??
      Array.from(scope.groups.committedOffsets(group.groupId), ([, { size }]) => size);
    return counts.reduce((sum, count) => sum + count, 1);
  });
  if (pendingCount > 0) yield* wait((resume) => (onComplete = resume));
  return { groups: joinElements(results) };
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

function failedTopic(topic: FetchTopic, errorCode: number): FetchedTopic {
  const { name, topicId, partitionIndexes } = topic;
  return { name, topicId, partitions: partitionIndexes.map((index) => noOffset(index, errorCode)) };
}
