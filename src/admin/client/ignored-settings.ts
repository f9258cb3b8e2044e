// Finds lines of a client's file that look like security settings, but would have no effect. Kafka's clients skip such
// lines, and then connect with less protection than the file seems to ask for.

import { brokerDefinitions } from "../../core/config/catalogue.ts";
import { findSimilarName } from "../../core/config/similar-name.ts";
import { LIBRDKAFKA_FILES, LIBRDKAFKA_NAMES } from "./librdkafka-names.ts";

export interface IgnoredSetting {
  /** Name of the line, as it was parsed. */
  readonly name: string;
  /** A sentence without its full stop, and without the value. */
  readonly problem: string;
  readonly advice: string;
}

const PROTOCOL = "security.protocol";
const OWN_FAMILIES = /^(security|sasl|ssl)\./;

/** The settings of Java's client, of librdkafka, and of Confluent's client for the schema registry. */
const KNOWN: readonly string[] = [
  ...[PROTOCOL, "sasl.mechanism", "sasl.username", "sasl.password", "sasl.oauthbearer.header.urlencode"],
  ...["sasl.oauthbearer.method", "sasl.oauthbearer.extensions", "https.ca.location", "https.ca.pem"],
  ...["enable.ssl.certificate.verification", "ssl.ca.certificate.stores"],
  ...["basic.auth.user.info", "basic.auth.credentials.source", "bearer.auth.token", "bearer.auth.credentials.source"],
  ...["bearer.auth.issuer.endpoint.url", "bearer.auth.client.id", "bearer.auth.client.secret", "bearer.auth.scope"],
  ...["bearer.auth.logical.cluster", "bearer.auth.identity.pool.id"],
  ...[...Object.keys({ ...LIBRDKAFKA_NAMES, ...LIBRDKAFKA_FILES }), ...brokerDefinitions.keys()].filter((name) =>
    OWN_FAMILIES.test(name),
  ),
];

/** Endings of the names in kafka-python, aiokafka and other tools that differ by more than their punctuation. */
const OTHER_NAMES: Readonly<Record<string, string>> = {
  sslcafile: "ssl.ca.location",
  sslcertfile: "ssl.certificate.location",
  sslkeyfile: "ssl.key.location",
  sslpassword: "ssl.key.password",
  saslplainusername: "sasl.username",
  saslplainpassword: "sasl.password",
};

/** Settings that replace or add a check with code that Holdfast does not have. */
const PLUG_INS =
  /^(security\.providers|ssl\.engine\.factory\.class|sasl\.(login|(client|login)\.callback\.handler)\.class)$/;
/** librdkafka's settings that Holdfast lacks. */
const UNSUPPORTED =
  /^(ssl\.(crl\.location|curves\.list|sigalgs\.list|providers|engine\.(id|location))|sasl\.oauthbearer\.config)$/;
/** Settings of config providers, of a broker that shares the file, and of a mechanism that has an error of its own. */
const FOR_OTHERS = /^(config\.providers|listener\.|sasl\.kerberos\.)/;
const REGISTRY_PREFIX = "schema.registry.";
const SECURITY_WORD = /(^|[^a-z])(security|sasl|ssl|tls|jaas|(trust|key)[^a-z]?store)([^a-z]|$)/;
const BARE_LOGIN = /^\W*(kafka\W?_?)?(user(name)?|password|mechanism|api\W?_?(key|secret))\W*$/;
const PROTOCOL_VALUE = /^\W*(SASL_SSL|SASL_PLAINTEXT|SSL)\W*$/i;
/** Credentials and trusted authorities, by the part of `security.protocol` that they need. */
const NEEDS: readonly (readonly [RegExp, string])[] = [
  [/^sasl\.(jaas\.config|username|password|oauthbearer\.token\.endpoint\.url)$/, "SASL"],
  [/^ssl\.((ca|key|certificate)\.(location|pem)|(key|trust)store\.(location|key|certificates?(\.chain)?))$/, "SSL"],
];

const JAVA_TWINS = new Map([
  ["sasl.mechanisms", "sasl.mechanism"],
  ["sasl.username", "sasl.jaas.config"],
]);

