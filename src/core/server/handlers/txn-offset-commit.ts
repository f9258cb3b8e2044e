import type { GroupCoordinator } from "../../groups/group-coordinator.ts";
import type { CommitTopic, CommitTopicResult } from "../../groups/group-request.ts";
import { GROUP_COORDINATOR } from "../../metadata/coordinator-types.ts";
import { Apis } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { API_RULES } from "../../security/authorizer-rules.ts";
import type { VerificationGuard } from "../../storage/producers/verification-guard.ts";
import { admit } from "../../transactions/verifier.ts";
import { authorize } from "../front/access.ts";
import { handler } from "../front/handler.ts";
import type { Request } from "../front/request.ts";
import type { BrokerScope } from "../front/scope.ts";
import { failedTopics, mergeResults, selectExisting } from "./offset-commit.ts";

type TxnOffsetCommit = typeof Apis.TxnOffsetCommit;

/**
 * First version in which an offset commit implicitly adds the offsets partition to the transaction.
 */
const ADDS_PARTITIONS_FROM = 5;
/** First version whose clients support TRANSACTION_ABORTABLE. */
const ABORTABLE_FROM = 4;
/** First version whose clients retry while a coordinator is loading. */
const LOADING_FROM = 2;
/** First version in which topics are identified by id, and whose clients support `NEWER_ERRORS`. */
const TOPIC_IDS_FROM = 6;
/** Errors that older clients get as ILLEGAL_GENERATION. */
const NEWER_ERRORS: readonly number[] = [ErrorCode.GROUP_ID_NOT_FOUND, ErrorCode.STALE_MEMBER_EPOCH];

/**
 * TxnOffsetCommit (key 28): stores a group's offsets, which take effect when the transaction
 * commits.
 */
export const txnOffsetCommit = handler({
  api: Apis.TxnOffsetCommit,
  coordinator: GROUP_COORDINATOR,
  onBroker(request, scope) {
    const { body } = request;
    const rejected: CommitTopicResult[] = [];
    const mayRead = (topic: string): boolean => authorize(request, scope, API_RULES.TxnOffsetCommit.topic, topic);
    const topics = selectExisting(body.topics, scope.image, request.version >= TOPIC_IDS_FROM, mayRead, rejected);
    const respond = request.wrapCallback((error: number, results: readonly CommitTopicResult[]) => {
      request.respond({ topics: mergeResults(error === 0 ? results : failedTopics(topics, error), rejected) });
    });
    if (topics.length === 0) respond(0, []);
    else if (body.groupId === "") respond(ErrorCode.INVALID_GROUP_ID, []);
    else {
      verify(
        request,
        scope,
        request.wrapCallback((error, guard) => {
          if (error !== 0) respond(error, []);
          else commit(request, scope.groups, topics, guard, respond);
        }),
      );
    }
  },
});

function commit(
  { body, version }: Request<TxnOffsetCommit>,
  groups: GroupCoordinator,
  topics: readonly CommitTopic[],
  guard: VerificationGuard | null,
  respond: (error: number, results: readonly CommitTopicResult[]) => void,
): void {
  const { groupId, memberId, groupInstanceId, generationId, producerId, producerEpoch } = body;
  const commitRequest = {
    groupId,
    memberId,
    groupInstanceId,
    generationIdOrMemberEpoch: generationId,
    retentionTimeMs: -1,
  };
  groups.commitTransactionalOffsets(
    { producerId, producerEpoch, guard },
    { ...commitRequest, topics },
    (error, results) => {
      const isUnsupported = version < TOPIC_IDS_FROM && NEWER_ERRORS.includes(error);
      respond(isUnsupported ? ErrorCode.ILLEGAL_GENERATION : error, results);
    },
  );
}

/** Verifies that the transaction is open, as for a produced batch (see `TransactionalAppends`). */
function verify(
  { body, version }: Request<TxnOffsetCommit>,
  { groups, transactions, replicas, ports }: BrokerScope,
  reply: (error: number, guard: VerificationGuard | null) => void,
): void {
  const { topic } = GROUP_COORDINATOR;
  const index = groups.partitionFor(body.groupId);
  const partition = replicas.partition(topic, index);
  if (partition === null || !partition.isServingLeader) {
    reply(ErrorCode.NOT_COORDINATOR, null);
    return;
  }
  const addsPartitions = version >= ADDS_PARTITIONS_FROM;
  const { errorCode, guard, isOpen } = admit(partition, body, 0, addsPartitions, ports.clock.wallMs());
  if (isOpen || errorCode !== 0) {
    reply(errorCode, guard);
    return;
  }
  const { transactionalId, producerId, producerEpoch } = body;
  transactions.verifier.verify({
    transactionalId,
    producerId,
    producerEpoch,
    partitions: new Map([[topic, new Set([index])]]),
    addsPartitions,
    reply: (errorOf) => reply(toCommitError(errorOf(topic, index), version), guard),
  });
}

/**
 * Maps a transaction coordinator error to an error that clients of the group coordinator expect.
 */
function toCommitError(error: number, version: number): number {
  switch (error) {
    case ErrorCode.TRANSACTION_ABORTABLE:
      return version >= ABORTABLE_FROM ? error : ErrorCode.INVALID_TXN_STATE;
    case ErrorCode.PRODUCER_FENCED:
      return ErrorCode.INVALID_PRODUCER_EPOCH;
    case ErrorCode.NETWORK_EXCEPTION:
    case ErrorCode.REQUEST_TIMED_OUT:
    case ErrorCode.NOT_COORDINATOR:
    case ErrorCode.COORDINATOR_NOT_AVAILABLE:
    case ErrorCode.COORDINATOR_LOAD_IN_PROGRESS:
      return version >= LOADING_FROM ? ErrorCode.COORDINATOR_LOAD_IN_PROGRESS : ErrorCode.COORDINATOR_NOT_AVAILABLE;
    default:
      return error;
  }
}
