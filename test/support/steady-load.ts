import { PeerLink } from "../../src/core/client/peer-link.ts";
import type { HostPort } from "../../src/core/config/node-config.ts";
import type { Ports } from "../../src/core/ports/index.ts";
import { Apis, type ResponseOf } from "../../src/core/protocol/apis.ts";
import { ErrorCode } from "../../src/core/protocol/errors.ts";
import { buildBatch } from "../../src/core/protocol/records/builder.ts";

/** Pause after each response or timeout, in ms. */
const PAUSE_MS = 20;
const RECORD = new TextEncoder().encode("steady");

/** The part of a cluster that clients use. */
export interface ReachableCluster {
  /** Services of the client's own process, such as network and clock. */
  readonly ports: Ports;
  /** Addresses of the brokers by id. */
  readonly brokers: ReadonlyMap<number, HostPort>;
}

export interface SteadyLoadOptions {
  /** Ids of the brokers to request metadata from, in round-robin order. Default: all. */
  readonly metadataBrokers?: readonly number[];
  /** Time to wait for a response before trying again, in ms. Default: 200. */
  readonly responseTimeoutMs?: number;
  /** Value of each record. Default: a few bytes. */
  readonly value?: Uint8Array;
}

/**
 * Sends records with acks=all to all partitions of a topic, one record at a time per partition.
 * Measures the longest time without an acknowledgement.
 */
export class SteadyLoad {
  readonly topic: string;
  readonly ports: Ports;
  readonly value: Uint8Array;
  readonly leaders: number[];
  private readonly links: ReadonlyMap<number, PeerLink>;
  private readonly metadataLinks: readonly PeerLink[];
  private readonly lanes: readonly Lane[];
  private nextMetadataLink: number;
  private isRefreshing: boolean;
  private isStopped: boolean;

  constructor(cluster: ReachableCluster, topic: string, partitions: number, options: SteadyLoadOptions = {}) {
    const { metadataBrokers = [...cluster.brokers.keys()], responseTimeoutMs = 200 } = options;
    this.topic = topic;
    this.value = options.value ?? RECORD;
    this.ports = cluster.ports;
    this.leaders = new Array(partitions).fill(-1);
    const link = ({ host, port }: HostPort): PeerLink =>
      new PeerLink(this.ports, { host, port, clientId: "steady", requestTimeoutMs: responseTimeoutMs });
    this.links = new Map([...cluster.brokers].map(([id, address]) => [id, link(address)]));
    this.metadataLinks = metadataBrokers.map((id) => link(cluster.brokers.get(id) as HostPort));
    this.nextMetadataLink = 0;
    this.isRefreshing = false;
    this.isStopped = false;
    this.lanes = this.leaders.map((_, index) => new Lane(this, index));
    for (const lane of this.lanes) lane.onTimer();
  }

  /**
   * Returns the longest gap between acknowledgements in any partition since `sinceMs`, in ms. The
   * time since the last acknowledgement also counts as a gap.
   */
  longestGapMs(sinceMs: number): number {
    const now = this.ports.clock.monotonicMs();
    return Math.max(...this.lanes.map((lane) => lane.longestGapMs(sinceMs, now)));
  }

  /** Lowest number of acknowledged records in any partition. */
  get acknowledged(): number {
    return Math.min(...this.lanes.map((lane) => lane.acknowledgedMs.length));
  }

  linkTo(broker: number): PeerLink | null {
    return this.links.get(broker) ?? null;
  }

  stop(): void {
    this.isStopped = true;
    for (const link of [...this.links.values(), ...this.metadataLinks]) link.close();
  }

  get stopped(): boolean {
    return this.isStopped;
  }

  /**
   * Requests the partitions' leaders from the next broker, unless such a request is already
   * pending.
   */
  refresh(): void {
    if (this.isRefreshing || this.isStopped) return;
    this.isRefreshing = true;
    const link = this.metadataLinks[this.nextMetadataLink++ % this.metadataLinks.length];
    const body = { topics: [{ name: this.topic }], allowAutoTopicCreation: false };
    link.call(Apis.Metadata, 12, body, {
      onResponse: (response) => {
        this.isRefreshing = false;
        for (const each of response.topics[0]?.partitions ?? []) this.leaders[each.partitionIndex] = each.leaderId;
      },
      onNoResponse: () => {
        this.isRefreshing = false;
      },
    });
  }
}

class Lane {
  readonly acknowledgedMs: number[];
  private readonly load: SteadyLoad;
  private readonly index: number;

  constructor(load: SteadyLoad, index: number) {
    this.load = load;
    this.index = index;
    this.acknowledgedMs = [];
  }

  onTimer(): void {
    const { load, index } = this;
    if (load.stopped) return;
    const link = load.linkTo(load.leaders[index]);
    if (link === null) {
      this.refreshAndRetry();
      return;
    }
    const records = buildBatch(
      { timestamp: load.ports.clock.wallMs() },
      [{ key: null, value: load.value }],
      load.ports,
    );
    const topicData = [{ name: load.topic, partitionData: [{ index, records }] }];
    link.call(Apis.Produce, 9, { acks: -1, timeoutMs: 30_000, topicData }, this);
  }

  onResponse(response: ResponseOf<typeof Apis.Produce>): void {
    if (response.responses[0].partitionResponses[0].errorCode === ErrorCode.NONE) {
      this.acknowledgedMs.push(this.load.ports.clock.monotonicMs());
      this.load.ports.timers.schedule(PAUSE_MS, this);
    } else this.refreshAndRetry();
  }

  onNoResponse(): void {
    this.refreshAndRetry();
  }

  private refreshAndRetry(): void {
    this.load.refresh();
    this.load.ports.timers.schedule(PAUSE_MS, this);
  }

  longestGapMs(sinceMs: number, nowMs: number): number {
    let longest = 0;
    let last = sinceMs;
    for (const at of [...this.acknowledgedMs, nowMs]) {
      if (at < sinceMs) last = at;
      else {
        longest = Math.max(longest, at - last);
        last = at;
      }
    }
    return longest;
  }
}
