import type { TopicNames } from "./catalogue.ts";
import type { ConfigValues, NodeConfig } from "./node-config.ts";
import type { Problems } from "./problems.ts";
import { bucketUrlOf, type Rule, S3_RULES, type S3Settings, SOURCE_NAMES, sourceNamed } from "./s3-settings.ts";
import { findSimilarName, misspellingReason } from "./similar-name.ts";

/** The topic that lists the remote segments. */
export const REMOTE_METADATA_TOPIC = "__remote_log_metadata";

const STORAGE_PACKAGE = "org.apache.kafka.server.log.remote";
const DIRECTORY_STORE = `${STORAGE_PACKAGE}.storage.LocalTieredStorage`;
const S3_STORE = "io.aiven.kafka.tieredstorage.RemoteStorageManager";
const METADATA_MANAGER = `${STORAGE_PACKAGE}.metadata.storage.TopicBasedRemoteLogMetadataManager`;
const TOPIC_SETTINGS = ["num.partitions", "replication.factor", "min.isr"] as const;
/** Value of `local.retention.*` that stands for the value of `retention.*`. */
export const SAME_AS_TOTAL = -2;

const DIRECTORY_RULES: readonly Rule[] = [["dir", /./, "tiered storage needs a directory that all brokers share"]];

/** The store's optional configs without which segments would go to another place, or be stored unencrypted. */
const STORE_RISKS: ReadonlyMap<string, "lose" | "expose"> = new Map([
  ["key.prefix", "lose"],
  ["storage.s3.endpoint.url", "expose"],
  ["encryption.enabled", "expose"],
]);

function storeClass(config: NodeConfig): string {
  return config.optionalText("remote.log.storage.manager.class.name") ?? DIRECTORY_STORE;
}

/** Returns the settings of the S3 store, or null if the broker uses a directory. */
export function s3Settings(config: NodeConfig): S3Settings | null {
  if (storeClass(config) !== S3_STORE) return null;
  const [bucket, region, endpoint, pathStyle] = [
    "bucket.name",
    "region",
    "endpoint.url",
    "path.style.access.enabled",
  ].map((key) => storeProperty(config, `storage.s3.${key}`));
  const { keyId, secret, token, source, provider, profile } = credentialProperties(config);
  const kind = sourceNamed(source.value || provider.value);
  const keys = { accessKeyId: keyId.value, secretAccessKey: secret.value, sessionToken: token.value || undefined };
  return {
    bucket: bucket.value,
    bucketUrl: bucketUrlOf(bucket.value, region.value, endpoint.value, pathStyle.value),
    region: region.value,
    keyPrefix: storeProperty(config, "key.prefix").value,
    credentials: kind === null ? { kind: "keys", ...keys } : { kind, profile: profile.value },
    names: {
      bucket: bucket.name,
      region: region.name,
      endpoint: endpoint.name,
      source: provider.value === "" ? source.name : provider.name,
      accessKeyId: keyId.name,
      secretAccessKey: secret.name,
      sessionToken: token.name,
    },
  };
}

function credentialProperties(
  config: NodeConfig,
): Record<"keyId" | "secret" | "token" | "source" | "provider" | "profile", ReturnType<typeof storeProperty>> {
  const property = (key: string): ReturnType<typeof storeProperty> => storeProperty(config, `storage.aws.${key}`);
  return {
    keyId: property("access.key.id"),
    secret: property("secret.access.key"),
    token: property("session.token"),
    source: property("credentials.source"),
    provider: property("credentials.provider.class"),
    profile: property("profile"),
  };
}

/** Reports an error unless the configs name exactly one source of credentials. */
function checkCredentials(config: NodeConfig, problems: Problems): void {
  const { keyId, secret, token, source, provider, profile } = credentialProperties(config);
  const chosen = source.value === "" ? provider : source;
  if (chosen.value === "") {
    const reason = `it is required, unless ${source.name} is one of ${SOURCE_NAMES.join(", ")}`;
    for (const { name, value } of [keyId, secret]) if (value === "") problems.error(name, reason);
  } else {
    for (const other of [keyId, secret, token, provider])
      if (other !== chosen && other.value !== "") problems.error(other.name, `it cannot be used with ${chosen.name}`);
  }
  if (profile.value !== "" && sourceNamed(chosen.value) !== "profile")
    problems.error(profile.name, `it requires ${source.name}=profile`);
}

/** Returns the full name and the value of one of the store's properties. The value is "" if unset. */
export function storeProperty(config: NodeConfig, key: string): { readonly name: string; readonly value: string } {
  const name = config.text("remote.log.storage.manager.impl.prefix") + key;
  return { name, value: config.properties.get(name)?.trim() ?? "" };
}

function topicPropertyName(config: NodeConfig, key: string): string {
  return `${config.text("remote.log.metadata.manager.impl.prefix")}remote.log.metadata.topic.${key}`;
}

