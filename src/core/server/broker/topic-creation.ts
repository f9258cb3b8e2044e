import { awakeMs } from "../../base/awake-time.ts";
import { saturateInt16 } from "../../base/bytes.ts";
import type { ControllerChannel } from "../../client/controller-channel.ts";
import type { CallHandler, NoResponse } from "../../client/peer-link.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import { internalTopicSpec } from "../../metadata/coordinator-types.ts";
import type { MetadataDelta } from "../../metadata/delta.ts";
import type { MetadataImage } from "../../metadata/image.ts";
import type { MetadataPublisher } from "../../metadata/loader.ts";
import type { Logger, Ports } from "../../ports/index.ts";
import { Apis, type RequestOf, type ResponseOf } from "../../protocol/apis.ts";
import { ErrorCode, errorMessage, errorName } from "../../protocol/errors.ts";
import { type ForwardedCall, forwardOnBehalf } from "../front/forwarding.ts";
import type { Request } from "../front/request.ts";
import type { ServerMetrics } from "../front/server-metrics.ts";
import { ANY_BROKER, TOPIC_WAIT_MS, TopicWaits } from "./topic-waits.ts";

type CreatableTopic = NonNullable<RequestOf<typeof Apis.CreateTopics>["topics"]>[number] & { readonly name: string };

/** Receives the reason why the controller has rejected a topic. */
type OnRejected = (name: string, reason: string) => void;

const UNSET = -1;

/**
 * Creates missing topics that clients request (Kafka: AutoTopicCreationManager). In Apache Kafka,
 * the first request for a missing topic or coordinator fails immediately, and the client retries
 * after 100 ms or more. Here most requests wait for the topic and succeed on the first attempt,
 * unless `holdfast.strict` is set.
 */
export class TopicCreation implements MetadataPublisher {
  private readonly config: NodeConfig;
  private readonly channel: ControllerChannel;
  private readonly metrics: ServerMetrics;
  private readonly logger: Logger;
  private readonly ports: Ports;
  /** Start time of each pending CreateTopics request in monotonic ms, keyed by topic name. */
  private readonly pending = new Map<string, number>();
  private readonly waits: TopicWaits;

  constructor(ports: Ports, config: NodeConfig, channel: ControllerChannel, metrics: ServerMetrics) {
    this.config = config;
    this.channel = channel;
    this.metrics = metrics;
    this.logger = ports.logger.child({ component: "topic-creation" });
    this.ports = ports;
    this.waits = new TopicWaits(ports);
  }

  /**
   * Starts creating the topics on behalf of the client that sent `request`. The client must be
   * authorized and the names must be valid.
   */
  createFor(names: readonly string[], request: Request): void {
    this.createAsSpecified(
      names.map((name) => this.creatableTopic(name)),
      request,
    );
  }

  /** Like `createFor`, for topics that have their own partitions, replicas and configs. */
  createAsSpecified(topics: readonly CreatableTopic[], request: Request, onRejected?: OnRejected): void {
    const missing = topics.filter(({ name }) => !this.pending.has(name));
    if (missing.length === 0) return;
    const call = new PendingCreation(
      this,
      missing.map(({ name }) => name),
      onRejected,
    );
    forwardOnBehalf(request, Apis.CreateTopics, this.startCreation(missing), this.channel, this.metrics, call);
  }

  /** Starts creating a topic on behalf of this broker. Without `configs`, it must be an internal topic. */
  createInternal(name: string, configs?: CreatableTopic["configs"]): void {
    if (this.pending.has(name)) return;
    const body = this.startCreation([{ configs, ...this.creatableTopic(name) }]);
    this.channel.call(Apis.CreateTopics, body, new PendingCreation(this, [name]));
  }

  /** Calls `then` once the topics exist, or once their creation has failed or timed out. */
  whenCreated(names: readonly string[], image: MetadataImage, then: () => void): void {
    // Wait only for recent creations. Otherwise, while there is no controller, every request would
    // delay the later requests on its connection.
    const recentMs = awakeMs(this.ports) - TOPIC_WAIT_MS;
    const isRecent = (name: string): boolean => (this.pending.get(name) ?? Number.NEGATIVE_INFINITY) > recentMs;
    this.waits.add(this.config.boolean("holdfast.strict") ? [] : names.filter(isRecent), image, then);
  }

  /** Like `whenCreated`, but for a topic that another broker has created or is creating. */
  whenKnown(name: string, image: MetadataImage, then: () => void): void {
    this.waits.add([name], image, then);
  }

  /** Calls `then` once a broker is unfenced, or the wait has timed out. */
  whenUnfenced(image: MetadataImage, then: () => void): void {
    this.waits.add([ANY_BROKER], image, then);
  }

  onMetadata(_delta: MetadataDelta, image: MetadataImage): void {
    this.waits.onImage(image);
  }

  /** Called when a CreateTopics request has completed or failed. */
  onEnded(
    names: readonly string[],
    response: ResponseOf<typeof Apis.CreateTopics> | null,
    onRejected?: OnRejected,
  ): void {
    for (const name of names) this.pending.delete(name);
    if (response === null) {
      this.logger.warn("Topic creation failed because no controller responded.", { topics: names.join(",") });
      this.waits.giveUp(names);
      return;
    }
    for (const { name, errorCode, errorMessage: reason } of response.topics) {
      if (errorCode === ErrorCode.NONE || errorCode === ErrorCode.TOPIC_ALREADY_EXISTS) continue;
      this.waits.giveUp([name]);
      this.logger.warn("Auto-creating a topic failed.", {
        topic: name,
        error: errorName(errorCode),
        reason,
      });
      onRejected?.(name, reason || errorMessage(errorCode));
    }
  }

  private startCreation(topics: readonly CreatableTopic[]): RequestOf<typeof Apis.CreateTopics> {
    const nowMs = awakeMs(this.ports);
    for (const { name } of topics) this.pending.set(name, nowMs);
    return { topics, timeoutMs: this.config.number("request.timeout.ms") };
  }

  private creatableTopic(name: string): CreatableTopic {
    const spec = internalTopicSpec(name, this.config);
    if (spec !== null) return spec;
    const { properties } = this.config;
    return {
      name,
      numPartitions: properties.has("num.partitions") ? this.config.number("num.partitions") : UNSET,
      replicationFactor: properties.has("default.replication.factor")
        ? saturateInt16(this.config.number("default.replication.factor"))
        : UNSET,
    };
  }
}

class PendingCreation implements CallHandler<typeof Apis.CreateTopics>, ForwardedCall<typeof Apis.CreateTopics> {
  private readonly creation: TopicCreation;
  private readonly names: readonly string[];
  private readonly onRejected: OnRejected | undefined;

  constructor(creation: TopicCreation, names: readonly string[], onRejected?: OnRejected) {
    this.creation = creation;
    this.names = names;
    this.onRejected = onRejected;
  }

  onResponse(response: ResponseOf<typeof Apis.CreateTopics>): void {
    this.creation.onEnded(this.names, response);
  }

  onNoResponse(_why: NoResponse): void {
    this.creation.onEnded(this.names, null);
  }

  onForwarded(response: ResponseOf<typeof Apis.CreateTopics>): void {
    this.creation.onEnded(this.names, response, this.onRejected);
  }

  onNotForwarded(_errorCode: number): void {
    this.creation.onEnded(this.names, null);
  }
}
