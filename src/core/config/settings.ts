import { assert } from "../base/assert.ts";
import {
  brokerDefinitions,
  type ConfigNames,
  type GroupNames,
  groupDefinitions,
  type TopicNames,
  topicDefinitions,
} from "./catalogue.ts";
import { defaultText } from "./defaults.ts";
import type { ConfigDefinition } from "./definition.ts";
import type { ConfigValues, NodeConfig } from "./node-config.ts";
import { brokerSynonyms, unitFactor } from "./synonyms.ts";
import { type ConfigValue, DefinedValues, parseValue } from "./values.ts";

/** Dynamic configs of one resource by name, from the metadata image. */
export type Overrides = ReadonlyMap<string, string>;

/**
 * The dynamic configs that apply to one broker: the cluster-wide configs (the broker resource "")
 * and the broker's own.
 */
export interface BrokerOverrides {
  readonly cluster: Overrides;
  readonly broker: Overrides;
}

export const NO_OVERRIDES: Overrides = new Map();
export const NO_BROKER_OVERRIDES: BrokerOverrides = { cluster: NO_OVERRIDES, broker: NO_OVERRIDES };

/**
 * Effective configs of one topic on one node. Each value comes from the topic itself if it is set
 * there, then from the synonymous broker config, then from the default.
 */
export interface TopicSettings extends ConfigValues<TopicNames> {
  readonly log: LogConfig;
  /**
   * Value of `min.insync.replicas`. It may exceed the topic's number of replicas, so callers must
   * use the smaller of the two.
   */
  readonly minInsyncReplicas: number;
  readonly uncleanLeaderElection: boolean;
}

/** Returns the effective configs of one broker: those in its file, with dynamic changes applied. */
export function brokerSettings(broker: BrokerOverrides, node: NodeConfig): ConfigValues {
  return latestSettings(broker, node).broker;
}

/**
 * Returns the effective configs of a topic. All partitions of a topic share one object, and so do
 * all topics without overrides.
 */
export function topicSettings(topic: Overrides, broker: BrokerOverrides, node: NodeConfig): TopicSettings {
  const known = latestSettings(broker, node);
  const own = topic.size > 0 ? topic : NO_OVERRIDES;
  let settings = known.topics.get(own);
  if (settings === undefined) {
    settings = new EffectiveTopic(own, known.broker);
    known.topics.set(own, settings);
  }
  return settings;
}

const fileDefaultsByNode: WeakMap<NodeConfig, LogConfig> = new WeakMap();

/** Returns the log configs that a node's file alone gives a topic. */
export function fileTopicDefaults(node: NodeConfig): LogConfig {
  if (!fileDefaultsByNode.has(node))
    fileDefaultsByNode.set(node, new EffectiveTopic(NO_OVERRIDES, new EffectiveBroker(NO_BROKER_OVERRIDES, node)).log);
  return fileDefaultsByNode.get(node) as LogConfig;
}

/** Returns the effective configs of a group, as this node applies them. */
export function groupSettings(group: Overrides, broker: BrokerOverrides, node: NodeConfig): ConfigValues<GroupNames> {
  return new EffectiveResource(groupDefinitions, group, latestSettings(broker, node).broker);
}

interface CachedSettings {
  readonly overrides: BrokerOverrides;
  readonly broker: EffectiveBroker;
  /** Effective configs of topics, by the topic's overrides. */
  readonly topics: WeakMap<Overrides, TopicSettings>;
}

/**
 * Cache of the latest settings by node. An entry is valid as long as the override maps are the same
 * objects, because these maps are replaced rather than modified.
 */
const latestByNode: WeakMap<NodeConfig, CachedSettings> = new WeakMap();

function latestSettings(overrides: BrokerOverrides, node: NodeConfig): CachedSettings {
  const known = latestByNode.get(node);
  if (known?.overrides.cluster === overrides.cluster && known.overrides.broker === overrides.broker) return known;
  const fresh: CachedSettings = { overrides, broker: new EffectiveBroker(overrides, node), topics: new WeakMap() };
  latestByNode.set(node, fresh);
  return fresh;
}

export class EffectiveBroker extends DefinedValues {
  private readonly overrides: BrokerOverrides;
  private readonly node: NodeConfig;
  private readonly values: Map<string, ConfigValue> = new Map();

