import type { ConfigFiles } from "../../core/config/config-files.ts";
import { resolveProviders } from "../../core/config/providers.ts";
import { formatJaas, type JaasModule } from "../../core/config/security/jaas.ts";
import { JaasFile } from "../../core/config/security/jaas-file.ts";
import { findMechanism } from "../../core/config/security/mechanisms/registry.ts";
import { LIBRDKAFKA_FILES, LIBRDKAFKA_NAMES } from "./librdkafka-names.ts";

const JAAS = "sasl.jaas.config";

export interface ClientFiles extends ConfigFiles {
  /** Returns the paths of a folder's files; null if `path` is not a folder. */
  list(path: string): string[] | null;
}

/**
 * Returns a client's properties in Java's plain form: with values from config providers, with the
 * login from a JAAS file, and with librdkafka's names translated. Throws what `invalid` returns.
 */
export function inJavaForm(
  given: ReadonlyMap<string, string>,
  files: ClientFiles,
  invalid: (text: string) => Error,
): Map<string, string> {
  const resolved = resolveProviders(given, files, ({ name, reason }) => {
    throw invalid(`${name}: ${reason}.`);
  });
  const properties = new Map([...given, ...resolved]);
  if (/^\s*(false|f|0)\s*$/i.test(properties.get("enable.ssl.certificate.verification") ?? ""))
    throw invalid("enable.ssl.certificate.verification=false: it must be true; put the authority in ssl.ca.location.");
  // This value selects the system's authorities, which are the default.
  if (properties.get("ssl.ca.location")?.trim() === "probe" || properties.has("ssl.truststore.location"))
    properties.delete("ssl.ca.location");
  for (const [own, name] of Object.entries({ ...LIBRDKAFKA_NAMES, ...LIBRDKAFKA_FILES })) {
    const value = properties.get(own)?.trim();
    if (!value || properties.has(name)) continue;
    const found = own in LIBRDKAFKA_FILES ? readPem(own, value, files) : { text: value };
    if ("problem" in found) throw invalid(`${own}=${value}: ${found.problem}.`);
    properties.set(name, found.text);
  }
  const identification = "ssl.endpoint.identification.algorithm";
  if (properties.get(identification)?.trim() === "none") properties.set(identification, "");
  // kafkajs and other clients write the mechanisms in lower case.
  const wanted = properties.get("sasl.mechanism")?.trim().toUpperCase();
  if (wanted !== undefined) properties.set("sasl.mechanism", wanted);
  const mechanism = findMechanism(wanted ?? "");
  const usesSasl = /^\s*SASL/i.test(properties.get("security.protocol") ?? "");
  if (!usesSasl || properties.has(JAAS) || mechanism === null) return properties;
  const { module } = mechanism;
  const options = new Map<string, string>();
  for (const name of ["username", "password"]) {
    const value = properties.get(`sasl.${name}`);
    if (value) options.set(name, value);
  }
  if (module === "oauthbearer" && properties.has("sasl.oauthbearer.token.endpoint.url")) {
    const line = jaasFileLine(files, module, invalid).line;
    return properties.set(JAAS, line ?? formatJaas({ module, options: oauthOptions(properties, files) }));
  }
  if (options.size === 1 && module !== "oauthbearer") {
    const [has, lacks] = options.has("username") ? ["username", "password"] : ["password", "username"];
    throw invalid(`sasl.${has} is set, but sasl.${lacks} is missing or empty.`);
  }
  if (options.size > 0) return properties.set(JAAS, formatJaas({ module, options }));
  const { file, line } = jaasFileLine(files, module, invalid);
  if (line !== null) return properties.set(JAAS, line);
  const own = module === "oauthbearer" ? "sasl.oauthbearer.token.endpoint.url" : "sasl.username and sasl.password";
  throw invalid(
    `sasl.mechanism=${mechanism.name} needs ${JAAS}, or ${file === null ? own : `a KafkaClient section in ${file.origin}`}.`,
  );
}

/** Reads one of librdkafka's files. Like OpenSSL, takes only the files with hashed names from a folder of authorities. */
function readPem(setting: string, path: string, files: ClientFiles): ReturnType<ConfigFiles["read"]> {
  const paths = setting.endsWith(".ca.location") ? files.list(path) : null;
  if (paths === null) return files.read(path);
  const found = paths.filter((each) => /[\\/][0-9a-f]{8}\.\d+$/.test(each)).map((each) => files.read(each));
  const texts = found.flatMap((each) => ("text" in each ? each.text : []));
  if (texts.length > 0) return { text: texts.join("\n") };
  return { problem: "the folder has no certificate with a hashed name; name a file, or run `openssl rehash` on it" };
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
function oauthOptions(properties: ReadonlyMap<string, string>, files: ClientFiles): Map<string, string> {
  const options = new Map<string, string>();
  for (const pair of properties.get("sasl.oauthbearer.extensions")?.split(",") ?? []) {
    const [name, ...value] = pair.trim().split("=");
    if (name !== "") options.set(`extension_${name}`, value.join("="));
  }
  return new Map([...options, ...httpsTrustStore(properties, files)]);
}

/** Returns Java's settings for the authorities that librdkafka's settings trust for HTTPS. */
export function httpsTrustStore(properties: ReadonlyMap<string, string>, files: ClientFiles): Map<string, string> {
  const [location, pem] = ["https.ca.location", "https.ca.pem"].map((name) => properties.get(name)?.trim());
  const ofFolder = location && files.list(location) ? readPem("https.ca.location", location, files) : {};
  const certificates = pem || ("text" in ofFolder ? String(ofFolder.text) : "");
  if (certificates) return new Map([["ssl.truststore.certificates", certificates]]);
  return new Map(location && location !== "probe" ? [["ssl.truststore.location", location]] : []);
}
