import type { ConfigFiles } from "../../core/config/config-files.ts";
import { parseProperties } from "../../core/config/properties.ts";
import { resolveProviders } from "../../core/config/providers.ts";
import { formatJaas, type JaasModule } from "../../core/config/security/jaas.ts";
import { JaasFile } from "../../core/config/security/jaas-file.ts";
import { findMechanism } from "../../core/config/security/mechanisms/registry.ts";

const JAAS = "sasl.jaas.config";
/** librdkafka's names for settings that Java has too. */
const LIBRDKAFKA_NAMES: Readonly<Record<string, string>> = {
  "sasl.mechanisms": "sasl.mechanism",
  "sasl.oauthbearer.client.id": "sasl.oauthbearer.client.credentials.client.id",
  "sasl.oauthbearer.client.secret": "sasl.oauthbearer.client.credentials.client.secret",
  "ssl.ca.pem": "ssl.truststore.certificates",
  "ssl.key.pem": "ssl.keystore.key",
  "ssl.certificate.pem": "ssl.keystore.certificate.chain",
};
const LIBRDKAFKA_FILES: Readonly<Record<string, string>> = {
  "ssl.ca.location": "ssl.truststore.certificates",
  "ssl.key.location": "ssl.keystore.key",
  "ssl.certificate.location": "ssl.keystore.certificate.chain",
};

/** Parses a client's file. A backslash is an escape in Java's settings, but not in librdkafka's login and paths. */
export function parseClientProperties(text: string): Map<string, string> {
  const isLiteral = (name: string): boolean =>
    name in LIBRDKAFKA_FILES ||
    /^(sasl\.(username|password|oauthbearer\.client\.(id|secret))|https\.ca\.location)$/.test(name);
  return new Map(
    [...parseProperties(text)].map(([name, { value, rawValue = value }]) => [name, isLiteral(name) ? rawValue : value]),
  );
}

/**
 * Returns a client's properties in Java's plain form: with values from config providers, with the
 * login from a JAAS file, and with librdkafka's names translated. Throws what `invalid` returns.
 */
export function inJavaForm(
  given: ReadonlyMap<string, string>,
  files: ConfigFiles,
  invalid: (text: string) => Error,
): Map<string, string> {
  const resolved = resolveProviders(given, files, ({ name, reason }) => {
    throw invalid(`${name}: ${reason}.`);
  });
  const properties = new Map([...given, ...resolved]);
  if (properties.get("enable.ssl.certificate.verification")?.trim() === "false")
    throw invalid("enable.ssl.certificate.verification=false: it must be true; put the authority in ssl.ca.location.");
  // This value selects the system's authorities, which are the default.
  if (properties.get("ssl.ca.location")?.trim() === "probe" || properties.has("ssl.truststore.location"))
    properties.delete("ssl.ca.location");
  for (const [own, name] of Object.entries({ ...LIBRDKAFKA_NAMES, ...LIBRDKAFKA_FILES })) {
    const value = properties.get(own)?.trim();
    if (value === undefined || properties.has(name)) continue;
    const found = own in LIBRDKAFKA_FILES ? files.read(value) : { text: value };
    if ("problem" in found) throw invalid(`${own}=${value}: ${found.problem}.`);
    properties.set(name, found.text);
  }
  const identification = "ssl.endpoint.identification.algorithm";
  if (properties.get(identification)?.trim() === "none") properties.set(identification, "");
  const mechanism = findMechanism(properties.get("sasl.mechanism")?.trim() ?? "");
  const usesSasl = /^\s*SASL/i.test(properties.get("security.protocol") ?? "");
  if (!usesSasl || properties.has(JAAS) || mechanism === null) return properties;
  const { module } = mechanism;
  const options = new Map<string, string>();
  for (const name of ["username", "password"]) {
    const value = properties.get(`sasl.${name}`);
    if (value !== undefined) options.set(name, value);
  }
  if (module === "oauthbearer" && properties.has("sasl.oauthbearer.token.endpoint.url")) {
    const line = jaasFileLine(files, module, invalid).line;
    return properties.set(JAAS, line ?? formatJaas({ module, options: oauthOptions(properties) }));
  }
  if (options.size > 0) return properties.set(JAAS, formatJaas({ module, options }));
  const { file, line } = jaasFileLine(files, module, invalid);
  if (line !== null) return properties.set(JAAS, line);
  const own = module === "oauthbearer" ? "sasl.oauthbearer.token.endpoint.url" : "sasl.username and sasl.password";
  throw invalid(
    `${mechanism.name} needs ${JAAS}, or ${file === null ? own : `a KafkaClient section in ${file.origin}`}.`,
  );
}

function jaasFileLine(
  files: ConfigFiles,
  module: JaasModule,
  invalid: (text: string) => Error,
): { file: JaasFile | null; line: string | null } {
  const file = JaasFile.load(files);
  if (typeof file === "string") throw invalid(`${file}.`);
  return { file, line: file?.lineOf(["KafkaClient"], module) ?? null };
}

/** Returns the JAAS options that correspond to librdkafka's settings for OAuth. */
function oauthOptions(properties: ReadonlyMap<string, string>): Map<string, string> {
  const options = new Map<string, string>();
  for (const pair of properties.get("sasl.oauthbearer.extensions")?.split(",") ?? []) {
    const [name, ...value] = pair.trim().split("=");
    if (name !== "") options.set(`extension_${name}`, value.join("="));
  }
  const [location, pem] = ["https.ca.location", "https.ca.pem"].map((name) => properties.get(name)?.trim());
  if (pem) options.set("ssl.truststore.certificates", pem);
  else if (location && location !== "probe") options.set("ssl.truststore.location", location);
  return options;
}
