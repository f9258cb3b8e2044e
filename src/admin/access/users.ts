import { pbkdf2, randomBytes } from "node:crypto";
import { promisify } from "node:util";
import { Apis } from "../../core/protocol/apis.ts";
import {
  findScramMechanism,
  MIN_ITERATIONS,
  SCRAM_MECHANISMS,
  type ScramMechanism,
} from "../../core/protocol/sasl/scram-mechanisms.ts";
import type { Input } from "../../core/protocol/schema.ts";
import { Failure } from "../../runtime/failure.ts";
import { type Admin, throwIfError } from "../admin.ts";
import type { BrokerLink } from "../client/broker-link.ts";
import { plainConfigsOf } from "./configured-access.ts";
import { DeniedFailure, needing, onCluster } from "./rights.ts";
import { digestOf, readDigests } from "./seeded-digests.ts";

const SALT_BYTES = 24;
const KEY_BYTES = { sha256: 32, sha512: 64 };

/** The SCRAM credentials of one user. */
export interface UserReport {
  readonly user: string;
  readonly mechanisms: readonly { readonly mechanism: string; readonly iterations: number }[];
}

/** Returns all users with SCRAM credentials, sorted by name. */
export async function describeUsers(admin: Admin): Promise<UserReport[]> {
  return usersAt(await admin.any());
}

async function usersAt(link: BrokerLink): Promise<UserReport[]> {
  // Null also means all users, but Apache Kafka then sends no response if it denies the request.
  const { errorCode, errorMessage, results } = await link.call(Apis.DescribeUserScramCredentials, { users: [] });
  throwIfError(errorCode, errorMessage, "Could not list users", onCluster("describe"));
  return results
    .map(({ user, credentialInfos }) => ({
      user,
      mechanisms: credentialInfos.map(({ mechanism, iterations }) => ({
        mechanism: mechanismNameFor(mechanism),
        iterations,
      })),
    }))
    .sort((a, b) => (a.user < b.user ? -1 : 1));
}

function mechanismNameFor(id: number): string {
  return SCRAM_MECHANISMS.find((mechanism) => mechanism.id === id)?.name ?? `mechanism ${id}`;
}

/**
 * Sets a user's password for one SCRAM mechanism. Sends only the salted password, never the
 * password itself.
 */
export async function setPassword(
  link: BrokerLink,
  user: string,
  password: string,
  mechanismName: string,
  iterations = MIN_ITERATIONS,
): Promise<void> {
  const { id: mechanism, hash } = findScramMechanism(mechanismName) as ScramMechanism;
  const salt = randomBytes(SALT_BYTES);
  const saltedPassword = await promisify(pbkdf2)(password, salt, iterations, KEY_BYTES[hash], hash);
  const upsertion = { name: user, mechanism, iterations, salt, saltedPassword };
  await alter(link, user, { deletions: [], upsertions: [upsertion] }, "set");
}

/**
 * Sets a user's password for `mechanism` and for each other SCRAM mechanism that the user has, so that the previous
 * password stops working. Returns a sentence about each way in which another password still applies.
 */
export async function replacePassword(
  admin: Admin,
  user: string,
  password: string,
  mechanism: string,
): Promise<string[]> {
  // The notes come first, because this client may be changing its own password.
  const notes = await otherPasswordNotes(admin, user);
  // A broker that reaches the controller knows the current credentials.
  const link = await admin.anyWithController();
  const iterations = new Map([[mechanism, MIN_ITERATIONS]]);
  for (const each of await credentialsOf(link, user)) iterations.set(each.mechanism, each.iterations);
  const wanted = [...iterations].map(([name, count]) => ({ mechanism: name, count }));
  for (const each of ownMechanismLast(admin, wanted))
    await setPassword(link, user, password, each.mechanism, each.count);
  return notes;
}

/**
 * Orders the changes of a user's passwords. A request may change each user only once, so each mechanism needs its own
 * request, and this client loses its connection once it has changed the password with which it logged in.
 */
