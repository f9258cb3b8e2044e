import { AclOperation, AclResource } from "../metadata/acls.ts";
import type { ApiName } from "../protocol/apis.ts";
import { ErrorCode } from "../protocol/errors.ts";

const OPERATIONS = {
  Read: AclOperation.read,
  Write: AclOperation.write,
  Create: AclOperation.create,
  Delete: AclOperation.delete,
  Alter: AclOperation.alter,
  Describe: AclOperation.describe,
  ClusterAction: AclOperation.clusterAction,
  DescribeConfigs: AclOperation.describeConfigs,
  AlterConfigs: AclOperation.alterConfigs,
  IdempotentWrite: AclOperation.idempotentWrite,
  CreateTokens: AclOperation.createTokens,
  DescribeTokens: AclOperation.describeTokens,
  TwoPhaseCommit: AclOperation.twoPhaseCommit,
} as const;

const RESOURCES = {
  Topic: { type: AclResource.topic, error: ErrorCode.TOPIC_AUTHORIZATION_FAILED },
  Group: { type: AclResource.group, error: ErrorCode.GROUP_AUTHORIZATION_FAILED },
  Cluster: { type: AclResource.cluster, error: ErrorCode.CLUSTER_AUTHORIZATION_FAILED },
  TransactionalId: { type: AclResource.transactionalId, error: ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED },
  DelegationToken: { type: AclResource.delegationToken, error: ErrorCode.DELEGATION_TOKEN_AUTHORIZATION_FAILED },
  User: { type: AclResource.user, error: ErrorCode.DELEGATION_TOKEN_AUTHORIZATION_FAILED },
} as const;

type RightName = `${keyof typeof OPERATIONS} ${keyof typeof RESOURCES}`;

/** An operation on a type of resource, as in Apache Kafka's ACLs. */
export interface Right {
  /** Operation and resource type, such as `Write Topic`. */
  readonly name: RightName;
  readonly operation: number;
  readonly resourceType: number;
}

/** Conditions that limit a rule to some requests of an API. */
interface Conditions {
  /** Request field that contains the resource name; undefined if the resource is the cluster. */
  readonly field?: string;
  /** First request version to which the rule applies. */
  readonly minVersion?: number;
  /** Last request version to which the rule applies. */
  readonly maxVersion?: number;
  readonly listener?: "broker" | "controller";
}

/** An authorization rule for an API. The client needs at least one of `rights`. */
export interface Rule extends Conditions {
  readonly rights: readonly Right[];
  /**
   * Error code if the client has none of the rights. It depends on the resource type of the last
   * right.
   */
  readonly errorCode: number;
  /**
   * Where the rule is checked, and what fails:
   *
   * - `request`: the dispatcher checks the rule, and the whole request fails.
   * - `handler`: the API's handler checks the rule, and the whole request fails.
   * - `resource`: the API's handler checks the rule for each resource. A resource without the right
   *   fails or is omitted, and the others are processed.
   */
  readonly scope: "request" | "handler" | "resource";
  /** Condition or purpose of the rule, for the documentation. */
  readonly note: string;
}

function rule(scope: Rule["scope"], names: readonly RightName[], note: string, conditions: Conditions = {}): Rule {
  const rights = names.map((name): Right => {
    const [operation, resource] = name.split(" ") as [keyof typeof OPERATIONS, keyof typeof RESOURCES];
    return { name, operation: OPERATIONS[operation], resourceType: RESOURCES[resource].type };
  });
  const resource = names[names.length - 1].split(" ")[1] as keyof typeof RESOURCES;
  return { ...conditions, rights, errorCode: RESOURCES[resource].error, scope, note };
}

const perRequest = (names: RightName | readonly RightName[], conditions?: Conditions, note = ""): Rule =>
  rule("request", typeof names === "string" ? [names] : names, note, conditions);
const inHandler = (names: RightName | readonly RightName[], note = ""): Rule =>
  rule("handler", typeof names === "string" ? [names] : names, note);
const perResource = (names: RightName | readonly RightName[], note = "", conditions?: Conditions): Rule =>
  rule("resource", typeof names === "string" ? [names] : names, note, conditions);

const CLUSTER_ACTION = { node: perRequest("ClusterAction Cluster") };
const ALTER_CLUSTER = { cluster: perRequest("Alter Cluster") };
const DESCRIBE_CLUSTER = { cluster: perRequest("Describe Cluster") };
const GROUP = { field: "groupId" };
const TRANSACTION = { field: "transactionalId" };
const READ_GROUP = { group: perRequest("Read Group", GROUP) };
const ALTER_CONFIGS = {
  topic: perResource("AlterConfigs Topic"),
  group: perResource("AlterConfigs Group"),
  cluster: perResource("AlterConfigs Cluster", "brokers, client metrics"),
  logger: perResource("ClusterAction Cluster", "a controller's loggers", { listener: "controller" }),
};

/**
 * The rights that each API requires. The dispatcher and the handlers enforce them, and
 * docs/protocol.md lists them.
 */
