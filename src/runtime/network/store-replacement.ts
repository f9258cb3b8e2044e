import type { X509Certificate } from "node:crypto";
import type { SecureContextOptions, TlsOptions } from "node:tls";
import type { NamedValues } from "../../core/config/listener-values.ts";
import { asTrustAnchor, isAnchored } from "./key-stores/chains.ts";
import { readPem } from "./key-stores/pem.ts";
import { TlsSettingError } from "./tls-setting-error.ts";

// The rules for replacing a running listener's stores. The checks throw a TlsSettingError.

const SERVER_AUTH = "1.3.6.1.5.5.7.3.1";
const CLIENT_AUTH = "1.3.6.1.5.5.7.3.2";

/** Requires that clients which identify a listener by its current certificate recognize the new one. */
export function requireSameNames(before: TlsOptions, after: TlsOptions, values: NamedValues, listener: string): void {
  const [[old], [next]] = [chainIn(before), chainIn(after)];
  if (next.subject !== old.subject && !values.boolean("ssl.allow.dn.changes")) {
    const [is, was] = [next, old].map(({ subject }) => subject.replaceAll("\n", ","));
    throw certificateError(listener, `its subject is ${is}, not ${was}; ssl.allow.dn.changes=true allows that`);
  }
  const names = alternativeNames(next);
  const missing = alternativeNames(old).filter((name) => !names.includes(name));
  if (missing.length > 0 && !values.boolean("ssl.allow.san.changes"))
    throw certificateError(listener, `it is not valid for ${missing.join()}; ssl.allow.san.changes=true allows that`);
}

/**
 * Requires that this node can still exchange handshakes with the other nodes, which are assumed to
 * have stores like its current ones.
 */
export function requireMutualTrust(before: TlsOptions, after: TlsOptions, listener: string): void {
  const [old, next] = [chainIn(before), chainIn(after)];
  // If the node does not trust its own certificate, its stores say nothing about the others'.
  if (!trustsItself(before)) return;
  if (!isAnchored(next, anchorsIn(before)))
    throw certificateError(listener, "the other nodes would not trust it; add its issuer to their trust stores first");
  if (!isAnchored(old, anchorsIn(after)) || !isAnchored(next, anchorsIn(after))) {
    const reason = "it does not trust the nodes' certificates; replace the certificates first";
    throw new TlsSettingError(`The new trust store of listener ${listener}`, null, reason);
  }
  const allows = ([{ keyUsage }]: readonly X509Certificate[], usage: string): boolean =>
    keyUsage?.includes(usage) ?? true;
  if (!allows(next, SERVER_AUTH)) throw certificateError(listener, "its extended key usage lacks serverAuth");
  if (after.requestCert === true && !allows(next, CLIENT_AUTH) && allows(old, CLIENT_AUTH))
    throw certificateError(listener, "its extended key usage lacks clientAuth, with which the nodes log in");
}

/**
 * Returns the stores that a node uses next on its way from `before` to `after`. A change of the
 * authority takes three steps: trust both, present the new certificate, and trust only the new one.
 */
export function nextStep<T extends SecureContextOptions>(before: T, after: T): T {
  if (!trustsItself(before) || !trustsItself(after)) return after;
  const ca = [...new Set([...anchorsIn(before), ...anchorsIn(after)].map(asTrustAnchor))];
  if (!isAnchored(chainIn(after), anchorsIn(before))) return { ...before, ca };
  return isAnchored(chainIn(before), anchorsIn(after)) ? after : { ...after, ca };
}

function trustsItself(stores: SecureContextOptions): boolean {
  return stores.cert !== undefined && isAnchored(chainIn(stores), anchorsIn(stores));
}

function chainIn({ cert }: SecureContextOptions): readonly X509Certificate[] {
  return readPem(String(cert)).certificates;
}

function anchorsIn({ ca }: SecureContextOptions): readonly X509Certificate[] {
  return readPem([ca ?? process.getBuiltinModule("node:tls").rootCertificates].flat().join("\n")).certificates;
}

function alternativeNames({ subjectAltName }: X509Certificate): string[] {
  return subjectAltName?.split(", ") ?? [];
}

function certificateError(listener: string, reason: string): TlsSettingError {
  return new TlsSettingError(`The new certificate of listener ${listener}`, null, reason);
}