/** Returns the size and configs of `REMOTE_METADATA_TOPIC`, or null without tiered storage. */
export function remoteMetadataSpec(config: NodeConfig): {
  readonly name: string;
  readonly numPartitions: number;
  readonly replicationFactor: number;
  readonly configs: readonly { readonly name: string; readonly value: string }[];
} | null {
  if (!config.boolean("remote.log.storage.system.enable")) return null;
  const setting = (key: (typeof TOPIC_SETTINGS)[number], defaultValue: number): number =>
    Number(config.properties.get(topicPropertyName(config, key)) ?? defaultValue);
  const replicationFactor = setting("replication.factor", config.number("offsets.topic.replication.factor"));
  return {
    name: REMOTE_METADATA_TOPIC,
    numPartitions: setting("num.partitions", 50),
    replicationFactor,
    configs: [
      { name: "cleanup.policy", value: "delete" },
      { name: "min.insync.replicas", value: String(setting("min.isr", Math.min(2, replicationFactor))) },
      { name: "retention.bytes", value: "-1" },
      { name: "retention.ms", value: "-1" },
    ],
  };
}

/** Reports the configs with which a broker cannot use tiered storage. */
export function checkTieredStorage(config: NodeConfig, problems: Problems): void {
  if (!config.boolean("remote.log.storage.system.enable") || !config.isBroker) return;
  if (config.text("remote.log.metadata.manager.class.name") !== METADATA_MANAGER) {
    const reason = "Java classes are not supported; only Kafka's default is built in";
    problems.error("remote.log.metadata.manager.class.name", reason);
  }
  for (const name of TOPIC_SETTINGS.map((key) => topicPropertyName(config, key))) {
    if (!/^\s*[1-9]\d{0,3}\s*$/.test(config.properties.get(name) ?? "1"))
      problems.error(name, "it must be a whole number from 1 to 9999");
  }
  const retention = topicPropertyName(config, "retention.ms");
  if ((config.properties.get(retention)?.trim() ?? "-1") !== "-1")
    problems.error(retention, "it must be -1, because remote segments cannot be read without their metadata");
  const store = storeClass(config);
  if (store !== DIRECTORY_STORE && store !== S3_STORE) {
    const reason = `Java classes are not supported; the built-in stores are ${DIRECTORY_STORE} and ${S3_STORE}`;
    problems.error("remote.log.storage.manager.class.name", reason);
    return;
  }
  const rules = store === S3_STORE ? S3_RULES : DIRECTORY_RULES;
  for (const [key, pattern, reason] of rules) {
    const { name, value } = storeProperty(config, key);
    if (!pattern.test(value)) problems.error(name, reason);
  }
  if (store === S3_STORE) checkCredentials(config, problems);
  const credentials = store === S3_STORE ? Object.values(credentialProperties(config)) : [];
  const known = [...rules.map(([key]) => storeProperty(config, key)), ...credentials].map(({ name }) => name);
  const prefix = storeProperty(config, "").name;
  for (const [name, value] of config.properties) {
    if (!name.startsWith(prefix) || known.includes(name)) continue;
    const similar = findSimilarName(name, known);
    const risk = STORE_RISKS.get(similar?.slice(prefix.length) ?? "");
    if (similar !== null && risk !== undefined && !config.properties.has(similar) && !/^\s*(false)?\s*$/i.test(value))
      problems.error(name, misspellingReason(similar, risk));
    else problems.warn(name, `the store ignores this config${similar === null ? "" : `; did you mean ${similar}?`}`);
  }
}

/** Returns why a topic's configs for tiered storage are invalid, or null if they are valid. */
export function validateTieredTopic(
  values: ConfigValues<TopicNames>,
  previous: ReadonlyMap<string, string>,
  node: NodeConfig,
): string | null {
  if (!values.boolean("remote.storage.enable")) {
    const wasTiered = previous.get("remote.storage.enable")?.trim().toLowerCase() === "true";
    if (!wasTiered || values.boolean("remote.log.delete.on.disable")) return null;
    return (
      "It is invalid to disable remote storage without deleting remote data. If you want to keep the remote data and " +
      "turn to read only, please set `remote.storage.enable=true,remote.log.copy.disable=true`. If you want to disable " +
      "remote storage and delete all remote data, please set `remote.storage.enable=false,remote.log.delete.on.disable=true`."
    );
  }
  if (!node.boolean("remote.log.storage.system.enable"))
    return "Tiered Storage functionality is disabled in the broker. Topic cannot be configured with remote log storage. remote.storage.enable=true requires remote.log.storage.system.enable=true on all brokers and controllers.";
  if (values.list("cleanup.policy").includes("compact"))
    return "Remote log storage only supports topics with cleanup.policy=delete or cleanup.policy being an empty list.";
  for (const unit of ["ms", "bytes"] as const) {
    const local = values.number(`local.retention.${unit}`);
    const total = values.number(`retention.${unit}`);
    const lag = values.number(`remote.copy.lag.${unit}`);
    const kept = local === SAME_AS_TOTAL ? total : local;
    if (kept >= 0 && lag > kept)
      return `Invalid value ${lag} for configuration remote.copy.lag.${unit}: Value must not exceed local.retention.${unit} (effective value: ${kept})`;
    if (local === SAME_AS_TOTAL || local === total) continue;
    const invalid = `Invalid value ${local} for configuration local.retention.${unit}`;
    if (values.boolean("remote.log.copy.disable"))
      return `When \`remote.log.copy.disable\` is set to true, the \`local.retention.${unit}\` and \`retention.${unit}\` must be set to the identical value because there will be no more logs copied to the remote storage.`;
    if (total >= 0 && local < 0)
      return `${invalid}: Value must not be -1 as retention.${unit} value is set as ${total}.`;
    if (total >= 0 && local > total)
      return `${invalid}: Value must not be more than retention.${unit} property value: ${total}`;
  }
  return null;
}
