import { flawOf, type Manifest, type MissingRecords, objectsOf, sizeOf } from "../../admin/backup/manifest.ts";
import { type Gaps, gapTexts, incompleteText, lossTexts } from "../../backup/completeness.ts";
import type { NewCluster } from "../../backup/new-cluster.ts";
import type { Removal } from "../../backup/repository-writer.ts";
import { momentText, type Round } from "../../backup/rounds/round.ts";
import { formatBytes } from "../../console/units.ts";
import { isInternalTopic } from "../../core/metadata/coordinator-types.ts";
import { counted, note } from "../output/output.ts";

interface Summary extends Pick<Manifest, "id" | "takenAt" | "clusterId" | "lacksUsers"> {
  readonly topics: number;
  readonly bytes: number;
  /** Why the backup is incomplete; null if it is complete. */
  readonly incomplete: string | null;
  readonly missing: readonly MissingRecords[];
}

export function summaryOf(manifest: Manifest): Summary {
  const { id, takenAt, clusterId, lacksUsers, logs, missing = [] } = manifest;
  const topics = logs.filter(({ topic, partition }) => partition === 0 && !isInternalTopic(topic)).length;
  return {
    id,
    takenAt,
    clusterId,
    topics,
    bytes: sizeOf(objectsOf(manifest)),
    lacksUsers,
    missing,
    incomplete: flawOf(manifest),
  };
}

/** `round` is 0 unless the manifest describes a moment of a continuous backup. */
export function describe(manifest: Manifest, round = 0): string {
  const { id, takenAt, topics, bytes } = summaryOf(manifest);
  if (round > 0) return `the restore point ${momentText(takenAt)} (${counted(topics, "topic")})`;
  return `backup ${id} of ${momentText(takenAt)} (${counted(topics, "topic")}, ${formatBytes(bytes)})`;
}

/** Prints what the cluster had and a backup lacks. */
export function warnOfGaps(manifest: Gaps): void {
  for (const text of gapTexts(manifest)) note(text);
}

/** Prints all that a new cluster lacks. */
export function warnOfIncomplete(manifest: Manifest, round: number): void {
  warnOfGaps(manifest);
  if (manifest.flaw !== undefined)
    note(`${incompleteText(manifest, round)} It may lack records and split transactions.`);
  for (const text of lossTexts(manifest)) note(text);
}

/** Returns null if nothing was removed. */
export function removalText({ reason, backups, objects, bytes }: Removal): string | null {
  const files = `${counted(objects, "file")} (${formatBytes(bytes)})`;
  if (backups.length === 0) return objects === 0 ? null : `Removed ${files} that no backup needed.`;
  const what =
    reason === "rotation"
      ? `${counted(backups.length, "older backup")} (${backups.join(", ")})`
      : `backup ${backups[0]}`;
  if (reason !== "request" && objects === 0) return `Removed ${what}. Files that no other backup needs go in a day.`;
  return `Removed ${what}, and ${files} that no other backup needed.`;
}

export function promotedText({ takenAt, restoredClusterId }: Pick<Manifest, "takenAt" | "restoredClusterId">): string {
  return `The restore point ${momentText(takenAt)} was promoted to the cluster ${restoredClusterId}.`;
}

/** Returns the fields of --json that describe the resulting cluster. */
export function clusterSummary(cluster: NewCluster | null): object {
  if (cluster === null) return {};
  const { brokers, controllers, protection } = cluster;
  return { brokers, controllers, protectionLosses: protection.losses, protectionDoubts: protection.doubts };
}

export function roundSummary({ number, takenAt, flaw }: Pick<Round, "number" | "takenAt" | "flaw">): object {
  return { round: number, takenAt, incomplete: flaw };
}
