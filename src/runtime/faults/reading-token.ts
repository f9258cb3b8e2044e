import { hash } from "node:crypto";

/**
 * Returns the token with which a supervisor reads its brokers' events. It cannot inject faults, because it is also sent
 * while a broker is down, when any program may have the port.
 */
export function readingToken(faultToken: string): string {
  return hash("sha256", faultToken);
}
