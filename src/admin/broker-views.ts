import { Apis } from "../core/protocol/apis.ts";
import { ErrorCode } from "../core/protocol/errors.ts";
import type { MetadataResponse } from "../core/protocol/messages/03-metadata.ts";
import { Failure } from "../runtime/failure.ts";
import { BrokerLink } from "./client/broker-link.ts";
import type { ClientRuntime } from "./client/client-runtime.ts";
import { unfencedBrokers } from "./client/metadata-views.ts";
import { isDeleted } from "./every-broker.ts";

const RESPONSE_TIMEOUT_MS = 2_000;

/** The brokers of a cluster, with their addresses. */
export interface KnownBrokers {
  readonly host: string;
  readonly brokers: readonly { readonly id: number; readonly port: number }[];
  /** Returns whether the broker is neither down nor paused. */
  isUp(broker: number): boolean;
  /** Client runtime with credentials, if the brokers require authentication. */
  readonly runtime?: ClientRuntime | undefined;
}

export interface PartitionView {
  readonly leader: number;
  readonly epoch: number;
  readonly isr: readonly number[];
  readonly replicas: readonly number[];
}

/**
 * Queries each broker of a cluster separately, because an isolated broker returns outdated
 * metadata.
 */
export class BrokerViews {
  private readonly cluster: KnownBrokers;
  private readonly links = new Map<number, BrokerLink>();

  constructor(cluster: KnownBrokers) {
    this.cluster = cluster;
  }

  /** Returns the brokers that are neither down nor paused. */
  runningBrokers(): number[] {
    return this.cluster.brokers.map(({ id }) => id).filter((id) => this.cluster.isUp(id));
  }

  async link(id: number): Promise<BrokerLink> {
    const known = this.links.get(id);
    if (known?.isOpen) return known;
    const broker = this.cluster.brokers.find((each) => each.id === id);
    if (broker === undefined) throw new Failure(`Unknown broker: ${id}.`);
    const { host, runtime } = this.cluster;
    const link = await BrokerLink.open({ host, port: broker.port }, RESPONSE_TIMEOUT_MS, undefined, runtime);
    const other = this.links.get(id);
    if (other?.isOpen) {
      link.close();
      return other;
    }
    this.links.set(id, link);
    return link;
  }

  /** Returns a link to the first broker that responds. Throws a `Failure` if none does. */
  async any(): Promise<BrokerLink> {
    let lastError = "no broker is running";
    for (const id of this.runningBrokers()) {
      try {
        return await this.link(id);
      } catch (error) {
        if (!(error instanceof Failure)) throw error;
        lastError = error.message;
      }
    }
    throw new Failure(`No broker is responding: ${lastError}`);
  }

  /** Returns whether a broker lists itself as active in its metadata. */
  async isServing(id: number): Promise<boolean> {
    const link = await this.link(id);
    const request = { topics: [], allowAutoTopicCreation: false };
    const brokers = unfencedBrokers(await link.call(Apis.Metadata, request, RESPONSE_TIMEOUT_MS));
    return brokers.some(({ nodeId }) => nodeId === id);
  }

  /** Returns the metadata of all running brokers that respond. */
  async metadata(topic: string): Promise<{ id: number; response: MetadataResponse }[]> {
    const results = await Promise.all(this.runningBrokers().map((id) => this.fetchMetadata(id, topic)));
    const responses = results.filter((each) => each !== null);
    if (responses.length === 0) throw new Failure("No broker is responding.");
    return responses;
  }

  /**
   * Returns the state of a partition as reported with the highest leader epoch; null if no broker
   * knows the partition. The leader is −1 if the brokers name different leaders for that epoch.
   * This happens when followers serve reads for a dead leader, or an isolated leader steps down.
   */
  async partition(topic: string, partition: number): Promise<PartitionView | null> {
    const reports = (await this.metadata(topic)).flatMap(({ id, response }) => {
      const found = response.topics[0]?.partitions.find((each) => each.partitionIndex === partition);
      return found === undefined ? [] : [{ id, ...found }];
    });
    if (reports.length === 0) return null;
    const epoch = Math.max(...reports.map(({ leaderEpoch }) => leaderEpoch));
    const newest = reports.filter(({ leaderEpoch }) => leaderEpoch === epoch);
    const { leaderId, isrNodes, replicaNodes } = newest.find(({ id, leaderId }) => id === leaderId) ?? newest[0];
    const isAgreed = newest.every((each) => each.leaderId === leaderId);
    return { leader: isAgreed ? leaderId : -1, epoch, isr: isrNodes, replicas: replicaNodes };
  }

  /** Returns whether all brokers that respond report that the topic does not exist. */
  async isUnknown(topic: string): Promise<boolean> {
    const views = await this.metadata(topic);
    return views.every(({ response }) => response.topics.some(isDeleted));
  }

  /**
   * Returns the names of all non-internal topics, as reported by one broker. Throws a `Failure` if
   * no broker responds.
   */
  async topicNames(): Promise<string[]> {
    const link = await this.any();
    const { topics } = await link.call(
      Apis.Metadata,
      { topics: null, allowAutoTopicCreation: false },
      RESPONSE_TIMEOUT_MS,
    );
    return topics.flatMap(({ name, isInternal }) => (name === null || isInternal ? [] : [name])).sort();
  }

  /**
   * Returns null if every running broker reports the topic as in sync. Otherwise, returns the
   * reason.
   */
  async whyNotInSync(topic: string): Promise<string | null> {
    for (const { id, response } of await this.metadata(topic)) {
      const [found] = response.topics;
      if (found === undefined || found.errorCode !== ErrorCode.NONE) return `broker ${id} does not know ${topic}`;
      for (const { partitionIndex, leaderId, isrNodes, replicaNodes } of found.partitions) {
        const name = `${topic}-${partitionIndex}`;
        if (leaderId < 0) return `${name} has no leader`;
        if (isrNodes.length < replicaNodes.length) {
          return `${name} has ${isrNodes.length} of ${replicaNodes.length} replicas in sync`;
        }
      }
    }
    return null;
  }

  close(): void {
    for (const link of this.links.values()) link.close();
    this.links.clear();
  }

  private async fetchMetadata(id: number, topic: string): Promise<{ id: number; response: MetadataResponse } | null> {
    try {
      const link = await this.link(id);
      const request = { topics: [{ name: topic }], allowAutoTopicCreation: false };
      return { id, response: await link.call(Apis.Metadata, request, RESPONSE_TIMEOUT_MS) };
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      // The broker is stopping or was just paused. The other brokers report the state.
      return null;
    }
  }
}
