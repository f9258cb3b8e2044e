import type { Task } from "../../base/tasks.ts";
import type { Schema } from "../../protocol/schema.ts";
import type { EncodedElements } from "../../protocol/wire.ts";
import { joinElements, type Slices } from "../front/sliced-response.ts";

/** A member has a subscription and an assignment, so it costs as much as several simple entries. */
const ENTRIES_PER_MEMBER = 10;

interface Described {
  readonly members?: readonly unknown[];
}

/** Encodes the descriptions of groups. As in Apache Kafka, those that `reject` describes come first. */
export function* encodeGroups(
  slices: Slices,
  element: Schema,
  groupIds: readonly string[],
  reject: (groupId: string) => object | null,
  describe: (groupId: string) => Described,
): Task<EncodedElements> {
  const allowed: string[] = [];
  const rejected = yield* slices.encode(element, groupIds, (groupId) => {
    const rejection = reject(groupId);
    if (rejection === null) allowed.push(groupId);
    return rejection;
  });
  const countEntries = (group: Described | null): number => 1 + ENTRIES_PER_MEMBER * (group?.members?.length ?? 0);
  return joinElements([rejected, yield* slices.encode(element, allowed, describe, countEntries)]);
}
