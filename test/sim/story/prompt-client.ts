import { PeerLink } from "../../../src/core/client/peer-link.ts";
import type { HostPort } from "../../../src/core/config/node-config.ts";
import type { Ports } from "../../../src/core/ports/index.ts";
import { type Api, Apis, type ResponseOf } from "../../../src/core/protocol/apis.ts";
import { ErrorCode } from "../../../src/core/protocol/errors.ts";
import type { Input } from "../../../src/core/protocol/schema.ts";
import type { StoryCluster } from "./cluster.ts";

/** Delay before a retry, and between two requests for metadata, in ms. */
const RETRY_MS = 100;

/** A request for the leader of a partition. */
export interface Call<A extends Api> {
  readonly topic: string;
  readonly partition: number;
  readonly api: A;
  readonly version: number;
  readonly body: Input<A["request"]>;
  errorOf(response: ResponseOf<A>): number;
}

/**
 * A client that adds almost nothing to an interruption. It polls all brokers for metadata, abandons a request as soon
 * as the partition has another leader, and retries after every error.
 */
export class PromptClient {
  private readonly ports: Ports;
  private readonly brokers: ReadonlyMap<number, HostPort>;
  private readonly links = new Map<string, PeerLink>();
  private readonly leaders = new Map<string, { readonly leaderId: number; readonly leaderEpoch: number }>();
  /** The partition of the request that is in flight on each link. */
  private readonly inFlight = new Map<PeerLink, string>();

  constructor(cluster: StoryCluster) {
    ({ ports: this.ports, brokers: this.brokers } = cluster.createClient());
    for (const id of this.brokers.keys()) this.poll(id);
  }

  after(ms: number, onTimer: () => void): void {
    this.ports.timers.schedule(ms, { onTimer });
  }

  /** Repeats a request until it succeeds. Each `clientId` has its own connections. */
  send<A extends Api>(clientId: string, call: Call<A>, done: (response: ResponseOf<A>) => void): void {
    const retry = (): void => this.after(RETRY_MS, () => this.send(clientId, call, done));
    const key = `${call.topic}-${call.partition}`;
    const leaderId = this.leaders.get(key)?.leaderId ?? -1;
    if (leaderId < 0) {
      retry();
      return;
    }
    const link = this.linkTo(leaderId, clientId);
    this.inFlight.set(link, key);
    link.call(call.api, call.version, call.body, {
      onResponse: (response) => {
        this.inFlight.delete(link);
        if (call.errorOf(response) === ErrorCode.NONE) done(response);
        else retry();
      },
      onNoResponse: () => {
        this.inFlight.delete(link);
        retry();
      },
    });
  }

  private poll(id: number): void {
    const again = (): void => this.after(this.brokers.size * RETRY_MS, () => this.poll(id));
    const onResponse = (response: ResponseOf<typeof Apis.Metadata>): void => {
      this.learn(response);
      again();
    };
    this.linkTo(id, "metadata").call(Apis.Metadata, 9, { topics: null }, { onResponse, onNoResponse: again });
  }

  private learn({ topics }: ResponseOf<typeof Apis.Metadata>): void {
    for (const { name, partitions } of topics) {
      for (const partition of partitions) {
        const key = `${name}-${partition.partitionIndex}`;
        if (partition.leaderId < 0 || partition.leaderEpoch <= (this.leaders.get(key)?.leaderEpoch ?? -1)) continue;
        this.leaders.set(key, partition);
        for (const [link, awaited] of this.inFlight) if (awaited === key) link.close();
      }
    }
  }

  private linkTo(id: number, clientId: string): PeerLink {
    return this.links.getOrInsertComputed(
      `${id} ${clientId}`,
      () => new PeerLink(this.ports, { ...(this.brokers.get(id) as HostPort), clientId, requestTimeoutMs: 30_000 }),
    );
  }
}
