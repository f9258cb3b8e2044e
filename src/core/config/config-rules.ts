import { assert } from "../base/assert.ts";
import { REGEXP_PATTERNS } from "../base/regexp-patterns.ts";
import { repeatedValues } from "../base/repeats.ts";
import type { Patterns } from "../ports/index.ts";
import { ErrorCode } from "../protocol/errors.ts";
import {
  type BrokerNames,
  brokerDefinitions,
  clientMetricsDefinitions,
  type Definitions,
  dynamicOnlyDefinitions,
  type GroupNames,
  groupDefinitions,
  type TopicNames,
  topicDefinitions,
} from "./catalogue.ts";
import type { ConfigDefinition } from "./definition.ts";
import { ConfigSource, describeTopic } from "./describe.ts";
import { groupRanges } from "./group-ranges.ts";
import { validateAddressLimits } from "./node-checks.ts";
import type { NodeConfig } from "./node-config.ts";
import {
  EffectiveBroker,
  EffectiveResource,
  findInvalidTopicDefault,
  NO_BROKER_OVERRIDES,
  NO_OVERRIDES,
  type Overrides,
} from "./settings.ts";
import { baseConfigName, isListenerTlsStore, isTlsStore } from "./synonyms.ts";
import { validateTieredTopic } from "./tiered-storage.ts";
import { ACCESS_PLUGINS } from "./unsupported.ts";
import { invalidValueMessage } from "./values.ts";

/** Ids of Kafka's ConfigResource.Type. */
const TOPIC = 2;
const BROKER = 4;
const CLIENT_METRICS = 16;
const GROUP = 32;

/** Configs that Apache Kafka can change at runtime but Holdfast fixes at startup. */
const FIXED_WHILE_RUNNING = new Set([
  "listeners",
  "listener.security.protocol.map",
  "sasl.enabled.mechanisms",
  "sasl.jaas.config",
  "sasl.mechanism.inter.broker.protocol",
  "ssl.cipher.suites",
  "ssl.client.auth",
  "ssl.enabled.protocols",
  "ssl.endpoint.identification.algorithm",
]);
/** Prefix of configs that are also fixed at startup, but whose stored values are no reason to refuse a start. */
const LOGIN_REFRESH = "sasl.login.refresh.";
/**
 * Configs that name Java classes. Holdfast cannot run such classes, so it accepts only the class
 * that matches its built-in behaviour.
 */
const ACCEPTED_CLASSES: ReadonlyMap<string, RegExp> = new Map([
  ...ACCESS_PLUGINS.map(([name, builtIn]) => [name, builtIn] as const),
  ["config.providers", /^\s*$/],
]);
const MIB = 1048576;
/** Configs that must have the same value on all brokers. */
const WHOLE_CLUSTER_ONLY = new Set(["holdfast.ack.after", "holdfast.undo.window.ms"]);
const MATCH_NAMES = [
  "client_instance_id",
  "client_id",
  "client_software_name",
  "client_software_version",
  "client_source_address",
  "client_source_port",
];
const LISTENER_LIMITS = ["max.connections", "max.connection.creation.rate"];
const ADDRESS_LIMITS = "max.connections.per.ip.overrides";
const GROUP_TEXT_RULES: readonly (readonly [name: string, rule: string, isValid: (value: string) => boolean])[] = [
  ["errors.deadletterqueue.topic.name", "DLQ topic name must not start with '__'", (value) => !value.startsWith("__")],
  [
    "streams.rack.aware.assignment.tags",
    "it must not contain duplicate tag keys",
    (value) => repeatedValues(value.split(/\s*,\s*/)).size === 0,
  ],
];
const MIN_PUSH_MS = 100;
const MAX_PUSH_MS = 3600000;

/** The error returned to a client that sets invalid configs. */
export interface ConfigError {
  readonly code: ErrorCode;
  readonly message: string;
}

export interface EffectiveEntry {
  readonly name: string;
  readonly value: string | null;
  readonly readOnly: boolean;
  /** DescribeConfigsResponse.ConfigSource id. */
  readonly source: number;
  readonly isSensitive: boolean;
}

/**
 * Validates configs for all resource types, based on this node's configuration. Implements
 * `ControllerConfigs` for the metadata code.
 */
export class ConfigRules {
  private readonly node: NodeConfig;
  private readonly patterns: Patterns;

