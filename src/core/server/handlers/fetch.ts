import { CLUSTER_NAME } from "../../metadata/acls.ts";
import { findTopic } from "../../metadata/image.ts";
import { Apis } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { FetchResponse } from "../../protocol/messages/01-fetch.ts";
import { DEBUGGING_REPLICA } from "../../protocol/messages/02-list-offsets.ts";
import type { Input } from "../../protocol/schema.ts";
import { REGISTRY_CLIENT } from "../../replication/conditional-append.ts";
import { onFollowerSpace } from "../../replication/full-disks.ts";
import { FetchOperation } from "../../replication/operations/fetch-operation.ts";
import type { FetchPart } from "../../replication/operations/fetch-part.ts";
import type { FetchContext, FetchSession } from "../../replication/operations/fetch-session.ts";
import { API_RULES } from "../../security/authorizer-rules.ts";
import type { Loan } from "../../storage/files/slabs.ts";
import { KEPT_EXPIRED } from "../../storage/producers/producer-state.ts";
import { authorize } from "../front/access.ts";
import { handler } from "../front/handler.ts";
import type { ClientConnection, ConnectionObserver, Request } from "../front/request.ts";
import type { BrokerScope } from "../front/scope.ts";
import { nodeEndpoints } from "./node-endpoints.ts";

type Fetch = typeof Apis.Fetch;
type TopicResponse = NonNullable<Input<typeof FetchResponse>["responses"]>[number];
type PartitionResponse = NonNullable<TopicResponse["partitions"]>[number];

const READ_UNCOMMITTED = 0;
const READ_COMMITTED = 1;
/**
 * First versions whose error responses contain the current leader's id and address, respectively.
 */
const LEADER_FROM = 12;
const ENDPOINTS_FROM = 16;
/**
 * First version whose clients support KAFKA_STORAGE_ERROR. Older clients would not look for another
 * leader.
 */
const STORAGE_ERROR_FROM = 6;

/**
 * Fetch (key 1): returns records to consumers and followers. The metadata log contains credentials,
 * so only controller listeners serve it.
 */
export const fetch = handler({
  api: Apis.Fetch,
  takesNotices: true,
  onBroker(request, scope) {
    const { body, version } = request;
    const replicaId = version >= 15 ? body.replicaState.replicaId : body.replicaId;
    if (request.stamp?.isNotice === true) {
      if (authorize(request, scope, API_RULES.Fetch.follower, CLUSTER_NAME)) scope.replicas.sessions.onNotice(body);
      request.finish();
      return;
    }
    if (replicaId >= 0 && !authorize(request, scope, API_RULES.Fetch.follower, CLUSTER_NAME)) {
      request.respondWithError(ErrorCode.TOPIC_AUTHORIZATION_FAILED);
      return;
    }
    if (replicaId >= 0) request.connection.prioritize();
    const { replicas } = scope;
    if (body.isolationLevel !== READ_UNCOMMITTED && body.isolationLevel !== READ_COMMITTED) {
      // The protocol has no error for an invalid isolation level. Apache Kafka returns the same
      // generic error.
      request.respondWithError(ErrorCode.UNKNOWN_SERVER_ERROR);
      return;
    }
    if (replicaId >= 0 && !body.isRepair) onFollowerSpace(replicas, replicaId, body);
    const context = replicas.sessions.contextFor(body, version, replicaId >= 0);
    if (context.errorCode !== ErrorCode.NONE) {
      request.respond({ errorCode: context.errorCode, sessionId: 0, responses: [] });
      return;
    }
    const { session, isIncremental } = context;
    if (session?.isPrivileged && !isIncremental) {
      // A follower starts a new session on its next connection, so end the current session when its
      // connection closes. Otherwise the session would continue to collect changes.
      const { connection } = request;
      const observer = { onConnectionClosed: () => replicas.sessions.end(session) };
      connection.observe(observer);
      session.onEnded = () => connection.unobserve(observer);
    }
    const operation = new ClientFetch(request, scope, replicaId, context);
    replicas.fetch(operation);
  },
});

class ClientFetch extends FetchOperation implements ConnectionObserver {
  private readonly request: Request<Fetch>;
  private readonly scope: BrokerScope;
  private readonly session: FetchSession | null;
  private readonly sessionId: number;
  private readonly isIncremental: boolean;
  private isComplete = false;
  /** Part of the fetched data that is counted in `BufferedResponses`. */
  private heldBytes = 0;

