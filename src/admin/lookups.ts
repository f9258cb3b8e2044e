// Looks up topics and groups that may not exist, without mistaking other errors for their absence.

import { ErrorCode } from "../core/protocol/errors.ts";
import { Failure } from "../runtime/failure.ts";
import type { Admin } from "./admin.ts";
import { describeGroupWithoutLags } from "./groups/group-description.ts";
import { groupNotFound } from "./groups/groups.ts";

/** Returns false only if the brokers report that the topic does not exist, or cannot exist. */
export async function topicExists(admin: Admin, topic: string): Promise<boolean> {
  const [{ errorCode }] = (await admin.metadata([topic])).topics;
  return errorCode !== ErrorCode.UNKNOWN_TOPIC_OR_PARTITION && errorCode !== ErrorCode.INVALID_TOPIC_EXCEPTION;
}

/** Returns those of `names` that the brokers report as unknown. */
export async function missingTopics(admin: Admin, names: readonly string[]): Promise<string[]> {
  const { topics } = await admin.metadata(names);
  return topics.flatMap(({ name, errorCode }) => (errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION && name) || []);
}

export type ExistingGroup = Awaited<ReturnType<typeof describeGroupWithoutLags>>;

/**
 * Returns a group's members and committed offsets, or null if the group does not exist. Throws a
 * `Failure` for all other errors.
 */
export async function describeIfExists(admin: Admin, group: string): Promise<ExistingGroup | null> {
  try {
    return await describeGroupWithoutLags(admin, group);
  } catch (error) {
    if (error instanceof Failure && error.message === groupNotFound(group).message) return null;
    throw error;
  }
}

/** Returns whether the members of a group, of any type, are waiting for their assignments. */
export function isRebalancing({ state }: Pick<ExistingGroup, "state">): boolean {
  return /Rebalance|Assigning|Reconciling/.test(state);
}
