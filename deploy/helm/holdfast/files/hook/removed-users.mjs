// Revokes the passwords of the users who leave auth.users, because a rollback would otherwise make them valid again.
import { execFileSync } from "node:child_process";
import { hash } from "node:crypto";
import { complete, newSecrets } from "./generated-secrets.mjs";
import { request } from "./kubernetes.mjs";
import { entriesOf, pathOf, release } from "./release.mjs";

/** @typedef {import("./kubernetes.mjs").KubernetesObject} KubernetesObject */

/** The hook cannot change the Secret auth.existingSecret, so this one has a key for each password revoked there. */
const REVOKED = `${release.name}-revoked`;
const existing = release.references.find(({ value }) => value === "auth.existingSecret");
const listedKeys = existing?.keys ?? release.users?.map(keyOf) ?? [];

/** @type {() => Promise<string[]>} */
export async function checkRevoked() {
  if (existing === undefined) return [];
  const [passwords, revoked] = await Promise.all([existing.name, REVOKED].map(readSecret));
  return listedKeys
    .filter((key) => key in passwords && markOf(key, passwords[key]) in revoked)
    .map(
      (key) =>
        `auth.existingSecret: ${key} was revoked when its user was removed. Write a new one into the Secret ${existing.name}.`,
    );
}

/**
 * Returns the users of the running revision that the new one lacks.
 * @type {(running: KubernetesObject | null) => string[]}
 */
export function removedUsers(running) {
  /** @type {string[]} */
  const users = JSON.parse(running?.spec.template.metadata.annotations["files.holdfast/users.json"] ?? "[]");
  return users.filter((user) => !listedKeys.includes(keyOf(user)));
}

/**
 * Gives the users a SCRAM password that nobody knows. A seed would not create a deleted user again if it returns.
 * @type {(users: string[]) => string[]}
 */
export function revokeScram(users) {
  if (users.length === 0 || release.mode === "restore") return [];
  /** @type {(...args: string[]) => string} */
  const run = (...args) => execFileSync("holdfast", ["user", ...args], { encoding: "utf8", stdio: "pipe" });
  try {
    /** @type {{ user: string }[]} */
    const known = JSON.parse(run("list", "--json"));
    for (const { user } of known) if (users.includes(user)) run("create", "--force", "--", user);
    return [];
  } catch (error) {
    return [`The SCRAM password of ${users.join(", ")} cannot be revoked. ${String(error).trim()}`];
  }
}

/**
 * A pod of the running revision needs the keys if it restarts, so they get new values instead of being deleted.
 * @type {(users: string[]) => Promise<void>}
 */
export async function revokePlain(users) {
  if (users.length === 0) return;
  const keys = users.map(keyOf);
  if (existing === undefined) await complete("Secret", `${release.name}-auth`, () => newSecrets(keys));
  else {
    const passwords = await readSecret(existing.name);
    const marks = keys.filter((key) => key in passwords).map((key) => [markOf(key, passwords[key]), "revoked"]);
    await complete("Secret", REVOKED, () => Object.fromEntries(marks));
  }
}

/** @param {string} user */
function keyOf(user) {
  return `${user}-password`;
}

/** @type {(key: string, password: string) => string} */
function markOf(key, password) {
  return hash("sha256", `${key}=${password}`);
}

/** @type {(name: string) => Promise<Record<string, string>>} */
async function readSecret(name) {
  return entriesOf(await request("GET", pathOf("Secret", name)));
}
