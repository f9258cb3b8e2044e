// Describes ACLs in plain sentences. Used by the console's server and by its pages.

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

function joinWords(words: readonly string[], last: string): string {
  return words.length === 1 ? words[0] : `${words.slice(0, -1).join(", ")} ${last} ${words.at(-1)}`;
}
