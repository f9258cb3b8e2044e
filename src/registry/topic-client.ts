import { type Task, wait } from "../core/base/tasks.ts";
import type { CallHandler, NoResponse } from "../core/client/peer-link.ts";
import { GROUP_COORDINATOR } from "../core/metadata/coordinator-types.ts";
import type { TopicImage } from "../core/metadata/image.ts";
import { ImageConfigs } from "../core/metadata/image-configs.ts";
import { type Api, Apis, type ResponseOf } from "../core/protocol/apis.ts";
import { ErrorCode, errorName, isRetriable } from "../core/protocol/errors.ts";
import type { Input } from "../core/protocol/schema.ts";
import { makeConditional, REGISTRY_CLIENT, SCHEMAS_TOPIC } from "../core/replication/conditional-append.ts";
import type { BrokerScope } from "../core/server/front/scope.ts";
import { BrokerLinks } from "../core/transactions/broker-links.ts";
import { Code, RegistryError, Unavailable } from "./errors.ts";
import { begin } from "./scheduling.ts";

export const EARLIEST = -2;
export const LATEST = -1;
/** The group in which Confluent's registry and Karapace elect their writer. */
const EXTERNAL_GROUP = "schema-registry";
const TIMEOUT_MS = 3000;
const COMMIT_WAIT_MS = 100;
const FETCH_BYTES = 256 * 1024;
const MAX_BATCH_BYTES = 8 * 1024 * 1024;

/** Sends a broker's requests about the topic `_schemas`. Its tasks throw a `RegistryError` if they fail. */
export class TopicClient {
  private readonly scope: BrokerScope;
  private readonly reads: BrokerLinks;
  /** Connections for requests that wait for replication, which would delay reads. */
  private readonly writes: BrokerLinks;

  constructor(scope: BrokerScope) {
    const options = {
      clientId: REGISTRY_CLIENT,
      listener: scope.config.interBrokerListenerName,
      requestTimeoutMs: TIMEOUT_MS,
    };
    this.scope = scope;
    this.reads = new BrokerLinks(scope.replicas.ports, options);
    this.writes = new BrokerLinks(scope.replicas.ports, options);
  }

  /** Returns the topic, or null if it does not exist. */
  *find(): Task<TopicImage | null> {
    const known = this.scope.image.topics.byName.get(SCHEMAS_TOPIC);
    if (known !== undefined) return known;
    // Another broker may just have created the topic, which only the controller is sure to know.
    const { errorCode } = yield* this.requestCreation(true);
    if (errorCode === ErrorCode.TOPIC_ALREADY_EXISTS)
      throw new Unavailable(`this broker does not know ${SCHEMAS_TOPIC} yet`);
    if (errorCode !== ErrorCode.INVALID_REPLICATION_FACTOR) check(errorCode, `looking for ${SCHEMAS_TOPIC}`);
    return null;
  }

  *create(): Task {
    const { errorCode, errorMessage } = yield* this.requestCreation(false);
    if (errorCode !== ErrorCode.TOPIC_ALREADY_EXISTS) check(errorCode, `creating ${SCHEMAS_TOPIC}`, errorMessage);
  }

  *offset(topic: TopicImage, timestamp: number): Task<number> {
    const [{ leader, leaderEpoch }] = topic.partitions;
    const partitions = [{ partitionIndex: 0, currentLeaderEpoch: leaderEpoch, timestamp }];
    const request = { replicaId: -1, topics: [{ name: topic.name, partitions }], timeoutMs: TIMEOUT_MS };
    const [found] = (yield* this.call(this.reads, leader, Apis.ListOffsets, request)).topics[0].partitions;
    check(found.errorCode, `reading ${SCHEMAS_TOPIC}`);
    return found.offset;
  }

  /**
   * Confirms that a majority of the replicas knows no newer leader. A leader that is cut off does not
   * notice that it was replaced, and would deny the ids that its successor has issued.
   */
  *confirmLeader(topic: TopicImage): Task {
    const { image, config } = this.scope;
    const [{ leader, leaderEpoch, replicas, isr }] = topic.partitions;
    // The leader checks the epoch of each request, and `topic` is this broker's own view.
    const others = isr.filter((id) => id !== leader && id !== config.nodeId);
    let dissentsLeft = Math.max(0, isr.length - (replicas.length >> 1) - 1);
    let missing = others.length - dissentsLeft;
    if (missing <= 0) return;
    const isConfirmed = yield* wait<boolean>((resume) => {
      const handler = handlerFor<typeof Apis.Metadata>((response) => {
        const epoch = typeof response === "string" ? undefined : response.topics[0].partitions[0]?.leaderEpoch;
        const agrees = epoch === leaderEpoch;
        if (agrees ? --missing === 0 : --dissentsLeft < 0) resume(agrees);
      });
      const request = { topics: [{ name: topic.name }], allowAutoTopicCreation: false };
      for (const id of others) this.reads.call(id, image, Apis.Metadata, request, handler);
    });
    if (!isConfirmed) throw new Unavailable(`too few replicas of ${SCHEMAS_TOPIC} confirm its leader`);
  }

  /** Requests committed batches immediately. If `waits` and there are none, the leader waits briefly for the next. */
  fetch(topic: TopicImage, fetchOffset: number, waits: boolean): Task<Uint8Array> {
    const [{ leader, leaderEpoch }] = topic.partitions;
    const partitions = [{ partition: 0, currentLeaderEpoch: leaderEpoch, fetchOffset, partitionMaxBytes: FETCH_BYTES }];
    const topics = [{ topic: topic.name, topicId: topic.id, partitions }];
    const request = { maxWaitMs: waits ? COMMIT_WAIT_MS : 0, minBytes: 1, maxBytes: FETCH_BYTES, topics };
    return recordsOf(this.call(waits ? this.writes : this.reads, leader, Apis.Fetch, request));
  }

