import { AclResource, CLUSTER_NAME } from "../../metadata/acls.ts";
import type { Clock, LogFields } from "../../ports/index.ts";
import { type ApiName, Apis, type ResponseOf } from "../../protocol/apis.ts";
import { ErrorCode, errorName } from "../../protocol/errors.ts";
import type { AuthorizedClient } from "../../security/authorizer.ts";
import type { Rule } from "../../security/authorizer-rules.ts";
import { principalText } from "../../security/principal.ts";
import { isOwnSoftware } from "../clients/own-requests.ts";
import type { Request } from "../front/request.ts";
import { type ClientFailure, clip, type FailureCause, FailureSeries } from "./failure-series.ts";
import { describeOutdatedClient, OUTDATED_CLIENT_ADVICE, OUTDATED_CLIENT_MESSAGE } from "./outdated-clients.ts";

type Sender = { readonly caller: AuthorizedClient } & Partial<Pick<Request, "api" | "clientId" | "connection">>;

interface ReportLog {
  warn(message: string, fields: LogFields): void;
}

const CLUSTER = { resourceType: AclResource.cluster, resource: CLUSTER_NAME };

/** The APIs without which an application's records do not flow. Administration is left to the audit log. */
const TRAFFIC: ReadonlySet<string> = new Set<ApiName>([
  "Produce",
  "Fetch",
  "Metadata",
  "ListOffsets",
  "FindCoordinator",
  "JoinGroup",
  "SyncGroup",
  "Heartbeat",
  "OffsetCommit",
  "OffsetFetch",
  "ConsumerGroupHeartbeat",
  "StreamsGroupHeartbeat",
  "ShareGroupHeartbeat",
  "ShareFetch",
  "ShareAcknowledge",
  "InitProducerId",
  "AddPartitionsToTxn",
  "AddOffsetsToTxn",
  "TxnOffsetCommit",
  "EndTxn",
]);

/** The errors that no failover causes. */
const CAUSES: ReadonlyMap<number, FailureCause> = new Map([
  [ErrorCode.MESSAGE_TOO_LARGE, "too-large"],
  [ErrorCode.RECORD_LIST_TOO_LARGE, "too-large"],
  [ErrorCode.INVALID_RECORD, "invalid-records"],
  [ErrorCode.INVALID_TIMESTAMP, "invalid-records"],
  [ErrorCode.CORRUPT_MESSAGE, "invalid-records"],
  [ErrorCode.UNSUPPORTED_COMPRESSION_TYPE, "invalid-records"],
  [ErrorCode.PRODUCER_FENCED, "transaction-rejected"],
  [ErrorCode.INVALID_PRODUCER_EPOCH, "transaction-rejected"],
  [ErrorCode.INVALID_PRODUCER_ID_MAPPING, "transaction-rejected"],
  [ErrorCode.INVALID_TXN_STATE, "transaction-rejected"],
  [ErrorCode.INVALID_TRANSACTION_TIMEOUT, "transaction-rejected"],
  [ErrorCode.INCONSISTENT_GROUP_PROTOCOL, "join-rejected"],
  [ErrorCode.INVALID_SESSION_TIMEOUT, "join-rejected"],
  [ErrorCode.GROUP_MAX_SIZE_REACHED, "join-rejected"],
  [ErrorCode.FENCED_INSTANCE_ID, "join-rejected"],
  [ErrorCode.UNRELEASED_INSTANCE_ID, "join-rejected"],
  [ErrorCode.UNSUPPORTED_ASSIGNOR, "join-rejected"],
]);

/** Decides which failures are an application's own, and counts them. */
export class ClientFailures extends FailureSeries {
  private readonly logger: ReportLog;

  constructor(clock: Clock, logger: ReportLog, eventMs: number, scale: number) {
    super(clock, eventMs, scale);
    this.logger = logger;
  }

  /** `request` names what the client has sent, such as "version 1 of Produce". */
  onOutdated({ caller, clientId: id }: Sender, request: string): void {
    const { host, principal } = caller;
    const [user, clientId] = [principalText(principal), id ?? ""];
    const failure = { ...CLUSTER, user, host, clientId, subject: request, detail: "" };
    if (!this.add({ ...failure, cause: "outdated-client" })) return;
    const who = clientId === "" ? "A client" : `Client ${JSON.stringify(clip(clientId))}`;
    const report = `${describeOutdatedClient(`${who} at ${host}`, request)} ${OUTDATED_CLIENT_ADVICE}`;
    this.logger.warn(OUTDATED_CLIENT_MESSAGE, { report });
  }

  onDenied(request: Sender, { rights }: Rule, name: string): void {
    const { resourceType, name: right } = rights[rights.length - 1];
    this.count(request, "denied", resourceType, name, right.split(" ")[0]);
  }

  onLoginFailed(
    cause: "login-failed" | "tls-failed",
    client: Pick<ClientFailure, "user" | "host" | "clientId">,
    listener: string,
    detail: string,
  ): void {
    this.add({ ...CLUSTER, ...client, cause, subject: listener, detail });
  }

  onTopicFailure(request: Sender, cause: FailureCause, topic: string, subject = ""): void {
    this.count(request, cause, AclResource.topic, topic, subject);
  }

  /** Called for every request. `response` is null if there is none. */
  onResponse(request: Request, response: unknown): void {
    const { api, throttleMs } = request;
    if (throttleMs > 0) this.count(request, "throttled", AclResource.cluster, CLUSTER_NAME, api.name, "", throttleMs);
    if (api.key === Apis.Produce.key || api.key === Apis.Fetch.key || response === null) return;
    const { errorCode, resultsByTopicV3AndBelow: topics } = response as Partial<
      ResponseOf<typeof Apis.AddPartitionsToTxn>
    >;
    const error = errorCode || topics?.[0]?.resultsByPartition[0]?.partitionErrorCode;
    if (error) this.onError(request, error, "", "");
  }

  onError(request: Sender & { readonly body: unknown }, errorCode: number, topic: string, message: string): void {
    const cause = CAUSES.get(errorCode);
    if (cause === undefined) return;
    const { groupId, transactionalId, v3AndBelowTransactionalId } = request.body as Record<string, string | undefined>;
    const [type, name] =
      cause === "join-rejected"
        ? [AclResource.group, groupId]
        : cause === "transaction-rejected"
          ? [AclResource.transactionalId, transactionalId ?? v3AndBelowTransactionalId]
          : [AclResource.topic, topic];
    if (name) this.count(request, cause, type, name, errorName(errorCode), message);
  }

  private count(
    { api, caller, clientId: id, connection }: Sender,
    cause: FailureCause,
    resourceType: number,
    resource: string,
    subject: string,
    detail = "",
    durationMs?: number,
  ): void {
    const clientId = id ?? "";
    if (api !== undefined && !TRAFFIC.has(api.name)) return;
    // Holdfast's tools show their errors to the person who uses them.
    if (connection !== undefined && isOwnSoftware(connection, clientId)) return;
    const user = principalText(caller.principal);
    this.add({ cause, user, host: caller.host, clientId, resourceType, resource, subject, detail }, durationMs);
  }
}
