import { constants, createPrivateKey, type KeyObject, X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import type { SecureContextOptions } from "node:tls";
import type { NamedValues } from "../../core/config/listener-values.js";
import { wallMs } from "../time/real-time.js";
import { readPkcs12Certificates, WrongPasswordError } from "./pkcs12.js";

/**
 * An error for an unusable TLS setting. The message contains the setting's name and, unless it is
 * secret, its value.
 */
export class TlsSettingError extends Error {
  constructor(name: string, value: string | null, reason: string) {
    super(`${name}${value === null ? "" : `=${value}`}: ${reason}.`);
    this.name = "TlsSettingError";
  }
}

const KEY_STORE = "ssl.keystore.location";
const KEY = "ssl.keystore.key";
const CHAIN = "ssl.keystore.certificate.chain";
const TRUST_STORE = "ssl.truststore.location";
const TRUSTED = "ssl.truststore.certificates";
const KEY_PASSWORD = "ssl.key.password";
const STORE_PASSWORD = "ssl.keystore.password";
const TRUST_PASSWORD = "ssl.truststore.password";

const VERSIONS = ["TLSv1.2", "TLSv1.3"] as const;
const CERTIFICATE =
  /-----BEGIN (?:TRUSTED |X509 )?CERTIFICATE-----[\s\S]+?-----END (?:TRUSTED |X509 )?CERTIFICATE-----/g;
const PRIVATE_KEY = /-----BEGIN (?:[A-Z]+ )*PRIVATE KEY-----[\s\S]+?-----END (?:[A-Z]+ )*PRIVATE KEY-----/;
/** First bytes that identify a JKS file and a PKCS#12 file (a DER sequence), respectively. */
const JKS_START = 0xfe;
const DER_START = 0x30;

/**
 * Converts Kafka's `ssl.…` configs to options for Node's TLS functions. Throws a TlsSettingError if
 * a setting is invalid.
 */
export function secureContextOptions(values: NamedValues): SecureContextOptions {
  const options: SecureContextOptions = {
    ...keyOptions(values),
    ...trustOptions(values),
    ...versionOptions(values),
    ...cipherOptions(values),
    // The system's configuration may prefer slow curves.
    ecdhCurve: "X25519:P-256:P-384",
    honorCipherOrder: true,
    secureOptions: constants.SSL_OP_NO_RENEGOTIATION,
  };
  return options;
}

function keyOptions(values: NamedValues): SecureContextOptions {
  const location = values.optionalText(KEY_STORE);
  const key = values.optionalText(KEY);
  const chain = values.optionalText(CHAIN);
  const passphrase = values.optionalText(KEY_PASSWORD) ?? undefined;
  if (key !== null || chain !== null) {
    if (location !== null) {
      throw new TlsSettingError(values.nameOf(KEY_STORE), location, `it cannot be combined with ${values.nameOf(KEY)}`);
    }
    const missing = key === null ? KEY : chain === null ? CHAIN : null;
    if (missing !== null) {
      const other = values.nameOf(missing === KEY ? CHAIN : KEY);
      throw new TlsSettingError(values.nameOf(missing), null, `it is required, because ${other} is set`);
    }
    return pemKey(`${key}\n${chain}`, passphrase, values, values.nameOf(KEY), null);
  }
  if (location === null) return {};
  const name = values.nameOf(KEY_STORE);
  const bytes = readStore(name, location);
  if (bytes[0] !== DER_START) return pemKey(bytes.toString(), passphrase, values, name, location);
  const storePassword = values.optionalText(STORE_PASSWORD) ?? "";
  const pfx = { pfx: bytes, passphrase: storePassword };
  try {
    const certificate = ownCertificate(pfx);
    if (certificate === null) throw new Error("it has no private key");
    requireValidNow(certificate, name, location);
  } catch (error) {
    if (error instanceof TlsSettingError) throw error;
    const { message } = error as Error;
    if (/mac verify|PKCS12_parse|bad decrypt|invalid password/i.test(message)) {
      throw new TlsSettingError(values.nameOf(STORE_PASSWORD), null, `it is not the password of ${location}`);
    }
    const advice = `export it with \`openssl pkcs12 -legacy -in ${location} -out broker.pem -nodes\` and use that file`;
    throw new TlsSettingError(name, location, `the PKCS#12 file cannot be read (${message}); ${advice}`);
  }
  return pfx;
}

/** Returns the certificate that matches the private key in `options`, or null if there is none. */
export function ownCertificate(options: SecureContextOptions): X509Certificate | null {
  if (typeof options.cert === "string") return new X509Certificate(options.cert);
  if (options.pfx === undefined) return null;
  const { createSecureContext } = process.getBuiltinModule("node:tls");
  const { context } = createSecureContext(options) as unknown as { context: { getCertificate(): Buffer | null } };
  const certificate = context.getCertificate();
  return certificate === null ? null : new X509Certificate(certificate);
}

function pemKey(
  text: string,
  passphrase: string | undefined,
  values: NamedValues,
  name: string,
  location: string | null,
): SecureContextOptions {
  const pem = PRIVATE_KEY.exec(text)?.[0];
  if (pem === undefined) {
    throw new TlsSettingError(
      name,
      location,
      "it has no private key in PEM, which begins with -----BEGIN PRIVATE KEY-----",
    );
  }
  const certificates = certificatesIn(text, name, location);
  let key: KeyObject;
  try {
    key = createPrivateKey({ key: pem, passphrase });
  } catch {
    if (!/ENCRYPTED/.test(pem)) throw new TlsSettingError(name, location, "its private key cannot be read");
    const reason = passphrase === undefined ? "it is required, because the private key is encrypted" : "it is wrong";
    throw new TlsSettingError(values.nameOf(KEY_PASSWORD), null, reason);
  }
  const ownOfKey = certificates.find((certificate) => certificate.checkPrivateKey(key));
  if (ownOfKey === undefined) {
    throw new TlsSettingError(name, location, "none of its certificates belongs to its private key");
  }
  requireValidNow(ownOfKey, name, location);
  // The certificate that matches the key must come first.
  const chain = [ownOfKey, ...certificates.filter((certificate) => certificate !== ownOfKey)];
  return { key: key.export({ type: "pkcs8", format: "pem" }), cert: chain.map(String).join("") };
}

function trustOptions(values: NamedValues): SecureContextOptions {
  const location = values.optionalText(TRUST_STORE);
  const inline = values.optionalText(TRUSTED);
  if (inline !== null) {
    const name = values.nameOf(TRUSTED);
    if (location !== null) {
      const other = values.nameOf(TRUST_STORE);
      throw new TlsSettingError(other, location, `it cannot be combined with ${name}`);
    }
    return { ca: certificatesIn(inline, name, null).map(String) };
  }
  if (location === null) return {};
  const name = values.nameOf(TRUST_STORE);
  const bytes = readStore(name, location);
  if (bytes[0] === DER_START) return { ca: readTrustStore(bytes, values, name, location) };
  return { ca: certificatesIn(bytes.toString(), name, location).map(String) };
}

/** Returns the certificates in a PKCS#12 trust store, as PEM. */
function readTrustStore(bytes: Buffer, values: NamedValues, name: string, location: string): string[] {
  let certificates: X509Certificate[];
  try {
    const password = values.optionalText(TRUST_PASSWORD) ?? "";
    certificates = readPkcs12Certificates(bytes, password).map((each) => new X509Certificate(each));
  } catch (error) {
    if (error instanceof WrongPasswordError) {
      throw new TlsSettingError(values.nameOf(TRUST_PASSWORD), null, `it is not the password of ${location}`);
    }
    const advice = `write its certificates to a PEM file with \`keytool -exportcert -rfc -keystore ${location} -alias ALIAS\``;
    throw new TlsSettingError(
      name,
      location,
      `the PKCS#12 file cannot be read: ${(error as Error).message}; ${advice}`,
    );
  }
  if (certificates.length === 0) throw new TlsSettingError(name, location, "the PKCS#12 file has no certificate");
  return certificates.map(String);
}

function readStore(name: string, location: string): Buffer {
  let bytes: Buffer;
  try {
    bytes = readFileSync(location);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    const reason = code === "ENOENT" ? "the file does not exist" : `the file cannot be read (${code})`;
    throw new TlsSettingError(name, location, reason);
  }
  if (bytes[0] === JKS_START) {
    const command = `keytool -importkeystore -srckeystore ${location} -destkeystore store.p12 -deststoretype PKCS12`;
    throw new TlsSettingError(name, location, `Java's own format JKS is not supported; convert it with \`${command}\``);
  }
  return bytes;
}

function certificatesIn(text: string, name: string, location: string | null): X509Certificate[] {
  const found = text.match(CERTIFICATE) ?? [];
  if (found.length === 0) {
    throw new TlsSettingError(
      name,
      location,
      "it has no certificate in PEM, which begins with -----BEGIN CERTIFICATE-----",
    );
  }
  return found.map((pem, index) => {
    try {
      return new X509Certificate(pem);
    } catch {
      throw new TlsSettingError(name, location, `its certificate number ${index + 1} cannot be read`);
    }
  });
}

function requireValidNow(certificate: X509Certificate, name: string, location: string | null): void {
  const now = wallMs();
  const { validFrom, validTo } = certificate;
  if (Date.parse(validTo) < now) throw new TlsSettingError(name, location, `its certificate expired on ${validTo}`);
  if (Date.parse(validFrom) > now) {
    throw new TlsSettingError(name, location, `its certificate is not valid before ${validFrom}`);
  }
}

function versionOptions(values: NamedValues): SecureContextOptions {
  const name = "ssl.enabled.protocols";
  const enabled = values.list(name);
  const known = VERSIONS.filter((version) => enabled.includes(version));
  if (known.length !== enabled.length || known.length === 0) {
    throw new TlsSettingError(values.nameOf(name), enabled.join(), `it must be one or both of ${VERSIONS.join(", ")}`);
  }
  return { minVersion: known[0], maxVersion: known.at(-1) };
}

function cipherOptions(values: NamedValues): SecureContextOptions {
  const name = "ssl.cipher.suites";
  const suites = values.list(name);
  if (suites.length === 0) return {};
  const supported = new Set(
    process
      .getBuiltinModule("node:tls")
      .getCiphers()
      .map((cipher) => cipher.toUpperCase()),
  );
  const ciphers = suites.map((suite) => {
    const cipher = openSslName(suite);
    if (supported.has(cipher)) return cipher;
    throw new TlsSettingError(
      values.nameOf(name),
      suites.join(),
      `${suite} is not a cipher suite that OpenSSL supports`,
    );
  });
  return { ciphers: ciphers.join(":") };
}

/** Returns OpenSSL's name for a cipher suite. It matches the IANA name only for TLS 1.3 suites. */
function openSslName(suite: string): string {
  if (!suite.includes("_WITH_")) return suite;
  return suite
    .replace(/^TLS_(RSA_WITH_)?/, "")
    .replace("_WITH_", "_")
    .replace(/AES_(\d+)/, "AES$1")
    .replace("_CBC", "")
    .replace("POLY1305_SHA256", "POLY1305")
    .replaceAll("_", "-");
}
