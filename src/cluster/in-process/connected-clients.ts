import type { Timers } from "../../core/ports/index.ts";
import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import type { ReplicaManager } from "../../core/replication/replica-manager.ts";
import { isOwnRequest } from "../../core/server/clients/own-requests.ts";
import type { Request } from "../../core/server/front/request.ts";
import type { RequestInterceptor } from "../../core/server/front/request-faults.ts";
import { IssuedSchemas } from "../../registry/issued-schemas.ts";
import { ClientConnections } from "./client-connections.ts";
import { RejoiningMembers } from "./rejoining-members.ts";
import { isRequestFor, RETRY_MS, withCommitErrors, withResponseHook } from "./requests.ts";
import { type Adopt, ReturningProducers } from "./returning-producers.ts";
import { RevivedTopics, type TopicAccess } from "./revived-topics.ts";
import { StaticMembers } from "./static-members.ts";

/** The requests whose outcome depends on what a producer or group member did earlier. */
const STATEFUL_APIS: ReadonlySet<number> = new Set(
  [
    ...[Apis.Produce, Apis.InitProducerId, Apis.AddPartitionsToTxn, Apis.AddOffsetsToTxn, Apis.TxnOffsetCommit],
    ...[Apis.EndTxn, Apis.JoinGroup, Apis.SyncGroup, Apis.Heartbeat, Apis.ConsumerGroupHeartbeat, Apis.OffsetCommit],
    ...[Apis.ShareGroupHeartbeat, Apis.StreamsGroupHeartbeat],
  ].map(({ key }) => key),
);

/** The requests that create, delete or list topics. */
const TOPIC_APIS: ReadonlySet<number> = new Set([Apis.Metadata.key, Apis.CreateTopics.key, Apis.DeleteTopics.key]);

/**
 * Carries the clients of an in-process cluster across restores and skipped time. Both change the
 * brokers' state in ways that no client expects from a real cluster.
 */
export class ConnectedClients {
  readonly producers: ReturningProducers;
  readonly schemas = new IssuedSchemas();
  readonly connections = new ClientConnections();
  readonly topics: RevivedTopics;
  readonly members = new RejoiningMembers();
  /** Whether a restore or skipped time may have deleted groups whose consumers are still running. */
  mayHaveLostGroups = false;
  private readonly staticMembers = new StaticMembers();
  private isHolding = false;

  constructor(adopt: Adopt, topics: TopicAccess) {
    this.topics = new RevivedTopics(topics, this.connections);
    this.producers = new ReturningProducers(adopt);
  }

  /** Runs `work`, which removes all group members, while the requests of producers and group members wait. */
  async holdDuring(work: () => Promise<void>): Promise<void> {
    this.isHolding = true;
    this.staticMembers.onAllRemoved();
    try {
      await work();
    } finally {
      this.isHolding = false;
    }
  }

  /** Returns the interceptor for one run of a broker. Requests pass through `faults` first. */
  interceptor(faults: RequestInterceptor, timers: Timers, replicas: () => ReplicaManager): RequestInterceptor {
    const admit = (request: Request, proceed: (request: Request) => void): void => {
      if (!this.mustWait(request)) {
        const admitted = this.members.admit(request);
        if (admitted) this.topics.admit(this.withRejoin(this.producers.admit(admitted, replicas())), proceed, timers);
      } else if (request.connection.isOpen) {
        request.connection.holdRequests();
        timers.schedule(RETRY_MS, { onTimer: () => admit(request, proceed) });
      } else request.abort("the client has disconnected");
    };
    return {
      intercept: (request, proceed, topics) => {
        const { api, connection } = request;
        if (!isOwnRequest(request)) this.connections.onRequest(request, timers);
        const isAboutTopics = TOPIC_APIS.has(api.key) && connection.listener.kind === "broker";
        if (!isAboutTopics && !STATEFUL_APIS.has(api.key)) return faults.intercept(request, proceed, topics);
        if (!faults.intercept(request, (later) => admit(later, proceed), topics)) admit(request, proceed);
        return true;
      },
    };
  }

  private mustWait(request: Request): boolean {
    if (STATEFUL_APIS.has(request.api.key)) return this.isHolding || this.producers.mustWait(request);
    // A client that learned about only the first brokers to start would stall if these were killed.
    return (this.isHolding && !isOwnRequest(request)) || this.topics.mustWait(request);
  }

  /**
   * Replaces GROUP_ID_NOT_FOUND in the response to a group member. Consumers treat that error as
   * fatal, whereas UNKNOWN_MEMBER_ID makes them rejoin. Also applies `StaticMembers`.
   */
  private withRejoin(request: Request): Request {
    if (isRequestFor(Apis.SyncGroup, request) && request.body.groupInstanceId !== null)
      this.staticMembers.onSync(request.body.memberId);
    if (!this.mayHaveLostGroups) return request;
    if (isRequestFor(Apis.ConsumerGroupHeartbeat, request) && request.body.memberEpoch !== 0)
      return withResponseHook(request, (response) => ({ ...response, errorCode: asUnknownMember(response.errorCode) }));
    if (isRequestFor(Apis.ShareGroupHeartbeat, request) && request.body.memberEpoch !== 0)
      return withResponseHook(request, (response) => ({ ...response, errorCode: asUnknownMember(response.errorCode) }));
    if (isRequestFor(Apis.StreamsGroupHeartbeat, request) && request.body.memberEpoch !== 0)
      return withResponseHook(request, (response) => ({ ...response, errorCode: asUnknownMember(response.errorCode) }));
    if (!isRequestFor(Apis.OffsetCommit, request) || request.body.memberId === "") return request;
    const { memberId } = request.body;
    return withCommitErrors(request, (errorCode) =>
      this.staticMembers.commitError(memberId, asUnknownMember(errorCode)),
    );
  }
}

function asUnknownMember(errorCode: number = ErrorCode.NONE): number {
  return errorCode === ErrorCode.GROUP_ID_NOT_FOUND ? ErrorCode.UNKNOWN_MEMBER_ID : errorCode;
}
