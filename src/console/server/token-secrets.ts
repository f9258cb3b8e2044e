// What a console derives from its token, so that the token itself stays out of cookies and of a browser's arguments.

import { createHmac, randomBytes } from "node:crypto";
import { isSameSecret } from "../../runtime/http/same-secret.ts";
import { wallMs } from "../../runtime/time/real-time.ts";

const TICKET_MS = 120_000;

/** The pages of all clusters share these, because they share the token. */
const usedTickets = new Set<string>();

export function derivedSecret(token: string, purpose: string): string {
  return createHmac("sha256", token).update(purpose).digest("base64url");
}

/** Returns a console's address with a ticket in place of its token, if any. The ticket works once, and only briefly. */
export function oneTimeUrl(address: string): string {
  const url = new URL(address);
  const token = url.searchParams.get("token");
  if (token === null) return address;
  url.search = `ticket=${ticketFor(token, `${wallMs() + TICKET_MS}_${randomBytes(8).toString("hex")}`)}`;
  return url.href;
}

/** Returns whether the ticket was still valid. */
export function redeemTicket(token: string, ticket: string): boolean {
  const [id] = ticket.split("~");
  const isValid =
    isSameSecret(ticket, ticketFor(token, id)) && wallMs() < Number.parseInt(id, 10) && !usedTickets.has(id);
  if (isValid) usedTickets.add(id);
  return isValid;
}

function ticketFor(token: string, id: string): string {
  return `${id}~${derivedSecret(token, `ticket ${id}`)}`;
}
