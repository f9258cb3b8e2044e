import { alterPartition } from "../../metadata/controller/alter-partition.ts";
import { createPartitions } from "../../metadata/controller/assignments.ts";
import { unregisterBroker } from "../../metadata/controller/brokers.ts";
import { alterClientQuotas } from "../../metadata/controller/client-quotas.ts";
import { assignReplicasToDirectories } from "../../metadata/controller/directories.ts";
import { electLeaders } from "../../metadata/controller/elections.ts";
import { updateFeatures } from "../../metadata/controller/features.ts";
import { allocateProducerIds } from "../../metadata/controller/producer-ids.ts";
import { alterPartitionReassignments, listPartitionReassignments } from "../../metadata/controller/reassignments.ts";
import { registerBroker, registerController, unregisterController } from "../../metadata/controller/registration.ts";
import { alterUserScramCredentials } from "../../metadata/controller/scram.ts";
import { createTopics } from "../../metadata/controller/topics.ts";
import { type Api, type ApiName, Apis } from "../../protocol/apis.ts";
import { handledByController } from "../controller/controller-decision.ts";
import { servedByQuorum } from "../controller/quorum-handler.ts";
import { forward } from "../front/forwarding.ts";
import type { Handler } from "../front/handler.ts";
import { createAcls, deleteAcls, describeAcls } from "./acls.ts";
import { addOffsetsToTxn } from "./add-offsets-to-txn.ts";
import { addPartitionsToTxn } from "./add-partitions-to-txn.ts";
import { alterConfigs, incrementalAlterConfigs } from "./alter-configs.ts";
import { alterReplicaLogDirs } from "./alter-replica-log-dirs.ts";
import { apiVersions } from "./api-versions.ts";
import { restrictCreation, restrictPartitionCreation } from "./authorized-topics.ts";
import { brokerHeartbeat } from "./broker-heartbeat.ts";
import { consumerGroupDescribe } from "./consumer-group-describe.ts";
import { consumerGroupHeartbeat } from "./consumer-group-heartbeat.ts";
import {
  createDelegationToken,
  describeDelegationToken,
  expireDelegationToken,
  renewDelegationToken,
} from "./delegation-tokens.ts";
import { deleteGroups } from "./delete-groups.ts";
import { deleteRecords } from "./delete-records.ts";
import { deleteTopics } from "./delete-topics.ts";
import { describeClientQuotas } from "./describe-client-quotas.ts";
import { describeCluster } from "./describe-cluster.ts";
import { describeConfigs } from "./describe-configs.ts";
import { describeGroups } from "./describe-groups.ts";
import { describeLogDirs } from "./describe-log-dirs.ts";
import { describeProducers } from "./describe-producers.ts";
import { describeTopicPartitions } from "./describe-topic-partitions.ts";
import { describeTransactions } from "./describe-transactions.ts";
import { describeUserScramCredentials } from "./describe-user-scram-credentials.ts";
import { endTxn } from "./end-txn.ts";
import { envelope } from "./envelope.ts";
import { fetch } from "./fetch.ts";
import { findCoordinator } from "./find-coordinator.ts";
import { heartbeat } from "./heartbeat.ts";
import { initProducerId } from "./init-producer-id.ts";
import { joinGroup } from "./join-group.ts";
import { leaveGroup } from "./leave-group.ts";
import { listConfigResources } from "./list-config-resources.ts";
import { listGroups } from "./list-groups.ts";
import { listOffsets } from "./list-offsets.ts";
import { listTransactions } from "./list-transactions.ts";
import { metadata } from "./metadata.ts";
import { offsetCommit } from "./offset-commit.ts";
import { offsetDelete } from "./offset-delete.ts";
import { offsetFetch } from "./offset-fetch.ts";
import { offsetForLeaderEpoch } from "./offset-for-leader-epoch.ts";
import { produce } from "./produce.ts";
import { saslAuthenticate, saslHandshake } from "./sasl.ts";
import { SHARE_HANDLERS } from "./shares/handlers.ts";
import {
  streamsGroupDescribe,
  streamsGroupHeartbeat,
  streamsGroupTopologyDescriptionUpdate,
} from "./streams/streams-group.ts";
import { syncGroup } from "./sync-group.ts";
import { getTelemetrySubscriptions, pushTelemetry } from "./telemetry.ts";
import { txnOffsetCommit } from "./txn-offset-commit.ts";
import { writeTxnMarkers } from "./write-txn-markers.ts";

