import { Apis } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { handler } from "../front/handler.ts";

/**
 * First version in which a request can name several members, and the response has an error for each
 * (KIP-345).
 */
const MEMBERS_VERSION = 3;

export const leaveGroup = handler({
  api: Apis.LeaveGroup,
  onBroker(request, scope) {
    const { body, version } = request;
    if (version >= MEMBERS_VERSION) {
      scope.groups.leave(
        body,
        request.wrapCallback((response) => request.respond(response)),
      );
      return;
    }
    const member = { memberId: body.memberId, groupInstanceId: null, reason: null };
    scope.groups.leave(
      { ...body, memberId: "", members: [member] },
      request.wrapCallback(({ errorCode, members }) => {
        request.respond({ errorCode: errorCode || members?.[0]?.errorCode || ErrorCode.NONE });
      }),
    );
  },
});
