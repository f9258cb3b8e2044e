// Finds names that brokers accept although they hardly mean what was typed. The console and the command line refuse them.

import { topicNameError } from "../../core/metadata/topic-names.ts";

interface NamedResource {
  readonly resourceType: string;
  readonly resourceName: string | null;
  readonly patternType: string;
}

const PRINCIPAL_TYPES = ["User", "Group"];

/** Returns a sentence about a name with surrounding whitespace, which nobody sees in a list; null if it has none. */
export function spaceMistake(what: string, name: string): string | null {
  if (name === name.trim()) return null;
  return `The ${what} ${JSON.stringify(name)} begins or ends with whitespace, so it differs from ${JSON.stringify(name.trim())}.`;
}

/** Returns why an entry with this principal would not apply to the intended user; null if it would. */
export function principalMistake(principal: string): string | null {
  const [, type, name] = /^([^:]+):(.+)$/s.exec(principal) ?? [];
  if (type === undefined) return "Invalid principal. Use TYPE:NAME, such as User:billing.";
  // A broker with its own principal builder may have other types.
  const meant = PRINCIPAL_TYPES.find((each) => each.toLowerCase() === type.trim().toLowerCase());
  if (meant !== undefined && meant !== type)
    return `The principal ${JSON.stringify(principal)} matches nobody. Its type must be exactly ${meant}, as in ${meant}:${name.trim()}.`;
  if (name.includes("*") && name.trim() !== "*")
    return `The principal ${principal} is no pattern. Name one principal, or all with ${type}:*.`;
  return spaceMistake("principal's name", name);
}

/** Returns why an entry with this name would not apply to the intended resources; null if it would. */
export function resourceMistake(acl: NamedResource): string | null {
  const { resourceType, patternType } = acl;
  const name = acl.resourceName ?? "";
  const isPrefix = patternType === "prefixed";
  if (name === "" || (name === "*" && !isPrefix)) return null;
  const spaces = spaceMistake(`${resourceType} name`, name);
  if (spaces !== null) return spaces;
  if (name.includes("*")) {
    const prefix = name.slice(0, name.indexOf("*"));
    const remedy =
      prefix === ""
        ? "For all names, use a literal entry for * alone."
        : `For all names that begin with "${prefix}", use a prefixed entry for "${prefix}".`;
    return `In the ${resourceType} name "${name}", * is no wildcard. ${remedy}`;
  }
  const problem = resourceType === "topic" ? topicNameError(isPrefix && /^\.+$/.test(name) ? `${name}a` : name) : null;
  return problem === null ? null : `No topic can match. ${problem}.`;
}

export function aclMistakes(acls: readonly (NamedResource & { readonly principal: string | null })[]): string[] {
  return [
    ...new Set(acls.flatMap((acl) => [principalMistake(acl.principal ?? "") ?? [], resourceMistake(acl) ?? []].flat())),
  ];
}

/** The operations that requests need on these types of resources. */
const USED_OPERATIONS: Readonly<Record<string, readonly string[] | undefined>> = {
  group: ["all", "read", "describe", "delete", "describe-configs", "alter-configs"],
  "transactional-id": ["all", "write", "describe", "two-phase-commit"],
};

/** Returns a sentence if no request needs this operation on this type of resource. */
export function operationMistake({ resourceType, operation }: { resourceType: string; operation: string }): string[] {
  const used = USED_OPERATIONS[resourceType];
  if (used === undefined || used.includes(operation)) return [];
  return [`No request needs ${operation} on a ${resourceType}. Use one of ${used.join(", ")}.`];
}
