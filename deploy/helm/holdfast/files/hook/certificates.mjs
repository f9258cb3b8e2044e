// Decides when the generated certificate is issued again. The issuer is the image's.
import { X509Certificate } from "node:crypto";
import { isIP } from "node:net";

const ISSUER = "/opt/holdfast/dist/lib/certificates.js";
const AUTHORITY = "Holdfast CA";
/** Upgrades may be rare, so the last of a certificate's ten years counts as about to expire. */
const RENEWAL_MS = 365 * 86_400_000;

/** @type {(certificate: X509Certificate, host: string) => boolean} */
export function covers(certificate, host) {
  return (isIP(host) ? certificate.checkIP(host) : certificate.checkHost(host)) !== undefined;
}

/**
 * Returns the entries that a TLS Secret needs to be valid for `hosts`. The authority keeps its key, which clients
 * trust, and the certificate keeps its names, because pods of the previous revision load it too.
 * @type {(present: Record<string, string>, hosts: string[]) => Promise<Record<string, string>>}
 */
export async function missingCertificates(present, hosts) {
  const alternatives = present["tls.crt"] && new X509Certificate(present["tls.crt"]).subjectAltName;
  const names = [...(alternatives ?? "").matchAll(/(?:DNS|IP Address):([^,]+)/g)].map(([, name]) => name);
  /** @type {(key: string) => boolean} */
  const lasts = (key) =>
    key in present && Date.parse(new X509Certificate(present[key]).validTo) > Date.now() + RENEWAL_MS;
  const isOurs = "ca.key" in present || !("tls.crt" in present);
  if (hosts.every((host) => names.includes(host)) && (!isOurs || (lasts("tls.crt") && lasts("ca.crt")))) return {};
  if (!isOurs)
    throw new Error("The TLS Secret has a certificate that the chart did not issue. Name it in tls.existingSecret.");
  const { CertificateAuthority } = await import(ISSUER).catch((error) => {
    throw new Error(`This image cannot issue certificates. Use the image of the chart's version. ${error.message}`);
  });
  const authority = new CertificateAuthority(AUTHORITY, present["ca.key"]);
  const { key, certificate } = authority.issue("broker", [...new Set([...names, ...hosts])]);
  const trusted = "ca.key" in present && lasts("ca.crt") ? present["ca.crt"] : authority.certificate;
  return { "ca.key": authority.key, "ca.crt": trusted, "tls.key": key, "tls.crt": certificate };
}
