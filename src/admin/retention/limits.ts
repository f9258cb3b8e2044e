import { Apis } from "../../core/protocol/apis.ts";
import { onCluster, onTopic } from "../access/rights.ts";
import { throwIfError } from "../admin.ts";
import type { BrokerLink } from "../client/broker-link.ts";
import { RESOURCE_TYPES, SOURCES } from "../configs.ts";

const RESOURCES_PER_REQUEST = 1_000;
/** Broker configs that set `retention.ms`, by precedence. As in Apache Kafka, a topic reports their value as its default. */
const COARSE_RETENTION = ["log.retention.minutes", "log.retention.hours"];

/** A config by which something expires, and where its value comes from. */
export interface Limit {
  readonly name: string;
  readonly value: string;
  /** `topic`, `broker`, `all brokers`, `server.properties` or `default`. */
  readonly source: string;
  /** Name of the config in that source, such as `log.retention.hours`. */
  readonly setting: string;
  /** Ids of the brokers that have this value. */
  readonly brokers: readonly number[];
}

/** The values that brokers report for the configs of resources. Brokers can disagree, so a config may have several. */
export class Limits {
  private readonly byResource = new Map<string, Map<string, Limit>>();

  /** Adds one broker's values of `keys`. The broker's own configs are kept under the name "". */
  async fetch(
    link: BrokerLink,
    broker: number,
    topics: readonly string[],
    keys: { readonly topic: string[]; readonly broker: string[] },
  ): Promise<void> {
    const all = [
      {
        resourceType: RESOURCE_TYPES.broker,
        resourceName: String(broker),
        configurationKeys: [...keys.broker, ...COARSE_RETENTION],
      },
      ...topics.map((resourceName) => ({
        resourceType: RESOURCE_TYPES.topic,
        resourceName,
        configurationKeys: keys.topic,
      })),
    ];
    for (let from = 0; from < all.length; from += RESOURCES_PER_REQUEST) {
      const resources = all.slice(from, from + RESOURCES_PER_REQUEST);
      const { results } = await link.call(Apis.DescribeConfigs, { resources, includeSynonyms: true });
      for (const { errorCode, errorMessage, resourceType, resourceName, configs } of results) {
        const isTopic = resourceType === RESOURCE_TYPES.topic;
        const right = isTopic ? onTopic("describe-configs", "*") : onCluster("describe-configs");
        throwIfError(errorCode, errorMessage, `Configs of ${isTopic ? "topic" : "broker"} ${resourceName}`, right);
        for (const { name, value, configSource, synonyms } of configs) {
          const limit = { name, value: value ?? "", source: SOURCES[configSource] ?? "unknown" };
          const coarse = name === "retention.ms" && limit.source === "default" ? this.coarseRetention(broker) : null;
          const origin = coarse ?? { source: limit.source, setting: synonyms[0]?.name ?? name };
          this.add(isTopic ? resourceName : "", { ...limit, source: origin.source, setting: origin.setting }, broker);
        }
      }
    }
  }

  /** Returns the values of a topic's config, or of the brokers' own if `resource` is "". */
  of(resource: string, name: string): Limit[] {
    return [...(this.byResource.get(resource)?.values() ?? [])].filter((each) => each.name === name);
  }

  private coarseRetention(broker: number): Limit | null {
    const all = COARSE_RETENTION.flatMap((name) => this.of("", name));
    return all.find(({ source, brokers }) => source !== "default" && brokers.includes(broker)) ?? null;
  }

  private add(resource: string, limit: Omit<Limit, "brokers">, broker: number): void {
    const limits = this.byResource.get(resource) ?? new Map<string, Limit>();
    const key = JSON.stringify(limit);
    const brokers = [...(limits.get(key)?.brokers ?? []), broker];
    this.byResource.set(resource, limits.set(key, { ...limit, brokers }));
  }
}
