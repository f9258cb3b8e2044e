import type { MetadataRecord } from "../../protocol/metadata-records.ts";
import { ELR_VERSION, METADATA_VERSION, supportsTransactions } from "../feature-levels.ts";
import { ConfigResource } from "../image.ts";
import type { ControllerOptions } from "./options.ts";
import type { ControllerState } from "./state.ts";

/**
 * Returns the first records that a newly active controller writes (Kafka:
 * ActivationRecordsGenerator). They abort any metadata transaction that the previous controller
 * left open. If the log contains no metadata.version, they include the bootstrap records, wrapped
 * in a metadata transaction if the version supports transactions.
 */
export function activationRecords(
  state: ControllerState,
  bootstrap: readonly MetadataRecord[],
  inTransaction: boolean,
  options: ControllerOptions,
): MetadataRecord[] {
  const records: MetadataRecord[] = [];
  if (inTransaction) {
    records.push({ kind: "AbortTransactionRecord", version: 0, value: { reason: "Controller failover" } });
  }
  if (state.metadataVersion !== 0) return records;
  const transactional = supportsTransactions(findFeatureLevel(bootstrap, METADATA_VERSION));
  if (transactional) {
    records.push({ kind: "BeginTransactionRecord", version: 0, value: { name: "Bootstrap records" } });
  }
  records.push(...bootstrap);
  const name = "min.insync.replicas";
  // The bootstrap records of a restored cluster already contain min.insync.replicas.
  const isSet = bootstrap.some(({ kind, value }) => {
    return (
      kind === "ConfigRecord" &&
      value.resourceType === ConfigResource.broker &&
      value.resourceName === "" &&
      value.name === name
    );
  });
  if (findFeatureLevel(bootstrap, ELR_VERSION) > 0 && !isSet) {
    const value = options.configs.staticTopicValue(name);
    records.push({
      kind: "ConfigRecord",
      version: 0,
      value: { resourceType: ConfigResource.broker, resourceName: "", name, value },
    });
  }
  if (transactional) records.push({ kind: "EndTransactionRecord", version: 0, value: {} });
  return records;
}

/** Returns whether the bootstrap records come from `holdfast backup restore`, which registers brokers without addresses. */
export function isFromBackup(bootstrap: readonly MetadataRecord[]): boolean {
  return bootstrap.some(({ kind, value }) => kind === "RegisterBrokerRecord" && value.endPoints.length === 0);
}

function findFeatureLevel(records: readonly MetadataRecord[], feature: string): number {
  let level = 0;
  for (const record of records) {
    if (record.kind === "FeatureLevelRecord" && record.value.name === feature) level = record.value.featureLevel;
  }
  return level;
}
