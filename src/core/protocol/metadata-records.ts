import { assert } from "../base/assert.ts";
import { writeUvarint } from "../base/bytes.ts";
import { borrowWriter, decodeExact, encodeInto, takeCopy } from "./codec.ts";
import { RegisterBrokerRecord } from "./metadata/00-register-broker-record.ts";
import { UnregisterBrokerRecord } from "./metadata/01-unregister-broker-record.ts";
import { TopicRecord } from "./metadata/02-topic-record.ts";
import { PartitionRecord } from "./metadata/03-partition-record.ts";
import { ConfigRecord } from "./metadata/04-config-record.ts";
import { PartitionChangeRecord } from "./metadata/05-partition-change-record.ts";
import { FenceBrokerRecord } from "./metadata/07-fence-broker-record.ts";
import { UnfenceBrokerRecord } from "./metadata/08-unfence-broker-record.ts";
import { RemoveTopicRecord } from "./metadata/09-remove-topic-record.ts";
import { DelegationTokenRecord } from "./metadata/10-delegation-token-record.ts";
import { UserScramCredentialRecord } from "./metadata/11-user-scram-credential-record.ts";
import { FeatureLevelRecord } from "./metadata/12-feature-level-record.ts";
import { ClientQuotaRecord } from "./metadata/14-client-quota-record.ts";
import { ProducerIdsRecord } from "./metadata/15-producer-ids-record.ts";
import { BrokerRegistrationChangeRecord } from "./metadata/17-broker-registration-change-record.ts";
import { AccessControlEntryRecord } from "./metadata/18-access-control-entry-record.ts";
import { RemoveAccessControlEntryRecord } from "./metadata/19-remove-access-control-entry-record.ts";
import { NoOpRecord } from "./metadata/20-no-op-record.ts";
import { ZkMigrationStateRecord } from "./metadata/21-zk-migration-state-record.ts";
import { RemoveUserScramCredentialRecord } from "./metadata/22-remove-user-scram-credential-record.ts";
import { BeginTransactionRecord } from "./metadata/23-begin-transaction-record.ts";
import { EndTransactionRecord } from "./metadata/24-end-transaction-record.ts";
import { AbortTransactionRecord } from "./metadata/25-abort-transaction-record.ts";
import { RemoveDelegationTokenRecord } from "./metadata/26-remove-delegation-token-record.ts";
import { RegisterControllerRecord } from "./metadata/27-register-controller-record.ts";
import { ClearElrRecord } from "./metadata/28-clear-elr-record.ts";
import { UnregisterControllerRecord } from "./metadata/29-unregister-controller-record.ts";
import { NewerReleaseError, ProtocolError } from "./protocol-error.ts";
import type { Schema, Value } from "./schema.ts";
import { readUvarint } from "./wire.ts";

/**
 * Schemas of the records in the metadata log, by type (Kafka: MetadataRecordType). The missing type
 * numbers were used only with ZooKeeper, or not at all.
 */
