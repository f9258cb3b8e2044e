import { DIRECTORY_UNASSIGNED } from "../core/base/uuid.ts";
import { isAccessRulesRecord } from "../core/metadata/access/access-rules.ts";
import { ELR_VERSION } from "../core/metadata/feature-levels.ts";
import { type MetadataImage, RECOVERED } from "../core/metadata/image.ts";
import { MetadataFloors } from "../core/metadata/restored-metadata.ts";
import { withRetentionHold } from "../core/metadata/retention-hold.ts";
import { encodeMetadataRecord, type MetadataRecord } from "../core/protocol/metadata-records.ts";
import { buildBatch } from "../core/protocol/records/builder.ts";
import { MAX_BATCH_BYTES } from "../core/raft/raft-log.ts";
import { NodeCompression } from "../runtime/codecs/compression.ts";
import { loadDigest } from "../runtime/codecs/digest.ts";
import { Failure } from "../runtime/failure.ts";
import { RestoredConfigs } from "./restored-configs.ts";

/** The original cluster went on after the backup, so its clients may know higher values than the backup. */
const EPOCH_MARGIN = 10_000;
export const PRODUCER_ID_MARGIN = 1_000_000_000;
/** The first controller writes all restored records as one batch, with a few of its own. */
const MAX_METADATA_BYTES = MAX_BATCH_BYTES - 1024;
/** Epoch with which each restored broker claims to have stopped cleanly. It proves that its logs are complete. */
export const RESTORED_BROKER_EPOCH = 1;

/** Returns the ids of the brokers that are registered or have replicas, in ascending order. */
export function brokerIdsOf({ cluster, topics }: MetadataImage): number[] {
  const replicas = [...topics.byId.values()].flatMap(({ partitions }) => partitions.flatMap((each) => each.replicas));
  return [...new Set([...cluster.brokers.keys(), ...replicas])].sort((a, b) => a - b);
}

/**
 * Yields the first metadata records of a restored cluster. All replicas get the same log, so each may
 * lead. Reassignments are complete, and retention is held. If `brokerIds` is given, these brokers are numbered from 1.
 */
export function* restoredRecords(image: MetadataImage, brokerIds?: readonly number[]): Generator<MetadataRecord> {
  const newId = (id: number): number => (brokerIds === undefined ? id : brokerIds.indexOf(id) + 1);
  const configs = new RestoredConfigs(image, (id) => (brokerIds?.includes(id) === false ? null : newId(id)));
  const hasElr = (image.features.finalized.get(ELR_VERSION) ?? 0) > 0;
  const nextProducerId = image.producerIds.nextProducerId + PRODUCER_ID_MARGIN;
  const restored = new MetadataFloors().restore({ ...image, producerIds: { nextProducerId } });
  for (const record of withRetentionHold(restored)) {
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
    } else if (record.kind === "ConfigRecord") {
      const value = isAccessRulesRecord(record) ? null : configs.restore(record.value);
      if (value !== null) yield { ...record, value };
    } else yield record;
  }
}

/** Throws a `Failure` if a cluster with this metadata could not start after a restore. */
export function requireRestorable(image: MetadataImage): void {
  const values = Array.from(restoredRecords(image), (record) => ({ key: null, value: encodeMetadataRecord(record) }));
  const { length } = buildBatch({ timestamp: 0 }, values, { digest: loadDigest(), compression: new NodeCompression() });
  if (length <= MAX_METADATA_BYTES) return;
  const [actual, allowed] = [length, MAX_METADATA_BYTES].map((bytes) => bytes.toLocaleString("en-US"));
  throw new Failure(
    `The cluster's metadata takes ${actual} bytes, but a restore can write at most ${allowed}.`,
    "Delete topics, ACLs or quotas that are not needed, or stop the cluster and copy its directories.",
  );
}
