import type { Uuid } from "../../../base/uuid.ts";
import { Rejection } from "../../../groups/modern/rejection.ts";
import { Apis } from "../../../protocol/apis.ts";
import { ErrorCode, errorMessage } from "../../../protocol/errors.ts";
import { API_RULES } from "../../../security/authorizer-rules.ts";
import { acknowledgementFlaw } from "../../../shares/acknowledgements.ts";
import { gather } from "../../../shares/gather.ts";
import { ShareFetch } from "../../../shares/share-fetch.ts";
import type { ShareRead } from "../../../shares/share-read.ts";
import { CLOSE_EPOCH, OPEN_EPOCH, type ShareSession } from "../../../shares/share-session.ts";
import { supportsShareGroups } from "../../../shares/shares.ts";
import { authorize } from "../../front/access.ts";
import { handler } from "../../front/handler.ts";
import type { Request } from "../../front/request.ts";
import type { BrokerScope } from "../../front/scope.ts";
import { DISABLED, memberIdRejection } from "./request-checks.ts";
import { ShareResponse } from "./share-response.ts";

type FetchRequest = Request<typeof Apis.ShareFetch>;
type AcknowledgeRequest = Request<typeof Apis.ShareAcknowledge>;

/** Value of `shareAcquireMode` that makes `maxRecords` strict. */
const RECORD_LIMIT = 1;

/** ShareFetch (key 78): stores the acknowledgements and acquires records in parallel, and responds after both. */
export const shareFetch = handler({
  api: Apis.ShareFetch,
  onBroker(request, scope) {
    const { body } = request;
    const session = requestRejection(request, scope) ?? fetchRejection(request) ?? updatedSession(request, scope);
    if (session instanceof Rejection) {
      const respond = request.wrapCallback(() => request.respond(session));
      // A client that is over the limit would otherwise retry in a tight loop.
      if (session.errorCode === ErrorCode.SHARE_SESSION_LIMIT_REACHED) afterWait(request, scope, respond);
      else respond();
      return;
    }
    const response = new ShareResponse(scope, request.caller.listener, session.groupId);
    const steps = [(done: () => void) => acknowledge(request, scope, session, response, done)];
    if (body.shareSessionEpoch !== CLOSE_EPOCH && !body.isRenewAck && body.maxRecords > 0)
      steps.push((done) => fetch(request, scope, session, response, done));
    gather(
      steps,
      (step, done: (nothing: null) => void) => step(() => done(null)),
      request.wrapCallback(() => {
        for (const loan of request.loans) scope.services.bufferedResponses.unpin(loan);
        request.respond(response.toFetchResponse());
      }),
    );
  },
});

/** ShareAcknowledge (key 79). */
export const shareAcknowledge = handler({
  api: Apis.ShareAcknowledge,
  onBroker(request, scope) {
    const session = requestRejection(request, scope) ?? existingSession(request, scope);
    if (session instanceof Rejection) {
      request.respond(session);
      return;
    }
    const response = new ShareResponse(scope, request.caller.listener, session.groupId);
    const respond = request.wrapCallback(() => request.respond(response.toAcknowledgeResponse()));
    acknowledge(request, scope, session, response, respond);
  },
});

function requestRejection({ body }: FetchRequest | AcknowledgeRequest, scope: BrokerScope): Rejection | null {
  if (!supportsShareGroups(scope.image)) return DISABLED;
  return body.groupId ? memberIdRejection(body.memberId) : invalid("The group id must not be empty.");
}

function fetchRejection({ body }: FetchRequest): Rejection | null {
  if (body.isRenewAck && (body.maxBytes !== 0 || body.minBytes !== 0 || body.maxRecords !== 0 || body.maxWaitMs !== 0))
    return invalid("With IsRenewAck, MaxBytes, MinBytes, MaxRecords and MaxWaitMs must be 0.");
  const acknowledges = body.topics.some(({ partitions }) => partitions.some(hasAcknowledgements));
  if (body.shareSessionEpoch === OPEN_EPOCH && acknowledges)
    return invalid("The request that opens a share session cannot acknowledge records.");
  return null;
}

/** Returns the request's session with its new partitions. If the heap has no room for them, the session ends. */
function updatedSession(request: FetchRequest, scope: BrokerScope): ShareSession | Rejection {
  const { shareSessionEpoch: epoch, topics, forgottenTopicsData } = request.body;
  const { leader } = scope.shares;
  const { sessionCount } = leader;
  const session = sessionOfFetch(request, scope);
  if (session instanceof Rejection || epoch === CLOSE_EPOCH) return session;
  const isNew = leader.sessionCount > sessionCount;
  const knownBytes = isNew ? 0 : session.bytes;
  for (const { topicId, partitions } of topics)
    for (const { partitionIndex } of partitions) session.add(topicId, partitionIndex);
  for (const { topicId, partitions } of forgottenTopicsData)
    for (const index of partitions) session.forget(topicId, index);
  const noRoom = scope.state?.admit("shareSessions", session.bytes - knownBytes, !isNew);
  if (!noRoom) return session;
  leader.closeSession(session);
  return new Rejection(ErrorCode.SHARE_SESSION_LIMIT_REACHED, noRoom);
}

