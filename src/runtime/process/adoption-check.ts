import { describeDiskError } from "../../core/base/system-error.ts";
import type { NodeConfig } from "../../core/config/node-config.ts";
import type { MetadataImage } from "../../core/metadata/image.ts";
import { type Disk, DiskError, type Ports } from "../../core/ports/index.ts";
import { ProtocolError } from "../../core/protocol/protocol-error.ts";
import {
  ALLOW_WEAKER_ACCESS,
  compareProtection,
  compareWithSource,
  type ProtectionChanges,
  unrecordedOpenings,
  WEAKER_ACCESS_REMEDY,
} from "../../core/security/recorded-protection.ts";
import { parseSourceProtection, sourceProtectionPath } from "../../core/security/source-protection.ts";
import { metadataLogPath, salvageMetadata } from "../../core/server/recovery/metadata-salvage.ts";
import { directoryVerdict } from "../../core/storage/directories/directory-verdict.ts";
import { META_PROPERTIES, readVersionStamp } from "../../core/storage/directories/meta-properties.ts";
import { readPreviousRun } from "../../core/storage/directories/previous-run.ts";
import { parsePartitionDirectoryName } from "../../core/storage/files/file-names.ts";
import { readInventory } from "../../core/storage/inventory/inventory-file.ts";
import { ExitCode, StartFailure } from "./start-failure.ts";

/** Returns whether Apache Kafka was the last to serve one of a node's directories. */
export function isAdoption(disk: Disk, config: NodeConfig): boolean {
  return [...new Set([config.metadataLogDir, ...config.logDirs])].some((path) => {
    try {
      const stamp = readVersionStamp(disk, path);
      if (stamp === null) return disk.exists(`${path}/${META_PROPERTIES}`);
      if (stamp.isAdopting) return true;
      const run = readPreviousRun(disk, path, readInventory(disk, path), stamp.isListed);
      return directoryVerdict(run).listing === "outdated" && !run.hasEarlierRelease;
    } catch (error) {
      // The node reports a directory that it cannot read, and serves nothing from it.
      if (error instanceof DiskError) return false;
      throw error;
    }
  });
}

/**
 * Throws a StartFailure if the config protects the data less than its metadata records. Call this before the node
 * starts, because its registration replaces that record. `adoption` is given for the first start on Apache Kafka's
 * files, with the losses that the metadata cannot show.
 */
export function requireRecordedProtection(
  ports: Ports,
  config: NodeConfig,
  adoption?: { readonly lostSettings: readonly string[] },
): void {
  const image = readImage(ports, config);
  if (image === null) {
    requireNoPartitions(ports, config);
    return;
  }
  const { losses, doubts } = compareProtection(config, image, process.env);
  const otherLosses = adoption === undefined ? [] : [...unrecordedOpenings(config, image), ...adoption.lostSettings];
  judge(ports, config, { losses: [...losses, ...otherLosses], doubts });
}

/** Throws a StartFailure if a restored node that has never been ready has less protection than its source. */
export function requireSourceProtection(ports: Ports, config: NodeConfig): void {
  const path = sourceProtectionPath(config);
  const unknown = (why: string): void => {
    const losses = [`${path} ${why}, so the protection of the restored data is unknown.`];
    judge(ports, config, { losses, doubts: [] });
  };
  onSourceFile(
    ports,
    path,
    (error) => unknown(`cannot be read (${error.code})`),
    () => {
      const source = parseSourceProtection(new TextDecoder().decode(ports.disk.readFile(path)));
      if (source === null) unknown("is damaged");
      else judge(ports, config, compareWithSource(config, source), source.accepted);
    },
  );
}

/** Call this when the node is ready. */
export function forgetSourceProtection(ports: Ports, config: NodeConfig): void {
  const path = sourceProtectionPath(config);
  const warn = ({ message: error }: DiskError): void =>
    ports.logger.warn("The record of the source's protection cannot be removed.", { path, error });
  onSourceFile(ports, path, warn, () => ports.disk.remove(path));
}

function onSourceFile({ disk }: Ports, path: string, onError: (error: DiskError) => void, use: () => void): void {
  try {
    if (disk.exists(path)) use();
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    onError(error);
  }
}

function judge(
  ports: Ports,
  config: NodeConfig,
  { losses, doubts }: ProtectionChanges,
  accepted: readonly string[] = [],
): void {
  const refused = config.boolean(ALLOW_WEAKER_ACCESS) ? [] : losses.filter((each) => !accepted.includes(each));
  if (refused.length > 0) {
    const text = `This config would serve the data with less protection than it had. ${refused.join(" ")}`;
    throw new StartFailure(`${text} ${WEAKER_ACCESS_REMEDY}`, ExitCode.failure);
  }
  for (const reason of [...losses, ...doubts])
    ports.logger.warn("The data may have had more protection than this config gives it.", {
      component: "config",
      reason,
    });
}

/** Without metadata, the only voter would start a new cluster, to which the partitions do not belong. */
function requireNoPartitions({ disk }: Ports, config: NodeConfig): void {
  if (config.quorumVoters.map(({ id }) => id).join() !== String(config.nodeId)) return;
  if (config.boolean(ALLOW_WEAKER_ACCESS) || !isAdoption(disk, config)) return;
  const isPartition = ({ name }: { name: string }): boolean =>
    parsePartitionDirectoryName(name) !== null && !name.startsWith("__cluster_metadata");
  const used = config.logDirs.find((path) => disk.exists(path) && disk.list(path).some(isPartition));
  if (used === undefined) return;
  const text = `${used} has partitions, but ${config.metadataLogDir} has no metadata log, so they would be set aside.`;
  const remedy = `Set metadata.log.dir as for Apache Kafka, or start a new cluster with ${ALLOW_WEAKER_ACCESS}=true.`;
  throw new StartFailure(`${text} ${remedy}`, ExitCode.failure);
}

/** Returns null if there is no metadata, or if it is unreadable and the operator allows any config. */
function readImage(ports: Ports, config: NodeConfig): MetadataImage | null {
  try {
    if (isOnlyFormatted(ports, metadataLogPath(config.metadataLogDir))) return null;
    const { image, endOffset } = salvageMetadata(ports, config.metadataLogDir);
    return endOffset === 0 ? null : image;
  } catch (error) {
    if (!(error instanceof DiskError || error instanceof ProtocolError)) throw error;
    if (config.boolean(ALLOW_WEAKER_ACCESS)) return null;
    const why = error instanceof DiskError ? describeDiskError(error) : error.message;
    throw new StartFailure(`The metadata in ${config.metadataLogDir} cannot be read. ${why}`, ExitCode.failure);
  }
}

/** A broker ignores the formatter's snapshot at offset 0, which may have newer features than its cluster. */
function isOnlyFormatted({ disk }: Ports, logPath: string): boolean {
  return disk.exists(logPath) && disk.list(logPath).every(({ name }) => /^0+-0+\.checkpoint$/.test(name));
}
