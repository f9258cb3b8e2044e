import type { X509Certificate } from "node:crypto";

/** OpenSSL's trust settings in DER, as `openssl x509 -addtrust serverAuth -addtrust clientAuth` appends them. */
const TRUSTED_FOR_TLS = Buffer.from("3016301406082b0601050507030106082b06010505070302", "hex");

/** Returns `own`, followed by its issuer, that one's issuer and so on, as far as they are among `others`. */
export function chainOf(own: X509Certificate, others: readonly X509Certificate[]): X509Certificate[] {
  const chain = [own];
  for (;;) {
    const issuer = others.find((each) => !chain.some(isSame(each)) && isIssuer(each, chain[chain.length - 1]));
    if (issuer === undefined) return chain;
    chain.push(issuer);
  }
}

/** Returns whether a certificate in the chain is trusted, or was issued by a trusted one. */
export function isAnchored(chain: readonly X509Certificate[], trusted: readonly X509Certificate[]): boolean {
  return chainOf(chain[0], [...chain, ...trusted]).some((each) => trusted.some(isSame(each)));
}

/** Returns a trusted certificate in PEM. Java ignores the extended key usages of an anchor, and OpenSSL must be told to. */
export function asTrustAnchor(certificate: X509Certificate): string {
  if (!certificate.keyUsage?.length) return String(certificate);
  const base64 = Buffer.concat([certificate.raw, TRUSTED_FOR_TLS]).toString("base64");
  return `-----BEGIN TRUSTED CERTIFICATE-----\n${base64.replace(/.{1,64}/g, "$&\n")}-----END TRUSTED CERTIFICATE-----\n`;
}

export function isIssuer(issuer: X509Certificate, subject: X509Certificate): boolean {
  return subject.checkIssued(issuer) && subject.verify(issuer.publicKey);
}

function isSame({ raw }: X509Certificate): (other: X509Certificate) => boolean {
  return (other) => other.raw.equals(raw);
}
