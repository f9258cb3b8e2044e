import { OPERATIONS } from "../admin/access/acl-operations.ts";
import type { Acl } from "../admin/access/acls.ts";
import { BROKER_USER, CLIENT_USER } from "../cluster/security/cluster-security.ts";
import { findSimilarName } from "../core/config/similar-name.ts";
import { HoldfastError, type HoldfastErrorCode } from "./error.ts";
import { invalidValue, isPlainObject } from "./options.ts";

/**
 * Users and permissions of a secured cluster. The user "admin" always exists and has all
 * permissions.
 */
export interface SecureOptions {
  /** Passwords by username. These users log in with SCRAM, and may do only what the ACLs allow. */
  readonly users?: Readonly<Record<string, string>>;
  /** Access control list (ACL) entries to create before `start` resolves. */
  readonly acls?: readonly AclSpec[];
  /**
   * Whether the cluster has a token issuer, and its client settings log in with OAuth. A user's name
   * and password are then the client id and secret. Default: false.
   */
  readonly oauth?: boolean;
}

/** An operation, such as "read", "write", "describe" or "all", as in `holdfast acl`. */
export type AclOperation = Exclude<keyof typeof OPERATIONS, "any">;

/**
 * An ACL entry. Exactly one of `topic`, `group`, `transactionalId` and `cluster` must be set. The
 * name "*" matches all names.
 */
export interface AclSpec {
  /** A username from `secure.users`, or "*" for all users. */
  readonly user: string;
  readonly operation: AclOperation;
  readonly topic?: string;
  readonly group?: string;
  readonly transactionalId?: string;
  readonly cluster?: true;
  /** Whether the entry applies to all names that begin with the given one. Default: false. */
  readonly prefixed?: boolean;
  /** Whether the entry denies the operation, even if another entry allows it. Default: false. */
  readonly deny?: boolean;
}

/** The validated `secure` option. */
export interface ResolvedSecureOptions {
  /** Passwords by username. */
  readonly users: ReadonlyMap<string, string>;
  readonly acls: readonly Acl[];
  readonly oauth: boolean;
}

/** Resource types, by the field of `AclSpec` that selects them. */
export const RESOURCE_TYPES = {
  topic: "topic",
  group: "group",
  transactionalId: "transactional-id",
  cluster: "cluster",
};
const RESOURCE_FIELDS = Object.keys(RESOURCE_TYPES) as (keyof typeof RESOURCE_TYPES)[];
export const ACL_FIELDS: readonly string[] = ["user", "operation", ...RESOURCE_FIELDS, "prefixed", "deny"];
const OPERATION_NAMES = Object.keys(OPERATIONS).filter((name) => name !== "any");
const CLUSTER_NAME = "kafka-cluster";
const USER_NAME = /^[\w.@-]+$/;

/**
 * Validates the `secure` option. Returns null if security is off. Throws a `HoldfastError` if the
 * option is invalid; the message never contains a password.
 */
export function resolveSecureOptions(given: unknown): ResolvedSecureOptions | null {
  if (given === undefined || given === false) return null;
  if (given === true || given === "oauth") return { users: new Map(), acls: [], oauth: given === "oauth" };
  if (!isPlainObject(given))
    throw invalidRedactedValue("The option `secure`", given, 'true, false, "oauth" or { users, acls, oauth }');
  requireFields("The option `secure`", given, ["users", "acls", "oauth"], "INVALID_OPTION");
  const users = resolveUsers(given.users);
  const { acls = [], oauth = false } = given;
  if (typeof oauth !== "boolean") throw invalidRedactedValue("The option `secure.oauth`", oauth, "true or false");
  if (!Array.isArray(acls)) {
    const example = '[{ user: "billing", operation: "read", topic: "orders" }]';
    throw invalidValue("The option `secure.acls`", acls, `an array such as ${example}`);
  }
  return {
    users,
    oauth,
    acls: acls.map((acl, index) => resolveAcl(`The option \`secure.acls[${index}]\``, acl, users)),
  };
}

/** Returns whether `users` may have this name. */
export function isSeedableUser(name: string): boolean {
  return USER_NAME.test(name) && name !== CLIENT_USER && name !== BROKER_USER;
}