  constructor(node: NodeConfig, patterns: Patterns = REGEXP_PATTERNS) {
    this.node = node;
    this.patterns = patterns;
  }

  /**
   * Returns why the resource's overrides are invalid, or null if they are valid. `overrides` must
   * also contain the existing overrides that are being kept, and `previous` has those from before
   * the change. Error codes match Apache Kafka's.
   */
  validate(type: number, name: string, overrides: Overrides, previous = NO_OVERRIDES): ConfigError | null {
    // What another release has accepted must not block other changes (KAFKA-19851).
    const changed = new Map([...overrides].filter(([key, text]) => previous.get(key) !== text));
    switch (type) {
      case TOPIC:
        return invalidConfig(
          validateValues(topicDefinitions, "topic", changed) ?? this.validateTopic(overrides, previous),
        );
      case BROKER:
        return invalidRequest(
          this.validateReferences(changed) ??
            validateBroker(name, changed) ??
            this.validateBrokerCombination(name, overrides),
        );
      case GROUP:
        return invalidConfig(validateValues(groupDefinitions, "group", changed) ?? this.validateGroup(overrides));
      case CLIENT_METRICS:
        return clientMetricsError(overrides, this.patterns);
      default:
        return invalidConfig(`Configs of resource type ${type} cannot be altered.`);
    }
  }

  isList(type: number, key: string): boolean {
    // Client metrics configs are lists, but Apache Kafka does not let clients append to them.
    if (type === CLIENT_METRICS) return false;
    return findDefinition(type, key)?.type === "list";
  }

  defaultValue(type: number, key: string): string | null {
    return findDefinition(type, key)?.defaultValue ?? null;
  }

  staticTopicValue(key: string): string {
    const definition = topicDefinitions.get(key);
    assert(definition !== undefined, `unknown topic config ${key}`);
    const resource = new EffectiveResource(topicDefinitions, NO_OVERRIDES, this.broker(NO_OVERRIDES));
    return resource.textOf(definition) ?? "";
  }

  effectiveTopicConfigs(
    overrides: Overrides,
    clusterOverrides: Overrides,
    nodeOverrides: Overrides = NO_OVERRIDES,
  ): readonly EffectiveEntry[] {
    const broker = { cluster: clusterOverrides, broker: nodeOverrides };
    const options = { keys: null, includeSynonyms: false, includeDocumentation: false };
    // Unlike DescribeConfigs, Kafka's CreateTopics also counts a static value in another unit, such as `log.roll.hours`.
    const isStatic = (name: string): boolean =>
      topicDefinitions.get(name)?.synonyms.some((synonym) => this.node.properties.has(synonym)) ?? false;
    return describeTopic(overrides, broker, this.node, options).map((config) => ({
      name: config.name,
      value: config.value,
      readOnly: config.readOnly,
      source:
        config.configSource === ConfigSource.default && isStatic(config.name)
          ? ConfigSource.staticBroker
          : config.configSource,
      isSensitive: config.isSensitive,
    }));
  }

  private validateReferences(overrides: Overrides): string | null {
    const providers = this.node.list("config.providers");
    for (const [name, text] of overrides) {
      if (providers.some((alias) => text.includes(`\${${alias}:`)))
        return `Config providers resolve references only in the broker's file, so give the value itself: ${name}`;
    }
    return null;
  }

  /**
   * Validates the combination of a broker's values, as well as the values that topics would
   * inherit.
   */
  private validateBrokerCombination(resource: string, overrides: Overrides): string | null {
    const layers =
      resource === "" ? { cluster: overrides, broker: NO_OVERRIDES } : { cluster: NO_OVERRIDES, broker: overrides };
    const invalidDefault = findInvalidTopicDefault(layers, this.node);
    if (invalidDefault !== null)
      return `Invalid value ${invalidDefault.value} for configuration ${invalidDefault.name}: ${invalidDefault.reason}.`;
    const broker = new EffectiveBroker(layers, this.node);
    const limits = broker.text(ADDRESS_LIMITS);
    const limitsReason = validateAddressLimits(limits);
    if (limitsReason !== null) return `Invalid value ${limits} for configuration ${ADDRESS_LIMITS}: ${limitsReason}.`;
    const outOfBounds = validateBounds(broker);
    if (outOfBounds !== null) return outOfBounds;
    const lowest = broker.number("log.cleaner.min.compaction.lag.ms");
    const highest = broker.number("log.cleaner.max.compaction.lag.ms");
    if (lowest <= highest) return null;
    return `log.cleaner.min.compaction.lag.ms (${lowest}) must not be more than log.cleaner.max.compaction.lag.ms (${highest}).`;
  }

