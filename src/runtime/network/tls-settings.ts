import { constants } from "node:crypto";
import type { SecureContextOptions } from "node:tls";
import type { NamedValues } from "../../core/config/listener-values.ts";
import { keyOptions, trustOptions } from "./store-settings.ts";
import { TlsSettingError } from "./tls-setting-error.ts";

const SUITES = "ssl.cipher.suites";
const VERSIONS = ["TLSv1.2", "TLSv1.3"] as const;
/** Versions that Java accepts in the list, but does not use. */
const OUTDATED_VERSIONS = ["SSLv2Hello", "SSLv3", "TLSv1", "TLSv1.1"];
/**
 * The system's configuration may prefer slow curves. Since OpenSSL 3.5, a client sends keys for the groups with a star,
 * so that a server without the post-quantum one needs no second round trip. Bun's and Deno's TLS lack that syntax.
 */
const KEY_EXCHANGES =
  process.versions.openssl.localeCompare("3.5", "en", { numeric: true }) >= 0 &&
  !process.versions.bun &&
  !process.versions.deno
    ? "*?X25519MLKEM768/*X25519:P-256:P-384:P-521"
    : "X25519:P-256:P-384:P-521";

/**
 * Converts Kafka's `ssl.…` configs to options for Node's TLS functions. Throws a TlsSettingError if
 * a setting is invalid.
 */
export function secureContextOptions(values: NamedValues): SecureContextOptions {
  const options: SecureContextOptions = {
    ...keyOptions(values),
    ...trustOptions(values),
    ...cipherOptions(values),
    ...versionOptions(values),
    ecdhCurve: KEY_EXCHANGES,
    honorCipherOrder: true,
    secureOptions: constants.SSL_OP_NO_RENEGOTIATION,
  };
  return options;
}

function versionOptions(values: NamedValues): SecureContextOptions {
  const name = "ssl.enabled.protocols";
  const listed: readonly string[] = values.list(name).length === 0 ? VERSIONS : values.list(name);
  const enabled = listed.filter((version) => !OUTDATED_VERSIONS.includes(version));
  const known = VERSIONS.filter((version) => enabled.includes(version));
  if (known.length !== new Set(enabled).size || known.length === 0) {
    throw new TlsSettingError(values.nameOf(name), listed.join(), `it must be one or both of ${VERSIONS.join(", ")}`);
  }
  // For a version without a listed suite, OpenSSL would use its default suites.
  const suites = values.list(SUITES);
  const usable = known.filter((version) => suites.length === 0 || suites.map(versionOf).includes(version));
  if (usable.length === 0)
    throw new TlsSettingError(values.nameOf(SUITES), suites.join(), `it has no suite for ${known.join()}`);
  return { minVersion: usable[0], maxVersion: usable.at(-1) };
}

function versionOf(suite: string): (typeof VERSIONS)[number] {
  return openSslName(suite).startsWith("TLS_") ? "TLSv1.3" : "TLSv1.2";
}

function cipherOptions(values: NamedValues): SecureContextOptions {
  const suites = values.list(SUITES);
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
      values.nameOf(SUITES),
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
