import { ProduceRequest, ProduceResponse } from "./messages/00-produce.ts";
import { FetchRequest, FetchResponse } from "./messages/01-fetch.ts";
import { ListOffsetsRequest, ListOffsetsResponse } from "./messages/02-list-offsets.ts";
import { MetadataRequest, MetadataResponse } from "./messages/03-metadata.ts";
import { OffsetCommitRequest, OffsetCommitResponse } from "./messages/08-offset-commit.ts";
import { OffsetFetchRequest, OffsetFetchResponse } from "./messages/09-offset-fetch.ts";
import { FindCoordinatorRequest, FindCoordinatorResponse } from "./messages/10-find-coordinator.ts";
import { JoinGroupRequest, JoinGroupResponse } from "./messages/11-join-group.ts";
import { HeartbeatRequest, HeartbeatResponse } from "./messages/12-heartbeat.ts";
import { LeaveGroupRequest, LeaveGroupResponse } from "./messages/13-leave-group.ts";
import { SyncGroupRequest, SyncGroupResponse } from "./messages/14-sync-group.ts";
import { DescribeGroupsRequest, DescribeGroupsResponse } from "./messages/15-describe-groups.ts";
import { ListGroupsRequest, ListGroupsResponse } from "./messages/16-list-groups.ts";
import { SaslHandshakeRequest, SaslHandshakeResponse } from "./messages/17-sasl-handshake.ts";
import { ApiVersionsRequest, ApiVersionsResponse } from "./messages/18-api-versions.ts";
import { CreateTopicsRequest, CreateTopicsResponse } from "./messages/19-create-topics.ts";
import { DeleteTopicsRequest, DeleteTopicsResponse } from "./messages/20-delete-topics.ts";
import { DeleteRecordsRequest, DeleteRecordsResponse } from "./messages/21-delete-records.ts";
import { InitProducerIdRequest, InitProducerIdResponse } from "./messages/22-init-producer-id.ts";
import { OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse } from "./messages/23-offset-for-leader-epoch.ts";
import { AddPartitionsToTxnRequest, AddPartitionsToTxnResponse } from "./messages/24-add-partitions-to-txn.ts";
import { AddOffsetsToTxnRequest, AddOffsetsToTxnResponse } from "./messages/25-add-offsets-to-txn.ts";
import { EndTxnRequest, EndTxnResponse } from "./messages/26-end-txn.ts";
import { WriteTxnMarkersRequest, WriteTxnMarkersResponse } from "./messages/27-write-txn-markers.ts";
import { TxnOffsetCommitRequest, TxnOffsetCommitResponse } from "./messages/28-txn-offset-commit.ts";
import { DescribeAclsRequest, DescribeAclsResponse } from "./messages/29-describe-acls.ts";
import { CreateAclsRequest, CreateAclsResponse } from "./messages/30-create-acls.ts";
import { DeleteAclsRequest, DeleteAclsResponse } from "./messages/31-delete-acls.ts";
import { DescribeConfigsRequest, DescribeConfigsResponse } from "./messages/32-describe-configs.ts";
import { AlterConfigsRequest, AlterConfigsResponse } from "./messages/33-alter-configs.ts";
import { AlterReplicaLogDirsRequest, AlterReplicaLogDirsResponse } from "./messages/34-alter-replica-log-dirs.ts";
import { DescribeLogDirsRequest, DescribeLogDirsResponse } from "./messages/35-describe-log-dirs.ts";
import { SaslAuthenticateRequest, SaslAuthenticateResponse } from "./messages/36-sasl-authenticate.ts";
import { CreatePartitionsRequest, CreatePartitionsResponse } from "./messages/37-create-partitions.ts";
import { CreateDelegationTokenRequest, CreateDelegationTokenResponse } from "./messages/38-create-delegation-token.ts";
import { RenewDelegationTokenRequest, RenewDelegationTokenResponse } from "./messages/39-renew-delegation-token.ts";
import { ExpireDelegationTokenRequest, ExpireDelegationTokenResponse } from "./messages/40-expire-delegation-token.ts";
import {
  DescribeDelegationTokenRequest,
  DescribeDelegationTokenResponse,
} from "./messages/41-describe-delegation-token.ts";
import { DeleteGroupsRequest, DeleteGroupsResponse } from "./messages/42-delete-groups.ts";
import { ElectLeadersRequest, ElectLeadersResponse } from "./messages/43-elect-leaders.ts";
import {
  IncrementalAlterConfigsRequest,
  IncrementalAlterConfigsResponse,
} from "./messages/44-incremental-alter-configs.ts";
import {
  AlterPartitionReassignmentsRequest,
  AlterPartitionReassignmentsResponse,
} from "./messages/45-alter-partition-reassignments.ts";
import {
  ListPartitionReassignmentsRequest,
  ListPartitionReassignmentsResponse,
} from "./messages/46-list-partition-reassignments.ts";
import { OffsetDeleteRequest, OffsetDeleteResponse } from "./messages/47-offset-delete.ts";
import { DescribeClientQuotasRequest, DescribeClientQuotasResponse } from "./messages/48-describe-client-quotas.ts";
import { AlterClientQuotasRequest, AlterClientQuotasResponse } from "./messages/49-alter-client-quotas.ts";
import {
  DescribeUserScramCredentialsRequest,
  DescribeUserScramCredentialsResponse,
} from "./messages/50-describe-user-scram-credentials.ts";
import {
  AlterUserScramCredentialsRequest,
  AlterUserScramCredentialsResponse,
} from "./messages/51-alter-user-scram-credentials.ts";
import { VoteRequest, VoteResponse } from "./messages/52-vote.ts";
import { BeginQuorumEpochRequest, BeginQuorumEpochResponse } from "./messages/53-begin-quorum-epoch.ts";
import { EndQuorumEpochRequest, EndQuorumEpochResponse } from "./messages/54-end-quorum-epoch.ts";
import { DescribeQuorumRequest, DescribeQuorumResponse } from "./messages/55-describe-quorum.ts";
import { AlterPartitionRequest, AlterPartitionResponse } from "./messages/56-alter-partition.ts";
import { UpdateFeaturesRequest, UpdateFeaturesResponse } from "./messages/57-update-features.ts";
import { EnvelopeRequest, EnvelopeResponse } from "./messages/58-envelope.ts";
import { FetchSnapshotRequest, FetchSnapshotResponse } from "./messages/59-fetch-snapshot.ts";
import { DescribeClusterRequest, DescribeClusterResponse } from "./messages/60-describe-cluster.ts";
import { DescribeProducersRequest, DescribeProducersResponse } from "./messages/61-describe-producers.ts";
import { BrokerRegistrationRequest, BrokerRegistrationResponse } from "./messages/62-broker-registration.ts";
import { BrokerHeartbeatRequest, BrokerHeartbeatResponse } from "./messages/63-broker-heartbeat.ts";
import { UnregisterBrokerRequest, UnregisterBrokerResponse } from "./messages/64-unregister-broker.ts";
import { DescribeTransactionsRequest, DescribeTransactionsResponse } from "./messages/65-describe-transactions.ts";
import { ListTransactionsRequest, ListTransactionsResponse } from "./messages/66-list-transactions.ts";
import { AllocateProducerIdsRequest, AllocateProducerIdsResponse } from "./messages/67-allocate-producer-ids.ts";
import {
  ConsumerGroupHeartbeatRequest,
  ConsumerGroupHeartbeatResponse,
} from "./messages/68-consumer-group-heartbeat.ts";
import { ConsumerGroupDescribeRequest, ConsumerGroupDescribeResponse } from "./messages/69-consumer-group-describe.ts";
import {
  ControllerRegistrationRequest,
  ControllerRegistrationResponse,
} from "./messages/70-controller-registration.ts";
import {
  GetTelemetrySubscriptionsRequest,
  GetTelemetrySubscriptionsResponse,
} from "./messages/71-get-telemetry-subscriptions.ts";
import { PushTelemetryRequest, PushTelemetryResponse } from "./messages/72-push-telemetry.ts";
import { AssignReplicasToDirsRequest, AssignReplicasToDirsResponse } from "./messages/73-assign-replicas-to-dirs.ts";
import { ListConfigResourcesRequest, ListConfigResourcesResponse } from "./messages/74-list-config-resources.ts";
import {
  DescribeTopicPartitionsRequest,
  DescribeTopicPartitionsResponse,
} from "./messages/75-describe-topic-partitions.ts";
import { ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse } from "./messages/76-share-group-heartbeat.ts";
import { ShareGroupDescribeRequest, ShareGroupDescribeResponse } from "./messages/77-share-group-describe.ts";
import { ShareFetchRequest, ShareFetchResponse } from "./messages/78-share-fetch.ts";
import { ShareAcknowledgeRequest, ShareAcknowledgeResponse } from "./messages/79-share-acknowledge.ts";
import { AddRaftVoterRequest, AddRaftVoterResponse } from "./messages/80-add-raft-voter.ts";
import { RemoveRaftVoterRequest, RemoveRaftVoterResponse } from "./messages/81-remove-raft-voter.ts";
import { UpdateRaftVoterRequest, UpdateRaftVoterResponse } from "./messages/82-update-raft-voter.ts";
import {
  InitializeShareGroupStateRequest,
  InitializeShareGroupStateResponse,
} from "./messages/83-initialize-share-group-state.ts";
import { ReadShareGroupStateRequest, ReadShareGroupStateResponse } from "./messages/84-read-share-group-state.ts";
import { WriteShareGroupStateRequest, WriteShareGroupStateResponse } from "./messages/85-write-share-group-state.ts";
import { DeleteShareGroupStateRequest, DeleteShareGroupStateResponse } from "./messages/86-delete-share-group-state.ts";
import {
  ReadShareGroupStateSummaryRequest,
  ReadShareGroupStateSummaryResponse,
} from "./messages/87-read-share-group-state-summary.ts";
import { StreamsGroupHeartbeatRequest, StreamsGroupHeartbeatResponse } from "./messages/88-streams-group-heartbeat.ts";
import { StreamsGroupDescribeRequest, StreamsGroupDescribeResponse } from "./messages/89-streams-group-describe.ts";
import {
  DescribeShareGroupOffsetsRequest,
  DescribeShareGroupOffsetsResponse,
} from "./messages/90-describe-share-group-offsets.ts";
import {
  AlterShareGroupOffsetsRequest,
  AlterShareGroupOffsetsResponse,
} from "./messages/91-alter-share-group-offsets.ts";
import {
  DeleteShareGroupOffsetsRequest,
  DeleteShareGroupOffsetsResponse,
} from "./messages/92-delete-share-group-offsets.ts";
import {
  StreamsGroupTopologyDescriptionUpdateRequest,
  StreamsGroupTopologyDescriptionUpdateResponse,
} from "./messages/93-streams-group-topology-description-update.ts";
import { UnregisterControllerRequest, UnregisterControllerResponse } from "./messages/94-unregister-controller.ts";
import { ProtocolError } from "./protocol-error.ts";
import { type Input, type Schema, type Value, versionRange } from "./schema.ts";

