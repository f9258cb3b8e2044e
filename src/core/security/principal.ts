/** Identity of a client (Kafka: KafkaPrincipal). */
export interface KafkaPrincipal {
  /** Type of the principal; `User` for all principals that Kafka itself creates. */
  readonly type: string;
  readonly name: string;
  /** Whether the client logged in with a delegation token of this principal. */
  readonly isTokenAuthenticated?: boolean;
}

/** Principal of clients that have not authenticated. */
export const ANONYMOUS: KafkaPrincipal = { type: "User", name: "ANONYMOUS" };

/** Returns the principal of an authenticated user. */
export function userPrincipal(name: string): KafkaPrincipal {
  return { type: "User", name };
}

/** Returns `type:name`, the format used in ACLs, `super.users` and logs. */
export function principalText({ type, name }: KafkaPrincipal): string {
  return `${type}:${name}`;
}
