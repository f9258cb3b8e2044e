import { DIRECTORY_UNASSIGNED, type Uuid } from "../../core/base/uuid.ts";
import { bootstrapRecords } from "../../core/metadata/bootstrap.ts";
import {
  DEFAULT_METADATA_VERSION,
  partitionRecordVersion,
  SUPPORTED_FEATURES,
} from "../../core/metadata/feature-levels.ts";
import { ConfigResource, type MetadataImage, NO_LEADER, RECOVERED } from "../../core/metadata/image.ts";
import { brokerRecord, imageFromSnapshot } from "../../core/metadata/snapshot.ts";
import type { MetadataRecord } from "../../core/protocol/metadata-records.ts";
import type { ForeignAcl } from "./kafka-acls.ts";
import { carriedConfigs, type DescribedConfig } from "./kafka-configs.ts";
import { derivedUuid, sha256Of } from "./manifest.ts";

const MAX_REPLICAS = 3;

/** A topic of another Kafka. */
export interface ForeignTopic {
  readonly name: string;
  readonly topicId: Uuid;
  /** The leader epoch of each partition. */
  readonly epochs: readonly number[];
  readonly configs: readonly DescribedConfig[];
}

/** Returns the metadata of a new cluster with these brokers. A topic's replicas depend only on its name. */
export function foreignImage(
  brokers: readonly number[],
  topics: readonly ForeignTopic[],
  acls: readonly ForeignAcl[],
): MetadataImage {
  const records: MetadataRecord[] = bootstrapRecords();
  const count = Math.min(MAX_REPLICAS, brokers.length);
  for (const id of brokers) {
    const state = { fenced: true, inControlledShutdown: false, isMigratingZkBroker: false, epoch: 1 };
    const place = { listeners: new Map(), rack: null, directories: [], cordonedDirectories: null };
    const broker = { id, incarnationId: derivedUuid(`broker ${id}`), features: SUPPORTED_FEATURES, ...state, ...place };
    records.push(brokerRecord(broker, DEFAULT_METADATA_VERSION));
  }
  for (const { name: resourceName, topicId, epochs, configs } of topics) {
    records.push({ kind: "TopicRecord", version: 0, value: { name: resourceName, topicId } });
    const shift = Number.parseInt(sha256Of(resourceName).slice(0, 6), 16);
    for (const [partitionId, epoch] of epochs.entries()) {
      const replicas = Array.from({ length: count }, (_, at) => brokers[(shift + partitionId + at) % brokers.length]);
      const leadership = {
        leader: NO_LEADER,
        leaderEpoch: Math.max(0, epoch),
        leaderRecoveryState: RECOVERED,
        partitionEpoch: 0,
      };
      const others = { addingReplicas: [], removingReplicas: [], eligibleLeaderReplicas: null, lastKnownElr: null };
      const directories = replicas.map(() => DIRECTORY_UNASSIGNED);
      const value = { topicId, partitionId, replicas, isr: replicas, directories, ...leadership, ...others };
      records.push({ kind: "PartitionRecord", version: partitionRecordVersion(DEFAULT_METADATA_VERSION), value });
    }
    for (const { name, value } of carriedConfigs(configs).carried)
      records.push({
        kind: "ConfigRecord",
        version: 0,
        value: { resourceType: ConfigResource.topic, resourceName, name, value },
      });
  }
  const entries = acls.map((acl) => ({ ...acl, id: derivedUuid(JSON.stringify(acl)) }));
  for (const value of entries.sort((a, b) => (a.id < b.id ? -1 : 1)))
    records.push({ kind: "AccessControlEntryRecord", version: 0, value });
  return imageFromSnapshot(records, 0, 0);
}
