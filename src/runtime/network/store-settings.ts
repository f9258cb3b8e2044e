import type { KeyObject, X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { SecureContextOptions } from "node:tls";
import type { BrokerNames } from "../../core/config/catalogue.ts";
import { decodeLossily } from "../../core/config/file-text.ts";
import type { NamedValues } from "../../core/config/listener-values.ts";
import { readProblem } from "../process/config-files.ts";
import { wallMs } from "../time/real-time.ts";
import { asTrustAnchor, chainOf } from "./key-stores/chains.ts";
import { readJks } from "./key-stores/jks.ts";
import { type KeyStore, KeyStoreError, WrongPasswordError } from "./key-stores/key-store.ts";
import { readPem } from "./key-stores/pem.ts";
import { readPkcs12 } from "./key-stores/pkcs12.ts";
import { TlsSettingError } from "./tls-setting-error.ts";

// Turns the configs of a key store and a trust store into TLS options. A file's format is detected
// from its content, so `ssl.keystore.type` has no effect.

const KEY_STORE = "ssl.keystore.location";
const KEY = "ssl.keystore.key";
const CHAIN = "ssl.keystore.certificate.chain";
const TRUST_STORE = "ssl.truststore.location";
const TRUSTED = "ssl.truststore.certificates";
const KEY_PASSWORD = "ssl.key.password";
const STORE_PASSWORD = "ssl.keystore.password";
const TRUST_PASSWORD = "ssl.truststore.password";

/** The files of a key store that is a folder, as in a TLS Secret of Kubernetes. */
export const SECRET_FILES = ["tls.key", "tls.crt"];

/** The first bytes of each binary format. */
const JKS_START = "feedfeed";
const JCEKS_START = "cececece";
const PKCS12_START = /^30(8[0-4])/;

interface NamedStore extends KeyStore {
  readonly isPem: boolean;
  /** Returns an error about the setting that the store comes from. */
  error(reason: string): TlsSettingError;
}

export function keyOptions(values: NamedValues): SecureContextOptions {
  const store = openKeyStore(values);
  if (store === null) return {};
  if (store.keys.length === 0) {
    const format = store.isPem ? " in PEM, which begins with -----BEGIN PRIVATE KEY-----" : "";
    throw store.error(`it has no private key${format}`);
  }
  requireCertificates(store, store.certificates);
  const pairs = decryptKeys(store, values).flatMap((key) =>
    store.certificates.filter((each) => each.checkPrivateKey(key)).map((own) => ({ key, own })),
  );
  if (pairs.length === 0) throw store.error("none of its certificates belongs to its private key");
  const { key, own } = pairs.find((pair) => validityProblem(pair.own) === null) ?? pairs[0];
  const problem = validityProblem(own);
  if (problem !== null) throw store.error(problem);
  // A PEM file has only the chain, which may branch if an authority is cross-signed.
  const others = store.certificates.filter((each) => each !== own);
  const chain = store.isPem ? [own, ...others] : chainOf(own, others);
  return { key: key.export({ type: "pkcs8", format: "pem" }), cert: chain.map(String).join("") };
}

export function trustOptions(values: NamedValues): SecureContextOptions {
  const inline = values.optionalText(TRUSTED);
  const store = inline === null ? openFile(values, TRUST_STORE, TRUST_PASSWORD) : openInline(values, TRUSTED, inline);
  if (store === null) return {};
  requireCertificates(store, store.trusted);
  // As in Java, each certificate is a trust anchor, even without its own issuer.
  return { ca: store.trusted.map(asTrustAnchor), allowPartialTrustChain: true };
}

function openKeyStore(values: NamedValues): NamedStore | null {
  const [key, chain] = [values.optionalText(KEY), values.optionalText(CHAIN)];
  if (key === null && chain === null) return openFile(values, KEY_STORE, STORE_PASSWORD);
  const store = openInline(values, KEY, `${key}\n${chain}`);
  if (key !== null && chain !== null) return store;
  const [missing, other] = key === null ? ([KEY, CHAIN] as const) : ([CHAIN, KEY] as const);
  throw new TlsSettingError(values.nameOf(missing), null, `it is required, because ${values.nameOf(other)} is set`);
}

function openInline(values: NamedValues, setting: typeof KEY | typeof TRUSTED, text: string): NamedStore {
  const fileSetting = setting === KEY ? KEY_STORE : TRUST_STORE;
  const location = values.optionalText(fileSetting);
  const name = values.nameOf(setting);
  if (location !== null)
    throw new TlsSettingError(values.nameOf(fileSetting), location, `it cannot be combined with ${name}`);
  const error = (reason: string): TlsSettingError => new TlsSettingError(name, null, reason);
  try {
    return { ...readPem(text), isPem: true, error };
  } catch (thrown) {
    throw thrown instanceof KeyStoreError ? error(thrown.message) : thrown;
  }
}

function openFile(
  values: NamedValues,
  setting: BrokerNames["text"],
  passwordSetting: BrokerNames["text"],
): NamedStore | null {
  const location = values.optionalText(setting);
  if (location === null) return null;
  const error = (reason: string): TlsSettingError => new TlsSettingError(values.nameOf(setting), location, reason);
  const bytes = readStore(location, error, setting === KEY_STORE);
  const start = bytes.toString("hex", 0, 4);
  if (start === JCEKS_START) {
    const command = `keytool -importkeystore -srckeystore ${location} -destkeystore store.p12 -deststoretype PKCS12`;
    throw error(`the format JCEKS is not supported; convert it with \`${command}\``);
  }
  const format = start === JKS_START ? "JKS" : PKCS12_START.test(start) ? "PKCS#12" : "PEM";
  const password = values.optionalText(passwordSetting);
  try {
    if (format === "PEM") return { ...readPem(decodeLossily(bytes)), isPem: true, error };
    return { ...(format === "JKS" ? readJks : readPkcs12)(bytes, password), isPem: false, error };
  } catch (thrown) {
    if (thrown instanceof KeyStoreError) throw error(`the ${format} file cannot be read: ${thrown.message}`);
    if (!(thrown instanceof WrongPasswordError)) throw thrown;
    const reason =
      password === null
        ? `it is required, because ${location} is encrypted`
        : `it is not the password of ${location}${passwordHint(password)}`;
    throw new TlsSettingError(values.nameOf(passwordSetting), null, reason);
  }
}

function readStore(location: string, error: NamedStore["error"], mayBeFolder = false): Buffer {
  try {
    return readFileSync(location);
  } catch (thrown) {
    if (!mayBeFolder || (thrown as NodeJS.ErrnoException).code !== "EISDIR") throw error(readProblem(thrown));
  }
  const read = (name: string): Buffer =>
    readStore(join(location, name), (reason) => error(`it is a folder, so it needs ${name}: ${reason}`));
  return Buffer.from(SECRET_FILES.map((name) => decodeLossily(read(name))).join("\n"));
}

/** Returns the keys that the key's password or the store's password decrypts; at least one. */
function decryptKeys(store: NamedStore, values: NamedValues): KeyObject[] {
  const own = values.optionalText(KEY_PASSWORD);
  for (const password of new Set([own, values.optionalText(STORE_PASSWORD)])) {
    const keys = store.keys.flatMap((decrypt) => {
      try {
        return [decrypt(password)];
      } catch (thrown) {
        if (thrown instanceof WrongPasswordError) return [];
        throw thrown instanceof KeyStoreError ? store.error(thrown.message) : thrown;
      }
    });
    if (keys.length > 0) return keys;
  }
  if (own !== null) throw new TlsSettingError(values.nameOf(KEY_PASSWORD), null, `it is wrong${passwordHint(own)}`);
  const name = values
    .nameOf(values.optionalText(KEY) === null ? KEY_STORE : KEY)
    .replace(/ssl\.keystore\.\w+$/, KEY_PASSWORD);
  throw new TlsSettingError(name, null, "it is required, because the private key is encrypted");
}

function passwordHint(password: string): string {
  return /^\$\{.*\}$/.test(password)
    ? "; it looks like a reference, but config.providers does not name its provider"
    : "";
}

function requireCertificates(store: NamedStore, certificates: readonly X509Certificate[]): void {
  const format = store.isPem ? " in PEM, which begins with -----BEGIN CERTIFICATE-----" : "";
  if (certificates.length === 0) throw store.error(`it has no certificate${format}`);
}

function validityProblem({ validFrom, validTo }: X509Certificate): string | null {
  if (Date.parse(validTo) < wallMs()) return `its certificate expired on ${validTo}`;
  return Date.parse(validFrom) > wallMs() ? `its certificate is not valid before ${validFrom}` : null;
}
