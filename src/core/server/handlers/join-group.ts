import type { JoinResponse } from "../../groups/group-request.ts";
import { GROUP_COORDINATOR } from "../../metadata/coordinator-types.ts";
import { Apis } from "../../protocol/apis.ts";
import { handler } from "../front/handler.ts";
import { groupClient } from "./group-client.ts";

/**
 * JoinGroup (key 11): adds a member to a classic group. Version 0 has no rebalance timeout and uses
 * the session timeout instead. From version 7 on, the protocol name may be null.
 */
export const joinGroup = handler({
  api: Apis.JoinGroup,
  coordinator: GROUP_COORDINATOR,
  onBroker(request, scope) {
    const { body, version } = request;
    const { groups } = scope;
    const join = version === 0 ? { ...body, rebalanceTimeoutMs: body.sessionTimeoutMs } : body;
    const reply = request.wrapCallback((response: JoinResponse) => {
      const protocolName = response.protocolName ?? (version >= 7 ? null : "");
      const skipAssignment = version >= 9 && response.skipAssignment === true;
      request.respond({ ...response, protocolName, skipAssignment });
    });
    groups.join(groupClient(request), join, reply);
  },
});
