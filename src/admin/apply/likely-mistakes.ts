import type { Change } from "./changes.ts";
import { Ownership } from "./ownership.ts";
import type { Wanted } from "./wanted.ts";

const MIN_ISR = "min.insync.replicas";

/** Returns a sentence for each change that is valid, but looks like a typing error in the light of the rest of its file. */
export function likelyMistakes({ owns, topics, users }: Wanted, changes: readonly Change[]): string[] {
  const owned = new Ownership(owns);
  const [topicNames, userNames] = [topics, users].map((list) => list && new Set(list.map(({ name }) => name)));
  const sentences = changes.flatMap((change): string | string[] => {
    if (change.action === "delete") return [];
    if (change.type === "acl") {
      const { resourceType, patternType, resourceName } = change.entry;
      const name = resourceType === "topic" && patternType === "literal" ? resourceName : null;
      const isUnknown = name !== null && owned.hasTopic(name) && topicNames?.has(name) === false;
      return isUnknown ? `The file has no topic ${name}. Check the ACLs that name it.` : [];
    }
    if (change.type === "quota") {
      const name = change.entry.clients.find(({ type }) => type === "user")?.name ?? null;
      const isUnknown = name !== null && owned.hasName(name) && userNames?.has(name) === false;
      return isUnknown ? `The file has no user ${name}. Check the quota that names it.` : [];
    }
    if (change.type !== "topic") return [];
    const { name, configs, replicationFactor } = change.entry;
    return Number(configs[MIN_ISR]) > (replicationFactor ?? Number.POSITIVE_INFINITY)
      ? `The ${MIN_ISR} of ${name} is ${configs[MIN_ISR]}, but its replication factor is only ${replicationFactor}.`
      : [];
  });
  return [...new Set(sentences)];
}
