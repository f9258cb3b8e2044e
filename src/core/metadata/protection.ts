// A protected topic rejects every request that would delete it or shorten what it keeps. Protection is a topic config,
// so that every tool can set it, and snapshots and backups carry it. It guards against mistakes, not against a user
// with AlterConfigs. Only the value `false` lifts it, because deployment tools remove every config that they were not
// given.

import { ErrorCode } from "../protocol/errors.ts";

export const PROTECTED = "holdfast.protected";
export const HOW_TO_LIFT = `To lift the protection, set the topic's ${PROTECTED}=false.`;

/** Returns whether a topic with these overrides is protected. */
export function isProtected(overrides: ReadonlyMap<string, string>): boolean {
  return overrides.get(PROTECTED)?.trim().toLowerCase() === "true";
}

/** Returns why a topic with these overrides must not be deleted, or null. */
export function protectedDeletionError(
  topic: string,
  overrides: ReadonlyMap<string, string>,
): { readonly code: ErrorCode; readonly message: string } | null {
  if (!isProtected(overrides)) return null;
  return { code: ErrorCode.POLICY_VIOLATION, message: `Topic ${topic} is protected from deletion. ${HOW_TO_LIFT}` };
}
