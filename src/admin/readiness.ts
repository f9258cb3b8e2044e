import { hostPortText } from "../core/base/network-address.ts";
import { Apis } from "../core/protocol/apis.ts";
import { ErrorCode, errorName } from "../core/protocol/errors.ts";
import { Failure, messageOf } from "../runtime/failure.ts";
import { setTimeout, wallMs } from "../runtime/time/real-time.ts";
import { type Address, BrokerLink } from "./client/broker-link.ts";
import type { ClientRuntime } from "./client/client-runtime.ts";
import { unfencedBrokers } from "./client/metadata-views.ts";
import type { TopicSpec } from "./topics/topic-spec.ts";

export interface ReadinessOptions {
  /** Client runtime with credentials, if the brokers require authentication. */
  readonly runtime?: ClientRuntime | undefined;
  /** Id that the brokers must report, in case a broker of another cluster has taken a port. */
  readonly clusterId?: string;
  /** Time at which to stop waiting, in ms since 1970. */
  readonly deadline: number;
  /** Throws if the cluster can no longer become ready. */
  check(): Promise<void>;
}

const POLL_MS = 10;
/** Delay between attempts to connect, in ms. A broker listens much longer than this before it is ready. */
const CONNECT_POLL_MS = 50;

/**
 * Waits until every broker lists all brokers as unfenced. Returns null on success, or a description
 * of what was still missing at the deadline.
 */
export async function waitForBrokers(addresses: readonly Address[], options: ReadinessOptions): Promise<string | null> {
  const problems = await Promise.all(addresses.map((address) => waitForBroker(address, addresses.length, options)));
  return problems.find((problem) => problem !== null) ?? null;
}

async function waitForBroker(address: Address, count: number, options: ReadinessOptions): Promise<string | null> {
  let link: BrokerLink | null = null;
  let missing = "";
  try {
    for (;;) {
      try {
        link ??= await BrokerLink.open(address, undefined, undefined, options.runtime);
        const request = { topics: [], allowAutoTopicCreation: false };
        const metadata = await link.call(Apis.Metadata, request, 5_000);
        if (options.clusterId !== undefined && metadata.clusterId !== options.clusterId)
          throw new Failure(`${hostPortText(address.host, address.port)} belongs to cluster ${metadata.clusterId}`);
        const brokers = unfencedBrokers(metadata);
        if (brokers.length === count) return null;
        missing = `broker ${hostPortText(address.host, address.port)} sees ${brokers.length} of ${count} brokers`;
      } catch (error) {
        // Usually the broker is just not listening yet.
        link?.close();
        link = null;
        missing = messageOf(error).replace(/\.$/, "");
      }
      if (wallMs() >= options.deadline) return missing;
      await options.check();
      await pause(link === null ? CONNECT_POLL_MS : POLL_MS);
    }
  } finally {
    link?.close();
  }
}

/**
 * Creates missing topics, and waits until all brokers see each topic with its leaders and all
 * replicas in sync. Existing topics are not changed, but `report` is called for each one whose
 * partition count or replication factor differs from the requested value. Returns null on success,
 * or a description of what was still missing at the deadline.
 */
export async function waitForTopics(
  addresses: readonly Address[],
  topics: readonly TopicSpec[],
  options: ReadinessOptions,
  report: (text: string) => void = () => undefined,
): Promise<string | null> {
  const links = await Promise.all(
    addresses.map((address) => BrokerLink.open(address, undefined, undefined, options.runtime)),
  );
  try {
    const { topics: results } = await links[0].call(Apis.CreateTopics, {
      topics: topics.map((topic) => ({
        name: topic.name,
        numPartitions: topic.partitions ?? -1,
        replicationFactor: topic.replicationFactor ?? -1,
      })),
      timeoutMs: 30_000,
    });
    const existing = results.filter(({ errorCode }) => errorCode === ErrorCode.TOPIC_ALREADY_EXISTS);
    for (const { name, errorCode, errorMessage } of results) {
      if (errorCode === ErrorCode.NONE || errorCode === ErrorCode.TOPIC_ALREADY_EXISTS) continue;
      throw new Failure(`Could not create topic ${name}: ${errorMessage ?? errorName(errorCode)}`);
    }
    for (;;) {
      const missing = (await Promise.all(links.map((link) => firstTopicProblem(link, topics)))).find(
        (each) => each !== null,
      );
      if (missing === undefined) {
        for (const { name } of existing)
          await reportDifference(
            links[0],
            topics.find((topic) => topic.name === name),
            report,
          );
        return null;
      }
      if (wallMs() >= options.deadline) return missing;
      await options.check();
      await pause(POLL_MS);
    }
  } finally {
    for (const link of links) link.close();
  }
}

async function firstTopicProblem(link: BrokerLink, topics: readonly TopicSpec[]): Promise<string | null> {
  const request = { topics: topics.map(({ name }) => ({ name })), allowAutoTopicCreation: false };
  const response = await link.call(Apis.Metadata, request);
  for (const topic of response.topics) {
    if (topic.errorCode !== ErrorCode.NONE) return `topic ${topic.name}: ${errorName(topic.errorCode)}`;
    for (const { partitionIndex, leaderId, isrNodes, replicaNodes } of topic.partitions) {
      if (leaderId < 0) return `${topic.name}-${partitionIndex} has no leader`;
      if (isrNodes.length < replicaNodes.length) {
        return `${topic.name}-${partitionIndex} has ${isrNodes.length} of ${replicaNodes.length} replicas in sync`;
      }
    }
  }
  return null;
}

async function reportDifference(
  link: BrokerLink,
  wanted: TopicSpec | undefined,
  report: (text: string) => void,
): Promise<void> {
  if (wanted === undefined) return;
  const { name } = wanted;
  const response = await link.call(Apis.Metadata, { topics: [{ name }], allowAutoTopicCreation: false });
  const { partitions } = response.topics[0];
  const count = partitions.length;
  const replicationFactor = partitions[0]?.replicaNodes.length ?? 0;
  const differs =
    (wanted.partitions ?? count) !== count || (wanted.replicationFactor ?? replicationFactor) !== replicationFactor;
  if (!differs) return;
  const requested = [name, wanted.partitions ?? "", wanted.replicationFactor ?? ""].join(":").replace(/:+$/, "");
  const more =
    (wanted.partitions ?? 0) > count
      ? ` \`holdfast topic alter ${name} --partitions ${wanted.partitions}\` adds partitions.`
      : "";
  report(
    `Topic ${name} already exists with ${count} ${count === 1 ? "partition" : "partitions"} and replication factor ${replicationFactor}; --topic ${requested} has no effect.${more}`,
  );
}

export function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