  constructor(overrides: BrokerOverrides, node: NodeConfig) {
    super(brokerDefinitions);
    this.overrides = overrides;
    this.node = node;
  }

  protected override value(definition: ConfigDefinition): ConfigValue {
    const known = this.values.get(definition.name);
    if (known !== undefined) return known;
    const text = this.textOf(definition);
    const value = text === null ? null : parseValue(definition, text).value;
    this.values.set(definition.name, value);
    return value;
  }

  /**
   * Returns the effective value as it was written, or the default; null if the config has neither.
   */
  textOf(definition: ConfigDefinition): string | null {
    const { name } = definition;
    const synonyms = brokerSynonyms(name);
    for (const layer of [this.overrides.broker, this.overrides.cluster]) {
      const text = layer.get(name);
      const usable = usableText(definition, text);
      if (usable !== null) return usable;
      // A dynamic config overrides the file's value even if it is a synonym in another unit, such
      // as hours.
      if (text === undefined && synonyms.some((synonym) => layer.has(synonym)))
        return defaultText(definition, this.node);
    }
    return this.node.properties.get(name) ?? defaultText(definition, this.node);
  }

  /**
   * Returns the value of the first config in `names` that has a value. Topics and groups inherit
   * this value.
   */
  textOfSynonyms(names: readonly string[]): string | null {
    for (const name of names) {
      const definition = brokerDefinitions.get(name);
      assert(definition !== undefined, `unknown broker config ${name}`);
      const text = this.textOf(definition);
      if (text === null) continue;
      const unit = unitFactor(name);
      return unit === 1 ? text : String(Number(text) * unit);
    }
    return null;
  }
}

/**
 * Effective configs of a topic or group. Each value comes from the resource itself if it is set
 * there, then from the synonymous broker config, then from the default.
 */
export class EffectiveResource<Names extends ConfigNames = never> extends DefinedValues<Names> {
  private readonly overrides: Overrides;
  private readonly broker: EffectiveBroker;

  constructor(definitions: ReadonlyMap<string, ConfigDefinition>, overrides: Overrides, broker: EffectiveBroker) {
    super(definitions);
    this.overrides = overrides;
    this.broker = broker;
  }

  textOf(definition: ConfigDefinition): string | null {
    return usableText(definition, this.overrides.get(definition.name)) ?? this.inheritedOrDefault(definition);
  }

  private inheritedOrDefault(definition: ConfigDefinition): string | null {
    const text = inheritedText(definition, this.broker);
    return text === null || parseValue(definition, text).reason !== null ? definition.defaultValue : text;
  }

  protected override value(definition: ConfigDefinition): ConfigValue {
    const text = this.textOf(definition);
    return text === null ? null : parseValue(definition, text).value;
  }
}

/**
 * Returns what applies of a stored value, which another release may have accepted; null if nothing does.
 * Apache Kafka 3 allowed smaller segments, and the minimum comes closer to those than the default.
 */
export function usableText(definition: ConfigDefinition, text: string | undefined): string | null {
  if (text === undefined || parseValue(definition, text).reason === null) return text ?? null;
  const { name, min = 0 } = definition;
  return name.endsWith("segment.bytes") && Number(text) < min ? String(min) : null;
}

/** Returns a topic's stored configs in a form with which a new topic can be created. */
export function usableTopicConfigs(stored: Readonly<Record<string, string>>): { name: string; value: string }[] {
  return Object.entries(stored).flatMap(([name, text]) => {
    const definition = topicDefinitions.get(name);
    const value = definition === undefined ? null : usableText(definition, text);
    return value === null ? [] : { name, value };
  });
}

/** Returns the value that a topic or group inherits if it does not set the config. */
function inheritedText(definition: ConfigDefinition, broker: EffectiveBroker): string | null {
  const text = broker.textOfSynonyms(definition.synonyms) ?? definition.defaultValue;
  // In a file, any negative number means "forever", but the topic config only allows −1.
  return definition.name === "retention.ms" && text !== null && Number(text) < 0 ? "-1" : text;
}

/**
 * Returns the first broker config whose value would be invalid for topics that inherit it, together
 * with the reason. Returns null if there is none.
 */