export type ListenerKind = "broker" | "controller";

/**
 * A protocol API: its request and response schemas, and the versions released in Apache Kafka
 * 4.4.0.
 */
export interface Api<Request extends Schema = Schema, Response extends Schema = Schema> {
  readonly key: number;
  /** Name of the API in Kafka, without "Request" or "Response". */
  readonly name: string;
  readonly request: Request;
  readonly response: Response;
  /** Lowest supported version. */
  readonly minVersion: number;
  /** Highest released version. */
  readonly maxVersion: number;
  /**
   * Lowest version that ApiVersions responses report. It differs from `minVersion` only for
   * Produce, because librdkafka would otherwise disable compression (KAFKA-18659).
   */
  readonly minVersionAdvertised: number;
  /** First flexible version (KIP-482), or Infinity if there is none. */
  readonly flexibleFrom: number;
  /** Types of listeners that serve the API. */
  readonly listeners: readonly ListenerKind[];
  /** Returns the request header version: 2 for flexible versions, and 1 otherwise. */
  requestHeaderVersion(version: number): number;
  /**
   * Returns the response header version: 1 for flexible versions, and 0 otherwise. It is always 0
   * for ApiVersions, because the client does not yet know which versions the broker supports
   * (KIP-511).
   */
  responseHeaderVersion(version: number): number;
}

