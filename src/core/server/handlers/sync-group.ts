import { Apis } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { handler } from "../front/handler.ts";

/** First version in which a member sends the protocol type and name that it expects. */
const PROTOCOL_VERSION = 5;

export const syncGroup = handler({
  api: Apis.SyncGroup,
  onBroker(request, scope) {
    const { body, version } = request;
    if (version >= PROTOCOL_VERSION && (body.protocolType === null || body.protocolName === null)) {
      request.respond({ errorCode: ErrorCode.INCONSISTENT_GROUP_PROTOCOL });
      return;
    }
    scope.groups.sync(
      body,
      request.wrapCallback((response) => request.respond(response)),
    );
  },
});
