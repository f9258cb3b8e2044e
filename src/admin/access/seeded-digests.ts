// The cluster's record of the users and ACLs that seeds have created.

import { createHash, pbkdf2 } from "node:crypto";
import { promisify } from "node:util";
import { SEEDED_ACCESS } from "../../core/security/configured-access.ts";
import type { Admin } from "../admin.ts";
import { configEntries } from "../configs.ts";
import type { Acl } from "./acls.ts";
import { DeniedFailure } from "./rights.ts";

export const ALL_BROKERS = { type: "broker", name: "" } as const;
const DIGEST_CHARS = 8;
const PASSWORD_ITERATIONS = 4096;

/** Returns no digests if this user may not read them. */
export async function readDigests(admin: Admin): Promise<Set<string>> {
  const entries = await configEntries(admin, ALL_BROKERS, [SEEDED_ACCESS]).catch((error: unknown) => {
    if (error instanceof DeniedFailure) return [];
    throw error;
  });
  return new Set(entries.find(({ name }) => name === SEEDED_ACCESS)?.value?.split(","));
}

/** Clusters store these digests, so their derivation must never change. */
export function digestOf(entry: string | Acl): string {
  const parts =
    typeof entry === "string"
      ? [entry]
      : [
          entry.permission,
          entry.principal,
          entry.host ?? "*",
          entry.operation,
          entry.resourceType,
          entry.patternType,
          entry.resourceName,
        ];
  return createHash("sha256").update(JSON.stringify(parts)).digest("base64url").slice(0, DIGEST_CHARS);
}

/** Returns the user's digest, followed by that of the password. Clusters store these too. */
export async function passwordDigestOf(user: string, password: string): Promise<string> {
  const key = await promisify(pbkdf2)(password, `${SEEDED_ACCESS}:${user}`, PASSWORD_ITERATIONS, 6, "sha512");
  return digestOf(user) + key.toString("base64url");
}
