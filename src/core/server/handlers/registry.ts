import { alterPartition } from "../../metadata/controller/alter-partition.js";
import { createPartitions } from "../../metadata/controller/assignments.js";
import { unregisterBroker } from "../../metadata/controller/brokers.js";
import { alterClientQuotas } from "../../metadata/controller/client-quotas.js";
import { assignReplicasToDirectories } from "../../metadata/controller/directories.js";
import { electLeaders } from "../../metadata/controller/elections.js";
import { updateFeatures } from "../../metadata/controller/features.js";
import { allocateProducerIds } from "../../metadata/controller/producer-ids.js";
import { alterPartitionReassignments, listPartitionReassignments } from "../../metadata/controller/reassignments.js";
import { registerBroker, registerController, unregisterController } from "../../metadata/controller/registration.js";
import { alterUserScramCredentials } from "../../metadata/controller/scram.js";
import { createTopics } from "../../metadata/controller/topics.js";
import { type Api, type ApiName, Apis } from "../../protocol/apis.js";
import { handledByController } from "../controller/controller-decision.js";
import { servedByQuorum } from "../controller/quorum-handler.js";
import { forward } from "../front/forwarding.js";
import type { Handler } from "../front/handler.js";
import { createAcls, deleteAcls, describeAcls } from "./acls.js";
import { addOffsetsToTxn } from "./add-offsets-to-txn.js";
import { addPartitionsToTxn } from "./add-partitions-to-txn.js";
import { alterConfigs, incrementalAlterConfigs } from "./alter-configs.js";
import { alterReplicaLogDirs } from "./alter-replica-log-dirs.js";
import { apiVersions } from "./api-versions.js";
import { restrictCreation, restrictPartitionCreation } from "./authorized-topics.js";
import { brokerHeartbeat } from "./broker-heartbeat.js";
import { consumerGroupDescribe } from "./consumer-group-describe.js";
import { consumerGroupHeartbeat } from "./consumer-group-heartbeat.js";
import {
  createDelegationToken,
  describeDelegationToken,
  expireDelegationToken,
  renewDelegationToken,
} from "./delegation-tokens.js";
import { deleteGroups } from "./delete-groups.js";
import { deleteRecords } from "./delete-records.js";
import { deleteTopics } from "./delete-topics.js";
import { describeClientQuotas } from "./describe-client-quotas.js";
import { describeCluster } from "./describe-cluster.js";
import { describeConfigs } from "./describe-configs.js";
import { describeGroups } from "./describe-groups.js";
import { describeLogDirs } from "./describe-log-dirs.js";
import { describeProducers } from "./describe-producers.js";
import { describeTopicPartitions } from "./describe-topic-partitions.js";
import { describeTransactions } from "./describe-transactions.js";
import { describeUserScramCredentials } from "./describe-user-scram-credentials.js";
import { endTxn } from "./end-txn.js";
import { envelope } from "./envelope.js";
import { fetch } from "./fetch.js";
import { findCoordinator } from "./find-coordinator.js";
import { heartbeat } from "./heartbeat.js";
import { initProducerId } from "./init-producer-id.js";
import { joinGroup } from "./join-group.js";
import { leaveGroup } from "./leave-group.js";
import { listConfigResources } from "./list-config-resources.js";
import { listGroups } from "./list-groups.js";
import { listOffsets } from "./list-offsets.js";
import { listTransactions } from "./list-transactions.js";
import { metadata } from "./metadata.js";
import { offsetCommit } from "./offset-commit.js";
import { offsetDelete } from "./offset-delete.js";
import { offsetFetch } from "./offset-fetch.js";
import { offsetForLeaderEpoch } from "./offset-for-leader-epoch.js";
import { produce } from "./produce.js";
import { saslAuthenticate, saslHandshake } from "./sasl.js";
import { SHARE_HANDLERS } from "./shares/handlers.js";
import {
  streamsGroupDescribe,
  streamsGroupHeartbeat,
  streamsGroupTopologyDescriptionUpdate,
} from "./streams/streams-group.js";
import { syncGroup } from "./sync-group.js";
import { getTelemetrySubscriptions, pushTelemetry } from "./telemetry.js";
import { txnOffsetCommit } from "./txn-offset-commit.js";
import { writeTxnMarkers } from "./write-txn-markers.js";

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