/** A request for this API, in the form that the encoder accepts. */
export type RequestOf<A extends Api> = Input<A["request"]>;
/** A decoded response for this API. */
export type ResponseOf<A extends Api> = Value<A["response"]>;

interface ApiOptions {
  /** Whether the API's highest version is unreleased. */
  readonly latestUnstable?: boolean;
  readonly minVersionAdvertised?: number;
}

const BROKER: readonly ListenerKind[] = ["broker"];
const CONTROLLER: readonly ListenerKind[] = ["controller"];
const BOTH: readonly ListenerKind[] = ["broker", "controller"];
const API_VERSIONS_KEY = 18;

function api<Request extends Schema, Response extends Schema>(
  key: number,
  name: string,
  request: Request,
  response: Response,
  listeners: readonly ListenerKind[],
  options: ApiOptions = {},
): Api<Request, Response> {
  // Parse the version ranges once, because every frame needs them.
  const requestFlexible = versionRange(request.flexible);
  const responseFlexible = versionRange(response.flexible);
  return {
    key,
    name,
    request,
    response,
    minVersion: request.minVersion,
    maxVersion: options.latestUnstable === true ? request.maxVersion - 1 : request.maxVersion,
    minVersionAdvertised: options.minVersionAdvertised ?? request.minVersion,
    flexibleFrom: request.flexible === "none" ? Number.POSITIVE_INFINITY : requestFlexible.min,
    listeners,
    requestHeaderVersion: (version) => (isWithin(requestFlexible, version) ? 2 : 1),
    responseHeaderVersion: (version) => (key !== API_VERSIONS_KEY && isWithin(responseFlexible, version) ? 1 : 0),
  };
}

