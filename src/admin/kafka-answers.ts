// The questions that `holdfast doctor` asks before a move from Apache Kafka.
import { Apis } from "../core/protocol/apis.ts";
import { ErrorCode } from "../core/protocol/errors.ts";
import { onCluster, onTopic } from "./access/rights.ts";
import { type Admin, throwIfError } from "./admin.ts";
import { fetchVersions } from "./client/broker-versions.ts";
import { RESOURCE_TYPES, SOURCES } from "./configs.ts";

/** Values by name; null for one that the broker hides. */
export type Values = Record<string, string | null>;

/** What a running cluster reveals. */
export interface KafkaAnswers {
  readonly features: Record<string, number>;
  /** Configs by the broker's id and their source, which is one of `SOURCES`. */
  readonly brokers: Record<string, Record<string, Values>>;
  /** Brokers that have replicas, but are not running. */
  readonly missingBrokers: readonly number[];
  readonly topics: Record<string, Values>;
}

const TOPICS_PER_REQUEST = 200;

export async function fetchAnswers(admin: Admin): Promise<KafkaAnswers> {
  const metadata = await admin.metadata(null);
  const { features } = await fetchVersions(await admin.any());
  const brokers: KafkaAnswers["brokers"] = {};
  for (const { nodeId } of metadata.brokers) brokers[nodeId] = await fetchBrokerConfigs(admin, nodeId);
  const replicas = metadata.topics.flatMap(({ partitions }) => partitions.flatMap((each) => [...each.replicaNodes]));
  return {
    features: Object.fromEntries(features.map(({ name, level }) => [name, level])),
    brokers,
    missingBrokers: [...new Set(replicas)].filter((id) => !(id in brokers)),
    topics: await fetchTopicConfigs(
      admin,
      metadata.topics.flatMap(({ name }) => name ?? []),
    ),
  };
}

async function fetchBrokerConfigs(admin: Admin, id: number): Promise<Record<string, Values>> {
  const resources = [{ resourceType: RESOURCE_TYPES.broker, resourceName: String(id), configurationKeys: null }];
  const { results } = await (await admin.broker(id)).call(Apis.DescribeConfigs, { resources, includeSynonyms: true });
  const [{ errorCode, errorMessage, configs }] = results;
  throwIfError(errorCode, errorMessage, `Configs of broker ${id}`, onCluster("describe-configs"));
  const bySource: Record<string, Values> = {};
  // Only the synonyms show a static value that a dynamic one overrides.
  for (const { name, value, source } of configs.flatMap(({ synonyms }) => synonyms)) {
    bySource[SOURCES[source]] ??= {};
    bySource[SOURCES[source]][name] ??= value;
  }
  return bySource;
}

async function fetchTopicConfigs(admin: Admin, names: readonly string[]): Promise<Record<string, Values>> {
  const topics = new Map<string, Values>();
  for (let at = 0; at < names.length; at += TOPICS_PER_REQUEST) {
    const resources = names
      .slice(at, at + TOPICS_PER_REQUEST)
      .map((resourceName) => ({ resourceType: RESOURCE_TYPES.topic, resourceName, configurationKeys: null }));
    const { results } = await (await admin.any()).call(Apis.DescribeConfigs, { resources });
    for (const { errorCode, errorMessage, resourceName: topic, configs } of results) {
      if (errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) continue;
      throwIfError(errorCode, errorMessage, `Configs of topic ${topic}`, onTopic("describe-configs", topic));
      const own = configs.filter(({ configSource }) => SOURCES[configSource] === "topic");
      topics.set(topic, Object.fromEntries(own.map(({ name, value }) => [name, value])));
    }
  }
  return Object.fromEntries(topics);
}
