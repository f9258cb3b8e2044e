import { unitFactor } from "../../core/config/synonyms.ts";
import { RETENTION_CONFIGS, type Retention, withOverrides } from "../../core/metadata/shortening.ts";
import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import { Failure } from "../../runtime/failure.ts";
import { type Admin, connectToBroker } from "../admin.ts";
import { unfencedBrokers } from "../client/metadata-views.ts";
import { type ConfigChange, configEntries, RESOURCE_TYPES, type Resource } from "../configs.ts";

/** Ids of ConfigSource. A lower one takes precedence. */
const SOURCE = { topic: 1, broker: 2, allBrokers: 3 } as const;
const TOPICS_PER_REQUEST = 1_000;
const RESPONSE_TIMEOUT_MS = 10_000;
/** The base of `withOverrides`, for a broker that lacks one of the configs. */
const KEEPS_ALL: Retention = {
  delete: false,
  compact: false,
  retentionMs: -1,
  retentionBytes: -1,
  minCompactionLagMs: 0,
  deleteRetentionMs: -1,
};

export interface ChangedRetention {
  readonly before: Retention;
  readonly after: Retention;
}

/**
 * Returns the retention of each topic before and after a change to a topic, a broker or all brokers. Omits the topics
 * whose configs this user may not describe.
 */
export async function fetchChangedRetention(
  admin: Admin,
  topics: readonly string[],
  resource: Resource,
  changes: readonly ConfigChange[],
): Promise<Map<string, ChangedRetention>> {
  const source = resource.type === "topic" ? SOURCE.topic : resource.name === "" ? SOURCE.allBrokers : SOURCE.broker;
  const link = await (source === SOURCE.broker ? connectToBroker(admin, Number(resource.name)) : admin.any());
  const configurationKeys = Object.keys(RETENTION_CONFIGS);
  const changeOf = (config: string): ConfigChange | undefined => {
    const changed = source === SOURCE.topic ? config : RETENTION_CONFIGS[config as keyof typeof RETENTION_CONFIGS];
    return changes.find(({ name }) => name === changed);
  };
  const found = new Map<string, ChangedRetention>();
  for (let from = 0; from < topics.length; from += TOPICS_PER_REQUEST) {
    const resources = topics
      .slice(from, from + TOPICS_PER_REQUEST)
      .map((resourceName) => ({ resourceType: RESOURCE_TYPES.topic, resourceName, configurationKeys }));
    const request = { resources, includeSynonyms: true };
    const { results } = await link.call(Apis.DescribeConfigs, request, RESPONSE_TIMEOUT_MS);
    for (const { errorCode, resourceName, configs } of results) {
      if (errorCode !== ErrorCode.NONE) continue;
      const changed = new Map<string, string>();
      for (const { name, configSource, synonyms } of configs) {
        const change = changeOf(name);
        if (change === undefined || configSource < source) continue;
        if (change.value !== null) changed.set(name, inTopicUnit(change));
        else if (configSource === source) {
          const next = synonyms.find((each) => each.source > source && each.value !== null);
          changed.set(name, next === undefined ? await unlistedDefault(admin, name) : inTopicUnit(next));
        }
      }
      const before = withOverrides(KEEPS_ALL, "topic", new Map(configs.map(({ name, value }) => [name, value ?? ""])));
      found.set(resourceName, { before, after: withOverrides(before, "topic", changed) });
    }
  }
  return found;
}

/** Converts the value of a topic config, or of the broker config that is its default, to a value for a topic. */
function inTopicUnit({ name, value }: ConfigChange): string {
  const text = value ?? "";
  // A broker takes any negative number for "forever", but a topic only −1.
  if (Number(text) < 0) return "-1";
  return unitFactor(name) === 1 ? text : String(Number(text) * unitFactor(name));
}

/** Returns a default that a topic's synonyms omit. They list hours and minutes only if `log.retention.ms` is set. */
async function unlistedDefault(admin: Admin, config: string): Promise<string> {
  if (config === "remote.storage.enable") return "false";
  const [broker] = config === "retention.ms" ? unfencedBrokers(await admin.metadata([])) : [];
  const names = ["log.retention.minutes", "log.retention.hours"];
  const entries = broker ? await configEntries(admin, { type: "broker", name: String(broker.nodeId) }, names) : [];
  const [set] = names.flatMap((name) => entries.filter((each) => each.name === name && each.value !== null));
  if (set === undefined) throw new Failure(`The brokers do not report the default of ${config}.`);
  return inTopicUnit(set);
}
