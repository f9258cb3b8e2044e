import { isInternalTopic } from "../../metadata/coordinator-types.ts";
import { METADATA_TOPIC } from "../../metadata/topic-names.ts";
import { Apis } from "../../protocol/apis.ts";
import { ErrorCode, errorMessage, errorName } from "../../protocol/errors.ts";
import type { ProduceResponse } from "../../protocol/messages/00-produce.ts";
import { MAGIC_AT } from "../../protocol/records/batch.ts";
import type { Input } from "../../protocol/schema.ts";
import { REGISTRY_CLIENT, SCHEMAS_TOPIC, takeRequiredOffset } from "../../replication/conditional-append.ts";
import { AppendOperation, type AppendPart } from "../../replication/operations/append-operation.ts";
import { API_RULES } from "../../security/authorizer-rules.ts";
import { appendProduced } from "../broker/large-batches.ts";
import { isTransactionalBatch } from "../broker/transactional-appends.ts";
import { authorize } from "../front/access.ts";
import { handler } from "../front/handler.ts";
import type { Request } from "../front/request.ts";
import type { BrokerScope } from "../front/scope.ts";
import { nodeEndpoints } from "./node-endpoints.ts";

const { topic: WRITE_TOPIC, transaction: WRITE_TRANSACTION } = API_RULES.Produce;

type Produce = typeof Apis.Produce;
type TopicResponse = NonNullable<Input<typeof ProduceResponse>["responses"]>[number];
type PartitionResponse = NonNullable<TopicResponse["partitionResponses"]>[number];

const ADMIN_CLIENT = "__admin_client";
/** First version in which topics are identified by id. */
const TOPIC_IDS_FROM = 13;
/** First version whose error responses contain the current leader and its address. */
const LEADER_HINTS_FROM = 10;

