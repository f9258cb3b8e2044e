import type { MetadataRecord } from "../protocol/metadata-records.ts";
import type { FeaturesImage, VersionRange } from "./image.ts";

/** Names of the Kafka features that this release uses. */
export const METADATA_VERSION = "metadata.version";
export const KRAFT_VERSION = "kraft.version";
export const TRANSACTION_VERSION = "transaction.version";
export const GROUP_VERSION = "group.version";
export const SHARE_VERSION = "share.version";
export const STREAMS_VERSION = "streams.version";
export const ELR_VERSION = "eligible.leader.replicas.version";

/** Level of `metadata.version` for a new cluster: 4.3-IV0, so that Apache Kafka 4.3 can open it. */
export const DEFAULT_METADATA_VERSION = 30;
/** 4.4-IV2. */
const LATEST_METADATA_VERSION = 33;
export const MINIMUM_METADATA_VERSION = 7;

/**
 * Feature levels that this release supports, as reported in registrations and ApiVersions. They are
 * the same as in Apache Kafka 4.4.0.
 */
export const SUPPORTED_FEATURES: ReadonlyMap<string, VersionRange> = new Map([
  [METADATA_VERSION, { min: MINIMUM_METADATA_VERSION, max: LATEST_METADATA_VERSION }],
  [KRAFT_VERSION, { min: 0, max: 1 }],
  [TRANSACTION_VERSION, { min: 0, max: 2 }],
  [GROUP_VERSION, { min: 0, max: 1 }],
  [ELR_VERSION, { min: 0, max: 1 }],
  [SHARE_VERSION, { min: 0, max: 2 }],
  [STREAMS_VERSION, { min: 0, max: 1 }],
]);

/**
 * Features that `format` finalizes in addition to `metadata.version`. `minMetadataVersion` is the
 * lowest `metadata.version` that includes the level. A later entry replaces an earlier one.
 */
export const FINALIZED_AT_FORMAT: readonly { name: string; level: number; minMetadataVersion: number }[] = [
  { name: ELR_VERSION, level: 1, minMetadataVersion: 26 },
  { name: TRANSACTION_VERSION, level: 2, minMetadataVersion: 24 },
  { name: GROUP_VERSION, level: 1, minMetadataVersion: 22 },
  { name: SHARE_VERSION, level: 1, minMetadataVersion: 28 },
  { name: SHARE_VERSION, level: 2, minMetadataVersion: 31 },
  { name: STREAMS_VERSION, level: 1, minMetadataVersion: 29 },
];

/**
 * Lowest `metadata.version` that each level of a feature requires (in Kafka, the bootstrap and
 * dependency rules of the Feature enums).
 */
export const REQUIRED_METADATA_VERSIONS: ReadonlyMap<string, readonly number[]> = new Map([[ELR_VERSION, [0, 23]]]);

/** Returns a sentence, without its period, that names the level if it is too high for this release; or else null. */
export function unknownLevel(name: string, level: number): string | null {
  const max = SUPPORTED_FEATURES.get(name)?.max;
  if (level <= (max ?? 0)) return null;
  const known = max === undefined ? "does not know this feature" : `supports it up to level ${max}`;
  return `The feature ${name} has level ${level}, but Holdfast ${known}`;
}

/** Like `unknownLevel`, for the first such level among a cluster's initial records. */
export function unknownLevelIn(records: readonly MetadataRecord[]): string | null {
  for (const { kind, value } of records) {
    const problem = kind === "FeatureLevelRecord" ? unknownLevel(value.name, value.featureLevel) : null;
    if (problem !== null) return problem;
  }
  return null;
}

/** Returns why a node cannot take part in a cluster with these features, or null if it can. */
export function unsupportedFeatures({ metadataVersion, finalized }: FeaturesImage): string | null {
  if (metadataVersion > 0 && metadataVersion < MINIMUM_METADATA_VERSION)
    return `The feature ${METADATA_VERSION} has level ${metadataVersion}, but Holdfast needs ${MINIMUM_METADATA_VERSION} (3.3-IV3) or higher. Raise it with Apache Kafka's kafka-features.sh.`;
  for (const [name, level] of finalized) {
    const problem = unknownLevel(name, level);
    if (problem !== null) return `${problem}. Lower the level with the release that has set it.`;
  }
  return null;
}

const LEVELS_WITH_NEW_METADATA = [7, 8, 11, 13, 14, 15, 17, 23, 30, 32, 33];

/**
 * Returns whether a downgrade from `high` to `low` could lose metadata, because records of version
 * `high` may be unreadable at `low` (Kafka: checkIfMetadataChanged).
 */
export function metadataChangedBetween(low: number, high: number): boolean {
  return LEVELS_WITH_NEW_METADATA.some((level) => level > low && level <= high);
}

export function bumpsLeaderEpochOnShrink(metadataVersion: number): boolean {
  return metadataVersion < 12;
}

export function supportsTransactions(metadataVersion: number): boolean {
  return metadataVersion >= 13;
}

export function supportsControllerRegistration(metadataVersion: number): boolean {
  return metadataVersion >= 15;
}

export function supportsDirectories(metadataVersion: number): boolean {
  return metadataVersion >= 17;
}

function supportsElr(metadataVersion: number): boolean {
  return metadataVersion >= 23;
}

export function supportsCordonedDirectories(metadataVersion: number): boolean {
  return metadataVersion >= 30;
}

/** Returns whether the host of an ACL may be a range of addresses. */
export function supportsHostRanges(metadataVersion: number): boolean {
  return metadataVersion >= 32;
}

export function supportsControllerUnregistration(metadataVersion: number): boolean {
  return metadataVersion >= 33;
}

/** Returns the version of PartitionRecord and PartitionChangeRecord for a `metadata.version`. */
export function partitionRecordVersion(metadataVersion: number): number {
  if (supportsElr(metadataVersion)) return 2;
  return supportsDirectories(metadataVersion) ? 1 : 0;
}

export function registerBrokerRecordVersion(metadataVersion: number): number {
  if (supportsCordonedDirectories(metadataVersion)) return 4;
  if (supportsDirectories(metadataVersion)) return 3;
  return metadataVersion >= 8 ? 2 : 1;
}
