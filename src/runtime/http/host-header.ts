import type { IncomingMessage } from "node:http";
import { isLoopback } from "../../core/base/network-address.ts";

export const LOOPBACK_ADVICE = "Use a loopback host name, such as localhost, for this address.\n";

/** Returns whether a request is for a loopback host, and not for a website whose name resolves to one. */
export function namesLoopback({ headers }: IncomingMessage): boolean {
  return isLoopback(parseHostName(headers.host));
}

/** Returns the host name in "host:port", "[::1]:port" or "host". */
function parseHostName(header: string | undefined): string {
  if (header === undefined) return "";
  if (header.startsWith("[")) return header.slice(1, Math.max(1, header.indexOf("]")));
  return header.split(":")[0];
}