/** Produce (key 0): appends to partitions that this broker leads, as one operation per request. */
export const produce = handler({
  api: Apis.Produce,
  pipelined: true,
  onBroker(request, scope) {
    const { acks } = request.body;
    const operation = new ProduceOperation(request, scope);
    if (scope.events.wantsTraffic) operation.emitReceived();
    if (acks < -1 || acks > 1) {
      operation.failAll(ErrorCode.INVALID_REQUIRED_ACKS);
      return;
    }
    const { transactionalId } = request.body;
    // Transactional records require a transactional id. Without one, the transaction could never
    // end, and read_committed consumers would be blocked.
    const isDenied =
      transactionalId === null
        ? hasTransactionalRecords(request.body.topicData)
        : scope.authorizer !== null &&
          hasTransactionalRecords(request.body.topicData) &&
          !authorize(request, scope, WRITE_TRANSACTION, transactionalId);
    if (isDenied) {
      operation.failAll(ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
      return;
    }
    const { appends } = scope;
    const append = (): void => appends.append(operation, transactionalId, request.connection);
    appendProduced(operation, request, scope.replicas, () => {
      // If the connection closes in the meantime, the client resends its batches, unless acks is 0.
      const resume = (): void => {
        if (request.connection.isOpen || acks === 0) request.run(append);
      };
      if (scope.services.schemaChecks.check(operation.parts, scope.image, resume)) append();
      else request.connection.holdRequests();
    });
    request.isCopied = operation.isCopied;
  },
});

/**
 * Returns whether the request has transactional records. Checking the first batch of each partition
 * is enough, because the append rejects further batches.
 */
function hasTransactionalRecords(topics: Request<Produce>["body"]["topicData"]): boolean {
  return topics.some(({ partitionData }) =>
    partitionData.some(({ records }) => records !== null && isTransactionalBatch(records)),
  );
}

class ProduceOperation extends AppendOperation {
  private readonly request: Request<Produce>;
  private readonly scope: BrokerScope;
  /**
   * All partitions of the request, in order. Unlike `parts`, this includes partitions that were
   * rejected before the append.
   */
  private readonly allParts: AppendPart[] = [];

  constructor(request: Request<Produce>, scope: BrokerScope) {
    const { acks, timeoutMs, topicData } = request.body;
    super(acks, timeoutMs, "client", request.version, 0, request.connection.rejected);
    this.request = request;
    this.scope = scope;
    const byId = request.version >= TOPIC_IDS_FROM;
    for (const topic of topicData) {
      const topicId = byId ? topic.topicId : "";
      const name = byId ? (scope.image.topics.byId.get(topicId)?.name ?? "") : topic.name;
      const isReserved = (isInternalTopic(name) || name === METADATA_TOPIC) && request.clientId !== ADMIN_CLIENT;
      // An unknown topic id is not denied here, because its append fails anyway.
      const isDenied =
        scope.authorizer !== null && (name !== "" || !byId) && !authorize(request, scope, WRITE_TOPIC, name);
      for (const { index, records } of topic.partitionData) {
        const part = this.add(name, index, records ?? NOTHING, topicId);
        this.allParts.push(part);
        if (isDenied) this.rejectPart(part, ErrorCode.TOPIC_AUTHORIZATION_FAILED);
        else if (isReserved) this.rejectPart(part, ErrorCode.INVALID_TOPIC_EXCEPTION);
        else if (records === null) this.rejectPart(part, ErrorCode.INVALID_RECORD);
        else if (name === SCHEMAS_TOPIC && request.clientId === REGISTRY_CLIENT)
          part.requiredOffset = takeRequiredOffset(records);
        else if (records.length > MAGIC_AT && records[MAGIC_AT] < 2)
          scope.services.clientFailures.onOutdated(request, `Produce with the record format ${records[MAGIC_AT]}`);
      }
    }
  }

  private rejectPart(part: AppendPart, error: number): void {
    part.error = error;
    part.message = errorMessage(error);
    this.parts.pop();
  }

  failAll(error: number): void {
    for (const part of this.allParts) part.error = error;
    this.onAppended();
  }

  /** Releases the records, which are no longer needed while the request waits for its response. */
  override onRecordsProcessed(isCopied: boolean): void {
    super.onRecordsProcessed(isCopied);
    for (const { partitionData } of this.request.body.topicData)
      for (const data of partitionData as { records: Uint8Array | null }[]) data.records = null;
    this.request.release();
  }

  override watchClient(onGone: () => void): () => void {
    const { connection } = this.request;
    if (!connection.isOpen) {
      onGone();
      return super.watchClient(onGone);
    }
    const observer = { onConnectionClosed: onGone };
    connection.observe(observer);
    return () => connection.unobserve(observer);
  }

  override onThrown(error: unknown): void {
    this.request.fail(error);
  }

  override onAppended(): void {
    this.request.run(() => this.respond());
  }

  private respond(): void {
    const { request, scope } = this;
    if (scope.events.wantsTraffic) this.emitResults();
    for (const part of this.allParts)
      if (part.error !== ErrorCode.NONE)
        scope.services.clientFailures.onError(
          request,
          part.error,
          part.topic,
          part.recordErrors[0]?.message ?? part.message ?? "",
        );
    const { clientQuotas } = scope.image;
    request.throttle(scope.services.quotas.countProduced(request.size, request, clientQuotas));
    if (this.acks === 0) {
      // With acks=0, closing the connection is the only way to make the client refresh its
      // metadata.
      if (this.allParts.some((part) => part.error !== ErrorCode.NONE)) request.abort("a request with acks=0 failed");
      else request.finish();
      return;
    }
    const leaders = new Set<number>();
    const responses: TopicResponse[] = [];
    let at = 0;
    for (const topic of request.body.topicData) {
      const partitionResponses: PartitionResponse[] = [];
      for (let i = 0; i < topic.partitionData.length; i++)
        partitionResponses.push(this.responseFor(this.allParts[at++], leaders));
      responses.push({ name: topic.name, topicId: topic.topicId, partitionResponses });
    }
    const response: Input<typeof ProduceResponse> = { responses };
    if (leaders.size > 0) {
      request.respond({ responses, nodeEndpoints: nodeEndpoints(scope, leaders, request.caller.listener) });
    } else {
      request.respond(response);
    }
  }

  private responseFor(part: AppendPart, leaders: Set<number>): PartitionResponse {
    if (part.error === ErrorCode.NONE) {
      return {
        index: part.index,
        errorCode: ErrorCode.NONE,
        baseOffset: part.baseOffset,
        logAppendTimeMs: part.logAppendTime,
        logStartOffset: part.logStartOffset,
      };
    }
    const response: PartitionResponse = {
      index: part.index,
      errorCode: part.error,
      baseOffset: -1,
      logStartOffset: part.logStartOffset,
      recordErrors: part.recordErrors.map(({ batchIndex, message }) => ({
        batchIndex,
        batchIndexErrorMessage: message,
      })),
      errorMessage: part.message,
    };
    if (part.error !== ErrorCode.NOT_LEADER_OR_FOLLOWER || this.request.version < LEADER_HINTS_FROM) return response;
    if (part.leaderId >= 0) leaders.add(part.leaderId);
    return { ...response, currentLeader: { leaderId: part.leaderId, leaderEpoch: part.leaderEpoch } };
  }

  emitReceived(): void {
    for (const { topic, index: partition, records } of this.allParts) {
      const detail = { acks: this.acks, bytes: records.length, ...this.sender };
      this.scope.events.emit({ kind: "produce-received", ...(topic === "" ? {} : { topic }), partition, detail });
    }
  }

  private emitResults(): void {
    const { events } = this.scope;
    for (const part of this.allParts) {
      const { topic, index: partition, error, baseOffset: offset } = part;
      const detail = { acks: this.acks, ...this.sender };
      if (error !== ErrorCode.NONE) {
        const rejection = { cause: this.rejectionReason(part), detail: { error: errorName(error), ...detail } };
        events.emit({ kind: "refused", ...(topic === "" ? {} : { topic }), partition, ...rejection });
      } else if (this.acks !== 0) events.emit({ kind: "acknowledged", topic, partition, offset, detail });
    }
  }

  private rejectionReason(part: AppendPart): string {
    const { error, message } = part;
    const partition = TOO_FEW.has(error) ? this.scope.replicas.partitionOf(part) : null;
    if (partition) {
      const { isr, effectiveMinIsr: needed } = partition;
      const count = isr.length === 1 ? "1 replica is" : `${isr.length} replicas are`;
      const written =
        error === ErrorCode.NOT_ENOUGH_REPLICAS ? "" : "; the batch was written, and may be committed later";
      return `${count} in sync, but min.insync.replicas requires ${needed}${written}`;
    }
    return (message || errorMessage(error)).replace(/\.$/, "");
  }

  private get sender() {
    const { clientId: client, connection, correlationId: correlation } = this.request;
    return { client, connection: connection.id, correlation };
  }
}

const TOO_FEW: ReadonlySet<number> = new Set([
  ErrorCode.NOT_ENOUGH_REPLICAS,
  ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND,
]);
const NOTHING = new Uint8Array(0);
