import type { Group } from "./group.ts";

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

function matchesIgnoringCase(filter: string, name: string): boolean {
  return filter.trim().toLowerCase() === name.toLowerCase();
}
