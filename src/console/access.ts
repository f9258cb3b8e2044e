// Describes ACLs in plain sentences. Used by the console's server and by its pages.

import type { Acl } from "./shapes.ts";

/** The parts of an access control entry that matter when the resource is known. */
export interface Entry {
  readonly principal: string | null;
  readonly host: string | null;
  readonly operation: string;
  readonly permission: string;
}

/** Returns one sentence per principal, such as "User:billing may read and describe." */
export function describeAccess(entries: readonly Entry[]): string[] {
  const byPrincipal = new Map<string, { allowed: string[]; denied: string[] }>();
  for (const { principal, host, operation, permission } of entries) {
    const name = principal === "User:*" ? "Everybody" : (principal ?? "");
    const found = byPrincipal.get(name) ?? { allowed: [], denied: [] };
    byPrincipal.set(name, found);
    const what = operation === "all" ? "do everything" : operation.replaceAll("-", " ");
    const text = host === null || host === "*" ? what : `${what} from ${host}`;
    const list = permission === "deny" ? found.denied : found.allowed;
    if (!list.includes(text)) list.push(text);
  }
  return [...byPrincipal].map(([name, { allowed, denied }]) => {
    const parts = [
      ...(allowed.length === 0 ? [] : [`may ${joinWords(allowed, "and")}`]),
      ...(denied.length === 0 ? [] : [`must not ${joinWords(denied, "or")}`]),
    ];
    return `${name} ${parts.join(", but ")}.`;
  });
}

export function describeOperation(operation: string): string {
  return operation === "all" ? "everything" : operation.replaceAll("-", " ");
}

/** Describes the resources that an entry covers. `name` follows `words`; it is null if the words say it all. */
export function describeResource(acl: Pick<Acl, "resourceType" | "resourceName" | "patternType">): {
  words: string;
  name: string | null;
} {
  const { resourceType, resourceName: name, patternType } = acl;
  const noun = resourceType.replaceAll("-", " ");
  // As a prefix, an asterisk is an ordinary character.
  if (patternType === "prefixed") return { words: `all ${noun}s that start with`, name };
  if (resourceType === "cluster") return { words: "the cluster", name: null };
  return name === "*" ? { words: `all ${noun}s`, name: null } : { words: noun, name };
}

/** Returns what an entry does, such as "denies User:billing everything on all topics that start with “pay”". */
export function describeAcl(acl: Acl): string {
  const { principal, permission, operation, host } = acl;
  const { words, name } = describeResource(acl);
  return [
    permission === "deny" ? "denies" : "allows",
    principal === "User:*" ? "everybody" : principal,
    operation === "all" ? "everything" : `the operation “${operation}”`,
    `on ${words}${name === null ? "" : ` “${name}”`}${host === "*" ? "" : `, from host ${host}`}`,
  ].join(" ");
}

/** Returns the entries of each principal. Denials come first, because they override the other entries. */
export function groupByPrincipal(acls: readonly Acl[]): Map<string, Acl[]> {
  const { compare } = new Intl.Collator("en", { numeric: true });
  const first = (isA: boolean, isB: boolean): number => Number(isB) - Number(isA);
  const sorted = acls.toSorted(
    (a, b) =>
      first(a.principal === "User:*", b.principal === "User:*") ||
      compare(a.principal, b.principal) ||
      first(a.permission === "deny", b.permission === "deny") ||
      compare(a.resourceType, b.resourceType) ||
      compare(a.resourceName, b.resourceName) ||
      compare(a.operation, b.operation),
  );
  const groups = new Map(sorted.map(({ principal }): [string, Acl[]] => [principal, []]));
  for (const acl of sorted) groups.get(acl.principal)?.push(acl);
  return groups;
}

function joinWords(words: readonly string[], last: string): string {
  return words.length === 1 ? words[0] : `${words.slice(0, -1).join(", ")} ${last} ${words.at(-1)}`;
}
