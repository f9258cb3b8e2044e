import { DIRECTORY_UNASSIGNED } from "../../core/base/uuid.js";
import { ELR_VERSION } from "../../core/metadata/feature-levels.js";
import { ConfigResource, type MetadataImage, RECOVERED } from "../../core/metadata/image.js";
import { MetadataFloors } from "../../core/metadata/restored-metadata.js";
import type { MetadataRecord } from "../../core/protocol/metadata-records.js";
import { isPortableProperty } from "../snapshots/portable.js";

/** The original cluster went on after the backup, so its clients may know higher values than the backup. */
const EPOCH_MARGIN = 10_000;
const PRODUCER_ID_MARGIN = 1_000_000_000;
/** Epoch with which each restored broker claims to have stopped cleanly. It proves that its logs are complete. */
export const RESTORED_BROKER_EPOCH = 1;

/** Returns the ids of the brokers that are registered or have replicas, in ascending order. */
export function brokerIdsOf({ cluster, topics }: MetadataImage): number[] {
  const replicas = [...topics.byId.values()].flatMap(({ partitions }) => partitions.flatMap((each) => each.replicas));
  return [...new Set([...cluster.brokers.keys(), ...replicas])].sort((a, b) => a - b);
}

/**
 * Yields the first metadata records of a restored cluster. All replicas get the same log, so each may
 * lead, and reassignments are complete. `newId` maps the ids of the brokers.
 */
export function* restoredRecords(image: MetadataImage, newId: (id: number) => number): Generator<MetadataRecord> {
  const hasElr = (image.features.finalized.get(ELR_VERSION) ?? 0) > 0;
  const nextProducerId = image.producerIds.nextProducerId + PRODUCER_ID_MARGIN;
  for (const record of new MetadataFloors().restore({ ...image, producerIds: { nextProducerId } })) {
    if (record.kind === "PartitionRecord") {
      const old = record.value;
      const replicas = old.replicas.filter((id) => !old.removingReplicas.includes(id)).map(newId);
      const value = {
        ...old,
        replicas,
        isr: hasElr ? [] : replicas,
        eligibleLeaderReplicas: hasElr ? replicas : null,
        lastKnownElr: null,
        addingReplicas: [],
        removingReplicas: [],
        directories: old.directories.length === 0 ? [] : replicas.map(() => DIRECTORY_UNASSIGNED),
        leaderRecoveryState: RECOVERED,
        leaderEpoch: old.leaderEpoch + EPOCH_MARGIN,
      };
      yield { ...record, value };
    } else if (record.kind === "RegisterBrokerRecord") {
      // Without addresses, the restored cluster cannot contact a broker of the original one.
      const fresh = { brokerId: newId(record.value.brokerId), brokerEpoch: RESTORED_BROKER_EPOCH, endPoints: [] };
      yield { ...record, value: { ...record.value, ...fresh } };
    } else if (record.kind === "ConfigRecord" && record.value.resourceType === ConfigResource.broker) {
      const { name, resourceName: id } = record.value;
      const resourceName = id === "" ? "" : String(newId(Number(id)));
      if (isPortableProperty(name)) yield { ...record, value: { ...record.value, resourceName } };
    } else yield record;
  }
}
