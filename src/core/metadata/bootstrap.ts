import type { MetadataRecord } from "../protocol/metadata-records.ts";
import { DEFAULT_METADATA_VERSION, FINALIZED_AT_FORMAT, METADATA_VERSION } from "./feature-levels.ts";

/**
 * Returns a cluster's first records: `metadata.version`, followed by the initial features for that
 * version. `format` writes them to bootstrap.checkpoint, and the first active controller copies
 * them to the log. `overrides` contains feature levels that the user chose; level 0 omits a
 * feature.
 */
export function bootstrapRecords(
  metadataVersion: number = DEFAULT_METADATA_VERSION,
  overrides: ReadonlyMap<string, number> = new Map(),
): MetadataRecord[] {
  const levels = new Map<string, number>();
  for (const { name, level, minMetadataVersion } of FINALIZED_AT_FORMAT)
    if (metadataVersion >= minMetadataVersion) levels.set(name, level);
  for (const [name, level] of overrides) levels.set(name, level);
  levels.delete(METADATA_VERSION);
  const records: MetadataRecord[] = [featureLevelRecord(METADATA_VERSION, metadataVersion)];
  for (const [name, level] of [...levels].sort(([a], [b]) => (a < b ? -1 : 1))) {
    if (level > 0) records.push(featureLevelRecord(name, level));
  }
  return records;
}

function featureLevelRecord(name: string, featureLevel: number): MetadataRecord {
  return { kind: "FeatureLevelRecord", version: 0, value: { name, featureLevel } };
}
