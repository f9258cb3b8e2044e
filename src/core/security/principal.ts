/** Identity of a client (Kafka: KafkaPrincipal). */
export interface KafkaPrincipal {
  /** Type of the principal; `User` for all principals that Kafka itself creates. */
  readonly type: string;
  readonly name: string;
  /** Whether the client logged in with a delegation token of this principal. */
  readonly isTokenAuthenticated?: boolean;
  /** Names of the groups that the client's OAuth token lists; absent if there are none. */
  readonly groups?: readonly string[];
}

/** Principal of clients that have not authenticated. */
export const ANONYMOUS: KafkaPrincipal = { type: "User", name: "ANONYMOUS" };

/** Returns the principal of an authenticated user. */
export function userPrincipal(name: string, groups: readonly string[] = []): KafkaPrincipal {
  return groups.length === 0 ? { type: "User", name } : { type: "User", name, groups };
}

/** Returns `type:name`, the format used in ACLs, `super.users` and logs. */
export function principalText({ type, name }: KafkaPrincipal): string {
  return `${type}:${name}`;
}

/** Returns every name by which an ACL or `super.users` can refer to a client: its own, and those of its groups. */
export function principalTexts(principal: KafkaPrincipal): string[] {
  return [principalText(principal), ...(principal.groups ?? []).map((group) => `Group:${group}`)];
}
