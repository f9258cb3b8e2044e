import { type SentRequest, Session, type SessionOwner } from "../../core/client/session.ts";
import type { NetworkError, Ports, Timer } from "../../core/ports/index.ts";
import type { Api, RequestOf, ResponseOf } from "../../core/protocol/apis.ts";
import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode, isRetriable } from "../../core/protocol/errors.ts";
import type { MetadataResponse } from "../../core/protocol/messages/03-metadata.ts";
import { BROKER_PORT } from "../broker-program.ts";
import type { ClientTraffic } from "../judge/client-traffic.ts";
import type { SimProcess } from "../kernel/process.ts";
import { createSimPorts } from "../ports.ts";
import type { ScenarioCluster } from "../scenario-cluster.ts";

/** The reason why a request got no response. The request may have taken effect anyway. */
export type NoResponse = "refused" | "disconnected" | "timeout";

interface PendingRequest extends SentRequest {
  readonly onResponse: (response: unknown) => void;
  readonly onNoResponse: (why: NoResponse) => void;
  readonly deadlineMs: number;
}

const MAX_RESPONSE_BYTES = 16 << 20;

/**
 * A client's connection to one broker. It sends requests in order, each with its own timeout, and
 * reconnects after a failure.
 */
export class BrokerLink implements SessionOwner<PendingRequest> {
  readonly host: string;
  readonly port: number;
  private readonly ports: Ports;
  private readonly clientId: string;
  private readonly traffic: ClientTraffic | undefined;
  private session: Session<PendingRequest> | null = null;
  private timer: Timer | null = null;
  /**
   * Time at which the timer is due, in ms. It is never later than the earliest request deadline.
   */
  private timerDueMs = 0;

  constructor(ports: Ports, clientId: string, host: string, port: number, traffic?: ClientTraffic) {
    this.traffic = traffic;
    this.ports = ports;
    this.clientId = clientId;
    this.host = host;
    this.port = port;
  }

  send<A extends Api>(
    api: A,
    version: number,
    request: RequestOf<A>,
    timeoutMs: number,
    onResponse: (response: ResponseOf<A>) => void,
    onNoResponse: (why: NoResponse) => void,
  ): void {
    const { host, port, clientId } = this;
    const peer = { host, port, clientId, maxResponseBytes: MAX_RESPONSE_BYTES };
    this.session ??= new Session<PendingRequest>(this.ports.network, peer, this);
    const deadlineMs = this.ports.clock.monotonicMs() + timeoutMs;
    const report = this.traffic?.onRequest(api, request);
    const respond = (response: unknown): void => {
      report?.(response as ResponseOf<A>);
      // An application would start its client again, without knowing the outcome.
      if (this.traffic?.expectsServerErrors && hasServerError(response)) onNoResponse("disconnected");
      else onResponse(response as ResponseOf<A>);
    };
    const pending = { api, version, onResponse: respond, onNoResponse, deadlineMs };
    this.session.send(pending, request);
    this.scheduleTimeout(deadlineMs);
  }

  /** Schedules the single timer that checks the deadlines of all requests. */
  private scheduleTimeout(deadlineMs: number): void {
    if (this.timer !== null) {
      if (this.timerDueMs <= deadlineMs) return;
      this.timer.cancel();
    }
    this.timerDueMs = deadlineMs;
    this.timer = this.ports.timers.schedule(deadlineMs - this.ports.clock.monotonicMs(), this);
  }

  onTimer(): void {
    this.timer = null;
    const { session } = this;
    if (session === null || session.pending.size === 0) return;
    let earliestMs = Number.POSITIVE_INFINITY;
    for (const { deadlineMs } of session.pending.values()) earliestMs = Math.min(earliestMs, deadlineMs);
    if (earliestMs > this.ports.clock.monotonicMs()) this.scheduleTimeout(earliestMs);
    else {
      session.close();
      this.dropSession(session, "timeout");
    }
  }

  private dropSession(session: Session<PendingRequest>, why: NoResponse): void {
    this.session = null;
    for (const each of session.pending.values()) each.onNoResponse(why);
  }

  onSessionOpen(): void {}

  /** Handles a response, unless its session was dropped in the meantime. */
  onResponse(session: Session<PendingRequest>, request: PendingRequest, body: unknown): void {
    if (session === this.session) request.onResponse(body);
  }

  onMalformed(session: Session<PendingRequest>, reason: string): void {
    if (session === this.session) throw new Error(`${this.host} sent an invalid response: ${reason}`);
  }

  onSessionClosed(session: Session<PendingRequest>, error: NetworkError | null): void {
    if (session === this.session)
      this.dropSession(session, error?.code === "ECONNREFUSED" ? "refused" : "disconnected");
  }
}

function hasServerError(part: unknown): boolean {
  if (typeof part !== "object" || part === null || part instanceof Uint8Array) return false;
  return Object.entries(part).some(([name, value]) =>
    /errorCode$/i.test(name) ? value === ErrorCode.UNKNOWN_SERVER_ERROR : hasServerError(value),
  );
}

/**
 * Returns whether a producer resends a request after this error. The simulated network never
 * damages records, so CORRUPT_MESSAGE must not occur and is not retried.
 */
