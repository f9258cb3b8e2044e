import { ENTRY_BYTES, textSize } from "../../config/memory/state-kinds.ts";
import { cached } from "./topic-lists.ts";

/** Memory of a map or set that is not empty, of each of its entries, and of any other object or field, in bytes. */
const COLLECTION_BYTES = 200;
const COLLECTION_ENTRY_BYTES = 40;
const FIELD_BYTES = 24;
/** A group has each assignment also as a target, and in its table of owners. */
const ASSIGNMENT_COPIES = 3;

/** Estimates the memory of the texts, lists and assignments in a value that never changes, such as a member. */
export const contentBytes: (value: object) => number = cached(sizeOf);

/** Returns the memory of a member, or of the one that a heartbeat would add. */
export function modernMemberBytes(member: object): number {
  return ENTRY_BYTES.member + contentBytes(member);
}

function sizeOf(value: unknown): number {
  if (typeof value === "string") return textSize(value);
  if (typeof value !== "object" || value === null) return 0;
  if (value instanceof Uint8Array) return value.length;
  let bytes = 0;
  if (value instanceof Map || value instanceof Set) {
    if (value.size > 0) bytes = ASSIGNMENT_COPIES * (COLLECTION_BYTES + value.size * COLLECTION_ENTRY_BYTES);
    for (const [key, each] of value.entries()) bytes += ASSIGNMENT_COPIES * sizeOf(key) + sizeOf(each);
  } else for (const each of Object.values(value)) bytes += FIELD_BYTES + sizeOf(each);
  return bytes;
}
