import { type Acl, allAcls, formatAcl } from "../../admin/access/acls.ts";
import { ALL_BROKERS, digestOf, passwordDigestOf, readDigests } from "../../admin/access/seeded-digests.ts";
import { describeUsers } from "../../admin/access/users.ts";
import type { Admin } from "../../admin/admin.ts";
import { alterConfigs } from "../../admin/configs.ts";
import { SEEDED_ACCESS } from "../../core/security/configured-access.ts";
import { Failure, NoResponseFailure } from "../../runtime/failure.ts";
import type { Seed } from "./seed-file.ts";

type Access = Pick<Seed, "users" | "acls">;
type Warn = (text: string) => void;

/** Returns the passwords and ACLs that no seed has applied yet, because somebody may have revoked the others since. */
export async function unappliedAccess(admin: Admin, seed: Access, warn: Warn): Promise<Access> {
  const seeded = await readDigests(admin);
  if (seeded.size === 0) return seed;
  const users = (await describeUsers(admin)).map(({ user }) => user);
  const acls = await allAcls(admin);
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
  const passwords = new Map<string, string>();
  for (const [user, password] of seed.users)
    if (isNew(user) || (users.includes(user) && (await isNewPassword(seeded, user, password, warn))))
      passwords.set(user, password);
  return { users: passwords, acls: seed.acls.filter(isNew) };
}

async function isNewPassword(
  seeded: ReadonlySet<string>,
  user: string,
  password: string,
  warn: Warn,
): Promise<boolean> {
  const [prefix, digest] = [digestOf(user), await passwordDigestOf(user, password)];
  const earlier = [...seeded].filter((each) => each !== prefix && each.startsWith(prefix));
  if (earlier.length > 0 && !earlier.includes(digest)) return true;
  if (earlier.at(-1) !== digest) {
    const reason =
      earlier.length > 0 ? "the seed has had this one before" : "it is unknown whether the seed's is newer";
    warn(`User ${user} keeps the current password, because ${reason}. To set it, run \`holdfast user create\`.`);
  }
  return false;
}

/** Records in the cluster that these users, passwords and ACLs have been applied. */
export async function recordSeeded(admin: Admin, seed: Access, warn: Warn): Promise<void> {
  const passwords = await Promise.all([...seed.users].map(([user, password]) => passwordDigestOf(user, password)));
  const before = await readDigests(admin);
  const after = new Set([...before, ...entriesOf(seed).map(digestOf), ...passwords]);
  if (after.size === before.size) return;
  try {
    await alterConfigs(admin, ALL_BROKERS, [{ name: SEEDED_ACCESS, value: [...after].join() }]);
  } catch (error) {
    if (!(error instanceof Failure) || error instanceof NoResponseFailure) throw error;
    warn(
      `Deleted users, passwords and ACLs will return unless they are removed from the seed, because ${SEEDED_ACCESS} cannot be set. ${error.message}`,
    );
  }
}

function entriesOf({ users, acls }: Access): (string | Acl)[] {
  return [...users.keys(), ...acls];
}

function byDigest(entries: readonly (string | Acl)[]): Map<string, string | Acl> {
  return new Map(entries.map((entry) => [digestOf(entry), entry]));
}
