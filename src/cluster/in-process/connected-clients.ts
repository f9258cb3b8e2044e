import type { Timers } from "../../core/ports/index.ts";
import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import type { ReplicaManager } from "../../core/replication/replica-manager.ts";
import { isOwnRequest } from "../../core/server/clients/own-requests.ts";
import type { Request } from "../../core/server/front/request.ts";
import type { RequestInterceptor } from "../../core/server/front/request-faults.ts";
import { IssuedSchemas } from "../../registry/issued-schemas.ts";
import { isRequestFor, withCommitErrors, withResponseHook } from "./requests.ts";
import { type Adopt, ReturningProducers } from "./returning-producers.ts";
import { StaticMembers } from "./static-members.ts";

const RETRY_MS = 5;

/** The requests whose outcome depends on what a producer or group member did earlier. */
const STATEFUL_APIS: ReadonlySet<number> = new Set(
  [
    ...[Apis.Produce, Apis.InitProducerId, Apis.AddPartitionsToTxn, Apis.AddOffsetsToTxn, Apis.TxnOffsetCommit],
    ...[Apis.EndTxn, Apis.JoinGroup, Apis.SyncGroup, Apis.Heartbeat, Apis.ConsumerGroupHeartbeat, Apis.OffsetCommit],
    ...[Apis.ShareGroupHeartbeat, Apis.StreamsGroupHeartbeat],
  ].map(({ key }) => key),
);

/**
 * Carries the clients of an in-process cluster across restores and skipped time. Both change the
 * brokers' state in ways that no client expects from a real cluster.
 */
export class ConnectedClients {
  readonly producers: ReturningProducers;
  readonly schemas = new IssuedSchemas();
  /** Whether a restore or skipped time may have deleted groups whose consumers are still running. */
  mayHaveLostGroups = false;
  private readonly staticMembers = new StaticMembers();
  private isHolding = false;

  constructor(adopt: Adopt) {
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
      if (!this.isHolding && !this.producers.mustWait(request)) {
        proceed(this.withRejoin(this.producers.admit(request, replicas())));
      } else if (request.connection.isOpen) {
        request.connection.holdRequests();
        timers.schedule(RETRY_MS, { onTimer: () => admit(request, proceed) });
      } else request.abort("the client has disconnected");
    };
    return {
      intercept: (request, proceed, topics) => {
        // A client that learned about only the first brokers to start would stall if these were killed.
        const mustWait = this.isHolding && request.api.key === Apis.Metadata.key && !isOwnRequest(request);
        if (!mustWait && !STATEFUL_APIS.has(request.api.key)) return faults.intercept(request, proceed, topics);
        if (!faults.intercept(request, (later) => admit(later, proceed), topics)) admit(request, proceed);
        return true;
      },
    };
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
