// What Holdfast would make of Apache Kafka's configs, whether they come from a running broker or from its files.
import { brokerDefinitions, type Definitions, dynamicOnlyDefinitions } from "../../core/config/catalogue.ts";
import { isFixedWhileRunning } from "../../core/config/config-rules.ts";
import { defaultReplicationFactor, defaultText } from "../../core/config/defaults.ts";
import type { ConfigDefinition } from "../../core/config/definition.ts";
import type { NodeConfig } from "../../core/config/node-config.ts";
import { type ConfigProblem, type ConfigSources, nodeConfigFrom } from "../../core/config/node-config-from.ts";
import {
  describeUnappliedConfigs,
  findUnappliedConfigs,
  STORED_ACCESS_REMEDY,
} from "../../core/config/security/stored-access.ts";
import { type BrokerOverrides, type Overrides, usableText } from "../../core/config/settings.ts";
import { baseConfigName, brokerSynonyms } from "../../core/config/synonyms.ts";
import { describeIgnoredConfigs } from "../../core/config/unsupported.ts";
import { parseValue } from "../../core/config/values.ts";
import { unsupportedFeatures } from "../../core/metadata/feature-levels.ts";
import type { FeaturesImage } from "../../core/metadata/image.ts";
import { metadataVersionName } from "../../core/metadata/release-versions.ts";
import { setTimeouts, timeoutCosts } from "../../core/raft/liveness-times.ts";
import { finding, type MoveFinding, startObstacle } from "./verdict.ts";

const ZOOKEEPER = finding(
  "obstacle",
  "ZooKeeper mode",
  "The cluster keeps its metadata in ZooKeeper, which Holdfast cannot read.",
  "Complete a migration to KRaft with Apache Kafka 3.9, or copy the topics with MirrorMaker 2.",
);
/** Configs that Apache Kafka 4.0 removed although they had an effect, with what to do instead. */
const SUCCESSORS: readonly (readonly [RegExp, string])[] = [
  [
    /timestamp\.difference\.max\.ms$/,
    "Use the configs that end in timestamp.before.max.ms and timestamp.after.max.ms.",
  ],
  [/message\.format\.version$/, "Remove it. If it was ever below 0.11, check each node's files for old records."],
];
/** Configs whose defaults make no difference with one broker. */
const REPLICATION = ["default.replication.factor", "min.insync.replicas"];
/** Configs whose defaults no client notices: thread pools, and group protocols that Apache Kafka 3 only previewed. */
const UNNOTICED = /thread\.pool|^group\.(consumer\.|share\.|coordinator\.rebalance)/;

/**
 * Checks a node's static configs as a start does. `config` is null if they allow no further checks.
 * `isVisible` says whether `sources` would have a config's value if it were set.
 */
export function checkStaticConfigs(
  sources: ConfigSources,
  isVisible: (name: string) => boolean = () => true,
): { config: NodeConfig | null; findings: MoveFinding[] } {
  const first = nodeConfigFrom(sources);
  const lacksRoles = first.problems.some(({ name }) => name === "process.roles");
  if (lacksRoles && first.warnings.some(({ name }) => name === "zookeeper.connect"))
    return { config: null, findings: [ZOOKEEPER] };
  // An invalid value ends a start before its other checks, so those run with the default in its place.
  const overrides = new Map(sources.overrides);
  for (const { name } of first.problems) {
    const text = brokerDefinitions.get(name)?.defaultValue ?? null;
    if (text !== null && !name.includes("listener")) overrides.set(name, text);
  }
  const { parsed, problems, warnings } = first.parsed === null ? nodeConfigFrom({ ...sources, overrides }) : first;
  const errors = new Map([...first.problems, ...problems].map((each) => [each.message, each]));
  const findings = [...errors.values()].filter(({ name }) => parsed === null || isVisible(name)).map(configObstacle);
  // Whether a misspelling stops the start depends on its value, which may be hidden.
  const misspellings = [...errors.values()].filter(
    ({ name }) => parsed !== null && !isVisible(name) && parsed.properties.has(name) && !brokerDefinitions.has(name),
  );
  for (const { name, message } of [...warnings, ...misspellings])
    if (isVisible(name) || !brokerDefinitions.has(name))
      findings.push(finding("warning", "config", message, remedyFor(name)));
  if (parsed?.properties.get("zookeeper.metadata.migration.enable")?.trim() === "true") findings.push(ZOOKEEPER);
  for (const cost of timeoutCosts(parsed === null ? [] : setTimeouts(parsed)))
    findings.push(finding("note", "failover", `${cost} Remove it for the faster failover.`));
  const given = [...(parsed?.properties ?? [])];
  const plugins = given.flatMap(([name, text]) => (isIgnoredPlugin(name, text) ? name : []));
  for (const name of plugins)
    findings.push(
      finding(
        "warning",
        "Java plugin",
        `The classes in ${name} would not run.`,
        "Make sure that nothing depends on them. Metrics are at /metrics of http.listeners.",
      ),
    );
  const ignored = describeIgnoredConfigs(given.flatMap(([name]) => (plugins.includes(name) ? [] : name)));
  if (ignored !== null) findings.push(finding("note", "config", ignored));
  return { config: parsed, findings };
}

