import { EMPTY_BYTES } from "../../base/bytes.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { Group } from "../group.ts";
import { type DescribedGroup, errorDescription } from "../group-description.ts";
import { ClassicGroup } from "./group.ts";

/** First version of DescribeGroups that returns an error for an unknown group (KIP-1043). */
const GROUP_NOT_FOUND_VERSION = 6;

/**
 * Returns the description of a group for DescribeGroups. Groups that are not classic are treated as
 * missing, because another API describes them.
 */
export function describeGroup(group: Group | undefined, groupId: string, version: number): DescribedGroup {
  if (group instanceof ClassicGroup) return describeClassicGroup(group);
  return notFound(groupId, version, group === undefined ? "not found" : "is not a classic group");
}

/**
 * Returns the description of a classic group. Includes the members' metadata only if the group is
 * stable, because otherwise the protocol may not have been chosen yet.
 */
function describeClassicGroup(group: ClassicGroup): DescribedGroup {
  const isStable = group.state === "Stable";
  return {
    errorCode: ErrorCode.NONE,
    errorMessage: null,
    groupId: group.groupId,
    groupState: group.state,
    protocolType: group.protocolType ?? "",
    protocolData: isStable ? (group.protocolName ?? "") : "",
    members: Array.from(group.members.values(), (member) => ({
      memberId: member.memberId,
      groupInstanceId: member.instanceId,
      clientId: member.clientId,
      clientHost: member.clientHost,
      memberMetadata: (isStable ? member.metadata(group.protocolName) : null) ?? EMPTY_BYTES,
      memberAssignment: member.assignment,
    })),
  };
}

function notFound(groupId: string, version: number, reason: string): DescribedGroup {
  const isError = version >= GROUP_NOT_FOUND_VERSION;
  return {
    ...errorDescription(groupId, isError ? ErrorCode.GROUP_ID_NOT_FOUND : ErrorCode.NONE),
    errorMessage: isError ? `Group ${groupId} ${reason}.` : null,
    groupState: "Dead",
  };
}