export const API_RULES = {
  Produce: {
    transaction: inHandler("Write TransactionalId", "transactional batches"),
    topic: perResource("Write Topic"),
  },
  Fetch: {
    topic: perResource("Read Topic"),
    follower: inHandler("ClusterAction Cluster", "replicas"),
    node: perRequest("ClusterAction Cluster", { listener: "controller" }, "controllers' listeners"),
  },
  ListOffsets: { topic: perResource("Describe Topic") },
  Metadata: {
    topic: perResource("Describe Topic"),
    creation: perResource(["Create Cluster", "Create Topic"], "to create it"),
    operations: perResource("Describe Cluster", "to see the allowed operations"),
  },
  OffsetCommit: { ...READ_GROUP, topic: perResource("Read Topic") },
  OffsetFetch: { group: perResource("Describe Group"), topic: perResource("Describe Topic") },
  FindCoordinator: {
    group: perResource("Describe Group"),
    transaction: perResource("Describe TransactionalId"),
    share: perResource("ClusterAction Cluster", "share groups' state"),
  },
  JoinGroup: READ_GROUP,
  Heartbeat: READ_GROUP,
  LeaveGroup: READ_GROUP,
  SyncGroup: READ_GROUP,
  DescribeGroups: { group: perResource("Describe Group") },
  ListGroups: { group: perResource(["Describe Cluster", "Describe Group"]) },
  SaslHandshake: {},
  ApiVersions: {},
  CreateTopics: {
    topic: perResource(["Create Cluster", "Create Topic"]),
    configs: perResource("DescribeConfigs Topic", "to see its configs"),
  },
  DeleteTopics: {
    topic: perResource(["Delete Cluster", "Delete Topic"]),
    name: perResource(["Delete Cluster", "Describe Topic"], "to see whether it exists"),
  },
  DeleteRecords: { topic: perResource("Delete Topic") },
  InitProducerId: {
    transaction: inHandler("Write TransactionalId", "transactional producers"),
    idempotence: inHandler(["Write Topic", "IdempotentWrite Cluster"], "other producers; any topic suffices"),
  },
  OffsetForLeaderEpoch: { topic: perResource(["ClusterAction Cluster", "Describe Topic"]) },
  AddPartitionsToTxn: {
    transaction: perRequest(
      "Write TransactionalId",
      { field: "v3AndBelowTransactionalId", maxVersion: 3 },
      "producers",
    ),
    node: perRequest("ClusterAction Cluster", { minVersion: 4 }, "brokers"),
    topic: perResource("Write Topic", "producers"),
  },
  AddOffsetsToTxn: {
    transaction: perRequest("Write TransactionalId", TRANSACTION),
    group: perRequest("Read Group", GROUP),
  },
  EndTxn: { transaction: perRequest("Write TransactionalId", TRANSACTION) },
  WriteTxnMarkers: { cluster: perRequest(["Alter Cluster", "ClusterAction Cluster"]) },
  TxnOffsetCommit: {
    transaction: perRequest("Write TransactionalId", TRANSACTION),
    group: perRequest("Read Group", GROUP),
    topic: perResource("Read Topic"),
  },
  DescribeAcls: DESCRIBE_CLUSTER,
  CreateAcls: ALTER_CLUSTER,
  DeleteAcls: ALTER_CLUSTER,
  DescribeConfigs: {
    topic: perResource("DescribeConfigs Topic"),
    group: perResource("DescribeConfigs Group"),
    cluster: perResource("DescribeConfigs Cluster", "brokers, loggers, client metrics"),
  },
  AlterConfigs: ALTER_CONFIGS,
  AlterReplicaLogDirs: { cluster: inHandler("Alter Cluster") },
  DescribeLogDirs: DESCRIBE_CLUSTER,
  SaslAuthenticate: {},
  CreatePartitions: { topic: perResource("Alter Topic") },
  CreateDelegationToken: { user: inHandler("CreateTokens User", "for another user") },
  RenewDelegationToken: {},
  ExpireDelegationToken: {},
  DescribeDelegationToken: {
    token: perResource("Describe DelegationToken", "another user's token"),
    user: perResource("DescribeTokens User", "instead, for all tokens of a user"),
  },
  DeleteGroups: { group: perResource("Delete Group") },
  ElectLeaders: ALTER_CLUSTER,
  IncrementalAlterConfigs: ALTER_CONFIGS,
  AlterPartitionReassignments: ALTER_CLUSTER,
  ListPartitionReassignments: DESCRIBE_CLUSTER,
  OffsetDelete: { group: perRequest("Delete Group", GROUP), topic: perResource("Read Topic") },
  DescribeClientQuotas: { cluster: perRequest("DescribeConfigs Cluster") },
  AlterClientQuotas: { cluster: perRequest("AlterConfigs Cluster") },
  DescribeUserScramCredentials: DESCRIBE_CLUSTER,
  AlterUserScramCredentials: ALTER_CLUSTER,
  Vote: CLUSTER_ACTION,
  BeginQuorumEpoch: CLUSTER_ACTION,
  EndQuorumEpoch: CLUSTER_ACTION,
  DescribeQuorum: DESCRIBE_CLUSTER,
  AlterPartition: CLUSTER_ACTION,
  UpdateFeatures: ALTER_CLUSTER,
  Envelope: CLUSTER_ACTION,
  FetchSnapshot: CLUSTER_ACTION,
  DescribeCluster: {
    cluster: perRequest("Alter Cluster", { listener: "controller" }, "controllers' listeners"),
    operations: perResource("Describe Cluster", "to see the allowed operations"),
    backup: inHandler("ClusterAction Cluster", "backups"),
    disks: inHandler("ClusterAction Cluster", "nodes that compare their disks"),
    bounds: inHandler("ClusterAction Cluster", "coordinators that watch their groups"),
    clients: inHandler("Describe Cluster", "connected clients"),
    access: inHandler("Describe Cluster", "the users in a broker's file"),
    retention: inHandler("Describe Cluster", "what retention would delete"),
    retained: inHandler("Describe Topic", "what a shorter retention would delete"),
    idle: inHandler("Describe Cluster", "idle groups and transactional ids"),
    prune: inHandler("Alter Cluster", "to delete idle transactional ids"),
    undoable: perResource("Describe Topic", "to see it in `holdfast undo`"),
    restoreFrom: inHandler("Read Topic", "the source of an undo"),
    restoreAs: inHandler(["Create Cluster", "Create Topic"], "the target of an undo"),
    newReaders: inHandler("Alter Cluster", "an undo that allows new readers"),
    compared: inHandler("Describe Topic", "to compare the readers of two topics"),
    exported: inHandler("Describe Group", "to learn whether an export lacks offsets"),
    restoredGroups: perResource("Describe Group", "to see it in the result of an undo"),
    purge: inHandler(["Delete Cluster", "Delete Topic"], "to restore, replace or purge it in an undo"),
    kept: inHandler("ClusterAction Cluster", "nodes that carry out an undo"),
  },
  DescribeProducers: { topic: perResource("Read Topic") },
  BrokerRegistration: CLUSTER_ACTION,
  BrokerHeartbeat: CLUSTER_ACTION,
  UnregisterBroker: ALTER_CLUSTER,
  DescribeTransactions: { transaction: perResource("Describe TransactionalId"), topic: perResource("Describe Topic") },
  ListTransactions: { transaction: perResource("Describe TransactionalId") },
  AllocateProducerIds: CLUSTER_ACTION,
  ConsumerGroupHeartbeat: { ...READ_GROUP, topic: inHandler("Describe Topic", "each named topic") },
  ConsumerGroupDescribe: {
    group: perResource("Describe Group"),
    topic: perResource("Describe Topic", "all assigned topics"),
  },
  ControllerRegistration: CLUSTER_ACTION,
  GetTelemetrySubscriptions: {},
  PushTelemetry: {},
  AssignReplicasToDirs: CLUSTER_ACTION,
  ListConfigResources: { cluster: perRequest("DescribeConfigs Cluster") },
  DescribeTopicPartitions: { topic: perResource("Describe Topic") },
  ShareGroupHeartbeat: { ...READ_GROUP, topic: inHandler("Describe Topic", "each named topic") },
  ShareGroupDescribe: {
    group: perResource("Describe Group"),
    topic: perResource("Describe Topic", "all assigned topics"),
  },
  ShareFetch: { ...READ_GROUP, topic: perResource("Read Topic") },
  ShareAcknowledge: { ...READ_GROUP, topic: perResource("Read Topic") },
  AddRaftVoter: ALTER_CLUSTER,
  RemoveRaftVoter: ALTER_CLUSTER,
  UpdateRaftVoter: CLUSTER_ACTION,
  InitializeShareGroupState: CLUSTER_ACTION,
  ReadShareGroupState: CLUSTER_ACTION,
  WriteShareGroupState: CLUSTER_ACTION,
  DeleteShareGroupState: CLUSTER_ACTION,
  ReadShareGroupStateSummary: CLUSTER_ACTION,
  StreamsGroupHeartbeat: {
    ...READ_GROUP,
    topic: inHandler("Describe Topic", "each named topic"),
    creation: perResource(["Create Cluster", "Create Topic"], "to create it"),
  },
  StreamsGroupDescribe: {
    group: perResource("Describe Group"),
    topic: perResource("Describe Topic", "all topics of the topology"),
  },
  DescribeShareGroupOffsets: { group: perResource("Describe Group"), topic: perResource("Describe Topic") },
  AlterShareGroupOffsets: { ...READ_GROUP, topic: perResource("Read Topic") },
  DeleteShareGroupOffsets: { group: perRequest("Delete Group", GROUP), topic: perResource("Read Topic") },
  StreamsGroupTopologyDescriptionUpdate: READ_GROUP,
  UnregisterController: ALTER_CLUSTER,
} as const satisfies Readonly<Record<ApiName, Readonly<Record<string, Rule>>>>;