  private validateTopic(overrides: Overrides, previous: Overrides): string | null {
    const values = new EffectiveResource<TopicNames>(topicDefinitions, overrides, this.broker(NO_OVERRIDES));
    const lowest = values.number("min.compaction.lag.ms");
    const highest = values.number("max.compaction.lag.ms");
    if (lowest > highest) {
      return `conflict topic config setting min.compaction.lag.ms (${lowest}) > max.compaction.lag.ms (${highest})`;
    }
    return validateTieredTopic(values, previous, this.node);
  }

  private validateGroup(overrides: Overrides): string | null {
    const values = new EffectiveResource<GroupNames>(groupDefinitions, overrides, this.broker(NO_OVERRIDES));
    for (const { name, min, max, onlyIfSet } of groupRanges) {
      if (onlyIfSet && !overrides.has(name)) continue;
      const value = values.number(name);
      const lowest = min === null ? value : this.node.number(min);
      const highest = max === null ? value : this.node.number(max);
      if (value >= lowest && value <= highest) continue;
      const bound = value < lowest ? `greater than or equal to ${lowest}` : `less than or equal to ${highest}`;
      const allowed = min !== null && max !== null ? `in the range ${lowest} to ${highest} inclusive` : bound;
      return `${name} must be ${allowed}. It is ${value}, and the limit is the broker's ${value < lowest ? min : max}.`;
    }
    for (const kind of ["consumer", "share", "streams"] as const) {
      const heartbeat = values.number(`${kind}.heartbeat.interval.ms`);
      const session = values.number(`${kind}.session.timeout.ms`);
      if (heartbeat >= session) {
        return `${kind}.session.timeout.ms must be greater than ${kind}.heartbeat.interval.ms (${heartbeat}), but is ${session}.`;
      }
    }
    const assignor = overrides.get("streams.assignor.name")?.trim() ?? "sticky";
    if (assignor !== "sticky")
      return `streams.assignor.name '${assignor}' is not a registered task assignor. Registered assignors are: [sticky]`;
    for (const [name, rule, isValid] of GROUP_TEXT_RULES) {
      const value = overrides.get(name)?.trim();
      if (value !== undefined && !isValid(value)) return `Invalid value ${value} for configuration ${name}: ${rule}.`;
    }
    return null;
  }

  private broker(cluster: Overrides): EffectiveBroker {
    return new EffectiveBroker({ ...NO_BROKER_OVERRIDES, cluster }, this.node);
  }
}

function invalidConfig(message: string | null): ConfigError | null {
  return message === null ? null : { code: ErrorCode.INVALID_CONFIG, message };
}

function invalidRequest(message: string | null): ConfigError | null {
  return message === null ? null : { code: ErrorCode.INVALID_REQUEST, message };
}

function definitionsForType(type: number): Definitions {
  switch (type) {
    case TOPIC:
      return topicDefinitions;
    case BROKER:
      return brokerDefinitions;
    case GROUP:
      return groupDefinitions;
    default:
      return clientMetricsDefinitions;
  }
}

function findDefinition(type: number, key: string) {
  if (type !== BROKER) return definitionsForType(type).get(key);
  const base = baseConfigName(key) ?? key;
  return brokerDefinitions.get(base) ?? dynamicOnlyDefinitions.get(base);
}

function validateValues(definitions: Definitions, scope: string, overrides: Overrides): string | null {
  for (const [name, text] of overrides) {
    const definition = definitions.get(name);
    if (definition === undefined) return `Unknown ${scope} config name: ${name}`;
    const message = invalidValueMessage(definition, name, text);
    if (message !== null) return message;
  }
  return null;
}

/**
 * Checks each of a broker's overrides separately. Returns why one is invalid, or null if all are
 * valid. As in Apache Kafka, unknown names are allowed, because they may belong to a plug-in.
 */
