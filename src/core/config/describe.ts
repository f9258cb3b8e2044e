import {
  brokerDefinitions,
  clientMetricsDefinitions,
  dynamicOnlyDefinitions,
  groupDefinitions,
  topicDefinitions,
} from "./catalogue.ts";
import { defaultReplicationFactor, defaultText } from "./defaults.ts";
import type { ConfigDefinition, ConfigType } from "./definition.ts";
import type { NodeConfig } from "./node-config.ts";
import { type BrokerOverrides, EffectiveBroker, EffectiveResource, type Overrides } from "./settings.ts";
import { baseConfigName, brokerSynonyms } from "./synonyms.ts";
import { canonicalText } from "./values.ts";

/** Ids of DescribeConfigsResponse.ConfigSource. */
export const ConfigSource = {
  topic: 1,
  dynamicBroker: 2,
  dynamicDefaultBroker: 3,
  staticBroker: 4,
  default: 5,
  dynamicBrokerLogger: 6,
  clientMetrics: 7,
  group: 8,
} as const;

/** Ids of DescribeConfigsResponse.ConfigType, in which 0 means unknown. */
const TYPE_IDS: Record<ConfigType, number> = {
  boolean: 1,
  string: 2,
  int: 3,
  short: 4,
  long: 5,
  double: 6,
  list: 7,
  class: 8,
  password: 9,
};

export interface DescribedSynonym {
  readonly name: string;
  readonly value: string | null;
  readonly source: number;
}

/** One config in a DescribeConfigs response, with the protocol's field names. */
export interface DescribedConfig {
  readonly name: string;
  /** Value of the config; null if it has none or is sensitive. */
  readonly value: string | null;
  readonly readOnly: boolean;
  readonly configSource: number;
  readonly isSensitive: boolean;
  readonly synonyms: readonly DescribedSynonym[];
  readonly configType: number;
  readonly documentation: string | null;
}

export interface DescribeOptions {
  /** Names of the configs to describe; null or empty for all. */
  readonly keys: readonly string[] | null;
  readonly includeSynonyms: boolean;
  readonly includeDocumentation: boolean;
  /**
   * Number of registered brokers, which determines the default of `default.replication.factor`; 1
   * if omitted.
   */
  readonly brokers?: number;
}

export function describeTopic(
  topic: Overrides,
  broker: BrokerOverrides,
  node: NodeConfig,
  options: DescribeOptions,
): DescribedConfig[] {
  const effective = new EffectiveResource(topicDefinitions, topic, new EffectiveBroker(broker, node));
  return selectDefinitions(topicDefinitions.values(), topic, options).map((definition) => {
    const value = displayValue(definition, effective.textOf(definition));
    // Kafka describes only the first synonym. `describeSynonyms` returns that synonym and all other
    // configs with the same meaning.
    const synonyms =
      definition.synonyms.length === 0 ? [] : describeSynonyms(definition.synonyms[0], broker, node, options);
    if (topic.has(definition.name)) {
      synonyms.unshift({ name: definition.name, value, source: ConfigSource.topic });
    }
    return describeConfig(definition, value, synonyms, false, options);
  });
}

/** Describes the configs of the broker that runs on this node. */
export function describeBroker(broker: BrokerOverrides, node: NodeConfig, options: DescribeOptions): DescribedConfig[] {
  const effective = new EffectiveBroker(broker, node);
  const described = selectDefinitions(brokerDefinitions.values(), node.properties, options).map((definition) => {
    const text = definition.name === "default.replication.factor" ? replicationFactorText(node, options) : null;
    const value = displayValue(definition, text ?? effective.textOf(definition));
    return describeBrokerConfig(definition, value, describeSynonyms(definition.name, broker, node, options), options);
  });
  const others = new Map([...node.properties, ...broker.cluster, ...broker.broker]);
  for (const [name, text] of others) {
    if (!brokerDefinitions.has(name) && isSelected(name, options)) {
      described.push(describeUnlistedConfig(name, text, describeSynonyms(name, broker, node, options), options));
    }
  }
  return described;
}

/** Describes the cluster-wide dynamic configs (the broker resource ""). */
export function describeCluster(cluster: Overrides, options: DescribeOptions): DescribedConfig[] {
  const entries: DescribedConfig[] = [];
  for (const [name, text] of cluster) {
    if (!isSelected(name, options)) continue;
    const definition = findDefinition(name);
    const value = definition === null || definition.isSensitive ? null : text;
    const synonyms = brokerSynonyms(name)
      .filter((synonym) => cluster.has(synonym))
      .map((synonym) => ({
        name: synonym,
        value: value === null ? null : (cluster.get(synonym) as string),
        source: ConfigSource.dynamicDefaultBroker,
      }));
    entries.push(
      definition === null || !brokerDefinitions.has(name)
        ? describeUnlistedConfig(name, text, synonyms, options)
        : describeBrokerConfig(definition, displayValue(definition, text), synonyms, options),
    );
  }
  return entries;
}