function sessionOfFetch(request: FetchRequest, scope: BrokerScope): ShareSession | Rejection {
  const { body, connection } = request;
  if (body.shareSessionEpoch !== OPEN_EPOCH) return existingSession(request, scope);
  const { leader } = scope.shares;
  const session = leader.openSession(body.groupId ?? "", body.memberId ?? "");
  if (session === null) return rejectionOf(ErrorCode.SHARE_SESSION_LIMIT_REACHED);
  const observer = { onConnectionClosed: () => leader.closeSession(session) };
  connection.observe(observer);
  session.endListeners.add(() => connection.unobserve(observer));
  return session;
}

function existingSession({ body }: FetchRequest | AcknowledgeRequest, scope: BrokerScope): ShareSession | Rejection {
  const { groupId, memberId, shareSessionEpoch: epoch } = body;
  if (epoch === OPEN_EPOCH) return rejectionOf(ErrorCode.INVALID_SHARE_SESSION_EPOCH);
  const session = scope.shares.leader.continueSession(groupId ?? "", memberId ?? "", epoch);
  return typeof session === "number" ? rejectionOf(session) : session;
}

function afterWait({ body, connection }: FetchRequest, { ports }: BrokerScope, then: () => void): void {
  const end = () => {
    timer.cancel();
    connection.unobserve(observer);
    then();
  };
  const observer = { onConnectionClosed: end };
  const timer = ports.timers.schedule(Math.max(0, body.maxWaitMs), { onTimer: end });
  connection.observe(observer);
}

/** Applies a request's acknowledgements, and closes the session if the request is its last. */
function acknowledge(
  request: FetchRequest | AcknowledgeRequest,
  scope: BrokerScope,
  session: ShareSession,
  response: ShareResponse,
  done: () => void,
): void {
  const { body } = request;
  const { leader } = scope.shares;
  const all = body.topics.flatMap(({ topicId, partitions }) => partitions.map((each) => ({ topicId, ...each })));
  gather(
    request.api === Apis.ShareFetch ? all.filter(hasAcknowledgements) : all,
    ({ topicId, partitionIndex, acknowledgementBatches: batches }, onPartition: (nothing: null) => void) => {
      const onAcknowledged = (rejection: Rejection | null) => {
        response.addAcknowledged(topicId, partitionIndex, rejection);
        onPartition(null);
      };
      const flaw = acknowledgementFlaw(batches, body.isRenewAck);
      if (flaw !== null) onAcknowledged(invalid(flaw));
      else if (!mayRead(request, scope, topicId)) onAcknowledged(rejectionOf(ErrorCode.TOPIC_AUTHORIZATION_FAILED));
      else if (batches.length === 0) onAcknowledged(null);
      else leader.acknowledge(session, topicId, partitionIndex, batches, onAcknowledged);
    },
    done,
  );
  if (body.shareSessionEpoch === CLOSE_EPOCH) leader.closeSession(session);
}

function fetch(
  request: FetchRequest,
  scope: BrokerScope,
  session: ShareSession,
  response: ShareResponse,
  done: () => void,
): void {
  const { body, connection } = request;
  const { quotas, bufferedResponses } = scope.services;
  const observer = { onConnectionClosed: () => operation.forceComplete() };
  const operation = new ShareFetch(scope.shares.leader, session, {
    maxWaitMs: body.maxWaitMs,
    minBytes: body.minBytes,
    maxBytes: Math.min(
      body.maxBytes,
      scope.config.number("fetch.max.bytes"),
      quotas.maxFetchBytes(request, scope.image.clientQuotas),
    ),
    connection,
    memory: bufferedResponses,
    maxRecords: body.maxRecords,
    batchSize: body.batchSize,
    isRecordLimit: body.shareAcquireMode === RECORD_LIMIT,
    mayRead: (topicId) => mayRead(request, scope, topicId),
    admit: (bytes) => {
      const { isAdmitted, waitMs } = quotas.admitFetched(bytes, request, scope.image.clientQuotas);
      request.throttle(waitMs);
      return isAdmitted;
    },
    onFetched: (reads) => {
      connection.unobserve(observer);
      request.loans = reads.flatMap(({ loans }) => loans);
      for (const read of reads) response.addFetched(read);
      if (scope.events.wantsTraffic) publishFetched(request, scope, reads);
      // The response may still have to wait until the acknowledgements are stored.
      for (const loan of request.loans) bufferedResponses.pin(loan);
      done();
    },
  });
  connection.observe(observer);
  operation.begin();
}

function publishFetched({ clientId }: FetchRequest, { events }: BrokerScope, reads: readonly ShareRead[]): void {
  for (const { share, acquired, bytes } of reads) {
    if (share === null || acquired.length === 0) continue;
    const { topic, index: partition, highWatermark: hw } = share.partition;
    const detail = { bytes, to: acquired[acquired.length - 1].lastOffset + 1, client: clientId };
    events.emit({ kind: "fetched", topic, partition, offset: acquired[0].firstOffset, hw, detail });
  }
}

/** An unknown topic id is not denied here, because it fails with its own error. */
function mayRead(request: FetchRequest | AcknowledgeRequest, scope: BrokerScope, topicId: Uuid): boolean {
  const name = scope.image.topics.byId.get(topicId)?.name;
  return name === undefined || authorize(request, scope, API_RULES.ShareFetch.topic, name);
}

function hasAcknowledgements(partition: { readonly acknowledgementBatches: readonly unknown[] }): boolean {
  return partition.acknowledgementBatches.length > 0;
}

function invalid(message: string): Rejection {
  return new Rejection(ErrorCode.INVALID_REQUEST, message);
}

function rejectionOf(errorCode: number): Rejection {
  return new Rejection(errorCode, errorMessage(errorCode));
}