  constructor(request: Request<Fetch>, scope: BrokerScope, replicaId: number, context: FetchContext) {
    const { body, version } = request;
    const quotaBytes =
      replicaId >= 0
        ? Number.POSITIVE_INFINITY
        : scope.services.quotas.maxFetchBytes(request, scope.image.clientQuotas);
    super(
      version,
      replicaId,
      version >= 15 ? body.replicaState.replicaEpoch : -1,
      body.maxWaitMs,
      body.minBytes,
      Math.min(body.maxBytes, scope.config.number("fetch.max.bytes"), quotaBytes),
      body.isolationLevel === READ_COMMITTED,
      body.rackId,
    );
    this.isRepair = replicaId >= 0 && body.isRepair;
    this.isForConsumer = replicaId < 0 && replicaId !== DEBUGGING_REPLICA && !body.wantsEmptyBatches;
    this.connection = request.connection;
    this.request = request;
    this.scope = scope;
    this.session = context.session;
    this.sessionId = context.sessionId;
    this.isIncremental = context.isIncremental;
    this.parts = context.parts;
    this.watched = context.session?.watched ?? null;
    if (scope.authorizer !== null && replicaId < 0) {
      this.watched?.markAllIfChanged(scope.authorizer.rightsOf(request.caller));
      this.deniedCount = denyParts(request, scope, this.parts);
    }
    if (this.session !== null) this.session.isBusy = true;
    request.connection.observe(this);
  }

  onConnectionClosed(_connection: ClientConnection): void {
    if (this.isComplete) return;
    this.isComplete = true;
    this.cancel();
    this.scope.services.bufferedResponses.waiting.delete(this.connection);
    if (this.session !== null) this.scope.replicas.sessions.end(this.session);
    for (const part of this.parts) part.operation = null;
    this.request.finish();
  }

  /** Followers and the schema registry do not wait, because acknowledgements wait for them. */
  protected override mayRead(): boolean {
    if (this.isFromFollower || this.request.clientId === REGISTRY_CLIENT) return true;
    return this.scope.services.bufferedResponses.admits(this.connection, this);
  }

  protected override availableBytes(): number {
    if (this.isFromFollower) return super.availableBytes();
    return this.scope.services.bufferedResponses.maxFetchBytes(this.heldBytes);
  }

  protected override onMemoryUsed(bytes: number): void {
    if (this.isFromFollower) return;
    this.scope.services.bufferedResponses.add(bytes - this.heldBytes);
    this.heldBytes = bytes;
  }

  private release(): void {
    if (this.session !== null) this.session.isBusy = false;
    // The fetched data now belongs to the response. A reference from the session would keep the
    // data in memory.
    for (const part of this.parts) {
      part.operation = null;
      if (part.bytes > 0) part.clear();
    }
  }

  override onFetched(): void {
    if (this.isComplete) return;
    this.isComplete = true;
    this.request.connection.unobserve(this);
    this.request.run(() => this.respond());
    this.release();
  }

  protected override run(step: () => void): void {
    try {
      step();
    } catch (error) {
      this.request.fail(error);
      this.cancel();
    }
  }

  private respond(): void {
    const { request, scope, version } = this;
    request.loans = collectLoans(this.parts);
    if (!this.isFromFollower) {
      const { isAdmitted, waitMs } = scope.services.quotas.admitFetched(this.bytes, request, scope.image.clientQuotas);
      // Only a throttled response tells a client that there may be records although it got none.
      request.throttle(Math.max(waitMs, this.isDeniedMemory ? 1 : 0));
      if (!isAdmitted || this.isDeniedMemory) {
        // Clients do not accept a new session from a response that lacks its partitions (KIP-219).
        if (this.session !== null && !this.isIncremental) scope.replicas.sessions.end(this.session);
        request.respond({ sessionId: this.isIncremental ? this.sessionId : 0, responses: [] });
        return;
      }
    }
    const leaders = new Set<number>();
    const responses: TopicResponse[] = [];
    let partitions: PartitionResponse[] = [];
    let last: FetchPart | null = null;
    for (const part of this.parts) {
      if (this.isIncremental && !part.hasChanged) continue;
      if (last === null || last.topicId !== part.topicId || last.topic !== part.topic) {
        partitions = [];
        responses.push({ topic: part.topic, topicId: part.topicId === "" ? undefined : part.topicId, partitions });
        last = part;
      }
      partitions.push(this.responseFor(part, leaders));
    }
    if (scope.events.wantsTraffic) this.emitEvents();
    const { sessionId } = this;
    const allowsFetchingAhead = this.replicaEpoch >= 0 && request.stamp !== undefined && !this.isIncremental;
    if (leaders.size > 0 && version >= ENDPOINTS_FROM) {
      const endpoints = nodeEndpoints(scope, leaders, request.caller.listener);
      request.respond({ sessionId, responses, nodeEndpoints: endpoints, allowsFetchingAhead });
    } else {
      request.respond({ sessionId, responses, allowsFetchingAhead });
    }
  }