export function ownMechanismLast<T extends { readonly mechanism: string }>(admin: Admin, changes: readonly T[]): T[] {
  const rank = ({ mechanism }: T): number => Number(mechanism === admin.runtime.sasl?.mechanism);
  return changes.toSorted((a, b) => rank(a) - rank(b));
}

/** Assumes all mechanisms if this client may not list the users. */
async function credentialsOf(link: BrokerLink, user: string): Promise<UserReport["mechanisms"]> {
  try {
    return (await usersAt(link)).find((each) => each.user === user)?.mechanisms ?? [];
  } catch (error) {
    if (!(error instanceof DeniedFailure)) throw error;
    return SCRAM_MECHANISMS.map(({ name }) => ({ mechanism: name, iterations: MIN_ITERATIONS }));
  }
}

async function otherPasswordNotes(admin: Admin, user: string): Promise<string[]> {
  const [configs, seeded] = await Promise.all([plainConfigsOf(admin, user), readDigests(admin)]);
  const notes: string[] = [];
  if (configs.length > 0)
    notes.push(
      `User ${user} also has a password for PLAIN, which is unchanged. Change user_${user} in ${configs.join(" and ")}, and restart the brokers.`,
    );
  if (seeded.has(digestOf(user)))
    notes.push(
      `User ${user} comes from a seed, whose password no longer applies. A new password in the seed replaces this one.`,
    );
  return notes;
}

/** Returns whether a user has a SCRAM password; null if this client may not list the users. */
export async function userExists(admin: Admin, user: string): Promise<boolean | null> {
  try {
    return (await describeUsers(admin)).some((each) => each.user === user);
  } catch (error) {
    if (!(error instanceof DeniedFailure)) throw error;
    return null;
  }
}

/**
 * Returns the reasons not to delete a user: that would not end its access, or would lock out the client that logs in as
 * `ownUser`.
 */
export async function deletionObstacles(admin: Admin, user: string, ownUser: string | undefined): Promise<string[]> {
  const configs = await plainConfigsOf(admin, user);
  const plain = `User ${user} could still log in with PLAIN. Remove user_${user} from ${configs.join(" and ")}, or from the JAAS file or KAFKA_CLIENT_USERS, and restart the brokers. In the Helm chart, remove ${user} from auth.users and seed.acls, and upgrade.`;
  return [
    ...(user === ownUser ? [`This program logs in as ${user}, and would lock itself out.`] : []),
    ...(configs.length > 0 ? [plain] : []),
  ];
}

/** Deletes all SCRAM credentials of a user. Throws a `Failure` if the user has none. */
export async function deleteUser(admin: Admin, user: string): Promise<void> {
  const found = (await needing([onCluster("alter")], () => describeUsers(admin))).find((each) => each.user === user);
  if (found === undefined)
    throw new Failure(`User ${user} does not exist.`, "`holdfast user list` shows all users with SCRAM.");
  const link = await admin.anyWithController();
  for (const { mechanism } of ownMechanismLast(admin, found.mechanisms)) await deletePassword(link, user, mechanism);
}

export function deletePassword(link: BrokerLink, user: string, mechanismName: string): Promise<void> {
  const deletion = { name: user, mechanism: findScramMechanism(mechanismName)?.id ?? 0 };
  return alter(link, user, { deletions: [deletion], upsertions: [] }, "deleted");
}

type Changes = Input<(typeof Apis.AlterUserScramCredentials)["request"]>;

async function alter(link: BrokerLink, user: string, changes: Changes, action: string): Promise<void> {
  const { results } = await link.call(Apis.AlterUserScramCredentials, changes);
  const what = `The password for user ${user} could not be ${action}`;
  if (results.length === 0)
    throw new Failure(
      `${what}, probably because this user lacks Alter on the cluster (the response has no result).`,
    ).withCode("CLUSTER_AUTHORIZATION_FAILED");
  throwIfError(results[0].errorCode, results[0].errorMessage, what, onCluster("alter"));
}
