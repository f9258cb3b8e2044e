import type { X509Certificate } from "node:crypto";
import type { TlsOptions } from "node:tls";
import type { ListenerCertificate } from "../../core/ports/tls-stores.ts";
import { readPem } from "./key-stores/pem.ts";

/** Returns the certificates that the listeners present, and the trusted ones that issued them. */
export function listenerCertificates(servers: ReadonlyMap<string, TlsOptions>): ListenerCertificate[] {
  const found = new Map<string, ListenerCertificate>();
  for (const [listener, { cert, ca }] of servers) {
    const chain = readPem(String(cert)).certificates;
    // A renewed authority may be trusted next to its predecessor, whose expiry then does no harm.
    const issuers = readPem([ca ?? []].flat().join("\n"))
      .certificates.filter((each) => chain.at(-1)?.checkIssued(each))
      .sort((a, b) => expiryOf(b) - expiryOf(a));
    for (const certificate of [...chain, ...issuers.slice(0, 1)]) {
      const { fingerprint256: key, subject = "without a subject" } = certificate;
      const listeners = [...new Set([...(found.get(key)?.listeners ?? []), listener])];
      found.set(key, { listeners, subject: subject.replaceAll("\n", ","), expiresMs: expiryOf(certificate) });
    }
  }
  return [...found.values()];
}

function expiryOf({ validTo }: X509Certificate): number {
  return Date.parse(validTo);
}
