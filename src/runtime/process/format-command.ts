import { MAX_TEXT_BYTES, textSize } from "../../core/protocol/text.ts";
import { formatNode } from "../../core/server/format.ts";
import { StorageError } from "../../core/storage/storage-error.ts";
import { RELEASE } from "../release.ts";
import { chosenFeatures, type FeatureChoice } from "./format-features.ts";
import { type InitialControllers, resolveInitialVoters } from "./initial-voters.ts";
import { createNodePorts } from "./ports.ts";
import { type ConfigOptions, loadConfig } from "./properties-file.ts";
import { reportFailures } from "./report-failures.ts";
import { parseScramArguments, scramRecordOf } from "./scram-arguments.ts";
import { ExitCode, StartFailure } from "./start-failure.ts";

export interface FormatOptions extends ConfigOptions, InitialControllers, FeatureChoice {
  readonly clusterId: string;
  readonly ignoreFormatted?: boolean;
  /** SCRAM users, as `MECHANISM=[name=USER,password=PASSWORD]`. */
  readonly addScram?: readonly string[];
}

/**
 * Throws a StartFailure if the cluster id is invalid. As in Apache Kafka, any string that fits in a
 * request is valid.
 */
export function checkClusterId(id: string): void {
  if (id !== "" && textSize(id) <= MAX_TEXT_BYTES) return;
  const why = id === "" ? "is empty" : `is longer than ${MAX_TEXT_BYTES} bytes`;
  throw new StartFailure(
    `The cluster id ${why}. Use the same id for all nodes of a cluster, such as one printed by \`kafka-storage random-uuid\`.`,
    ExitCode.usage,
  );
}

/** Formats one node's directories. Reports failures on standard error and through the exit code. */
export async function format(options: FormatOptions): Promise<void> {
  await reportFailures(async () => {
    for (const line of formatDirectories(options)) process.stdout.write(`${line}\n`);
  });
}

/**
 * Formats the directories and returns the lines to print. Throws a StartFailure if formatting
 * fails.
 */
export function formatDirectories(options: FormatOptions): string[] {
  checkClusterId(options.clusterId);
  const { config, scramUsers } = loadConfig(options);
  const initialVoters = resolveInitialVoters(config, options);
  const { metadataVersion, features } = chosenFeatures(options, config.quorumVoters.length === 0);
  const records = [...scramUsers.map(scramRecordOf), ...parseScramArguments(options.addScram ?? [])];
  const ports = createNodePorts({ logLevel: "info", logFormat: "text", logDescriptor: 2 });
  try {
    const formatted = formatNode(
      {
        clusterId: options.clusterId,
        nodeId: config.nodeId,
        directories: config.logDirs,
        metadataDirectory: config.metadataLogDir,
        release: RELEASE,
        timestamp: ports.clock.wallMs(),
        ignoreFormatted: options.ignoreFormatted === true,
        initialVoters,
        metadataVersion,
        features,
        records,
      },
      ports,
    );
    return formatted.map(({ path, wasFormatted }) =>
      wasFormatted ? `${path} is already formatted.` : `Formatted ${path} for cluster ${options.clusterId}.`,
    );
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    throw new StartFailure(error.message, ExitCode.failure);
  }
}
