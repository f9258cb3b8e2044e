import { basename } from "node:path";
import { offsetsText } from "../../core/base/offset-ranges.ts";
import type { FileDamage } from "../../core/server/recovery/log-walk.ts";
import type { NodeContents } from "../../core/server/recovery/node-contents.ts";
import { printable } from "./damage-text.ts";
import { counted } from "./output.ts";

/** The metadata of a stopped node, as --json prints it. */
export interface MetadataReport {
  readonly end: number;
  readonly lastEpoch: number;
  /** Voters of a dynamic quorum; null for a static quorum. */
  readonly voters: readonly number[] | null;
  readonly topics: readonly { readonly name: string; readonly partitions: number }[];
  readonly users: number;
  readonly acls: number;
  readonly damage: readonly FileDamage[];
  readonly droppedRecords: number;
}

export function metadataReport({ metadata, damage }: NodeContents): MetadataReport {
  const { image, endOffset: end, lastEpoch, voters, droppedRecords } = metadata;
  const topics = [...image.topics.byName.values()]
    .map(({ name, partitions }) => ({ name, partitions: partitions.length }))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
  const users = new Set([...image.scram.values()].map(({ name }) => name)).size;
  return { end, lastEpoch, voters: voters?.ids ?? null, topics, users, acls: image.acls.size, damage, droppedRecords };
}

export function metadataLines(report: MetadataReport): string[] {
  const { end, lastEpoch, voters, topics, users, acls, damage, droppedRecords } = report;
  const lines =
    end === 0
      ? ["Metadata log: empty"]
      : [
          `Metadata log: ends at offset ${end} in epoch ${lastEpoch}${voters === null ? "" : `; voters ${voters.join(", ")}`}`,
          `Contents: ${counted(topics.length, "topic")}${topics.length === 0 ? "" : ` (${namesText(topics.map(({ name }) => name))})`}, ${counted(users, "user")}, ${counted(acls, "ACL")}`,
        ];
  lines.push(...damage.map((each) => `Damaged: ${fileDamageText(each)}`));
  if (droppedRecords > 0)
    lines.push(`Unusable: ${counted(droppedRecords, "later record")} about things that the damaged batches created`);
  return lines;
}

export function fileDamageText({ file, position, from, to, detail }: FileDamage): string {
  const offsets =
    from < 0 || from === to ? "" : to < 0 ? `offsets from ${from} on: ` : `${offsetsText([{ from, to }])}: `;
  return printable(`${offsets}${detail} (${basename(file)}${position < 0 ? "" : `, byte ${position}`})`);
}

const MAX_NAMES = 10;

export function namesText(names: readonly string[]): string {
  const more = names.length > MAX_NAMES ? ` and ${names.length - MAX_NAMES} more` : "";
  return printable(`${names.slice(0, MAX_NAMES).join(", ")}${more}`);
}
