import type { MetadataRecord } from "../protocol/metadata-records.ts";
import { ConfigResource, type MetadataImage } from "./image.ts";

export const RETENTION_HOLD = "holdfast.retention.hold";

/** Returns whether retention is held for the whole cluster. A broker's own configs can hold it too. */
export function hasClusterHold({ configs }: MetadataImage): boolean {
  return configs.of(ConfigResource.broker, "").get(RETENTION_HOLD)?.trim().toLowerCase() === "true";
}

/**
 * Yields the records of a restored or rebuilt cluster, with retention held. Its configs may be outdated or lost, and
 * its records have aged in the meantime.
 */
export function* withRetentionHold(records: Iterable<MetadataRecord>): Generator<MetadataRecord> {
  const resourceType = ConfigResource.broker;
  for (const record of records) {
    const { kind, value } = record;
    if (kind !== "ConfigRecord" || value.resourceType !== resourceType || value.name !== RETENTION_HOLD) yield record;
  }
  yield {
    kind: "ConfigRecord",
    version: 0,
    value: { resourceType, resourceName: "", name: RETENTION_HOLD, value: "true" },
  };
}
