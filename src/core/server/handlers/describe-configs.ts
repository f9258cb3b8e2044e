import {
  type DescribedConfig,
  type DescribeOptions,
  describeBroker,
  describeClientMetrics,
  describeCluster,
  describeGroup,
  describeTopic,
} from "../../config/describe.ts";
import { ConfigResource, type MetadataImage } from "../../metadata/image.ts";
import { topicNameError } from "../../metadata/topic-names.ts";
import type { TimerTask } from "../../ports/index.ts";
import { Apis } from "../../protocol/apis.ts";
import { encodeElements } from "../../protocol/codec.ts";
import { ErrorCode, errorMessage } from "../../protocol/errors.ts";
import { elementSchema, type Input, type Value } from "../../protocol/schema.ts";
import type { EncodedElements } from "../../protocol/wire.ts";
import { API_RULES, type Rule } from "../../security/authorizer-rules.ts";
import { SEEDED_ACCESS } from "../../security/configured-access.ts";
import { authorize, isAuthorized } from "../front/access.ts";
import { sharedHandler } from "../front/handler.ts";
import type { Request } from "../front/request.ts";
import type { ServerScope } from "../front/scope.ts";
import { nodeIdError } from "./node-resource.ts";

type Resource = Value<typeof Apis.DescribeConfigs.request>["resources"][number];

/**
 * Returns the rule for a resource of this type. `rules` are the authorization rules of a config
 * API.
 */
export function configRule(rules: Readonly<Record<"topic" | "group" | "cluster", Rule>>, resourceType: number): Rule {
  if (resourceType === ConfigResource.topic) return rules.topic;
  return resourceType === ConfigResource.group ? rules.group : rules.cluster;
}

/** Result of DescribeConfigs for one resource. */
interface Description {
  readonly errorCode: number;
  readonly errorMessage: string;
  readonly configs: readonly DescribedConfig[];
}

const TYPES: ReadonlySet<number> = new Set(Object.values(ConfigResource));
const NO_CONFIGS: readonly DescribedConfig[] = [];

/**
 * Number of topics with config overrides to describe per turn. Describing this many takes a few
 * milliseconds.
 */
const DISTINCT_PER_TURN = 50;

const CONFIG = elementSchema(Apis.DescribeConfigs.response, "results", "configs");

export const describeConfigs = sharedHandler({
  api: Apis.DescribeConfigs,
  handle(request, scope) {
    if (request.body.resources.some(({ resourceType }) => !TYPES.has(resourceType))) {
      const description = failed(ErrorCode.INVALID_REQUEST, errorMessage(ErrorCode.INVALID_REQUEST));
      request.respond({
        results: request.body.resources.map(({ resourceType, resourceName }) => {
          return { ...description, resourceType, resourceName };
        }),
      });
      return;
    }
    new ConfigListing(request, scope).onTimer();
  },
});

type Result = NonNullable<Input<typeof Apis.DescribeConfigs.response>["results"]>[number];

/**
 * Responds to one DescribeConfigs request. A large request takes several turns, because clients may
 * request the configs of thousands of topics. Most topics have no configs of their own, so topics
 * with equal configs share one encoded description.
 */
class ConfigListing implements TimerTask {
  private readonly request: Request<typeof Apis.DescribeConfigs>;
  private readonly scope: ServerScope;
  private readonly image: MetadataImage;
  private readonly results: Result[] = [];
  /** Encoded descriptions, keyed by the requested config names and the topic's overrides. */
  private readonly topicConfigs = new Map<string, EncodedElements>();

  constructor(request: Request<typeof Apis.DescribeConfigs>, scope: ServerScope) {
    this.request = request;
    this.scope = scope;
    this.image = scope.image;
  }

  onTimer(): void {
    const { request, results, topicConfigs } = this;
    if (!request.connection.isOpen) return;
    const { resources } = request.body;
    const maxSize = topicConfigs.size + DISTINCT_PER_TURN;
    while (results.length < resources.length) {
      if (topicConfigs.size >= maxSize) {
        this.scope.ports.timers.schedule(0, this);
        return;
      }
      results.push(this.describeResource(resources[results.length]));
    }
    request.respond({ results });
  }