/** The handlers and forwarding rule of an API. */
export interface ServedApi {
  /** One handler, or one per listener type. */
  readonly handlers: readonly Handler[];
  /**
   * Whether a broker may forward the request to the controller in an envelope, on behalf of a
   * client (KIP-590).
   */
  readonly isForwardable: boolean;
}

/** Rules for client requests, which can be of any size and have a timeout. */
const USER_REQUEST_RULES = { isSplittable: true, expiresImmediately: true };

/**
 * All APIs, by name. The compiler checks that the list is complete. To add an API, add its line
 * here.
 */
export const API_REGISTRY: Readonly<Record<ApiName, ServedApi>> = {
  Produce: served(produce),
  Fetch: served(fetch, servedByQuorum(Apis.Fetch)),
  ListOffsets: served(listOffsets),
  Metadata: served(metadata),
  OffsetCommit: served(offsetCommit),
  OffsetFetch: served(offsetFetch),
  FindCoordinator: served(findCoordinator),
  JoinGroup: served(joinGroup),
  Heartbeat: served(heartbeat),
  LeaveGroup: served(leaveGroup),
  SyncGroup: served(syncGroup),
  DescribeGroups: served(describeGroups),
  ListGroups: served(listGroups),
  SaslHandshake: served(saslHandshake),
  ApiVersions: served(apiVersions),
  CreateTopics: forwarded(
    handledByController(Apis.CreateTopics, createTopics, {
      ...USER_REQUEST_RULES,
      quotaErrorFrom: 6,
      restrict: restrictCreation,
    }),
  ),
  DeleteTopics: forwarded(deleteTopics),
  DeleteRecords: served(deleteRecords),
  InitProducerId: served(initProducerId),
  OffsetForLeaderEpoch: served(offsetForLeaderEpoch),
  AddPartitionsToTxn: served(addPartitionsToTxn),
  AddOffsetsToTxn: served(addOffsetsToTxn),
  EndTxn: served(endTxn),
  WriteTxnMarkers: served(writeTxnMarkers),
  TxnOffsetCommit: served(txnOffsetCommit),
  DescribeAcls: served(describeAcls),
  CreateAcls: forwarded(createAcls),
  DeleteAcls: forwarded(deleteAcls),
  DescribeConfigs: served(describeConfigs),
  AlterConfigs: forwarded(alterConfigs),
  AlterReplicaLogDirs: served(alterReplicaLogDirs),
  DescribeLogDirs: served(describeLogDirs),
  SaslAuthenticate: served(saslAuthenticate),
  CreatePartitions: forwarded(
    handledByController(Apis.CreatePartitions, createPartitions, {
      ...USER_REQUEST_RULES,
      quotaErrorFrom: 3,
      restrict: restrictPartitionCreation,
    }),
  ),
  CreateDelegationToken: forwarded(createDelegationToken),
  RenewDelegationToken: forwarded(renewDelegationToken),
  ExpireDelegationToken: forwarded(expireDelegationToken),
  DescribeDelegationToken: served(describeDelegationToken),
  DeleteGroups: served(deleteGroups),
  ElectLeaders: forwarded(handledByController(Apis.ElectLeaders, electLeaders, USER_REQUEST_RULES)),
  IncrementalAlterConfigs: forwarded(incrementalAlterConfigs),
  AlterPartitionReassignments: forwarded(
    handledByController(Apis.AlterPartitionReassignments, alterPartitionReassignments, USER_REQUEST_RULES),
  ),
  ListPartitionReassignments: forwarded(
    handledByController(Apis.ListPartitionReassignments, listPartitionReassignments),
  ),
  OffsetDelete: served(offsetDelete),
  DescribeClientQuotas: served(describeClientQuotas),
  AlterClientQuotas: forwarded(handledByController(Apis.AlterClientQuotas, alterClientQuotas)),
  DescribeUserScramCredentials: served(describeUserScramCredentials),
  AlterUserScramCredentials: forwarded(handledByController(Apis.AlterUserScramCredentials, alterUserScramCredentials)),
  Vote: served(servedByQuorum(Apis.Vote)),
  BeginQuorumEpoch: served(servedByQuorum(Apis.BeginQuorumEpoch)),
  EndQuorumEpoch: served(servedByQuorum(Apis.EndQuorumEpoch)),
  DescribeQuorum: forwarded(servedByQuorum(Apis.DescribeQuorum)),
  AlterPartition: served(handledByController(Apis.AlterPartition, alterPartition)),
  UpdateFeatures: forwarded(handledByController(Apis.UpdateFeatures, updateFeatures)),
  Envelope: served(envelope((api) => API_REGISTRY[api.name as ApiName].isForwardable)),
  FetchSnapshot: served(servedByQuorum(Apis.FetchSnapshot)),
  DescribeCluster: served(describeCluster),
  DescribeProducers: served(describeProducers),
  BrokerRegistration: served(handledByController(Apis.BrokerRegistration, registerBroker)),
  BrokerHeartbeat: served(brokerHeartbeat),
  UnregisterBroker: forwarded(handledByController(Apis.UnregisterBroker, unregisterBroker)),
  DescribeTransactions: served(describeTransactions),
  ListTransactions: served(listTransactions),
  AllocateProducerIds: forwarded(handledByController(Apis.AllocateProducerIds, allocateProducerIds)),
  ConsumerGroupHeartbeat: served(consumerGroupHeartbeat),
  ConsumerGroupDescribe: served(consumerGroupDescribe),
  ControllerRegistration: served(handledByController(Apis.ControllerRegistration, registerController)),
  GetTelemetrySubscriptions: served(getTelemetrySubscriptions),
  PushTelemetry: served(pushTelemetry),
  AssignReplicasToDirs: served(handledByController(Apis.AssignReplicasToDirs, assignReplicasToDirectories)),
  ListConfigResources: served(listConfigResources),
  DescribeTopicPartitions: served(describeTopicPartitions),
  ShareGroupHeartbeat: servedForShareGroups(Apis.ShareGroupHeartbeat),
  ShareGroupDescribe: servedForShareGroups(Apis.ShareGroupDescribe),
  ShareFetch: servedForShareGroups(Apis.ShareFetch),
  ShareAcknowledge: servedForShareGroups(Apis.ShareAcknowledge),
  AddRaftVoter: forwarded(servedByQuorum(Apis.AddRaftVoter)),
  RemoveRaftVoter: forwarded(servedByQuorum(Apis.RemoveRaftVoter)),
  UpdateRaftVoter: served(servedByQuorum(Apis.UpdateRaftVoter)),
  InitializeShareGroupState: servedForShareGroups(Apis.InitializeShareGroupState),
  ReadShareGroupState: servedForShareGroups(Apis.ReadShareGroupState),
  WriteShareGroupState: servedForShareGroups(Apis.WriteShareGroupState),
  DeleteShareGroupState: servedForShareGroups(Apis.DeleteShareGroupState),
  ReadShareGroupStateSummary: servedForShareGroups(Apis.ReadShareGroupStateSummary),
  StreamsGroupHeartbeat: served(streamsGroupHeartbeat),
  StreamsGroupDescribe: served(streamsGroupDescribe),
  DescribeShareGroupOffsets: servedForShareGroups(Apis.DescribeShareGroupOffsets),
  AlterShareGroupOffsets: servedForShareGroups(Apis.AlterShareGroupOffsets),
  DeleteShareGroupOffsets: servedForShareGroups(Apis.DeleteShareGroupOffsets),
  StreamsGroupTopologyDescriptionUpdate: served(streamsGroupTopologyDescriptionUpdate),
  UnregisterController: forwarded(handledByController(Apis.UnregisterController, unregisterController)),
};

function served(...handlers: readonly Handler[]): ServedApi {
  return { handlers, isForwardable: false };
}

function servedForShareGroups(api: Api): ServedApi {
  return served(...SHARE_HANDLERS.filter((handler) => handler.api === api));
}

/** Declares a forwardable API. Unless its handler has `onBroker`, a broker forwards the whole request. */
function forwarded(...handlers: readonly Handler[]): ServedApi {
  const withForwarding = (handler: Handler): Handler =>
    handler.onBroker === undefined ? { ...handler, isForwarded: true, onBroker: forward } : handler;
  return { handlers: handlers.map(withForwarding), isForwardable: true };
}

export const HANDLERS: readonly Handler[] = Object.values(API_REGISTRY).flatMap(({ handlers }) => handlers);