export function findInvalidTopicDefault(
  overrides: BrokerOverrides,
  node: NodeConfig,
): { readonly name: string; readonly value: string; readonly reason: string } | null {
  const broker = new EffectiveBroker(overrides, node);
  for (const definition of topicDefinitions.values()) {
    const text = inheritedText(definition, broker);
    if (text === null) continue;
    const { reason } = parseValue(definition, text);
    // A single topic may have a retention of 0, but the default for all topics must not be 0.
    const isNothingKept = definition.name === "retention.ms" && Number(text) === 0;
    // In a broker config, any negative number means "never flush by time".
    const isNeverFlushed = definition.name === "flush.ms" && Number(text) < 0;
    if ((reason === null && !isNothingKept) || isNeverFlushed) continue;
    const name = definition.synonyms.find((synonym) => broker.textOf(brokerDefinitions.get(synonym)!) !== null)!;
    return { name, value: text, reason: reason ?? "it must be at least 1, or -1 to keep records for ever" };
  }
  return null;
}

class EffectiveTopic extends EffectiveResource<TopicNames> implements TopicSettings {
  readonly log: LogConfig;
  readonly minInsyncReplicas: number;
  readonly uncleanLeaderElection: boolean;

  constructor(overrides: Overrides, broker: EffectiveBroker) {
    super(topicDefinitions, overrides, broker);
    this.log = logConfigOf(this);
    this.minInsyncReplicas = this.number("min.insync.replicas");
    this.uncleanLeaderElection = this.boolean("unclean.leader.election.enable");
  }
}

/** The configs that a topic's logs use. Durations are in milliseconds, sizes in bytes, and −1 means no limit. */
export type LogConfig = Readonly<ReturnType<typeof logConfigOf>>;

type CompressionType = "producer" | "uncompressed" | "gzip" | "snappy" | "lz4" | "zstd";

function logConfigOf(values: ConfigValues<TopicNames>) {
  const policy = values.list("cleanup.policy");
  const compressionType = values.text("compression.type") as CompressionType;
  return {
    segmentBytes: values.optionalNumber("internal.segment.bytes") ?? values.number("segment.bytes"),
    segmentMs: values.number("segment.ms"),
    segmentJitterMs: values.number("segment.jitter.ms"),
    segmentIndexBytes: values.number("segment.index.bytes"),
    indexIntervalBytes: values.number("index.interval.bytes"),
    retentionMs: values.number("retention.ms"),
    retentionBytes: values.number("retention.bytes"),
    fileDeleteDelayMs: values.number("file.delete.delay.ms"),
    flushMessages: values.number("flush.messages"),
    flushMs: values.number("flush.ms"),
    /** Applies to a whole batch, including its header. */
    maxMessageBytes: values.number("max.message.bytes"),
    maxRecordBytes: values.number("max.decompressed.message.bytes"),
    compact: policy.includes("compact"),
    delete: policy.includes("delete"),
    compressionType,
    compressionLevel: compressionLevel(values, compressionType),
    deleteRetentionMs: values.number("delete.retention.ms"),
    minCleanableDirtyRatio: values.number("min.cleanable.dirty.ratio"),
    minCompactionLagMs: values.number("min.compaction.lag.ms"),
    maxCompactionLagMs: values.number("max.compaction.lag.ms"),
    messageTimestampType: values.text("message.timestamp.type") as "CreateTime" | "LogAppendTime",
    messageTimestampBeforeMaxMs: values.number("message.timestamp.before.max.ms"),
    messageTimestampAfterMaxMs: values.number("message.timestamp.after.max.ms"),
  };
}

const LZ4_FAST = 9;

/**
 * Returns the compression level, or null for a codec that has no levels or uses its own default.
 */
function compressionLevel(values: ConfigValues<TopicNames>, type: CompressionType): number | null {
  if (type === "zstd") return values.number("compression.zstd.level");
  if (type === "lz4") {
    // As in Apache Kafka, the default of 9 selects LZ4's fast mode, not level 9 of its
    // high-compression mode.
    const level = values.number("compression.lz4.level");
    return level === LZ4_FAST ? null : level;
  }
  if (type !== "gzip") return null;
  const level = values.number("compression.gzip.level");
  return level === -1 ? null : level;
}

class TopicDefaults extends DefinedValues<TopicNames> {
  protected override value(definition: ConfigDefinition): ConfigValue {
    return definition.defaultValue === null ? null : parseValue(definition, definition.defaultValue).value;
  }
}

/** Apache Kafka's defaults for topics. */
export const DEFAULT_LOG_CONFIG: LogConfig = logConfigOf(new TopicDefaults(topicDefinitions));