export function describeGroup(
  group: Overrides,
  broker: BrokerOverrides,
  node: NodeConfig,
  options: DescribeOptions,
): DescribedConfig[] {
  const effective = new EffectiveResource(groupDefinitions, group, new EffectiveBroker(broker, node));
  return selectDefinitions(groupDefinitions.values(), group, options).map((definition) => {
    const value = displayValue(definition, effective.textOf(definition));
    const { name, defaultValue } = definition;
    const synonyms =
      definition.synonyms.length > 0
        ? describeSynonyms(definition.synonyms[0], broker, node, options)
        : [{ name, value: defaultValue, source: ConfigSource.default }];
    if (group.has(name)) synonyms.unshift({ name, value, source: ConfigSource.group });
    return describeConfig(definition, value, synonyms, false, options);
  });
}

export function describeClientMetrics(overrides: Overrides, options: DescribeOptions): DescribedConfig[] {
  return selectDefinitions(clientMetricsDefinitions.values(), overrides, options).map((definition) => {
    const own = overrides.get(definition.name);
    const value = displayValue(definition, own ?? definition.defaultValue);
    const synonyms = own === undefined ? [] : [{ name: definition.name, value, source: ConfigSource.clientMetrics }];
    return describeConfig(definition, value, synonyms, false, options);
  });
}

function isSelected(name: string, { keys }: DescribeOptions): boolean {
  return keys === null || keys.length === 0 || keys.includes(name);
}

/**
 * Returns the definitions of the requested configs. Internal configs are included only if they are
 * set.
 */
function selectDefinitions(
  all: Iterable<ConfigDefinition>,
  given: Overrides,
  options: DescribeOptions,
): ConfigDefinition[] {
  return [...all].filter(({ name, isInternal }) => (!isInternal || given.has(name)) && isSelected(name, options));
}

function displayValue(definition: ConfigDefinition, text: string | null): string | null {
  return text === null || definition.isSensitive ? null : canonicalText(definition, text);
}

function replicationFactorText(node: NodeConfig, options: DescribeOptions): string {
  return String(defaultReplicationFactor(node, options.brokers ?? 1));
}

function describeConfig(
  definition: ConfigDefinition,
  value: string | null,
  synonyms: readonly DescribedSynonym[],
  readOnly: boolean,
  options: DescribeOptions,
): DescribedConfig {
  return {
    name: definition.name,
    value,
    readOnly,
    configSource: synonyms.length === 0 ? ConfigSource.default : synonyms[0].source,
    isSensitive: definition.isSensitive,
    synonyms: options.includeSynonyms ? synonyms : [],
    configType: TYPE_IDS[definition.type],
    documentation: options.includeDocumentation ? documentationOf(definition) : null,
  };
}

function documentationOf({ isIgnored, documentation }: ConfigDefinition): string {
  return isIgnored ? `Accepted for compatibility but has no effect. ${documentation}` : documentation;
}

function describeBrokerConfig(
  definition: ConfigDefinition,
  value: string | null,
  synonyms: readonly DescribedSynonym[],
  options: DescribeOptions,
): DescribedConfig {
  return describeConfig(definition, value, synonyms, definition.updateMode === "read-only", options);
}

/**
 * Describes a config that is not a regular broker config: a listener override, a dynamic-only
 * config or an unknown config. The value of an unknown config is hidden.
 */
function describeUnlistedConfig(
  name: string,
  text: string,
  synonyms: readonly DescribedSynonym[],
  options: DescribeOptions,
): DescribedConfig {
  const definition = findDefinition(name);
  return {
    name,
    value: definition === null || definition.isSensitive ? null : text,
    readOnly: !dynamicOnlyDefinitions.has(name),
    configSource: synonyms.length === 0 ? ConfigSource.default : synonyms[0].source,
    isSensitive: definition?.isSensitive ?? true,
    synonyms: options.includeSynonyms ? synonyms : [],
    configType: definition === null ? 0 : TYPE_IDS[definition.type],
    documentation: options.includeDocumentation && definition !== null ? documentationOf(definition) : null,
  };
}

function findDefinition(name: string): ConfigDefinition | null {
  const base = baseConfigName(name) ?? name;
  return brokerDefinitions.get(base) ?? dynamicOnlyDefinitions.get(base) ?? null;
}

/**
 * Returns a broker config's values from all sources, in order of precedence. The first value
 * applies.
 */
function describeSynonyms(
  name: string,
  broker: BrokerOverrides,
  node: NodeConfig,
  options: DescribeOptions,
): DescribedSynonym[] {
  const names = brokerSynonyms(name);
  const isHidden = findDefinition(name)?.isSensitive ?? true;
  const found: DescribedSynonym[] = [];
  const add = (source: number, textOf: (synonym: string) => string | null | undefined) => {
    for (const synonym of names) {
      const text = textOf(synonym) ?? null;
      if (text !== null) found.push({ name: synonym, value: isHidden ? null : text, source });
    }
  };
  add(ConfigSource.dynamicBroker, (synonym) => broker.broker.get(synonym));
  add(ConfigSource.dynamicDefaultBroker, (synonym) => broker.cluster.get(synonym));
  add(ConfigSource.staticBroker, (synonym) => node.properties.get(synonym));
  add(ConfigSource.default, (synonym) => {
    if (synonym === "default.replication.factor" && !node.properties.has(synonym)) {
      return replicationFactorText(node, options);
    }
    const definition = brokerDefinitions.get(synonym);
    return definition === undefined ? null : defaultText(definition, node);
  });
  const first = found.findIndex((synonym) => synonym.name === name);
  return first === -1 ? [] : found.slice(first);
}
