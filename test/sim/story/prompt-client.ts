import { type Api, Apis, type ResponseOf } from "../../../src/core/protocol/apis.ts";
import { ErrorCode } from "../../../src/core/protocol/errors.ts";
import type { Input } from "../../../src/core/protocol/schema.ts";

/** Delay before a retry, and between two requests for metadata, in ms. */
const RETRY_MS = 100;

/** A connection that is opened on the first call, and again after it has ended. */
export interface PromptLink {
  call<A extends Api>(
    api: A,
    version: number,
    body: Input<A["request"]>,
    handler: { onResponse(response: ResponseOf<A>): void; onNoResponse(): void },
  ): void;
  close(): void;
}

/** The simulated or real network and time of a `PromptClient`. */
export interface Transport {
  readonly brokerIds: readonly number[];
  nowMs(): number;
  wallMs(): number;
  after(ms: number, onTimer: () => void): void;
  linkTo(id: number, clientId: string): PromptLink;
}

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
  readonly transport: Transport;
  private readonly links = new Map<string, PromptLink>();
  private readonly leaders = new Map<string, { readonly leaderId: number; readonly leaderEpoch: number }>();
  /** The partition of the request that is in flight on each link. */
  private readonly inFlight = new Map<PromptLink, string>();

  constructor(transport: Transport) {
    this.transport = transport;
    for (const id of transport.brokerIds) this.poll(id);
  }

  /** Returns the known leaders of a topic's partitions, up to the first partition without one. */
  leadersOf(topic: string): number[] {
    const ids: number[] = [];
    for (;;) {
      const leader = this.leaders.get(`${topic}-${ids.length}`);
      if (leader === undefined) return ids;
      ids.push(leader.leaderId);
    }
  }

  /** Repeats a request until it succeeds. Each `clientId` has its own connections. */
  send<A extends Api>(clientId: string, call: Call<A>, done: (response: ResponseOf<A>) => void): void {
    const retry = (): void => this.transport.after(RETRY_MS, () => this.send(clientId, call, done));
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
    const again = (): void => this.transport.after(this.transport.brokerIds.length * RETRY_MS, () => this.poll(id));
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

  private linkTo(id: number, clientId: string): PromptLink {
    return this.links.getOrInsertComputed(`${id} ${clientId}`, () => this.transport.linkTo(id, clientId));
  }
}