function isWithin(range: { readonly min: number; readonly max: number }, version: number): boolean {
  return version >= range.min && version <= range.max;
}

export const Apis = {
  Produce: api(0, "Produce", ProduceRequest, ProduceResponse, BROKER, { minVersionAdvertised: 0 }),
  Fetch: api(1, "Fetch", FetchRequest, FetchResponse, BOTH),
  ListOffsets: api(2, "ListOffsets", ListOffsetsRequest, ListOffsetsResponse, BROKER),
  Metadata: api(3, "Metadata", MetadataRequest, MetadataResponse, BROKER),
  OffsetCommit: api(8, "OffsetCommit", OffsetCommitRequest, OffsetCommitResponse, BROKER),
  OffsetFetch: api(9, "OffsetFetch", OffsetFetchRequest, OffsetFetchResponse, BROKER),
  FindCoordinator: api(10, "FindCoordinator", FindCoordinatorRequest, FindCoordinatorResponse, BROKER),
  JoinGroup: api(11, "JoinGroup", JoinGroupRequest, JoinGroupResponse, BROKER),
  Heartbeat: api(12, "Heartbeat", HeartbeatRequest, HeartbeatResponse, BROKER),
  LeaveGroup: api(13, "LeaveGroup", LeaveGroupRequest, LeaveGroupResponse, BROKER),
  SyncGroup: api(14, "SyncGroup", SyncGroupRequest, SyncGroupResponse, BROKER),
  DescribeGroups: api(15, "DescribeGroups", DescribeGroupsRequest, DescribeGroupsResponse, BROKER),
  ListGroups: api(16, "ListGroups", ListGroupsRequest, ListGroupsResponse, BROKER),
  SaslHandshake: api(17, "SaslHandshake", SaslHandshakeRequest, SaslHandshakeResponse, BOTH),
  ApiVersions: api(18, "ApiVersions", ApiVersionsRequest, ApiVersionsResponse, BOTH),
  CreateTopics: api(19, "CreateTopics", CreateTopicsRequest, CreateTopicsResponse, BOTH),
  DeleteTopics: api(20, "DeleteTopics", DeleteTopicsRequest, DeleteTopicsResponse, BOTH),
  DeleteRecords: api(21, "DeleteRecords", DeleteRecordsRequest, DeleteRecordsResponse, BROKER),
  InitProducerId: api(22, "InitProducerId", InitProducerIdRequest, InitProducerIdResponse, BROKER, {
    latestUnstable: true,
  }),
  OffsetForLeaderEpoch: api(
    23,
    "OffsetForLeaderEpoch",
    OffsetForLeaderEpochRequest,
    OffsetForLeaderEpochResponse,
    BROKER,
  ),
  AddPartitionsToTxn: api(24, "AddPartitionsToTxn", AddPartitionsToTxnRequest, AddPartitionsToTxnResponse, BROKER),
  AddOffsetsToTxn: api(25, "AddOffsetsToTxn", AddOffsetsToTxnRequest, AddOffsetsToTxnResponse, BROKER),
  EndTxn: api(26, "EndTxn", EndTxnRequest, EndTxnResponse, BROKER),
  WriteTxnMarkers: api(27, "WriteTxnMarkers", WriteTxnMarkersRequest, WriteTxnMarkersResponse, BROKER),
  TxnOffsetCommit: api(28, "TxnOffsetCommit", TxnOffsetCommitRequest, TxnOffsetCommitResponse, BROKER),
  DescribeAcls: api(29, "DescribeAcls", DescribeAclsRequest, DescribeAclsResponse, BOTH),
  CreateAcls: api(30, "CreateAcls", CreateAclsRequest, CreateAclsResponse, BOTH),
  DeleteAcls: api(31, "DeleteAcls", DeleteAclsRequest, DeleteAclsResponse, BOTH),
  DescribeConfigs: api(32, "DescribeConfigs", DescribeConfigsRequest, DescribeConfigsResponse, BOTH),
  AlterConfigs: api(33, "AlterConfigs", AlterConfigsRequest, AlterConfigsResponse, BOTH),
  AlterReplicaLogDirs: api(34, "AlterReplicaLogDirs", AlterReplicaLogDirsRequest, AlterReplicaLogDirsResponse, BROKER),
  DescribeLogDirs: api(35, "DescribeLogDirs", DescribeLogDirsRequest, DescribeLogDirsResponse, BROKER),
  SaslAuthenticate: api(36, "SaslAuthenticate", SaslAuthenticateRequest, SaslAuthenticateResponse, BOTH),
  CreatePartitions: api(37, "CreatePartitions", CreatePartitionsRequest, CreatePartitionsResponse, BOTH),
  CreateDelegationToken: api(
    38,
    "CreateDelegationToken",
    CreateDelegationTokenRequest,
    CreateDelegationTokenResponse,
    BOTH,
  ),
  RenewDelegationToken: api(
    39,
    "RenewDelegationToken",
    RenewDelegationTokenRequest,
    RenewDelegationTokenResponse,
    BOTH,
  ),
  ExpireDelegationToken: api(
    40,
    "ExpireDelegationToken",
    ExpireDelegationTokenRequest,
    ExpireDelegationTokenResponse,
    BOTH,
  ),
  DescribeDelegationToken: api(
    41,
    "DescribeDelegationToken",
    DescribeDelegationTokenRequest,
    DescribeDelegationTokenResponse,
    BOTH,
  ),
  DeleteGroups: api(42, "DeleteGroups", DeleteGroupsRequest, DeleteGroupsResponse, BROKER),
  ElectLeaders: api(43, "ElectLeaders", ElectLeadersRequest, ElectLeadersResponse, BOTH),
  IncrementalAlterConfigs: api(
    44,
    "IncrementalAlterConfigs",
    IncrementalAlterConfigsRequest,
    IncrementalAlterConfigsResponse,
    BOTH,
  ),
  AlterPartitionReassignments: api(
    45,
    "AlterPartitionReassignments",
    AlterPartitionReassignmentsRequest,
    AlterPartitionReassignmentsResponse,
    BOTH,
  ),
  ListPartitionReassignments: api(
    46,
    "ListPartitionReassignments",
    ListPartitionReassignmentsRequest,
    ListPartitionReassignmentsResponse,
    BOTH,
  ),
  OffsetDelete: api(47, "OffsetDelete", OffsetDeleteRequest, OffsetDeleteResponse, BROKER),
  DescribeClientQuotas: api(
    48,
    "DescribeClientQuotas",
    DescribeClientQuotasRequest,
    DescribeClientQuotasResponse,
    BROKER,
  ),
  AlterClientQuotas: api(49, "AlterClientQuotas", AlterClientQuotasRequest, AlterClientQuotasResponse, BOTH),
  DescribeUserScramCredentials: api(
    50,
    "DescribeUserScramCredentials",
    DescribeUserScramCredentialsRequest,
    DescribeUserScramCredentialsResponse,
    BOTH,
  ),
  AlterUserScramCredentials: api(
    51,
    "AlterUserScramCredentials",
    AlterUserScramCredentialsRequest,
    AlterUserScramCredentialsResponse,
    BOTH,
  ),
  Vote: api(52, "Vote", VoteRequest, VoteResponse, CONTROLLER),
  BeginQuorumEpoch: api(53, "BeginQuorumEpoch", BeginQuorumEpochRequest, BeginQuorumEpochResponse, CONTROLLER),
  EndQuorumEpoch: api(54, "EndQuorumEpoch", EndQuorumEpochRequest, EndQuorumEpochResponse, CONTROLLER),
  DescribeQuorum: api(55, "DescribeQuorum", DescribeQuorumRequest, DescribeQuorumResponse, BOTH),
  AlterPartition: api(56, "AlterPartition", AlterPartitionRequest, AlterPartitionResponse, CONTROLLER),
  UpdateFeatures: api(57, "UpdateFeatures", UpdateFeaturesRequest, UpdateFeaturesResponse, BOTH),
  Envelope: api(58, "Envelope", EnvelopeRequest, EnvelopeResponse, CONTROLLER),
  FetchSnapshot: api(59, "FetchSnapshot", FetchSnapshotRequest, FetchSnapshotResponse, CONTROLLER),
  DescribeCluster: api(60, "DescribeCluster", DescribeClusterRequest, DescribeClusterResponse, BOTH),
  DescribeProducers: api(61, "DescribeProducers", DescribeProducersRequest, DescribeProducersResponse, BROKER),
  BrokerRegistration: api(62, "BrokerRegistration", BrokerRegistrationRequest, BrokerRegistrationResponse, CONTROLLER),
  BrokerHeartbeat: api(63, "BrokerHeartbeat", BrokerHeartbeatRequest, BrokerHeartbeatResponse, CONTROLLER),
  UnregisterBroker: api(64, "UnregisterBroker", UnregisterBrokerRequest, UnregisterBrokerResponse, BOTH),
  DescribeTransactions: api(
    65,
    "DescribeTransactions",
    DescribeTransactionsRequest,
    DescribeTransactionsResponse,
    BROKER,
  ),
  ListTransactions: api(66, "ListTransactions", ListTransactionsRequest, ListTransactionsResponse, BROKER),
  AllocateProducerIds: api(
    67,
    "AllocateProducerIds",
    AllocateProducerIdsRequest,
    AllocateProducerIdsResponse,
    CONTROLLER,
  ),
  ConsumerGroupHeartbeat: api(
    68,
    "ConsumerGroupHeartbeat",
    ConsumerGroupHeartbeatRequest,
    ConsumerGroupHeartbeatResponse,
    BROKER,
  ),
  ConsumerGroupDescribe: api(
    69,
    "ConsumerGroupDescribe",
    ConsumerGroupDescribeRequest,
    ConsumerGroupDescribeResponse,
    BROKER,
  ),
  ControllerRegistration: api(
    70,
    "ControllerRegistration",
    ControllerRegistrationRequest,
    ControllerRegistrationResponse,
    CONTROLLER,
  ),
  GetTelemetrySubscriptions: api(
    71,
    "GetTelemetrySubscriptions",
    GetTelemetrySubscriptionsRequest,
    GetTelemetrySubscriptionsResponse,
    BROKER,
  ),
  PushTelemetry: api(72, "PushTelemetry", PushTelemetryRequest, PushTelemetryResponse, BROKER),
  AssignReplicasToDirs: api(
    73,
    "AssignReplicasToDirs",
    AssignReplicasToDirsRequest,
    AssignReplicasToDirsResponse,
    CONTROLLER,
  ),
  ListConfigResources: api(74, "ListConfigResources", ListConfigResourcesRequest, ListConfigResourcesResponse, BROKER),
  DescribeTopicPartitions: api(
    75,
    "DescribeTopicPartitions",
    DescribeTopicPartitionsRequest,
    DescribeTopicPartitionsResponse,
    BROKER,
  ),
  ShareGroupHeartbeat: api(76, "ShareGroupHeartbeat", ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse, BROKER),
  ShareGroupDescribe: api(77, "ShareGroupDescribe", ShareGroupDescribeRequest, ShareGroupDescribeResponse, BROKER),
  ShareFetch: api(78, "ShareFetch", ShareFetchRequest, ShareFetchResponse, BROKER),
  ShareAcknowledge: api(79, "ShareAcknowledge", ShareAcknowledgeRequest, ShareAcknowledgeResponse, BROKER),
  AddRaftVoter: api(80, "AddRaftVoter", AddRaftVoterRequest, AddRaftVoterResponse, BOTH),
  RemoveRaftVoter: api(81, "RemoveRaftVoter", RemoveRaftVoterRequest, RemoveRaftVoterResponse, BOTH),
  UpdateRaftVoter: api(82, "UpdateRaftVoter", UpdateRaftVoterRequest, UpdateRaftVoterResponse, CONTROLLER),
  InitializeShareGroupState: api(
    83,
    "InitializeShareGroupState",
    InitializeShareGroupStateRequest,
    InitializeShareGroupStateResponse,
    BROKER,
  ),
  ReadShareGroupState: api(84, "ReadShareGroupState", ReadShareGroupStateRequest, ReadShareGroupStateResponse, BROKER),
  WriteShareGroupState: api(
    85,
    "WriteShareGroupState",
    WriteShareGroupStateRequest,
    WriteShareGroupStateResponse,
    BROKER,
  ),
  DeleteShareGroupState: api(
    86,
    "DeleteShareGroupState",
    DeleteShareGroupStateRequest,
    DeleteShareGroupStateResponse,
    BROKER,
  ),
  ReadShareGroupStateSummary: api(
    87,
    "ReadShareGroupStateSummary",
    ReadShareGroupStateSummaryRequest,
    ReadShareGroupStateSummaryResponse,
    BROKER,
  ),
  StreamsGroupHeartbeat: api(
    88,
    "StreamsGroupHeartbeat",
    StreamsGroupHeartbeatRequest,
    StreamsGroupHeartbeatResponse,
    BROKER,
  ),
  StreamsGroupDescribe: api(
    89,
    "StreamsGroupDescribe",
    StreamsGroupDescribeRequest,
    StreamsGroupDescribeResponse,
    BROKER,
  ),
  DescribeShareGroupOffsets: api(
    90,
    "DescribeShareGroupOffsets",
    DescribeShareGroupOffsetsRequest,
    DescribeShareGroupOffsetsResponse,
    BROKER,
  ),
  AlterShareGroupOffsets: api(
    91,
    "AlterShareGroupOffsets",
    AlterShareGroupOffsetsRequest,
    AlterShareGroupOffsetsResponse,
    BROKER,
  ),
  DeleteShareGroupOffsets: api(
    92,
    "DeleteShareGroupOffsets",
    DeleteShareGroupOffsetsRequest,
    DeleteShareGroupOffsetsResponse,
    BROKER,
  ),
  StreamsGroupTopologyDescriptionUpdate: api(
    93,
    "StreamsGroupTopologyDescriptionUpdate",
    StreamsGroupTopologyDescriptionUpdateRequest,
    StreamsGroupTopologyDescriptionUpdateResponse,
    BROKER,
  ),
  UnregisterController: api(
    94,
    "UnregisterController",
    UnregisterControllerRequest,
    UnregisterControllerResponse,
    BOTH,
  ),
} as const;

export type ApiName = keyof typeof Apis;

const byKey: (Api | undefined)[] = [];
for (const each of Object.values(Apis)) byKey[each.key] = each as Api;

export function apiByKey(key: number): Api | undefined {
  return byKey[key];
}

/** Returns the API with this key. Throws ProtocolError if the key is unknown. */
export function requireApi(key: number): Api {
  const found = byKey[key];
  if (found === undefined) throw new ProtocolError(`unknown API key ${key}`);
  return found;
}