/** Validates passwords by username. Throws a `HoldfastError` that never contains a password. */
export function resolveUsers(given: unknown = {}, subject = "The option `secure.users`"): ReadonlyMap<string, string> {
  if (!isPlainObject(given) || given instanceof Map) {
    throw invalidRedactedValue(subject, given, 'an object with passwords by name, such as { billing: "secret" }');
  }
  const users = new Map<string, string>();
  for (const [name, password] of Object.entries(given)) {
    if (!USER_NAME.test(name)) {
      throw invalidValue(`A name in ${subject.replace(/^The/, "the")}`, name, 'letters, digits, ".", "_", "@" and "-"');
    }
    if (!isSeedableUser(name)) {
      const text = `${subject} must not contain "${name}", because the cluster creates this user. Choose another name.`;
      throw new HoldfastError("INVALID_OPTION", text);
    }
    if (typeof password !== "string" || password === "") {
      throw invalidRedactedValue(`${subject}, for ${name},`, password, "a password of at least one character");
    }
    users.set(name, password);
  }
  return users;
}

/**
 * Converts an `AclSpec` to an ACL for one of `users`. Throws a `HoldfastError` if the spec is
 * invalid.
 */
export function resolveAcl(
  subject: string,
  given: unknown,
  users: ReadonlyMap<string, string>,
  code: HoldfastErrorCode = "INVALID_OPTION",
  usersField = "secure.users",
): Acl {
  if (!isPlainObject(given)) throw invalidValue(subject, given, "an object with a user, operation and resource", code);
  requireFields(subject, given, ACL_FIELDS, code);
  const invalidField = (field: string, allowed: string): HoldfastError =>
    invalidValue(`${subject}.${field}`, given[field], allowed, code);
  const { user, operation, prefixed = false, deny = false } = given;
  if (typeof user !== "string" || !(user === "*" || users.has(user))) {
    const reason = user === CLIENT_USER ? `, because ACLs do not apply to "${CLIENT_USER}"` : "";
    throw invalidField(
      "user",
      `"*" or a name in \`${usersField}\` (${[...users.keys()].join(", ") || "none"})${reason}`,
    );
  }
  if (typeof operation !== "string" || !OPERATION_NAMES.includes(operation)) {
    throw invalidField("operation", `one of ${OPERATION_NAMES.join(", ")}`);
  }
  if (typeof prefixed !== "boolean") throw invalidField("prefixed", "true or false");
  if (typeof deny !== "boolean") throw invalidField("deny", "true or false");
  const [field, ...others] = RESOURCE_FIELDS.filter((each) => given[each] !== undefined);
  if (field === undefined || others.length > 0) {
    throw invalidValue(subject, given, `an entry with exactly one of ${RESOURCE_FIELDS.join(", ")}`, code);
  }
  if (field === "cluster" && given.cluster !== true) throw invalidField(field, "true");
  const resourceName = field === "cluster" ? CLUSTER_NAME : given[field];
  if (typeof resourceName !== "string" || resourceName === "") throw invalidField(field, 'a name, or "*"');
  return {
    resourceType: RESOURCE_TYPES[field],
    resourceName,
    patternType: prefixed ? "prefixed" : "literal",
    principal: `User:${user}`,
    host: "*",
    operation,
    permission: deny ? "deny" : "allow",
  };
}

export function requireFields(
  subject: string,
  given: object,
  fields: readonly string[],
  code: HoldfastErrorCode,
): void {
  const unknown = Object.keys(given).find((name) => !fields.includes(name));
  if (unknown === undefined) return;
  const meant = findSimilarName(unknown, fields);
  throw new HoldfastError(
    code,
    `${subject} has the field \`${unknown}\`, but each field must be one of ${fields.join(", ")}.${meant === null ? "" : ` Did you mean \`${meant}\`?`}`,
  );
}

/**
 * Like `invalidValue`, but reports only the value's type, because the value may contain passwords.
 */
function invalidRedactedValue(subject: string, value: unknown, allowed: string): HoldfastError {
  if (value === "" || value === null || value === undefined) return invalidValue(subject, value, allowed);
  const type = value instanceof Map ? "Map" : Array.isArray(value) ? "array" : typeof value;
  return new HoldfastError("INVALID_OPTION", `${subject} has the type ${type}, but must be ${allowed}.`);
}
