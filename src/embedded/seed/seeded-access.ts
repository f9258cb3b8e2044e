import { type Acl, describeAcls, EVERY_ACL, formatAcl } from "../../admin/access/acls.ts";
import { ALL_BROKERS, digestOf, readDigests } from "../../admin/access/seeded-digests.ts";
import { describeUsers } from "../../admin/access/users.ts";
import type { Admin } from "../../admin/admin.ts";
import { alterConfigs } from "../../admin/configs.ts";
import { SEEDED_ACCESS } from "../../core/security/configured-access.ts";
import { Failure, NoResponseFailure } from "../../runtime/failure.ts";
import type { Seed } from "./seed-file.ts";

type Access = Pick<Seed, "users" | "acls">;
type Warn = (text: string) => void;

/** Returns a seed's users and ACLs, without those that a seed has created before and somebody has deleted since. */
export async function withoutDeleted(admin: Admin, seed: Access, warn: Warn): Promise<Access> {
  const seeded = await readDigests(admin);
  if (seeded.size === 0) return seed;
  const users = (await describeUsers(admin)).map(({ user }) => user);
  const acls = await describeAcls(admin, EVERY_ACL).catch((error: unknown) => {
    // A cluster with users need not have an authorizer.
    if (!(error instanceof Failure) || error.code !== "SECURITY_DISABLED") throw error;
    return [];
  });
  const [existing, wanted] = [byDigest([...users, ...acls]), byDigest(entriesOf(seed))];
  for (const digest of seeded) {
    const entry = existing.get(digest) ?? wanted.get(digest);
    if (entry === undefined || existing.has(digest) === wanted.has(digest)) continue;
    const [name, noun] =
      typeof entry === "string" ? [`User ${entry}`, "user"] : [`The ACL "${formatAcl(entry)}"`, "acl"];
    warn(
      wanted.has(digest)
        ? `${name} was deleted, and is not seeded again. Remove it from the seed, or run \`holdfast ${noun} create\`.`
        : `${name} is no longer in the seed, but still exists. To remove it, run \`holdfast ${noun} delete\`.`,
    );
  }
  const isNew = (entry: string | Acl): boolean => !seeded.has(digestOf(entry));
  return {
    users: new Map([...seed.users].filter(([user]) => isNew(user) || users.includes(user))),
    acls: seed.acls.filter(isNew),
  };
}

/** Records in the cluster that these users and ACLs have been created. */
export async function recordSeeded(admin: Admin, seed: Access, warn: Warn): Promise<void> {
  const before = await readDigests(admin);
  const after = new Set([...before, ...entriesOf(seed).map(digestOf)]);
  if (after.size === before.size) return;
  try {
    await alterConfigs(admin, ALL_BROKERS, [{ name: SEEDED_ACCESS, value: [...after].join() }]);
  } catch (error) {
    if (!(error instanceof Failure) || error instanceof NoResponseFailure) throw error;
    warn(
      `Deleted users and ACLs will return unless they are removed from the seed, because ${SEEDED_ACCESS} cannot be set. ${error.message}`,
    );
  }
}

function entriesOf({ users, acls }: Access): (string | Acl)[] {
  return [...users.keys(), ...acls];
}

function byDigest(entries: readonly (string | Acl)[]): Map<string, string | Acl> {
  return new Map(entries.map((entry) => [digestOf(entry), entry]));
}
