import type { ConsumerHeartbeatResponse } from "../../groups/group-request.js";
import { GROUP_COORDINATOR } from "../../metadata/coordinator-types.js";
import { Apis } from "../../protocol/apis.js";
import { ErrorCode } from "../../protocol/errors.js";
import { API_RULES } from "../../security/authorizer-rules.js";
import { authorize, isAuthorized } from "../front/access.js";
import { handler } from "../front/handler.js";
import type { Request } from "../front/request.js";
import type { BrokerScope } from "../front/scope.js";
import { groupClient } from "./group-client.js";
import { supportsConsumerGroups } from "./group-features.js";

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