/** Returns the first line that would be ignored, or null if there is none. */
export function findIgnoredSetting(properties: ReadonlyMap<string, string>): IgnoredSetting | null {
  const lines = [...properties].filter(([, value]) => value !== "");
  // A misspelt protocol also leaves other lines without effect, so it must be reported first.
  for (const check of [checkName, checkEffect])
    for (const [name, value] of lines) {
      const found = check(name, value, properties);
      if (found !== null) return { name, ...found };
    }
  return null;
}

type Finding = Omit<IgnoredSetting, "name"> | null;

function checkName(name: string, value: string, properties: ReadonlyMap<string, string>): Finding {
  const prefix = name.startsWith(REGISTRY_PREFIX) ? REGISTRY_PREFIX : "";
  if (KNOWN.includes(name.slice(prefix.length)) || FOR_OTHERS.test(name)) return null;
  if (UNSUPPORTED.test(name)) return { problem: `${name} is not supported`, advice: "Remove the line." };
  // After `export`, or the dash of a list, the name is parsed as a part of the value.
  const hasLead = /^(export|set|-|--?[\w-]+)$/i.test(name) && /^["']?[\w.-]+["']?\s*[=:]/.test(value);
  const written = hasLead ? value.split(/[=:\s]/, 1)[0] : name;
  const words = written
    .slice(prefix.length)
    .replace(/([a-z])([A-Z][a-z]{2})/g, "$1.$2")
    .toLowerCase();
  const meant = meantBy(words) ?? (PROTOCOL_VALUE.test(value) ? PROTOCOL : null);
  if (meant === null && !SECURITY_WORD.test(words) && !BARE_LOGIN.test(words)) return null;
  // Other programs may share the file, as with Kafka Connect's producer.sasl.mechanism next to sasl.mechanism.
  const hasPrefix = !/^\W*(security|sasl|ssl|tls|enable)/.test(words) && words.includes(".");
  const isRepeat = meant !== null && properties.has(meant);
  if (hasPrefix && (meant === null ? properties.has(PROTOCOL) : isRepeat)) return null;
  // A piece of a key or password that has slipped onto its own line must not be printed.
  const shown = /^\W*([a-z]+([A-Z][a-z]+)*|[A-Z]+)([._-][A-Za-z0-9]+)+\W*$/.test(written) || meant !== null;
  const subject = shown ? written.replace(/^\W+|\W+$/g, "") : "this line";
  return {
    problem: `${subject} looks like a security setting, but would be ignored`,
    advice:
      meant === null
        ? "Remove the line, or use the name that Java's client or librdkafka has for it."
        : `Write it as ${prefix}${meant}=VALUE, without quotes.`,
  };
}

/** Returns the setting that a name in lower case stands for, after a prefix, in another spelling or with a typo. */
function meantBy(name: string): string | null {
  const squash = (text: string): string => text.replace(/[^a-z0-9]/g, "");
  const letters = squash(name);
  return (
    KNOWN.find((known) => letters.endsWith(squash(known))) ??
    Object.entries(OTHER_NAMES).find(([ending]) => letters.endsWith(ending))?.[1] ??
    findSimilarName(name, KNOWN)
  );
}

function checkEffect(name: string, value: string, properties: ReadonlyMap<string, string>): Finding {
  if (PLUG_INS.test(name) && !value.startsWith("org.apache.kafka."))
    return { problem: `${name} names a Java class, which Holdfast cannot run`, advice: "Remove the line." };
  // A file may have a login in both forms, of which Java's applies.
  const java = JAVA_TWINS.get(name);
  if (java !== undefined && properties.get(java)?.toUpperCase().includes(value.toUpperCase()) === false)
    return { problem: `${name} would be ignored, because ${java} has another value`, advice: "Remove one of the two." };
  const protocol = properties.get(PROTOCOL)?.toUpperCase();
  // An invalid protocol has an error of its own.
  if (protocol !== undefined && !/^((SASL_)?(PLAINTEXT|SSL))$/.test(protocol)) return null;
  const isMechanism = protocol === undefined && /^sasl\.mechanisms?$/.test(name);
  const part = isMechanism ? "SASL" : NEEDS.find(([pattern]) => pattern.test(name))?.[1];
  if (part === undefined || protocol?.includes(part)) return null;
  return {
    problem: `${name} would be ignored, because ${PROTOCOL} is ${protocol ?? "not set"}`,
    advice: `Set ${PROTOCOL} to SASL_SSL or ${part === "SASL" ? "SASL_PLAINTEXT" : "SSL"}, or remove the line.`,
  };
}
