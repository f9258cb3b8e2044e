// OpenSSL applies an authority's DNS constraints to a common name only if that has a dot and the certificate has no
// DNS names. But the subject is the user in ACLs, so an authority for one domain could issue CN=admin.

import type { X509Certificate } from "node:crypto";
import type { ConnectionOptions, SecureContextOptions, TLSSocket, TlsOptions } from "node:tls";
import { ProtocolError } from "../../core/protocol/protocol-error.ts";
import { certificateFields, subjectParts } from "../../core/security/certificate-subject.ts";
import { type DerValue, decodeDerValues, objectIdText } from "../../core/security/der.ts";
import { isIssuer } from "./key-stores/chains.ts";

const NAME_CONSTRAINTS = "2.5.29.30";
const Tag = { extensions: 0xa3, permitted: 0xa0, excluded: 0xa1, dnsName: 0x82, directoryName: 0xa4 } as const;
const HOST_NAME = /^[\w*-]+(\.[\w-]+)*$/;

/** The intermediate authorities of each trust store: those whose issuer is in the store too. */
const INTERMEDIATES = new WeakMap<object, readonly X509Certificate[]>();

/** Treats a client whose subject its authority may not issue like one with an untrusted certificate. */
export function checkClient(socket: TLSSocket, options: TlsOptions): void {
  const certificate = socket.authorized ? socket.getPeerX509Certificate() : undefined;
  const problem = certificate === undefined ? null : subjectProblem(certificate, options);
  if (problem !== null) Object.assign(socket, { authorized: false, authorizationError: problem });
}

/** Returns why a server's certificate does not prove its host name, although Node has accepted it; null if it does. */
export function serverProblem(socket: TLSSocket, options: ConnectionOptions): string | null {
  const certificate = options.checkServerIdentity === undefined ? socket.getPeerX509Certificate() : undefined;
  // Node goes by the common name only if the certificate has no DNS names.
  if (certificate === undefined || /(^|, )DNS:/.test(certificate.subjectAltName ?? "")) return null;
  return subjectProblem(certificate, options);
}

/**
 * Returns why an intermediate authority may not issue the subject of a peer's verified certificate; null if it may.
 * The top of the trust store may issue any subject, as in Java, because the operator has chosen it for that.
 */
function subjectProblem(peer: X509Certificate, { ca }: SecureContextOptions): string | null {
  const store = Array.isArray(ca) ? ca : [];
  // OpenSSL does not say which path it has verified, so all authorities that the peer has sent count.
  const chain = new Set([peer]);
  for (const { issuerCertificate } of chain) if (issuerCertificate !== undefined) chain.add(issuerCertificate);
  const intermediates = INTERMEDIATES.getOrInsertComputed(store, intermediatesOf);
  for (const subject of chain) for (const each of intermediates) if (isIssuer(each, subject)) chain.add(each);
  try {
    const refusing = [...chain].slice(1).find((each) => !allowsSubject(each, peer) && !isTop(each, store));
    return refusing ? `${oneLine(peer)} is outside the name constraints of the authority ${oneLine(refusing)}` : null;
  } catch (error) {
    if (error instanceof ProtocolError) return `a certificate is malformed: ${error.message}`;
    throw error;
  }
}

function parse(pem: string | Buffer): X509Certificate {
  return new (process.getBuiltinModule("node:crypto").X509Certificate)(pem);
}

function intermediatesOf(store: object): X509Certificate[] {
  const all = (store as string[]).map(parse);
  return all.filter((subject) => all.some((issuer) => issuer.subject !== subject.subject && isIssuer(issuer, subject)));
}

function isTop({ raw }: X509Certificate, store: readonly (string | Buffer)[]): boolean {
  const isSame = (other: X509Certificate): boolean => other.raw.equals(raw);
  return store.some((pem) => isSame(parse(pem))) && !INTERMEDIATES.get(store)?.some(isSame);
}

function allowsSubject(authority: X509Certificate, peer: X509Certificate): boolean {
  const constraints = constraintsOf(authority);
  const basesOf = (tag: number): DerValue[] =>
    childrenOf(constraints.find((each) => each.tag === tag)).flatMap((subtree) => childrenOf(subtree).slice(0, 1));
  const [permitted, excluded] = [basesOf(Tag.permitted), basesOf(Tag.excluded)];
  // Constraints on the subject itself say which users the authority may name, and OpenSSL has enforced them.
  if (constraints.length === 0 || permitted.some(({ tag }) => tag === Tag.directoryName)) return true;
  const names = subjectParts(peer.raw)
    .flat()
    .flatMap((attribute) => (attribute.startsWith("CN=") ? attribute.slice(3).toLowerCase() : []));
  const isIn = (bases: DerValue[], name: string): boolean => domainsOf(bases).some((domain) => isWithin(name, domain));
  if (names.some((name) => isIn(excluded, name))) return false;
  if (domainsOf(permitted).length === 0) return true;
  return names.length > 0 && names.every((name) => HOST_NAME.test(name) && isIn(permitted, name));
}

function constraintsOf({ raw }: X509Certificate): DerValue[] {
  const [extensions] = childrenOf(certificateFields(raw).find(({ tag }) => tag === Tag.extensions));
  const found = childrenOf(extensions)
    .map(childrenOf)
    .find(([id]) => objectIdText(id.content) === NAME_CONSTRAINTS);
  return childrenOf(childrenOf(found?.at(-1))[0]);
}

function childrenOf(value: DerValue | undefined): DerValue[] {
  return value === undefined ? [] : decodeDerValues(value.content);
}

function domainsOf(bases: readonly DerValue[]): string[] {
  return bases.flatMap(({ tag, content }) =>
    tag === Tag.dnsName ? Buffer.from(content).toString().toLowerCase() : [],
  );
}

/** A domain with a leading dot has only its subdomains, and an empty one has every name. */
function isWithin(name: string, domain: string): boolean {
  return domain === "" || name === domain || name.endsWith(domain.startsWith(".") ? domain : `.${domain}`);
}

function oneLine({ subject = "an empty subject" }: X509Certificate): string {
  return subject.replaceAll("\n", ",");
}
