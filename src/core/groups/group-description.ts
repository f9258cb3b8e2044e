import { EMPTY_BYTES } from "../base/bytes.js";
import { ErrorCode } from "../protocol/errors.js";
import { ClassicGroup } from "./classic/group.js";
import type { Group } from "./group.js";

export interface ListedGroup {
  readonly groupId: string;
  readonly protocolType: string;
  readonly groupState: string;
  readonly groupType: string;
}

export interface DescribedGroup {
  readonly errorCode: number;
  readonly errorMessage: string | null;
  readonly groupId: string;
  readonly groupState: string;
  readonly protocolType: string;
  readonly protocolData: string;
  readonly members: readonly DescribedMember[];
}

export interface DescribedMember {
  readonly memberId: string;
  readonly groupInstanceId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  readonly memberMetadata: Uint8Array;
  readonly memberAssignment: Uint8Array;
}

/** First version of DescribeGroups that returns an error for an unknown group (KIP-1043). */
const GROUP_NOT_FOUND_VERSION = 6;

/**
 * Returns whether the group's state is in `states` and its type is in `types`. An empty list
 * matches every group. The comparison ignores case.
 */
export function matches(group: Group, states: readonly string[], types: readonly string[]): boolean {
  const isWantedState = states.length === 0 || states.some((state) => matchesIgnoringCase(state, group.state));
  return isWantedState && (types.length === 0 || types.some((type) => matchesIgnoringCase(type, group.type)));
}

export function toListedGroup(group: Group): ListedGroup {
  return {
    groupId: group.groupId,
    protocolType: group.protocolType ?? "",
    groupState: group.state,
    groupType: group.type,
  };
}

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

export function errorDescription(groupId: string, errorCode: number): DescribedGroup {
  return {
    errorCode,
    errorMessage: null,
    groupId,
    groupState: "",
    protocolType: "",
    protocolData: "",
    members: [],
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

function matchesIgnoringCase(filter: string, name: string): boolean {
  return filter.trim().toLowerCase() === name.toLowerCase();
}
