/**
 * DeleteGroups (key 42): deletes empty groups.
 *
 * - 0: first version
 * - 1: the broker responds before it throttles (KIP-219)
 * - 2: flexible
 * - 3: response adds errorMessage
 */
import { array, int16, int32, message, string, type Value } from "../schema.ts";

export const DeleteGroupsRequest = message("DeleteGroupsRequest", "0-3", "2+", () => ({
  groupsNames: array("0+").of("string"),
}));
export type DeleteGroupsRequest = Value<typeof DeleteGroupsRequest>;

export const DeleteGroupsResponse = message("DeleteGroupsResponse", "0-3", "2+", () => ({
  throttleTimeMs: int32("0+"),
  results: array("0+").of({
    groupId: string("0+"),
    errorCode: int16("0+"),
    errorMessage: string("3+", { nullable: "3+", default: null, ignorable: true }),
  }),
}));
export type DeleteGroupsResponse = Value<typeof DeleteGroupsResponse>;
