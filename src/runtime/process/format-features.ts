import {
  DEFAULT_METADATA_VERSION,
  KRAFT_VERSION,
  METADATA_VERSION,
  REQUIRED_METADATA_VERSIONS,
  SUPPORTED_FEATURES,
} from "../../core/metadata/feature-levels.ts";
import { parseMetadataVersion } from "../../core/metadata/release-versions.ts";
import { ExitCode, StartFailure } from "./start-failure.ts";

/**
 * Initial feature levels of a cluster, specified with the same options as in Apache Kafka's storage
 * tool.
 */
export interface FeatureChoice {
  /**
   * Release whose features are used, such as `4.2` or `4.2-IV0`. Defaults to 4.3.
   */
  readonly releaseVersion?: string;
  /** Levels of individual features, each as NAME=LEVEL. */
  readonly feature?: readonly string[];
}

export interface ChosenFeatures {
  readonly metadataVersion: number;
  /** Levels that differ from the release's defaults; 0 omits a feature. */
  readonly features: ReadonlyMap<string, number>;
}

/**
 * Returns the chosen feature levels. Throws a StartFailure if a feature or level is unknown, or if
 * levels conflict.
 */
export function chosenFeatures(choice: FeatureChoice, isDynamicQuorum: boolean): ChosenFeatures {
  const features = new Map<string, number>();
  for (const pair of choice.feature ?? []) {
    const [name, level] = parseFeatureLevel(pair);
    features.set(name, level);
  }
  let metadataVersion = features.get(METADATA_VERSION) ?? DEFAULT_METADATA_VERSION;
  if (choice.releaseVersion !== undefined) {
    if (features.has(METADATA_VERSION))
      throw usageFailure(
        `--release-version and --feature ${METADATA_VERSION} set the same level. Use only one of them.`,
      );
    const level = parseMetadataVersion(choice.releaseVersion);
    if (level === null) {
      throw usageFailure(
        `--release-version ${choice.releaseVersion}: must be 3.3-IV3 to 4.4-IV2, or a release such as 4.2.`,
      );
    }
    metadataVersion = level;
  }
  features.delete(METADATA_VERSION);
  const kraftVersion = features.get(KRAFT_VERSION);
  if (kraftVersion !== undefined && kraftVersion !== (isDynamicQuorum ? 1 : 0)) {
    const why = isDynamicQuorum ? "controller.quorum.voters is not set" : "controller.quorum.voters is set";
    throw usageFailure(`--feature ${KRAFT_VERSION}=${kraftVersion}: ${why}, so it must be ${isDynamicQuorum ? 1 : 0}.`);
  }
  // `kraft.version` is written together with the voters.
  features.delete(KRAFT_VERSION);
  for (const [name, level] of features) {
    const needed = REQUIRED_METADATA_VERSIONS.get(name)?.[level] ?? 0;
    if (metadataVersion < needed) {
      throw usageFailure(
        `--feature ${name}=${level} requires ${METADATA_VERSION} ${needed} or higher, but it is ${metadataVersion}.`,
      );
    }
  }
  return { metadataVersion, features };
}

function parseFeatureLevel(pair: string): readonly [string, number] {
  const match = /^([^=]+)=(\d+)$/.exec(pair);
  if (match === null) throw usageFailure(`--feature ${pair}: must be NAME=LEVEL, such as ${METADATA_VERSION}=29.`);
  const [, name, text] = match;
  const range = SUPPORTED_FEATURES.get(name);
  if (range === undefined) {
    throw usageFailure(
      `--feature ${pair}: unknown feature ${name}. Supported: ${[...SUPPORTED_FEATURES.keys()].join(", ")}.`,
    );
  }
  const level = Number(text);
  if (level < range.min || level > range.max)
    throw usageFailure(`--feature ${pair}: ${name} must be ${range.min} to ${range.max}.`);
  return [name, level];
}

function usageFailure(message: string): StartFailure {
  return new StartFailure(message, ExitCode.usage);
}