const SCHEMAS = {
  RegisterBrokerRecord: { type: 0, schema: RegisterBrokerRecord },
  UnregisterBrokerRecord: { type: 1, schema: UnregisterBrokerRecord },
  TopicRecord: { type: 2, schema: TopicRecord },
  PartitionRecord: { type: 3, schema: PartitionRecord },
  ConfigRecord: { type: 4, schema: ConfigRecord },
  PartitionChangeRecord: { type: 5, schema: PartitionChangeRecord },
  FenceBrokerRecord: { type: 7, schema: FenceBrokerRecord },
  UnfenceBrokerRecord: { type: 8, schema: UnfenceBrokerRecord },
  RemoveTopicRecord: { type: 9, schema: RemoveTopicRecord },
  DelegationTokenRecord: { type: 10, schema: DelegationTokenRecord },
  UserScramCredentialRecord: { type: 11, schema: UserScramCredentialRecord },
  FeatureLevelRecord: { type: 12, schema: FeatureLevelRecord },
  ClientQuotaRecord: { type: 14, schema: ClientQuotaRecord },
  ProducerIdsRecord: { type: 15, schema: ProducerIdsRecord },
  BrokerRegistrationChangeRecord: { type: 17, schema: BrokerRegistrationChangeRecord },
  AccessControlEntryRecord: { type: 18, schema: AccessControlEntryRecord },
  RemoveAccessControlEntryRecord: { type: 19, schema: RemoveAccessControlEntryRecord },
  NoOpRecord: { type: 20, schema: NoOpRecord },
  ZkMigrationStateRecord: { type: 21, schema: ZkMigrationStateRecord },
  RemoveUserScramCredentialRecord: { type: 22, schema: RemoveUserScramCredentialRecord },
  BeginTransactionRecord: { type: 23, schema: BeginTransactionRecord },
  EndTransactionRecord: { type: 24, schema: EndTransactionRecord },
  AbortTransactionRecord: { type: 25, schema: AbortTransactionRecord },
  RemoveDelegationTokenRecord: { type: 26, schema: RemoveDelegationTokenRecord },
  RegisterControllerRecord: { type: 27, schema: RegisterControllerRecord },
  ClearElrRecord: { type: 28, schema: ClearElrRecord },
  UnregisterControllerRecord: { type: 29, schema: UnregisterControllerRecord },
} as const;

export type MetadataRecordKind = keyof typeof SCHEMAS;

/** A record in the metadata log. `kind` is Kafka's name for the record type. */
export type MetadataRecord = {
  [K in MetadataRecordKind]: {
    readonly kind: K;
    readonly version: number;
    readonly value: Value<(typeof SCHEMAS)[K]["schema"]>;
  };
}[MetadataRecordKind];

const FRAME_VERSION = 1;
const TWO_32 = 4294967296;

const kindByType: (MetadataRecordKind | undefined)[] = [];
for (const kind of Object.keys(SCHEMAS) as MetadataRecordKind[]) kindByType[SCHEMAS[kind].type] = kind;

export const METADATA_RECORD_KINDS: readonly MetadataRecordKind[] = Object.keys(SCHEMAS) as MetadataRecordKind[];

export function metadataRecordSchema(kind: MetadataRecordKind): Schema {
  return SCHEMAS[kind].schema;
}

/**
 * Encodes a metadata record (Kafka: MetadataRecordSerde). The body is preceded by three unsigned
 * varints: the frame version, the record type and the record version.
 */
export function encodeMetadataRecord(record: MetadataRecord): Uint8Array {
  const { type, schema } = SCHEMAS[record.kind];
  const { version } = record;
  assert(version >= 0, "the version of a record must not be negative");
  const w = borrowWriter();
  w.at = writeUvarint(w.bytes, 0, FRAME_VERSION);
  w.at = writeUvarint(w.bytes, w.at, type);
  w.at = writeUvarint(w.bytes, w.at, version);
  encodeInto(schema as Schema, version, record.value, w);
  return takeCopy(w);
}

/**
 * Decodes a metadata record. Throws NewerReleaseError if the type or version is unknown, and
 * another ProtocolError if the bytes are not exactly one record.
 */
export function decodeMetadataRecord(bytes: Uint8Array, at = 0, end = bytes.length): MetadataRecord {
  const header = [0, 0, 0];
  for (let i = 0; i < 3; i++) {
    const read = readUvarint(bytes, at, end, "metadata record");
    at += Math.floor(read / TWO_32);
    header[i] = read >>> 0;
  }
  const [frame, type, version] = header;
  if (frame !== FRAME_VERSION) throw new ProtocolError(`metadata record: unsupported frame version ${frame}`);
  const kind = kindByType[type];
  if (kind === undefined) throw new NewerReleaseError(`A metadata record has the unknown type ${type}`);
  const schema: Schema = SCHEMAS[kind].schema;
  if (version > schema.maxVersion)
    throw new NewerReleaseError(`A ${kind} has version ${version}, but Holdfast reads up to ${schema.maxVersion}`);
  const value = decodeExact(schema, version, bytes, at, end);
  return { kind, version, value } as MetadataRecord;
}
