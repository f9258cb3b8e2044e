import type { MetadataRecord } from "../protocol/metadata-records.ts";
import { ELR_VERSION } from "./feature-levels.ts";
import { type MetadataImage, NO_LEADER } from "./image.ts";
import { snapshotRecords } from "./snapshot.ts";

/**
 * Remembers a cluster's highest leader epochs and producer id when the cluster is restored to an
 * earlier state. The restored cluster must continue above these values, because clients that stay
 * connected ignore lower leader epochs. Also, if a producer id were reused, one producer's records
 * could be mistaken for another's retries and acknowledged without being written.
 */
export class MetadataFloors {
  /** Highest leader epochs by topic id and partition. */
  private readonly leaderEpochs = new Map<string, number>();
  private nextProducerId = 0;

  /**
   * Raises the remembered leader epochs and producer id to those in `image`. Must be called with
   * the latest metadata before older metadata replaces it.
   */
  raiseTo(image: MetadataImage): void {
    this.nextProducerId = Math.max(this.nextProducerId, image.producerIds.nextProducerId);
    for (const { id, partitions } of image.topics.byId.values()) {
      for (const { index, leaderEpoch } of partitions) {
        const key = `${id}:${index}`;
        this.leaderEpochs.set(key, Math.max(this.leaderEpochs.get(key) ?? -1, leaderEpoch));
      }
    }
  }

  /**
   * Yields the first records in the metadata log of a restored cluster. No broker is running yet,
   * so no partition has a leader. Every replica that was in sync can be elected.
   */
  *restore(image: MetadataImage): Generator<MetadataRecord> {
    const hasElr = (image.features.finalized.get(ELR_VERSION) ?? 0) > 0;
    for (const record of snapshotRecords(image)) {
      switch (record.kind) {
        case "RegisterBrokerRecord":
          yield { ...record, value: { ...record.value, fenced: true, inControlledShutdown: false } };
          break;
        case "PartitionRecord": {
          const { value } = record;
          const { isr, eligibleLeaderReplicas: elr } = value;
          const known = this.leaderEpochs.get(`${value.topicId}:${value.partitionId}`) ?? -1;
          const leaderEpoch = Math.max(known, value.leaderEpoch) + 1;
          const eligible = hasElr ? { isr: [], eligibleLeaderReplicas: [...isr, ...(elr ?? [])] } : {};
          yield { ...record, value: { ...value, ...eligible, leader: NO_LEADER, leaderEpoch } };
          break;
        }
        // Omit these records, because controllers register again and the last record sets the next
        // producer id.
        case "RegisterControllerRecord":
        case "ProducerIdsRecord":
          break;
        default:
          yield record;
      }
    }
    const nextProducerId = Math.max(this.nextProducerId, image.producerIds.nextProducerId);
    if (nextProducerId > 0) {
      yield { kind: "ProducerIdsRecord", version: 0, value: { brokerId: -1, brokerEpoch: -1, nextProducerId } };
    }
  }
}