  private responseFor(part: FetchPart, leaders: Set<number>): PartitionResponse {
    // A reader that must truncate ignores these offsets, so it needs them again afterwards.
    const isDiverging = part.divergingEpoch >= 0;
    part.sentHighWatermark = isDiverging ? -1 : part.highWatermark;
    part.sentLogStart = isDiverging ? -1 : part.logStart;
    part.sentCompaction = part.compaction;
    part.sentError = part.errorCode;
    const response: Mutable<PartitionResponse> = {
      partitionIndex: part.index,
      errorCode: this.errorFor(part.errorCode),
      highWatermark: part.highWatermark,
      lastStableOffset: part.lastStableOffset,
      logStartOffset: part.logStart,
      abortedTransactions: part.aborted,
      preferredReadReplica: part.preferredReadReplica,
      records: part.chunks,
    };
    if (this.version < LEADER_FROM) return response;
    if (part.divergingEpoch >= 0) {
      response.divergingEpoch = { epoch: part.divergingEpoch, endOffset: part.divergingEndOffset };
    }
    if (part.compaction !== null) {
      response.compaction = part.compaction;
      response.mayLackTombstones = part.fetchOffset < part.compaction.forgottenBelow;
    }
    if (part.kept !== null) response.kept = part.kept;
    const producers = this.isFromFollower && part.bytes > 0 ? part.partition?.log?.producers : undefined;
    if (producers !== undefined && producers.size > KEPT_EXPIRED) response.producersFrom = producers.rememberedFrom;
    if (part.leaderEpoch >= 0) {
      response.currentLeader = { leaderId: part.leaderId, leaderEpoch: part.leaderEpoch };
      if (part.leaderId >= 0) leaders.add(part.leaderId);
    }
    return response;
  }

  private errorFor(errorCode: number): number {
    const isUnknownToClient = errorCode === ErrorCode.KAFKA_STORAGE_ERROR && this.version < STORAGE_ERROR_FROM;
    return isUnknownToClient ? ErrorCode.NOT_LEADER_OR_FOLLOWER : errorCode;
  }

  private emitEvents(): void {
    for (const part of this.parts) {
      if (part.bytes === 0 || part.partition === null) continue;
      const { topic, index: partition } = part.partition;
      const { fetchOffset: offset, highWatermark: hw } = part;
      const detail = { bytes: part.bytes, to: part.nextOffset, client: this.request.clientId };
      if (this.isFromFollower) {
        this.scope.events.emit({ kind: "fetched", topic, partition, offset, hw, peer: this.replicaId, detail });
      } else {
        this.scope.events.emit({ kind: "fetched", topic, partition, offset, hw, detail });
      }
    }
  }
}

/** Fails the partitions that the client may not read, and returns their number. */
function denyParts(request: Request<Fetch>, scope: BrokerScope, parts: readonly FetchPart[]): number {
  const { topics } = scope.image;
  let count = 0;
  for (const part of parts) {
    const name = part.topicId === "" ? part.topic : part.knownTopic || findTopic(topics, "", part.topicId)?.name;
    // An unknown topic id is not denied here. It fails with its own error later.
    part.isDenied = name !== undefined && !authorize(request, scope, API_RULES.Fetch.topic, name);
    if (!part.isDenied) continue;
    part.resetResult();
    part.fail(ErrorCode.TOPIC_AUTHORIZATION_FAILED);
    count++;
  }
  return count;
}

function collectLoans(parts: readonly FetchPart[]): readonly Loan[] {
  const all: Loan[] = [];
  for (const { loans } of parts) for (let i = 0; i < loans.length; i++) all.push(loans[i]);
  return all;
}

type Mutable<T> = { -readonly [K in keyof T]: T[K] };
