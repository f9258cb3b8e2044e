import { Apis, type ResponseOf } from "../core/protocol/apis.ts";
import { ErrorCode } from "../core/protocol/errors.ts";
import { ExitCode, Failure } from "../runtime/failure.ts";
import { onCluster, onGroup, onTopic } from "./access/rights.ts";
import { type Admin, connectToBroker, throwIfError } from "./admin.ts";
import type { BrokerLink } from "./client/broker-link.ts";
import { UnsupportedFailure } from "./client/kafka-releases.ts";
import { topicNotFound } from "./error-failure.ts";
import type { ConfigEntry } from "./reports.ts";

/** Protocol codes of the resource types that have configs. */
export const RESOURCE_TYPES = { topic: 2, broker: 4, "broker-logger": 8, "client-metrics": 16, group: 32 } as const;
export type ResourceType = keyof typeof RESOURCE_TYPES;

export interface Resource {
  readonly type: ResourceType;
  /** Name of the resource. For the type `broker`, "" means the cluster-wide defaults. */
  readonly name: string;
}

export interface ConfigReport {
  readonly name: string;
  /** Value of the config; null if it is secret or not set. */
  readonly value: string | null;
  readonly source: string;
  readonly readOnly: boolean;
  readonly sensitive: boolean;
}

export const SOURCES: Readonly<Record<number, string>> = {
  1: "topic",
  2: "broker",
  3: "all brokers",
  4: "server.properties",
  5: "default",
  6: "broker logger",
  7: "client metrics",
  8: "group",
};
const RESPONSE_TIMEOUT_MS = 5_000;
const RESOURCES_PER_REQUEST = 500;
const BROKER_TYPES = new Set<ResourceType>(["broker", "broker-logger"]);

/**
 * Parses `topic/orders`, `broker/1`, `broker` (all brokers) or `group/billing`. Throws a usage
 * `Failure` if `text` is invalid.
 */
export function parseResource(text: string): Resource {
  const at = text.indexOf("/");
  const type = at < 0 ? text : text.slice(0, at);
  const name = at < 0 ? "" : text.slice(at + 1);
  if (!Object.hasOwn(RESOURCE_TYPES, type)) {
    const types = Object.keys(RESOURCE_TYPES).join(", ");
    throw new Failure(`Invalid resource: "${text}".`, `Use TYPE/NAME, where TYPE is one of ${types}.`, ExitCode.usage);
  }
  const isForAllBrokers = type === "broker" && name === "";
  if (name === "" && !isForAllBrokers)
    throw new Failure(`Missing ${type} name in "${text}".`, `Use ${type}/NAME.`, ExitCode.usage);
  if (BROKER_TYPES.has(type as ResourceType) && !isForAllBrokers && !/^\d+$/.test(name))
    throw new Failure(
      `Invalid broker id: "${name}".`,
      `Use ${type}/1, or \`broker\` for the defaults of all brokers.`,
      ExitCode.usage,
    );
  return { type: type as ResourceType, name };
}

/** Returns the resource of one of the brokers, for configs that all should share. */
export async function anyBroker(admin: Admin): Promise<Resource> {
  const [{ nodeId }] = (await admin.metadata([])).brokers;
  return { type: "broker", name: String(nodeId) };
}

export async function describeConfigs(admin: Admin, resource: Resource): Promise<ConfigReport[]> {
  const entries = await configEntries(admin, resource);
  return entries.map(({ name, value, source, readOnly, sensitive }) => {
    return { name, value, source: SOURCES[source] ?? "unknown", readOnly, sensitive };
  });
}

/**
 * Returns the configs of a resource, sorted by name. `names` selects configs; null means all. If
 * `isExplained` is true, each config includes its fallback value and documentation.
 */
export async function configEntries(
  admin: Admin,
  resource: Resource,
  names: readonly string[] | null = null,
  isExplained = false,
): Promise<ConfigEntry[]> {
  return (await fetchConfigs(admin, resource, names, isExplained)).map((each) => ({
    name: each.name,
    value: each.value,
    source: each.configSource,
    readOnly: each.readOnly,
    sensitive: each.isSensitive,
    fallback: each.synonyms.at(-1)?.value ?? null,
    documentation: each.documentation ?? "",
  }));
}