function validateBroker(resource: string, overrides: Overrides): string | null {
  for (const [name, text] of overrides) {
    const definition = findDefinition(BROKER, name);
    if (definition === undefined) continue;
    if (definition.updateMode === "read-only") {
      return `Cannot update these configs dynamically: [${name}]. Set them in the broker's file.`;
    }
    if (isTlsStore(name)) {
      return `These security configs can be dynamically updated only per-listener using the listener prefix: [${name}]`;
    }
    const isOfListener = baseConfigName(name) !== null;
    if (resource === "" && (definition.updateMode === "per-broker" || isOfListener)) {
      return `Cannot update these configs at default cluster level, broker id must be specified: [${name}]`;
    }
    if (resource !== "" && WHOLE_CLUSTER_ONLY.has(name)) {
      return `This config can only be updated for the whole cluster, not for one broker: ${name}`;
    }
    if (isFixedWhileRunning(name, text, definition)) {
      return `A Holdfast broker cannot change this config while it runs: ${name}`;
    }
    const message = invalidValueMessage(definition, name, text);
    if (message !== null) return message;
  }
  return null;
}

/** Returns whether Holdfast would not apply this dynamic broker config, although Apache Kafka would. */
export function isFixedWhileRunning(name: string, text: string, definition: ConfigDefinition): boolean {
  const accepted = ACCEPTED_CLASSES.get(definition.name);
  if (accepted !== undefined) return !accepted.test(text);
  if (baseConfigName(name) === null) return FIXED_WHILE_RUNNING.has(name) || name.startsWith(LOGIN_REFRESH);
  // A config that has no effect may change in any way.
  return !definition.isIgnored && !isListenerTlsStore(name) && !LISTENER_LIMITS.includes(definition.name);
}

/**
 * Checks the bounds that also apply to properties files, and rejects limits that would lock out all
 * clients. Returns why the first invalid value is rejected, or null if all are valid.
 */
function validateBounds(broker: EffectiveBroker): string | null {
  const invalidValue = (name: BrokerNames["number"], reason: string): string =>
    `Invalid value ${broker.number(name)} for configuration ${name}: ${reason}.`;
  const bufferSize = "log.cleaner.dedupe.buffer.size";
  const threads = broker.number("log.cleaner.threads");
  if (Math.trunc(broker.number(bufferSize) / Math.max(1, threads)) <= MIB) {
    return invalidValue(bufferSize, "it must be more than 1 MiB per thread (log.cleaner.threads)");
  }
  for (const name of ["max.connections", "max.connection.creation.rate"] as const) {
    if (broker.number(name) < 1) return invalidValue(name, "it must be at least 1");
  }
  if (broker.number("max.connections.per.ip") === 0 && broker.text(ADDRESS_LIMITS).trim() === "") {
    return invalidValue("max.connections.per.ip", `it may be 0 only with ${ADDRESS_LIMITS}`);
  }
  return null;
}

function clientMetricsError(overrides: Overrides, engine: Patterns): ConfigError | null {
  for (const name of overrides.keys()) {
    if (!clientMetricsDefinitions.has(name)) return invalidRequest(`Unknown client metrics config name: ${name}`);
  }
  const reason = validateValues(clientMetricsDefinitions, "client metrics", overrides);
  if (reason !== null) return invalidConfig(reason);
  const interval = overrides.get("interval.ms");
  if (interval !== undefined && (Number(interval) < MIN_PUSH_MS || Number(interval) > MAX_PUSH_MS)) {
    return invalidRequest(
      `Invalid value ${interval} for configuration interval.ms: it must be from ${MIN_PUSH_MS} to ${MAX_PUSH_MS}.`,
    );
  }
  return invalidConfig(validateMatchPatterns(overrides, engine));
}

function validateMatchPatterns(overrides: Overrides, engine: Patterns): string | null {
  const patterns = overrides.get("match") ?? "";
  for (const pattern of patterns === "" ? [] : patterns.split(",")) {
    const [name, regex, ...rest] = pattern.split("=").map((part) => part.trim());
    if (!MATCH_NAMES.includes(name) || !regex || rest.length > 0 || typeof engine.compile(regex) === "string") {
      return `Illegal client matching pattern: ${pattern} (NAME=REGEX in the syntax of RE2, where NAME is one of ${MATCH_NAMES.join(", ")})`;
    }
  }
  return null;
}
