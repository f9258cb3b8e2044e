import { ShareGroup } from "../../groups/share/group.ts";
import { API_RULES } from "../../security/authorizer-rules.ts";
import { isAuthorized } from "../front/access.ts";
import type { BrokerCall } from "../front/private-call.ts";

/** Reports whether a list of all of a group's offsets omits some, because the client may not describe their topics. */
export function respondWithHiddenOffsets({ request, order, scope }: BrokerCall<"hiddenOffsetsOf">): void {
  const group = scope.groups.find(order.groupId);
  if (typeof group === "number") {
    request.respond({ errorCode: group });
    return;
  }
  const topics =
    group instanceof ShareGroup
      ? Array.from(group.stateTopics.initialized.values(), ({ topicName }) => topicName)
      : Array.from(scope.groups.committedOffsets(order.groupId), ([topic]) => topic);
  const exist = !topics.every((topic) => isAuthorized(request, scope, API_RULES.OffsetFetch.topic, topic));
  request.respond({ hiddenOffsets: { exist } });
}