  private describeResource(resource: Resource): Result {
    const { resourceType, resourceName, configurationKeys: keys } = resource;
    const rule = configRule(API_RULES.DescribeConfigs, resourceType);
    if (!authorize(this.request, this.scope, rule, resourceName)) {
      return { ...failed(rule.errorCode, errorMessage(rule.errorCode)), resourceType, resourceName };
    }
    const { topics, configs, cluster } = this.image;
    const isTopic = resourceType === ConfigResource.topic && topics.byName.has(resourceName);
    const key = isTopic ? JSON.stringify([keys, ...configs.stored(resourceType, resourceName)]) : "";
    const known = isTopic ? this.topicConfigs.get(key) : undefined;
    if (known !== undefined)
      return { errorCode: ErrorCode.NONE, errorMessage: "", configs: known, resourceType, resourceName };
    const { includeSynonyms, includeDocumentation } = this.request.body;
    const options = { keys, includeSynonyms, includeDocumentation, brokers: cluster.brokers.size };
    const description = describe(resource, options, this.scope, this.image);
    // The digests allow guessing passwords offline, so they are only for those who may replace the passwords anyway.
    const mayAlter = (): boolean =>
      isAuthorized(this.request, this.scope, API_RULES.AlterUserScramCredentials.cluster, "");
    if (resourceType === ConfigResource.broker && !mayAlter())
      return { ...description, configs: description.configs.map(withoutDigests), resourceType, resourceName };
    if (!isTopic || description.errorCode !== ErrorCode.NONE) return { ...description, resourceType, resourceName };
    const encoded = encodeElements(CONFIG, this.request.version, description.configs);
    this.topicConfigs.set(key, encoded);
    return { ...description, configs: encoded, resourceType, resourceName };
  }
}

function describe(
  { resourceType: type, resourceName: name }: Resource,
  options: DescribeOptions,
  scope: ServerScope,
  image: MetadataImage,
): Description {
  const { config } = scope;
  const overrides = {
    cluster: image.configs.stored(ConfigResource.broker, ""),
    broker: image.configs.stored(ConfigResource.broker, String(config.nodeId)),
  };
  const own = image.configs.stored(type, name);
  switch (type) {
    case ConfigResource.topic: {
      const reason = topicNameError(name);
      if (reason !== null) return failed(ErrorCode.INVALID_TOPIC_EXCEPTION, reason);
      if (!image.topics.byName.has(name)) return failed(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, "");
      return successResult(describeTopic(own, overrides, config, options));
    }
    case ConfigResource.broker: {
      if (name === "") return successResult(describeCluster(overrides.cluster, options));
      const reason = nodeIdError(name, config.nodeId);
      if (reason !== null) return failed(ErrorCode.INVALID_REQUEST, reason);
      return successResult(describeBroker(overrides, config, options));
    }
    case ConfigResource.brokerLogger: {
      const reason = nodeIdError(name, config.nodeId);
      if (reason !== null) return failed(ErrorCode.INVALID_REQUEST, reason);
      return successResult(scope.services.loggers.describe(options.keys));
    }
    case ConfigResource.group:
      if (name === "") return failed(ErrorCode.INVALID_REQUEST, "Group name must not be empty");
      return successResult(describeGroup(own, overrides, config, options));
    default:
      if (name === "") return failed(ErrorCode.INVALID_REQUEST, "Client metrics subscription name must not be empty");
      return successResult(describeClientMetrics(own, options));
  }
}

function withoutDigests(config: DescribedConfig): DescribedConfig {
  const isSecret = config.name === SEEDED_ACCESS && config.value !== null;
  return isSecret ? { ...config, value: null, isSensitive: true, synonyms: [] } : config;
}

function successResult(configs: readonly DescribedConfig[]): Description {
  return { errorCode: ErrorCode.NONE, errorMessage: "", configs };
}

function failed(errorCode: number, message: string): Description {
  return { errorCode, errorMessage: message, configs: NO_CONFIGS };
}
