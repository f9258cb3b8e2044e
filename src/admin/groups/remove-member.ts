import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { onGroup } from "../access/rights.ts";
import { type Admin, throwIfError } from "../admin.ts";
import { describeGroupWithoutLags } from "./group-description.ts";
import { callCoordinator } from "./groups.ts";

/**
 * Removes the member with this member id, instance id or client id from a group, and returns its
 * member id. Throws a usage `Failure` unless exactly one member matches.
 */
export async function removeMember(admin: Admin, group: string, name: string): Promise<string> {
  const { members, isShareGroup, sourceTopics } = await describeGroupWithoutLags(admin, group);
  const matching = members.filter(({ memberId, instanceId, clientId }) =>
    [memberId, instanceId, clientId].includes(name),
  );
  if (matching.length !== 1) {
    const ids = (matching.length === 0 ? members : matching).map(({ memberId }) => memberId);
    throw new Failure(
      `Group ${group} has ${matching.length === 0 ? "no member" : `${matching.length} members`} named "${name}".`,
      ids.length === 0 ? "The group is empty." : `Use one of these member ids: ${ids.join(", ")}.`,
      ExitCode.usage,
    );
  }
  const [{ memberId }] = matching;
  const errorCode = await callCoordinator(admin, group, async (link) => {
    // LeaveGroup does not apply to share and streams groups, so send the member's last heartbeat instead.
    if (isShareGroup || sourceTopics !== undefined) {
      const request = { groupId: group, memberId, memberEpoch: -1 };
      const { errorCode } = await (isShareGroup
        ? link.call(Apis.ShareGroupHeartbeat, request)
        : link.call(Apis.StreamsGroupHeartbeat, request));
      return { errorCode: errorCode === ErrorCode.UNKNOWN_MEMBER_ID ? ErrorCode.NONE : errorCode, result: errorCode };
    }
    const response = await link.call(Apis.LeaveGroup, { groupId: group, members: [{ memberId }] });
    return { errorCode: response.errorCode, result: response.members[0]?.errorCode ?? ErrorCode.NONE };
  });
  // The member may have left in the meantime, or an earlier attempt may have removed it.
  if (errorCode !== ErrorCode.UNKNOWN_MEMBER_ID)
    throwIfError(errorCode, null, `Could not remove ${memberId} from group ${group}`, onGroup("read", group));
  return memberId;
}
