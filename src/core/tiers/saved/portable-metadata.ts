import { isBackupReport } from "../../base/backup-time.js";
import { isSecret } from "../../config/problems.js";
import { ConfigResource, type MetadataImage } from "../../metadata/image.js";
import { snapshotRecords } from "../../metadata/snapshot.js";
import { encodeMetadataRecord } from "../../protocol/metadata-records.js";
import { buildBatch } from "../../protocol/records/builder.js";
import type { RecordCodecs } from "./format.js";

/** Encodes the metadata as one batch, without delegation tokens, the brokers' secrets and the last backup's time. */
export function encodePortableMetadata(image: MetadataImage, codecs: RecordCodecs, showsUsers: boolean): Uint8Array {
  const records = [...snapshotRecords(image)].filter(({ kind, value }) => {
    if (kind === "ConfigRecord")
      return value.resourceType !== ConfigResource.broker || !(isSecret(value.name) || isBackupReport(value.name));
    return kind === "UserScramCredentialRecord" ? showsUsers : kind !== "DelegationTokenRecord";
  });
  const values = records.map((record) => ({ key: null, value: encodeMetadataRecord(record) }));
  return values.length === 0 ? new Uint8Array(0) : buildBatch({ timestamp: 0 }, values, codecs);
}
