// Decides whether a copy of a topic's records would reach a client that may not read the originals. Clients are not
// known in advance, so this compares the ACLs themselves, and reports a reader wherever they leave one possible.

import { isInRange, parseAddressRange } from "./network-address.ts";

export const EVERY_USER = "User:*";
const EVERY_HOST = "*";

/** The clients that an ACL applies to. */
export interface Clients {
  readonly principal: string;
  readonly host: string;
}

/** The clients that may read a topic: those in `allowed` that are not in `denied`. */
export interface Readers {
  readonly allowed: readonly Clients[];
  readonly denied: readonly Clients[];
}

export const EVERYONE: Readers = { allowed: [{ principal: EVERY_USER, host: EVERY_HOST }], denied: [] };

/** Returns clients that are among the readers `after`, but not `before`; null if there are none. */
export function findNewReader(before: Readers, after: Readers, superUsers: readonly string[]): Clients | null {
  const isHarmless = (clients: Clients): boolean =>
    superUsers.includes(clients.principal) || after.denied.some((each) => includes(each, clients));
  for (const allowed of after.allowed.filter((each) => !isHarmless(each))) {
    if (!before.allowed.some((each) => includes(each, allowed))) return allowed;
    const lifted = before.denied.find(
      (denied) => mayOverlap(denied, allowed) && !isHarmless(denied) && !isHarmless(narrowed(denied, allowed)),
    );
    if (lifted !== undefined) return narrowed(lifted, allowed);
  }
  return null;
}

/** Formats clients for a message, as in "User:ann from 10.0.0.7". */
export function clientsText({ principal, host }: Clients): string {
  return `${principal === EVERY_USER ? "every user" : principal}${host === EVERY_HOST ? "" : ` from ${host}`}`;
}

function includes(outer: Clients, inner: Clients): boolean {
  return [EVERY_USER, inner.principal].includes(outer.principal) && includesHost(outer.host, inner.host);
}

function includesHost(outer: string, inner: string): boolean {
  if (outer === EVERY_HOST || outer === inner) return true;
  const range = parseAddressRange(outer);
  const bits = parseAddressRange(inner)?.bits ?? Number.POSITIVE_INFINITY;
  return range !== null && range.bits <= bits && isInRange(inner.split("/")[0], range);
}

/** A client is one user, but may be a member of any group. */
function mayOverlap(a: Clients, b: Clients): boolean {
  const isOneUser = ({ principal }: Clients): boolean => principal.startsWith("User:") && principal !== EVERY_USER;
  const areOtherUsers = isOneUser(a) && isOneUser(b) && a.principal !== b.principal;
  return !areOtherUsers && (includesHost(a.host, b.host) || includesHost(b.host, a.host));
}

/** Returns the narrowest description that has all clients of both. */
function narrowed(denied: Clients, allowed: Clients): Clients {
  return {
    principal: denied.principal === EVERY_USER ? allowed.principal : denied.principal,
    host: includesHost(denied.host, allowed.host) ? allowed.host : denied.host,
  };
}