function configObstacle({ name, message }: ConfigProblem): MoveFinding {
  if (message.includes("GSSAPI"))
    return finding("obstacle", "Kerberos", message, "Move clients and nodes to SCRAM, OAuth or certificates first.");
  if (/\.class(\.name)?$/.test(name))
    return finding("obstacle", "Java plugin", message, "Use a built-in feature instead, or stay on Apache Kafka.");
  return finding("obstacle", "config", message, "Correct it in the node's file or variables.");
}

function isIgnoredPlugin(name: string, text: string): boolean {
  const namesClasses = /reporters$|^security\.providers$|\.assignors$|login\..*class$/.test(name);
  const isForeign = (each: string): boolean => each.includes(".") && !each.trim().startsWith("org.apache.kafka.");
  return namesClasses && brokerDefinitionOf(name)?.isIgnored === true && text.split(",").some(isForeign);
}

function brokerDefinitionOf(name: string): ConfigDefinition | undefined {
  return brokerDefinitions.get(baseConfigName(name) ?? name) ?? dynamicOnlyDefinitions.get(name);
}

function remedyFor(name: string): string {
  return SUCCESSORS.find(([names]) => names.test(name))?.[1] ?? "Correct or remove it.";
}

export function checkDynamicConfigs(overrides: BrokerOverrides, config: NodeConfig): MoveFinding[] {
  const unapplied = findUnappliedConfigs(overrides, config);
  const findings = [...new Map([...overrides.cluster, ...overrides.broker])].flatMap(([name, text]) => {
    if (unapplied.includes(name)) return [];
    const definition = brokerDefinitionOf(name);
    const isFixed =
      definition !== undefined &&
      (definition.updateMode === "read-only" || isFixedWhileRunning(name, text, definition));
    if (!isFixed || definition.isIgnored) return checkStoredValue(name, text, definition);
    return finding(
      "warning",
      "dynamic config",
      `Holdfast reads ${name} only from the node's file.`,
      STORED_ACCESS_REMEDY,
    );
  });
  if (unapplied.length > 0)
    findings.push(finding("obstacle", "dynamic config", describeUnappliedConfigs(unapplied), STORED_ACCESS_REMEDY));
  return findings;
}

/** Checks the configs of a topic or group. */
export function checkResourceConfigs(overrides: Overrides, definitions: Definitions): MoveFinding[] {
  return [...overrides].flatMap(([name, text]) => checkStoredValue(name, text, definitions.get(name)));
}

function checkStoredValue(name: string, text: string, definition: ConfigDefinition | undefined): MoveFinding[] {
  const what = "dynamic config";
  if (definition === undefined)
    return [finding("warning", what, `${name} is unknown or removed, and would have no effect.`, remedyFor(name))];
  if (definition.isIgnored)
    return [finding(isIgnoredPlugin(name, text) ? "warning" : "note", what, `${name} would have no effect.`)];
  if (/\$\{[^}:]+:/.test(text))
    return [
      finding(
        "warning",
        what,
        `${name} refers to a config provider, which works only in a node's file.`,
        "Set the value itself.",
      ),
    ];
  const usable = usableText(definition, text);
  if (usable === text) return [];
  const outcome = usable === null ? "have no effect" : `act as ${usable}`;
  return [
    finding(
      "warning",
      what,
      `${name}=${text} would ${outcome}: ${parseValue(definition, text).reason}.`,
      "Set a valid value.",
    ),
  ];
}

/** Reports the configs that nothing sets, and whose default is not the one in `kafkaDefaults`. */
export function checkDefaults(
  kafkaDefaults: Overrides,
  { cluster, broker }: BrokerOverrides,
  config: NodeConfig,
  brokers: number,
): MoveFinding[] {
  const isSet = (name: string): boolean => [config.properties, cluster, broker].some((layer) => layer.has(name));
  return [...kafkaDefaults].flatMap(([name, text]) => {
    const definition = brokerDefinitions.get(name);
    if (definition === undefined || definition.isIgnored || brokerSynonyms(name).some(isSet)) return [];
    if (UNNOTICED.test(name) || (brokers === 1 && REPLICATION.includes(name))) return [];
    const own =
      name === REPLICATION[0] ? String(defaultReplicationFactor(config, brokers)) : defaultText(definition, config);
    if (own === null || String(parseValue(definition, own).value) === String(parseValue(definition, text).value))
      return [];
    return finding(
      "warning",
      "default",
      `${name} would change from ${text} to ${own}.`,
      `To keep it, set ${name}=${text} on every node.`,
    );
  });
}

/** Apache Kafka 3 accepts the wrong nonce that older releases of librdkafka send. */
export function checkScramClients(metadataVersion: number, usesScram: boolean): MoveFinding[] {
  if (!usesScram || !metadataVersionName(metadataVersion)?.startsWith("3.")) return [];
  const detail = "Clients on librdkafka before 2.6.1, such as many builds of kcat, could no longer log in with SCRAM.";
  return [finding("warning", "access", detail, "Upgrade them first, or set holdfast.scram.legacy.nonce.enable=true.")];
}

export function checkFeatures(features: FeaturesImage): MoveFinding {
  const problem = unsupportedFeatures(features);
  if (problem !== null) return startObstacle("feature levels", problem);
  const name = metadataVersionName(features.metadataVersion);
  return name === null
    ? finding(
        "obstacle",
        "feature levels",
        "The cluster has no known metadata.version.",
        "Upgrade to Apache Kafka 3.9 first, and raise it with kafka-features.sh.",
      )
    : finding("note", "feature levels", `metadata.version is ${name}. Holdfast keeps all levels, so you can go back.`);
}
