import {
  brokerDefinitions,
  clientMetricsDefinitions,
  dynamicOnlyDefinitions,
  groupDefinitions,
  topicDefinitions,
} from "../../../../src/core/config/catalogue.ts";
import type { ConfigDefinition } from "../../../../src/core/config/definition.ts";
import { Apis } from "../../../../src/core/protocol/apis.ts";
import type { Configs } from "../../story/options.ts";
import type { Client } from "../client.ts";
import { abbreviate, configExtremes, INTERNAL_TOPICS } from "../edge-values.ts";
import { Output, stringBytes } from "../raw-encoder.ts";
import { produceAndRead } from "./records.ts";

export const Resource = { topic: 2, broker: 4, logger: 8, clientMetrics: 16, group: 32 } as const;
const [SET, DELETE, APPEND, SUBTRACT] = [0, 1, 2, 3];

export const TOPIC_CONFIGS: readonly ConfigDefinition[] = [...topicDefinitions.values()];
const DYNAMIC_CONFIGS = [
  ...[...brokerDefinitions.values()].filter(({ updateMode, isIgnored }) => updateMode !== "read-only" && !isIgnored),
  ...dynamicOnlyDefinitions.values(),
];

/** Returns one of these configs with an extreme value. */
export function extremeConfig(c: Client, definitions: readonly ConfigDefinition[]): Configs {
  const definition = c.random.pick(definitions);
  const value = c.random.pick(configExtremes(definition));
  c.history.push(`config ${definition.name} = ${abbreviate(value)}`);
  return { [definition.name]: value };
}

export function configList(configs: Configs): { name: string; value: string }[] {
  return Object.entries(configs).map(([name, value]) => ({ name, value }));
}

export function setConfigs(
  c: Client,
  resourceType: number,
  resourceName: string,
  values: Configs,
  configOperation = SET,
): void {
  const configs = configList(values).map((each) => ({ ...each, configOperation }));
  const resources = [{ resourceType, resourceName, configs }];
  c.call(c.admin, Apis.IncrementalAlterConfigs, { resources }, { isExact: c.random.chance(0.6) });
}

export function describeConfigs(
  c: Client,
  resourceType: number,
  resourceName: string,
  configurationKeys: string[] | null = null,
): void {
  c.call(c.broker, Apis.DescribeConfigs, {
    resources: [{ resourceType, resourceName, configurationKeys }],
    includeSynonyms: true,
  });
}

export function configureGroup(c: Client, groupId: string, prefix: string): void {
  if (c.random.chance(0.6)) return;
  const definitions = [...groupDefinitions.values()].filter(
    ({ name }) => name.startsWith(prefix) || name.startsWith("errors."),
  );
  setConfigs(c, Resource.group, groupId, extremeConfig(c, definitions));
  describeConfigs(c, Resource.group, groupId);
}

/** Uses a topic while a config is extreme, and often leaves it so. */
function withExtreme(c: Client, type: number, name: string, configs: Configs, topic: string): void {
  setConfigs(c, type, name, configs);
  describeConfigs(c, type, name, Object.keys(configs));
  produceAndRead(c, c.topic(topic));
  if (c.random.chance(0.5)) setConfigs(c, type, name, configs, DELETE);
}

export function topicConfigs(c: Client): void {
  const { name } = c.topic();
  const internal = c.random.pick(INTERNAL_TOPICS);
  withExtreme(c, Resource.topic, c.random.chance(0.2) ? internal : name, extremeConfig(c, TOPIC_CONFIGS), name);
}

export function brokerConfigs(c: Client): void {
  withExtreme(c, Resource.broker, c.random.pick(["", "1"]), extremeConfig(c, DYNAMIC_CONFIGS), c.topic().name);
  setConfigs(c, Resource.logger, "1", { root: "INFO" });
}

export function telemetry(c: Client): void {
  const [resourceType, resourceName, to] = [Resource.clientMetrics, c.name("metrics", 2), c.broker];
  const configs = configList({ metrics: "*", ...extremeConfig(c, [...clientMetricsDefinitions.values()]) });
  c.call(c.admin, Apis.AlterConfigs, { resources: [{ resourceType, resourceName, configs }] });
  setConfigs(c, resourceType, resourceName, { metrics: c.name("org.") }, c.random.pick([APPEND, SUBTRACT]));
  c.call(to, Apis.ListConfigResources, { resourceTypes: [resourceType] });
  c.call(to, Apis.ApiVersions, { clientSoftwareName: "client", clientSoftwareVersion: "1" });
  const subscription = c.call(to, Apis.GetTelemetrySubscriptions, {});
  // An OTLP message with one gauge.
  const field = (number: number, ...parts: Uint8Array[]): Uint8Array => {
    const bytes = Buffer.concat(parts);
    return new Output()
      .uvarint(number * 8 + 2)
      .uvarint(bytes.length)
      .raw(bytes).bytes;
  };
  const text = (prefix: string): Uint8Array => field(1, stringBytes(c.name(prefix)));
  const value = Buffer.alloc(9, c.random.pick([0, 127, 255])).fill(c.random.pick([4, 6]) * 8 + 1, 0, 1);
  const point = field(1, value, field(7, text("label"), field(2, text("value"))));
  const metrics = field(1, field(2, field(2, text("org.apache.kafka."), field(5, point))));
  c.call(to, Apis.PushTelemetry, { ...subscription, metrics });
  c.call(to, Apis.DescribeCluster, { includeClients: true, metricsOf: c.clientId }, { from: 2 });
}

export function quotas(c: Client): void {
  const key = c.random.pick([
    "producer_byte_rate",
    "consumer_byte_rate",
    "request_percentage",
    "controller_mutation_rate",
    "connection_creation_rate",
  ]);
  const entity =
    key === "connection_creation_rate"
      ? { entityType: "ip", entityName: "10.0.1.1" }
      : { entityType: "client-id", entityName: c.clientId };
  const change = (remove: boolean) => ({
    entries: [{ entity: [entity], ops: [{ key, value: c.random.pick([1, 1e6, 2 ** 63]), remove }] }],
  });
  c.call(c.admin, Apis.AlterClientQuotas, change(false));
  c.call(c.broker, Apis.DescribeClientQuotas, { components: [{ ...entity, match: entity.entityName }] });
  produceAndRead(c);
  c.call(c.broker, Apis.CreateTopics, { topics: [{ name: c.name("topic"), numPartitions: 1, replicationFactor: 1 }] });
  c.call(c.controller, Apis.AlterClientQuotas, change(true), { isExact: true });
}