export function shouldRetry(errorCode: number): boolean {
  return isRetriable(errorCode) && errorCode !== ErrorCode.CORRUPT_MESSAGE;
}

export interface PartitionInfo {
  readonly topicId: string;
  readonly leader: number;
  readonly leaderEpoch: number;
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
}

const METADATA_VERSION = 12;
export const FETCH_VERSION = 17;

/** Builds a sessionless consumer fetch request for one partition. */
export function buildFetchRequest(
  info: PartitionInfo,
  partition: number,
  fetchOffset: number,
  isolationLevel: number,
  maxWaitMs: number,
): RequestOf<typeof Apis.Fetch> {
  const partitionRequest = {
    partition,
    currentLeaderEpoch: info.leaderEpoch,
    fetchOffset,
    lastFetchedEpoch: -1,
    logStartOffset: -1,
    partitionMaxBytes: 65_536,
  };
  return {
    maxWaitMs,
    minBytes: 1,
    maxBytes: 1 << 20,
    isolationLevel,
    sessionId: 0,
    sessionEpoch: -1,
    topics: [{ topicId: info.topicId, partitions: [partitionRequest] }],
  };
}

/** A client of the cluster. It has links to all brokers and caches the partition leaders. */
export class ClusterClient {
  readonly ports: Ports;
  readonly links: readonly BrokerLink[];
  private readonly topics: readonly string[];
  private readonly partitions = new Map<string, PartitionInfo>();
  private readonly world: ScenarioCluster | undefined;
  private isRefreshing = false;
  private lastRefreshMs = -1000;

  constructor(
    ports: Ports,
    clientId: string,
    addresses: readonly string[],
    port: number,
    topics: readonly string[],
    world?: ScenarioCluster,
  ) {
    this.ports = ports;
    this.links = addresses.map((address) => new BrokerLink(ports, clientId, address, port, world?.traffic));
    this.topics = topics;
    this.world = world;
  }

  partitionInfo(topic: string, partition: number): PartitionInfo | null {
    return this.partitions.get(`${topic}-${partition}`) ?? null;
  }

  /** Returns the link to the broker with this id, or null if there is none. */
  link(brokerId: number): BrokerLink | null {
    return this.links[brokerId - 1] ?? null;
  }

  anyLink(): BrokerLink {
    // Real clients stop using a broker that the metadata no longer lists.
    const links = this.links.filter((_, index) => this.world?.nodes[index].isDead !== true);
    return links[this.ports.random.below(links.length)];
  }

  /** Looks up the coordinator of a group (`keyType` 0) or of a transactional id (`keyType` 1). */
  findCoordinator(
    keyType: number,
    key: string,
    onFound: (found: { readonly nodeId: number; readonly host: string; readonly port: number }) => void,
    onFailed: () => void,
  ): void {
    this.anyLink().send(
      Apis.FindCoordinator,
      4,
      { keyType, coordinatorKeys: [key] },
      2000,
      ({ coordinators: [found] }) => {
        if (found.errorCode === 0) onFound(found);
        else onFailed();
      },
      onFailed,
    );
  }

  /**
   * Refreshes the known partition leaders. Sends one request at a time, at most once every 100 ms.
   */
  refresh(): void {
    const now = this.ports.clock.monotonicMs();
    if (this.isRefreshing || now - this.lastRefreshMs < 100) return;
    this.isRefreshing = true;
    this.lastRefreshMs = now;
    this.anyLink().send(
      Apis.Metadata,
      METADATA_VERSION,
      { topics: this.topics.map((name) => ({ name })), allowAutoTopicCreation: false },
      2000,
      (response) => {
        this.isRefreshing = false;
        this.updateLeaders(response);
      },
      () => {
        this.isRefreshing = false;
      },
    );
  }

  private updateLeaders(response: MetadataResponse): void {
    for (const topic of response.topics) {
      if (topic.errorCode !== 0) continue;
      for (const partition of topic.partitions) {
        const key = `${topic.name}-${partition.partitionIndex}`;
        const known = this.partitions.get(key);
        // A broker with outdated metadata may report an earlier leader.
        if (known !== undefined && known.topicId === topic.topicId && known.leaderEpoch > partition.leaderEpoch)
          continue;
        this.partitions.set(key, {
          topicId: topic.topicId,
          leader: partition.leaderId,
          leaderEpoch: partition.leaderEpoch,
          replicas: partition.replicaNodes,
          isr: partition.isrNodes,
        });
      }
    }
  }
}

/**
 * Creates a client that looks up the leaders of `topics` (by default, those of the scenario) once
 * they exist.
 */
export function clientFor(
  world: ScenarioCluster,
  process: SimProcess,
  name: string,
  topics?: readonly string[],
): ClusterClient {
  const ports = createSimPorts(
    world.simulation,
    world.network,
    null,
    process,
    world.simulation.random.fork(),
    world.ring.loggerFor(name),
  );
  return new ClusterClient(
    ports,
    name,
    world.nodes.map((node) => node.machine.address),
    BROKER_PORT,
    topics ?? world.scenario.topics.map((topic) => topic.name),
    world,
  );
}
