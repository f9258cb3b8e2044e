import { clientsText } from "../../base/new-readers.ts";
import { type Task, wait } from "../../base/tasks.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import { newReaderOf } from "../../metadata/access/access-rules.ts";
import { ImageConfigs } from "../../metadata/image-configs.ts";
import { topicNameError } from "../../metadata/topic-names.ts";
import type { Ports } from "../../ports/index.ts";
import { Apis } from "../../protocol/apis.ts";
import { ErrorCode, errorName, isRetriable } from "../../protocol/errors.ts";
import { buildBatch, type RecordInput } from "../../protocol/records/builder.ts";
import type { Partition } from "../../replication/partition.ts";
import type { ReplicaManager } from "../../replication/replica-manager.ts";
import { BrokerLinks } from "../../transactions/broker-links.ts";
import { NO_CONTENT } from "./originals.ts";

/** Starts creating a topic on behalf of this broker. */
export type CreateTopic = (name: string, configs?: readonly { name: string; value: string }[]) => void;

/** Why dead letters were not written. */
export interface WriteProblem {
  readonly reason: string;
  readonly isRetriable: boolean;
}

const PRODUCE_TIMEOUT_MS = 10_000;
const ENABLED = "errors.deadletterqueue.group.enable";
const CREATED_CONFIGS = [
  { name: ENABLED, value: "true" },
  { name: "message.timestamp.type", value: "CreateTime" },
];

/** Produces to dead-letter topics. The broker is their client, so the topics' ACLs and schemas apply. */
export class DeadLetterTopics {
  /** Connections of their own, because a waiting produce request would delay the writes of share state. */
  readonly links: BrokerLinks;
  private readonly ports: Ports;
  private readonly replicas: ReplicaManager;
  private readonly configs: ImageConfigs;
  private readonly createTopic: CreateTopic;
  /** The results of `mayCopy`, and the ACLs for which they hold. */
  private verdicts = { acls: {}, byTopics: new Map<string, boolean>() };

  constructor(ports: Ports, config: NodeConfig, replicas: ReplicaManager, createTopic: CreateTopic) {
    const { nodeId, interBrokerListenerName: listener } = config;
    const requestTimeoutMs = PRODUCE_TIMEOUT_MS + 1000;
    this.links = new BrokerLinks(ports, { clientId: `dead-letters-${nodeId}`, listener, requestTimeoutMs });
    this.ports = ports;
    this.replicas = replicas;
    this.configs = new ImageConfigs(config);
    this.createTopic = createTopic;
  }

  maxBatchBytes(name: string): number {
    const { maxMessageBytes, segmentBytes } = this.configs.valuesOf(name, this.replicas.image).log;
    return Math.min(maxMessageBytes, segmentBytes);
  }

  /** Makes one attempt to append dead letters from the partition `source`. Returns null once they are committed. */
  *produce(name: string, source: Partition, letters: readonly RecordInput[]): Task<WriteProblem | null> {
    const refusal = this.refusalOf(name);
    if (refusal !== null) return { reason: refusal, isRetriable: false };
    const { image } = this.replicas;
    const topic = image.topics.byName.get(name);
    if (topic === undefined) {
      this.createTopic(name, CREATED_CONFIGS);
      return { reason: "the topic has not been created yet", isRetriable: true };
    }
    const index = source.index % topic.partitions.length;
    const hasContent = letters.some(({ key, value }) => key !== null || value !== null);
    const isHidden = hasContent && !this.mayCopy(source.topic, name);
    const shown = isHidden ? letters.map((letter) => ({ ...letter, ...NO_CONTENT })) : letters;
    const records = buildBatch({ timestamp: this.ports.clock.wallMs() }, shown, this.ports);
    const topicData = [{ name, topicId: topic.id, partitionData: [{ index, records }] }];
    const request = { acks: -1, timeoutMs: PRODUCE_TIMEOUT_MS, topicData };
    const errorCode = yield* wait<number>((resume) =>
      this.links.call(topic.partitions[index].leader, image, Apis.Produce, request, {
        onResponse: ({ responses }) =>
          resume(responses[0]?.partitionResponses[0]?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR),
        onNoResponse: () => resume(ErrorCode.LEADER_NOT_AVAILABLE),
      }),
    );
    if (errorCode === ErrorCode.NONE) return null;
    return { reason: errorName(errorCode), isRetriable: isRetriable(errorCode as ErrorCode) };
  }

  /** Returns whether all readers of the dead-letter topic may read the source. Warns once if not. */
  private mayCopy(source: string, topic: string): boolean {
    const { acls } = this.replicas.image;
    if (this.verdicts.acls !== acls) this.verdicts = { acls, byTopics: new Map() };
    const key = `${source} ${topic}`;
    const known = this.verdicts.byTopics.get(key);
    if (known !== undefined) return known;
    const reader = newReaderOf(this.configs.config, [source, acls.values()], [topic, acls.values()]);
    this.verdicts.byTopics.set(key, reader === null);
    if (reader === null) return true;
    const text = "Dead letters omit keys and values, because a reader of their topic may not read the source.";
    this.ports.logger.warn(text, { source, topic, reader: clientsText(reader) });
    return false;
  }

  /** Returns why the configs do not allow dead letters in this topic, or null if they do. */
  private refusalOf(name: string): string | null {
    const { image } = this.replicas;
    const broker = this.configs.brokerValues(image);
    const prefix = broker.text("errors.deadletterqueue.topic.name.prefix");
    if (name.startsWith("__") || topicNameError(name) !== null) return "the topic's name is invalid or reserved";
    if (!name.startsWith(prefix))
      return `the topic's name must begin with ${prefix} (errors.deadletterqueue.topic.name.prefix)`;
    if (image.topics.byName.has(name))
      return this.configs.valuesOf(name, image).boolean(ENABLED) ? null : `the topic needs ${ENABLED}=true`;
    const autoCreate = "errors.deadletterqueue.auto.create.topics.enable";
    return broker.boolean(autoCreate) ? null : `the topic does not exist, and ${autoCreate} is false`;
  }
}
