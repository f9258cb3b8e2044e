import { constants } from "node:crypto";
import type { SecureContextOptions } from "node:tls";
import type { NamedValues } from "../../core/config/listener-values.js";
import { keyOptions, trustOptions } from "./store-settings.js";
import { TlsSettingError } from "./tls-setting-error.js";

const VERSIONS = ["TLSv1.2", "TLSv1.3"] as const;
/** Versions that Java accepts in the list, but does not use. */
const OUTDATED_VERSIONS = ["SSLv2Hello", "SSLv3", "TLSv1", "TLSv1.1"];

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

function versionOptions(values: NamedValues): SecureContextOptions {
  const name = "ssl.enabled.protocols";
  const listed = values.list(name);
  if (listed.length === 0) return { minVersion: VERSIONS[0] };
  const enabled = listed.filter((version) => !OUTDATED_VERSIONS.includes(version));
  const known = VERSIONS.filter((version) => enabled.includes(version));
  if (known.length !== new Set(enabled).size || known.length === 0) {
    throw new TlsSettingError(values.nameOf(name), listed.join(), `it must be one or both of ${VERSIONS.join(", ")}`);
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
