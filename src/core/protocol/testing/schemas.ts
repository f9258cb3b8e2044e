import { type Api, Apis } from "../apis.ts";
import { ConsumerProtocolAssignment } from "../consumer-protocol/assignment.ts";
import { ConsumerProtocolSubscription } from "../consumer-protocol/subscription.ts";
import { ControlRecordTypeSchema } from "../control/control-record-type.ts";
import { EndTxnMarker } from "../control/end-txn-marker.ts";
import type { CoordinatorRecordType } from "../coordinator-record.ts";
import { DefaultPrincipalData } from "../envelope/default-principal-data.ts";
import { GroupRecords } from "../group-records.ts";
import { RequestHeader } from "../header/request-header.ts";
import { ResponseHeader } from "../header/response-header.ts";
import { METADATA_RECORD_KINDS, metadataRecordSchema } from "../metadata-records.ts";
import { KRaftVersionRecord } from "../raft/kraft-version.ts";
import { LeaderChangeMessage } from "../raft/leader-change.ts";
import { QuorumStateData } from "../raft/quorum-state.ts";
import { SnapshotFooterRecord } from "../raft/snapshot-footer.ts";
import { SnapshotHeaderRecord } from "../raft/snapshot-header.ts";
import { VotersRecord } from "../raft/voters.ts";
import type { Schema } from "../schema.ts";
import { ShareRecords } from "../share-records.ts";
import { TransactionRecords } from "../transaction-records.ts";

/**
 * The schemas in one of Kafka's jars, and the locations of their JSON files and generated classes
 * within the jar.
 */
export interface JarSchemas {
  readonly artifact: string;
  readonly folder: string;
  readonly javaPackage: string;
  readonly schemas: readonly Schema[];
}

function schemasOfApis(apis: readonly Api[]): Schema[] {
  return apis.flatMap((api) => [api.request, api.response]);
}

function schemasOfRecords(types: { readonly [name: string]: CoordinatorRecordType }): Schema[] {
  return Object.values(types).flatMap((type) => [type.key, type.value]);
}

const CLIENT_SCHEMAS: readonly Schema[] = [
  ...schemasOfApis(Object.values(Apis)),
  RequestHeader,
  ResponseHeader,
  ConsumerProtocolSubscription,
  ConsumerProtocolAssignment,
  ControlRecordTypeSchema,
  DefaultPrincipalData,
  EndTxnMarker,
  KRaftVersionRecord,
  LeaderChangeMessage,
  SnapshotFooterRecord,
  SnapshotHeaderRecord,
  VotersRecord,
];

export const SCHEMAS_BY_JAR: readonly JarSchemas[] = [
  {
    artifact: "kafka-clients",
    folder: "common/message/",
    javaPackage: "org.apache.kafka.common.message",
    schemas: CLIENT_SCHEMAS,
  },
  {
    artifact: "kafka-metadata",
    folder: "common/metadata/",
    javaPackage: "org.apache.kafka.common.metadata",
    schemas: METADATA_RECORD_KINDS.map((kind) => metadataRecordSchema(kind)),
  },
  {
    artifact: "kafka-group-coordinator",
    folder: "common/message/",
    javaPackage: "org.apache.kafka.coordinator.group.generated",
    schemas: schemasOfRecords(GroupRecords),
  },
  {
    artifact: "kafka-transaction-coordinator",
    folder: "common/message/",
    javaPackage: "org.apache.kafka.coordinator.transaction.generated",
    schemas: schemasOfRecords(TransactionRecords),
  },
  {
    artifact: "kafka-share-coordinator",
    folder: "common/message/",
    javaPackage: "org.apache.kafka.coordinator.share.generated",
    schemas: schemasOfRecords(ShareRecords),
  },
  {
    artifact: "kafka-raft",
    folder: "common/message/",
    javaPackage: "org.apache.kafka.raft.generated",
    schemas: [QuorumStateData],
  },
];

export const ALL_SCHEMAS: readonly Schema[] = SCHEMAS_BY_JAR.flatMap((jar) => jar.schemas);

export function versionsOf(schema: Schema): number[] {
  const versions: number[] = [];
  for (let version = schema.minVersion; version <= schema.maxVersion; version++) versions.push(version);
  return versions;
}
