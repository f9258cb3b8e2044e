import { randomUuid, uuidToBytes } from "../base/uuid.ts";
import type { Random } from "../ports/random.ts";

/** Maximum number of characters that an id takes from a name, so that the id fits into a string of the protocol. */
const MAX_NAME_CHARACTERS = 8000;

/** Returns a new member id for a classic group. The id consists of `name` and a random UUID. */
export function newMemberId(name: string, random: Random): string {
  const bytes = new Uint8Array(16);
  uuidToBytes(randomUuid(random), bytes, 0);
  const hex = Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
  return `${[...name].slice(0, MAX_NAME_CHARACTERS).join("")}-${hex.slice(0, 8)}-${hex.slice(8, 12)}-${hex.slice(12, 16)}-${hex.slice(16, 20)}-${hex.slice(20)}`;
}
