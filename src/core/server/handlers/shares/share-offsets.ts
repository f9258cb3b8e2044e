import { Rejection } from "../../../groups/modern/rejection.ts";
import { ShareGroup } from "../../../groups/share/group.ts";
import { GROUP_COORDINATOR } from "../../../metadata/coordinator-types.ts";
import { Apis } from "../../../protocol/apis.ts";
import { ErrorCode, errorMessage } from "../../../protocol/errors.ts";
import type { Input } from "../../../protocol/schema.ts";
import { API_RULES } from "../../../security/authorizer-rules.ts";
import { gather } from "../../../shares/gather.ts";
import type { DescribedTopic, NamedPartitions } from "../../../shares/share-offsets.ts";
import { supportsShareGroups } from "../../../shares/shares.ts";
import { authorize, isAuthorized } from "../../front/access.ts";
import { handler } from "../../front/handler.ts";
import type { Request } from "../../front/request.ts";
import type { BrokerScope } from "../../front/scope.ts";
import { DISABLED } from "./request-checks.ts";

type Describe = typeof Apis.DescribeShareGroupOffsets;
type DescribedGroup = NonNullable<Input<Describe["response"]>["groups"]>[number];

const DENIED = {
  errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED,
  errorMessage: errorMessage(ErrorCode.TOPIC_AUTHORIZATION_FAILED),
};

export const describeShareGroupOffsets = handler({
  api: Apis.DescribeShareGroupOffsets,
  coordinator: GROUP_COORDINATOR,
  onBroker(request, scope) {
    gather(
      request.body.groups,
      (group, done: (described: DescribedGroup) => void) => describeGroup(request, scope, group, done),
      request.wrapCallback((groups) => request.respond({ groups })),
    );
  },
});

function describeGroup(
  request: Request<Describe>,
  scope: BrokerScope,
  { groupId, topics }: Request<Describe>["body"]["groups"][number],
  done: (described: DescribedGroup) => void,
): void {
  const rules = API_RULES.DescribeShareGroupOffsets;
  const fail = (errorCode: number) => done({ groupId, errorCode, errorMessage: errorMessage(errorCode) });
  // Any broker can describe named partitions, but only the group's coordinator knows all of them.
  const group = topics === null ? scope.groups.find(groupId) : undefined;
  if (!supportsShareGroups(scope.image)) done({ groupId, ...DISABLED });
  else if (!authorize(request, scope, rules.group, groupId)) fail(ErrorCode.GROUP_AUTHORIZATION_FAILED);
  else if (typeof group === "number") fail(group);
  else {
    const own = group instanceof ShareGroup ? [...group.stateTopics.initialized.values()] : [];
    const { allowed, denied } = split<NamedPartitions>(
      topics ?? own.filter(({ topicName }) => isAuthorized(request, scope, rules.topic, topicName)),
      (name) => authorize(request, scope, rules.topic, name),
    );
    const failed = denied.map(({ topicName, partitions }) => ({
      topicName,
      partitions: partitions.map((partitionIndex) => ({ partitionIndex, startOffset: -1, ...DENIED })),
    }));
    const withInFlight = ({ topicName = "", partitions, ...rest }: DescribedTopic): DescribedTopic => ({
      ...rest,
      topicName,
      partitions: (partitions ?? []).map((each) => ({
        ...each,
        inFlight: scope.shares.leader.deliveredRecords(groupId, topicName, each.partitionIndex ?? -1),
      })),
    });
    scope.shares.offsets.describe(groupId, allowed, (found) =>
      done({ groupId, topics: [...(request.body.includeInFlight ? found.map(withInFlight) : found), ...failed] }),
    );
  }
}

export const alterShareGroupOffsets = handler({
  api: Apis.AlterShareGroupOffsets,
  coordinator: GROUP_COORDINATOR,
  onBroker(request, scope) {
    if (!supportsShareGroups(scope.image)) {
      request.respond(DISABLED);
      return;
    }
    const { groupId, topics } = request.body;
    const rule = API_RULES.AlterShareGroupOffsets.topic;
    const { allowed, denied } = split(topics, (name) => authorize(request, scope, rule, name));
    const failed = denied.map(({ topicName, partitions }) => ({
      topicName,
      partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, ...DENIED })),
    }));
    scope.shares.groups.alterOffsets(
      groupId,
      allowed,
      request.wrapCallback((result) =>
        request.respond(result instanceof Rejection ? result : { responses: [...result, ...failed] }),
      ),
    );
  },
});

export const deleteShareGroupOffsets = handler({
  api: Apis.DeleteShareGroupOffsets,
  coordinator: GROUP_COORDINATOR,
  onBroker(request, scope) {
    if (!supportsShareGroups(scope.image)) {
      request.respond(DISABLED);
      return;
    }
    const { groupId, topics } = request.body;
    const rule = API_RULES.DeleteShareGroupOffsets.topic;
    const { allowed, denied } = split(topics, (name) => authorize(request, scope, rule, name));
    const failed = denied.map(({ topicName }) => ({ topicName, ...DENIED }));
    scope.shares.groups.deleteOffsets(
      groupId,
      allowed.map(({ topicName }) => topicName),
      request.wrapCallback((result) =>
        request.respond(result instanceof Rejection ? result : { responses: [...result, ...failed] }),
      ),
    );
  },
});

function split<Topic extends { readonly topicName: string }>(
  topics: readonly Topic[],
  isAllowed: (name: string) => boolean,
): { allowed: Topic[]; denied: Topic[] } {
  const allowed: Topic[] = [];
  const denied: Topic[] = [];
  for (const topic of topics) (isAllowed(topic.topicName) ? allowed : denied).push(topic);
  return { allowed, denied };
}
