// Generates what the chart's own Secrets lack. Helm does not own these objects, so they outlast the release.
import { randomBytes } from "node:crypto";
import { missingCertificates } from "./certificates.mjs";
import { request } from "./kubernetes.mjs";
import { entriesOf, pathOf, release } from "./release.mjs";

/** @typedef {Record<string, string>} Entries */

/** @type {() => Promise<void>} */
export async function completeSecrets() {
  const { name, hasLogins, users, hosts } = release;
  const passwords = users?.map((user) => `${user}-password`);
  if (passwords) await complete("Secret", `${name}-auth`, (present) => missingSecrets(present, passwords));
  if (hasLogins) await complete("Secret", `${name}-metrics`, (present) => missingSecrets(present, ["token"]));
  if (!hosts) return;
  const { "ca.crt": authority } = await complete("Secret", `${name}-tls`, (has) => missingCertificates(has, hosts));
  await complete("ConfigMap", `${name}-ca`, (has) => (has["ca.crt"] === authority ? null : { "ca.crt": authority }));
}

/**
 * Writes the entries that `generate` returns for the present ones, and returns all entries.
 * @type {(kind: string, name: string, generate: (present: Entries) => Entries | Promise<Entries> | null) => Promise<Entries>}
 */
export async function complete(kind, name, generate) {
  const object = await request("GET", pathOf(kind, name));
  const present = entriesOf(object);
  const added = (await generate(present)) ?? {};
  if (Object.keys(added).length === 0) return present;
  const entries = { ...present, ...added };
  const body = { metadata: { name }, ...object, ...(kind === "Secret" ? { stringData: added } : { data: entries }) };
  await (object === null ? request("POST", pathOf(kind), body) : request("PUT", pathOf(kind, name), body));
  console.log(`Generated ${Object.keys(added).join(", ")} in the ${kind} ${name}.`);
  return entries;
}

/** @type {(present: Entries, keys: string[]) => Entries} */
function missingSecrets(present, keys) {
  return newSecrets(keys.filter((key) => !(key in present)));
}

/** @type {(keys: string[]) => Entries} */
export function newSecrets(keys) {
  return Object.fromEntries(keys.map((key) => [key, randomBytes(24).toString("hex")]));
}
