import { isBackupReport } from "../../base/backup-time.ts";
import { isSecret } from "../../config/problems.ts";
import { type AccessRules, accessRulesRecord } from "../../metadata/access/access-rules.ts";
import { ConfigResource, type MetadataImage } from "../../metadata/image.ts";
import { snapshotRecords } from "../../metadata/snapshot.ts";
import { isNoteOf } from "../../metadata/undo-notes.ts";
import { encodeMetadataRecord, type MetadataRecord } from "../../protocol/metadata-records.ts";
import { buildBatch, type RecordInput } from "../../protocol/records/builder.ts";
import type { RecordCodecs } from "./format.ts";

/** What saved metadata contains besides the image's topics, configs and ACLs. */
export interface PortableOptions {
  readonly showsUsers: boolean;
  /** Absent if the image is itself saved metadata, or if the rules are unknown. */
  readonly rules?: AccessRules | undefined;
}

/** Encodes the metadata as one batch, without delegation tokens, the brokers' secrets and the last backup's time. */
export function encodePortableMetadata(
  image: MetadataImage,
  codecs: RecordCodecs,
  options: PortableOptions,
): Uint8Array {
  return portableBatch([...portableRecords(image, options)], codecs);
}

export function* portableRecords(image: MetadataImage, { showsUsers, rules }: PortableOptions): Iterable<RecordInput> {
  for (const record of snapshotRecords(image))
    if (isPortable(record, showsUsers)) yield { key: null, value: encodeMetadataRecord(record) };
  if (rules !== undefined) yield { key: null, value: encodeMetadataRecord(accessRulesRecord(rules)) };
}

export function portableBatch(records: readonly RecordInput[], codecs: RecordCodecs): Uint8Array {
  return records.length === 0 ? new Uint8Array(0) : buildBatch({ timestamp: 0 }, records, codecs);
}

function isPortable({ kind, value }: MetadataRecord, showsUsers: boolean): boolean {
  // Only the undo needs the history of the ACLs, which would take room from the rest.
  if (kind === "ConfigRecord" && isNoteOf("acls", value)) return false;
  if (kind === "ConfigRecord")
    return value.resourceType !== ConfigResource.broker || !(isSecret(value.name) || isBackupReport(value.name));
  return kind === "UserScramCredentialRecord" ? showsUsers : kind !== "DelegationTokenRecord";
}
