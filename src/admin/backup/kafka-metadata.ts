import { DIRECTORY_UNASSIGNED, type Uuid } from "../../core/base/uuid.js";
import { topicDefinitions } from "../../core/config/catalogue.js";
import { usableTopicConfigs } from "../../core/config/settings.js";
import { bootstrapRecords } from "../../core/metadata/bootstrap.js";
import {
  DEFAULT_METADATA_VERSION,
  partitionRecordVersion,
  SUPPORTED_FEATURES,
} from "../../core/metadata/feature-levels.js";
import { ConfigResource, type MetadataImage, NO_LEADER, RECOVERED } from "../../core/metadata/image.js";
import { brokerRecord, imageFromSnapshot } from "../../core/metadata/snapshot.js";
import type { AccessControlEntryRecord } from "../../core/protocol/metadata/18-access-control-entry-record.js";
import type { MetadataRecord } from "../../core/protocol/metadata-records.js";
import { SOURCES } from "../configs.js";
import { derivedUuid, sha256Of } from "./manifest.js";

const MAX_REPLICAS = 3;
/** The configs that each topic gets, because other defaults in the new brokers' files would delete its records. */
const PINNED = ["cleanup.policy", "retention.ms", "retention.bytes"];
/** The configs that refer to the old brokers or their remote store. */
const OF_OLD_BROKERS = /^(remote\.|local\.retention\.)|\.throttled\.replicas$/;

export interface DescribedConfig {
  readonly name: string;
  readonly value: string | null;
  readonly configSource: number;
}

/** A topic of another Kafka. */
export interface ForeignTopic {
  readonly name: string;
  readonly topicId: Uuid;
  /** The leader epoch of each partition. */
  readonly epochs: readonly number[];
  readonly configs: readonly DescribedConfig[];
}

export type ForeignAcl = Omit<AccessControlEntryRecord, "id">;

/** Returns the configs that make a topic behave as before, and the names of its own that Holdfast cannot take. */
export function carriedConfigs(configs: readonly DescribedConfig[]): {
  carried: { name: string; value: string }[];
  dropped: string[];
} {
  const differs = ({ name, value, configSource }: DescribedConfig): boolean =>
    SOURCES[configSource] !== "default" || value !== topicDefinitions.get(name)?.defaultValue;
  const isOwn = ({ configSource }: DescribedConfig): boolean => SOURCES[configSource] === "topic";
  // The old cluster's default may suit only its number of brokers.
  const matters = (each: DescribedConfig): boolean =>
    each.name === "min.insync.replicas" ? isOwn(each) : PINNED.includes(each.name) || differs(each);
  const wanted = configs.filter((each) => each.value !== null && !OF_OLD_BROKERS.test(each.name) && matters(each));
  const carried = usableTopicConfigs(Object.fromEntries(wanted.map(({ name, value }) => [name, value ?? ""]).sort()));
  const dropped = configs.filter((each) => isOwn(each) && !carried.some(({ name }) => name === each.name));
  return { carried, dropped: dropped.map(({ name }) => name) };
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
