import type { ConsumerHeartbeatResponse } from "../../groups/group-request.ts";
import { GROUP_COORDINATOR } from "../../metadata/coordinator-types.ts";
import { Apis } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { API_RULES } from "../../security/authorizer-rules.ts";
import { authorize, isAuthorized } from "../front/access.ts";
import { handler } from "../front/handler.ts";
import type { Request } from "../front/request.ts";
import type { BrokerScope } from "../front/scope.ts";
import { groupClient } from "./group-client.ts";
import { supportsConsumerGroups } from "./group-features.ts";

export const consumerGroupHeartbeat = handler({
  api: Apis.ConsumerGroupHeartbeat,
  coordinator: GROUP_COORDINATOR,
  onBroker(request, scope) {
    if (!supportsConsumerGroups(scope)) request.respond({ errorCode: ErrorCode.UNSUPPORTED_VERSION });
    else if (!mayDescribeTopics(request, scope)) {
      request.respond({ errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED });
    } else {
      const reply = request.wrapCallback((response: ConsumerHeartbeatResponse) => request.respond(response));
      const rule = API_RULES.ConsumerGroupHeartbeat.topic;
      const mayDescribe = (topic: string): boolean => isAuthorized(request, scope, rule, topic);
      scope.groups.consumerHeartbeat({ ...groupClient(request), mayDescribe }, request.body, reply);
    }
  },
});

/** Returns whether the member may describe all topics that it subscribes to by name. */
function mayDescribeTopics(request: Request<typeof Apis.ConsumerGroupHeartbeat>, scope: BrokerScope): boolean {
  const rule = API_RULES.ConsumerGroupHeartbeat.topic;
  return (request.body.subscribedTopicNames ?? []).every((topic) => authorize(request, scope, rule, topic));
}