/** Like `configEntries`, but returns the entries of the response, which have all synonyms. */
export async function fetchConfigs(
  admin: Admin,
  resource: Resource,
  names: readonly string[] | null,
  isExplained: boolean,
): Promise<ResponseOf<typeof Apis.DescribeConfigs>["results"][number]["configs"]> {
  const link = await linkFor(admin, resource);
  requireResourceType(link, resource);
  const { type, name: resourceName } = resource;
  const configurationKeys = names === null ? null : [...names];
  const request = {
    resources: [{ resourceType: RESOURCE_TYPES[type], resourceName, configurationKeys }],
    includeSynonyms: isExplained,
    includeDocumentation: isExplained,
  };
  const { results } = await link.call(Apis.DescribeConfigs, request, RESPONSE_TIMEOUT_MS);
  const [{ errorCode, errorMessage: text, configs }] = results;
  throwIfRejected(resource, "describe-configs", errorCode, text);
  return [...configs].sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** A config's value, and whether it is set on the resource itself rather than inherited. */
export interface ActualConfig {
  readonly value: string | null;
  readonly isOwn: boolean;
}

export type ActualConfigs = ReadonlyMap<string, ActualConfig>;

/** Returns the configs of many topics or groups. `selection` has the names of the configs for each; null means all. */
export async function actualConfigs(
  admin: Admin,
  type: "topic" | "group",
  selection: ReadonlyMap<string, readonly string[] | null>,
): Promise<Map<string, ActualConfigs>> {
  const link = await admin.any();
  const found = new Map<string, ActualConfigs>();
  for (const rest = [...selection]; rest.length > 0;) {
    requireResourceType(link, { type, name: "" });
    const resources = rest.splice(0, RESOURCES_PER_REQUEST).map(([resourceName, names]) => ({
      resourceType: RESOURCE_TYPES[type],
      resourceName,
      configurationKeys: names && [...names],
    }));
    const { results } = await link.call(Apis.DescribeConfigs, { resources }, RESPONSE_TIMEOUT_MS);
    for (const { resourceName: name, errorCode, errorMessage, configs } of results) {
      throwIfRejected({ type, name }, "describe-configs", errorCode, errorMessage);
      const entries = configs.map(({ name, value, configSource }): [string, ActualConfig] => [
        name,
        { value, isOwn: SOURCES[configSource] === type },
      ]);
      found.set(name, new Map(entries));
    }
  }
  return found;
}

export interface ConfigChange {
  readonly name: string;
  /** New value; null resets the config to its default. */
  readonly value: string | null;
}

export async function alterConfigs(
  admin: Admin,
  resource: Resource,
  changes: readonly ConfigChange[],
  validateOnly = false,
): Promise<void> {
  const isForOneBroker = BROKER_TYPES.has(resource.type) && resource.name !== "";
  const link = isForOneBroker ? await linkFor(admin, resource) : await admin.anyWithController();
  requireResourceType(link, resource);
  const { responses } = await link.call(Apis.IncrementalAlterConfigs, {
    resources: [
      {
        resourceType: RESOURCE_TYPES[resource.type],
        resourceName: resource.name,
        configs: changes.map(({ name, value }) => ({ name, configOperation: value === null ? 1 : 0, value })),
      },
    ],
    validateOnly,
  });
  throwIfRejected(resource, "alter-configs", responses[0].errorCode, responses[0].errorMessage);
}

/**
 * Returns all topics and brokers, plus any groups and client metrics subscriptions that have
 * configs.
 */
export async function listConfigResources(admin: Admin): Promise<Resource[]> {
  const link = await admin.any();
  const version = link.versionOf(Apis.ListConfigResources);
  if (version === null) return resourcesInMetadata(admin);
  const types = Object.entries(RESOURCE_TYPES) as [ResourceType, number][];
  // Version 0 lists only client metrics subscriptions.
  const request = version === 0 ? {} : { resourceTypes: types.map(([, number]) => number) };
  const { errorCode, configResources } = await link.call(Apis.ListConfigResources, request);
  throwIfError(errorCode, null, "Could not list the resources", onCluster("describe-configs"));
  const listed = configResources.flatMap(({ resourceType, resourceName }) => {
    const known = types.find(([, number]) => number === resourceType);
    return known === undefined ? [] : [{ type: known[0], name: resourceName }];
  });
  return version === 0 ? [...listed, ...(await resourcesInMetadata(admin))] : listed;
}

async function resourcesInMetadata(admin: Admin): Promise<Resource[]> {
  const { brokers, topics } = await admin.metadata(null);
  return [
    ...(["broker-logger", "broker"] as const).flatMap((type) =>
      brokers.map(({ nodeId }) => ({ type, name: String(nodeId) })),
    ),
    ...topics.map(({ name }) => ({ type: "topic" as const, name: name ?? "" })),
  ];
}

/** First version of Metadata in the release that added the configs of groups. */
const METADATA_WITH_GROUP_CONFIGS = 13;

/** Throws if the broker is too old for this type of resource, because its own error would not say so. */
function requireResourceType(link: BrokerLink, { type }: Resource): void {
  if (type === "group" && (link.versionOf(Apis.Metadata) ?? 0) < METADATA_WITH_GROUP_CONFIGS)
    throw new UnsupportedFailure(link.name, "configs of groups", "4.0");
  if (type === "client-metrics" && link.versionOf(Apis.ListConfigResources) === null)
    throw new UnsupportedFailure(link.name, "client metrics subscriptions", "3.7 with KRaft");
}

/**
 * Returns a connection to a broker that can describe and change the resource's configs. For a
 * broker's own configs, that is the broker itself.
 */
async function linkFor(admin: Admin, resource: Resource): Promise<BrokerLink> {
  if (!BROKER_TYPES.has(resource.type) || resource.name === "") return admin.any();
  return connectToBroker(admin, Number(resource.name));
}

function throwIfRejected(
  resource: Resource,
  operation: "describe-configs" | "alter-configs",
  errorCode: number,
  text: string | null,
): void {
  if (errorCode === ErrorCode.NONE) return;
  if (errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) throw topicNotFound(resource.name);
  const what = resource.name === "" ? "all brokers" : `${resource.type} ${resource.name}`;
  const { name } = resource;
  throwIfError(
    errorCode,
    text,
    `Configs of ${what}`,
    onTopic(operation, name),
    onGroup(operation, name),
    onCluster(operation),
  );
}