  /** Appends a batch at exactly this offset, and waits for its commit. Returns false if the offset is taken. */
  *append(topic: TopicImage, offset: number, records: Uint8Array): Task<boolean> {
    makeConditional(records, offset);
    const topicData = [{ name: topic.name, topicId: topic.id, partitionData: [{ index: 0, records }] }];
    const request = { transactionalId: null, acks: -1, timeoutMs: TIMEOUT_MS, topicData };
    const response = yield* this.call(this.writes, topic.partitions[0].leader, Apis.Produce, request);
    const [{ errorCode, errorMessage }] = response.responses[0].partitionResponses;
    if (errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) return false;
    if (errorCode === ErrorCode.MESSAGE_TOO_LARGE)
      throw new RegistryError(
        Code.schemaTooLarge,
        `The change has ${records.length} bytes, more than max.message.bytes of ${SCHEMAS_TOPIC}.`,
      );
    check(errorCode, `writing to ${SCHEMAS_TOPIC}`, errorMessage);
    return true;
  }

  /** Throws if the topic could lose schemas, or if another registry writes to it. */
  *requireOwnership(topic: TopicImage): Task {
    const { image, config } = this.scope;
    const policy = new ImageConfigs(config).valuesOf(topic.name, image).list("cleanup.policy").join();
    if (policy !== "compact" || topic.partitions.length > 1) {
      const found = `it has ${topic.partitions.length} and cleanup.policy=${policy}`;
      throw new RegistryError(
        Code.store,
        `The topic ${SCHEMAS_TOPIC} needs 1 partition and cleanup.policy=compact, but ${found}.`,
      );
    }
    const partitions = image.topics.byName.get(GROUP_COORDINATOR.topic)?.partitions;
    if (partitions === undefined) return;
    const { leader } = partitions[GROUP_COORDINATOR.partitionOf(EXTERNAL_GROUP, partitions.length)];
    const [group] = (yield* this.call(this.writes, leader, Apis.DescribeGroups, { groups: [EXTERNAL_GROUP] })).groups;
    if (group.errorCode !== ErrorCode.GROUP_ID_NOT_FOUND)
      check(group.errorCode, `describing the group ${EXTERNAL_GROUP}`);
    if (group.members.length === 0) return;
    const problem = `Another registry uses ${SCHEMAS_TOPIC}: the group ${EXTERNAL_GROUP} has members.`;
    throw new RegistryError(Code.notPermitted, `${problem} Send changes to that registry, or stop it.`);
  }

  private *requestCreation(validateOnly: boolean): Task<ResponseOf<typeof Apis.CreateTopics>["topics"][number]> {
    const { config, channel } = this.scope;
    const replicationFactor = config.number("offsets.topic.replication.factor");
    const configs = [
      { name: "cleanup.policy", value: "compact" },
      { name: "max.message.bytes", value: String(MAX_BATCH_BYTES) },
      { name: "min.insync.replicas", value: String((replicationFactor >> 1) + 1) },
      { name: "unclean.leader.election.enable", value: "false" },
    ];
    const request = {
      topics: [{ name: SCHEMAS_TOPIC, numPartitions: 1, replicationFactor, configs }],
      validateOnly,
      timeoutMs: TIMEOUT_MS,
    };
    const response = yield* responseFrom<typeof Apis.CreateTopics>("the controller", (handler) =>
      channel.call(Apis.CreateTopics, request, handler, { timeoutMs: TIMEOUT_MS }),
    );
    return response.topics[0];
  }

  private call<A extends Api>(
    links: BrokerLinks,
    broker: number,
    api: A,
    body: Input<A["request"]>,
  ): Task<ResponseOf<A>> {
    if (broker < 0) throw new Unavailable("a partition that it needs has no leader");
    return responseFrom<A>(`broker ${broker}`, (handler) => links.call(broker, this.scope.image, api, body, handler));
  }
}

function handlerFor<A extends Api>(receive: (response: ResponseOf<A> | NoResponse) => void): CallHandler<A> {
  return { onResponse: receive, onNoResponse: receive };
}

/** Calls `send` immediately. */
function responseFrom<A extends Api>(peer: string, send: (handler: CallHandler<A>) => void): Task<ResponseOf<A>> {
  const sent = begin<ResponseOf<A> | NoResponse>((resume) => send(handlerFor(resume)));
  return (function* (): Task<ResponseOf<A>> {
    const response = yield* sent;
    if (typeof response === "string") throw new Unavailable(`${peer} does not respond (${response})`);
    return response;
  })();
}

function* recordsOf(fetch: Task<ResponseOf<typeof Apis.Fetch>>): Task<Uint8Array> {
  const response = yield* fetch;
  const found = response.responses[0]?.partitions[0];
  check(found?.errorCode ?? response.errorCode, `reading ${SCHEMAS_TOPIC}`);
  return found?.records ?? new Uint8Array(0);
}

function check(errorCode: number, action: string, message: string | null = null): void {
  if (errorCode === ErrorCode.NONE) return;
  const reason = `${action} failed with ${errorName(errorCode)}${message ? ` (${message})` : ""}`;
  throw isRetriable(errorCode)
    ? new Unavailable(reason)
    : new RegistryError(Code.store, `The registry cannot work: ${reason}.`);
}
