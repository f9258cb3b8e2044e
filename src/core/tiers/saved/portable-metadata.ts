import { isBackupReport } from "../../base/backup-time.ts";
import { isSecret } from "../../config/problems.ts";
import { ConfigResource, type MetadataImage } from "../../metadata/image.ts";
import { snapshotRecords } from "../../metadata/snapshot.ts";
import { encodeMetadataRecord, type MetadataRecord } from "../../protocol/metadata-records.ts";
import { buildBatch, type RecordInput } from "../../protocol/records/builder.ts";
import type { RecordCodecs } from "./format.ts";

/** Encodes the metadata as one batch, without delegation tokens, the brokers' secrets and the last backup's time. */
export function encodePortableMetadata(image: MetadataImage, codecs: RecordCodecs, showsUsers: boolean): Uint8Array {
  return portableBatch([...portableRecords(image, showsUsers)], codecs);
}

export function* portableRecords(image: MetadataImage, showsUsers: boolean): Iterable<RecordInput> {
  for (const record of snapshotRecords(image))
    if (isPortable(record, showsUsers)) yield { key: null, value: encodeMetadataRecord(record) };
}

export function portableBatch(records: readonly RecordInput[], codecs: RecordCodecs): Uint8Array {
  return records.length === 0 ? new Uint8Array(0) : buildBatch({ timestamp: 0 }, records, codecs);
}

function isPortable({ kind, value }: MetadataRecord, showsUsers: boolean): boolean {
  if (kind === "ConfigRecord")
    return value.resourceType !== ConfigResource.broker || !(isSecret(value.name) || isBackupReport(value.name));
  return kind === "UserScramCredentialRecord" ? showsUsers : kind !== "DelegationTokenRecord";
}
