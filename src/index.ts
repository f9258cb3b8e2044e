/**
 * Kafka clusters within a program or a test: start them, break them, and stop them.
 * @packageDocumentation
 */
export type { Explanation } from "./admin/reports.ts";
export type { ChaosFramework, ChaosOptions } from "./chaos/options.ts";
export type {
  ChaosFinding,
  ChaosProgress,
  ChaosReport,
  ScenarioName,
  ScenarioResult,
  UntestedPath,
  UntestedScenario,
} from "./chaos/report.ts";
export type { Corruption, CorruptionSpec, Damage } from "./cluster/faults/corruption.ts";
export type { PowerLoss } from "./cluster/faults/power-losses.ts";
export type { ClientRequest, RequestedPartition } from "./cluster/requests/client-request.ts";
export type { ClientSettings } from "./cluster/security/cluster-security.ts";
export type { OAuthSettings, TokenProblem } from "./cluster/security/oauth-clients.ts";
export type { BrokerHandle } from "./embedded/broker-handle.ts";
export type { WhyQuestion } from "./embedded/cluster-client.ts";
export type { ConnectedCluster, ConnectOptions } from "./embedded/connected-cluster.ts";
export { HoldfastError, type HoldfastErrorCode } from "./embedded/error.ts";
export type {
  AdminEvent,
  BrokerStateEvent,
  GroupEvent,
  HighWatermarkEvent,
  HoldfastEvent,
  HoldfastEventKind,
  IsrEvent,
  LeaderEvent,
  OffsetCommittedEvent,
  RecordEvent,
  ReplicaEvent,
  TransactionEvent,
} from "./embedded/events.ts";
export type {
  ApiName,
  DelayFault,
  ErrorFault,
  ErrorName,
  Fault,
  FaultSpec,
  IssuerDownFault,
  PartitionFault,
  PauseFault,
  RequestMatch,
  ResetFault,
  SlowDiskFault,
  SlowIssuerFault,
} from "./embedded/faults.ts";
export { Holdfast } from "./embedded/holdfast.ts";
export type { HeldRequest, Hold, HoldSpec, InspectedRequest } from "./embedded/holds.ts";
export type { Login, LoginOptions, LoginProblem, TokenOptions } from "./embedded/logins.ts";
export { Namespace } from "./embedded/namespace.ts";
export type { ClusterOptions, ReplacedContainer, TopicSpec } from "./embedded/options.ts";
export type { CoordinatorKey, KillLeaderOptions } from "./embedded/placement/coordinators.ts";
export type {
  CaughtUpGroup,
  CaughtUpMatch,
  NewHeader,
  NewRecord,
  ProducedRecord,
  ProduceOptions,
  RecordHeader,
  RecordMatch,
  RecordsMatch,
  RecordsOptions,
  TopicRecord,
} from "./embedded/records.ts";
export type { AclOperation, AclSpec, SecureOptions } from "./embedded/secure-options.ts";
export type { Snapshot } from "./embedded/snapshot.ts";
export type { NamespaceOptions } from "./embedded/test-setup.ts";
export type { AdvanceSpec } from "./embedded/time.ts";
export type {
  GroupMatch,
  HighWatermarkMatch,
  IsrMatch,
  LeaderMatch,
  WaitMatches,
  WaitName,
  WaitResults,
} from "./embedded/wait.ts";
