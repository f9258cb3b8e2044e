// Checks the Secrets, ConfigMaps and claims that the values name.
import { createPrivateKey, X509Certificate } from "node:crypto";
import { covers } from "./certificates.mjs";
import { request } from "./kubernetes.mjs";
import { entriesOf, pathOf, release } from "./release.mjs";

/** @typedef {import("./release.mjs").Reference} Reference */

/** @type {() => Promise<string[]>} */
export async function checkReferences() {
  const refusals = [];
  for (const reference of release.references) {
    const { value, kind, name } = reference;
    const object = await request("GET", pathOf(kind, name));
    const problems = object === null ? ["does not exist. Create it first"] : problemsOf(reference, entriesOf(object));
    refusals.push(...problems.map((problem) => `${value}: the ${kind} ${name} ${problem}.`));
  }
  if (!release.isSubchart) return refusals;
  // The parent chart may create or change these objects after the hook.
  for (const refusal of refusals) console.log(refusal);
  return [];
}

/** @type {(reference: Reference, entries: Record<string, string>) => string[]} */
function problemsOf({ value, keys, hosts }, entries) {
  const missing = keys.filter((key) => !(key in entries));
  if (missing.length > 0) return [`lacks ${missing.join(", ")}. Add that first`];
  if (hosts !== undefined) return certificateProblems(entries, hosts, keys.includes("ca.crt"));
  // This is the rule of seed.mjs.
  const passwords = value === "auth.existingSecret" ? keys : [];
  return passwords
    .filter((key) => !/^[!-~]+$/.test(entries[key]) || /["\\]/.test(entries[key]))
    .map((key) => `needs ${key} in printable ASCII without spaces, line breaks, " and \\`);
}

/** @type {(entries: Record<string, string>, hosts: string[], hasAuthority: boolean) => string[]} */
function certificateProblems(entries, hosts, hasAuthority) {
  /** @type {(key: string) => X509Certificate[]} */
  const certificatesIn = (key) =>
    (entries[key].match(/-+BEGIN CERTIFICATE-+[^-]+-+END CERTIFICATE-+/g) ?? []).map((pem) => new X509Certificate(pem));
  try {
    const chain = certificatesIn("tls.crt");
    // The password of an encrypted key is in `config`.
    const key = entries["tls.key"].includes("ENCRYPTED") ? null : createPrivateKey(entries["tls.key"]);
    const own = chain.find((each) => key === null || each.checkPrivateKey(key));
    if (own === undefined) return ["has no certificate for tls.key in tls.crt"];
    if (Date.parse(own.validTo) < Date.now()) return [`has a certificate that expired on ${own.validTo}. Renew it`];
    /** @type {(anchor: X509Certificate) => boolean} */
    const vouches = (anchor) => chain.some((each) => each.raw.equals(anchor.raw) || each.verify(anchor.publicKey));
    if (hasAuthority && !certificatesIn("ca.crt").some(vouches)) return ["lacks the issuer of tls.crt in ca.crt"];
    const missing = hosts.filter((host) => !covers(own, host));
    return missing.length === 0 ? [] : [`needs a certificate that also covers ${missing.join(", ")}`];
  } catch (error) {
    return [`needs its key and certificates in PEM format (${error instanceof Error ? error.message : error})`];
  }
}
