// Describes what a change of retention would delete, for the pages and the command line.

import type { RetentionLoss, RetentionPreview } from "../admin/reports.ts";
import { configQuantity, count, counted } from "./units.ts";

/** Returns whether the change may remove records that exist now, and so needs a confirmation. */
export function mayLoseRecords({ losses, unknown }: RetentionPreview): boolean {
  return unknown.length > 0 || losses.some(losesRecords);
}

/** Returns a sentence for each topic that would lose records, and for everything that could not be counted. */
export function previewLines({ losses, unknown }: RetentionPreview): string[] {
  const lines = losses.filter(losesRecords).map(lossText);
  if (unknown.length > 0)
    return [...lines, `It is unknown how many ${lines.length > 0 ? "more " : ""}records this deletes.`, ...unknown];
  return lines.length > 0 ? lines : ["This deletes none of the records that exist now."];
}

function losesRecords({ records, expiringRecords, compacts }: RetentionLoss): boolean {
  return expiringRecords > 0 || (compacts && records > 0);
}

function lossText({ topic, configs, records, expiringRecords, isEstimate, compacts }: RetentionLoss): string {
  const changes = configs.map(
    ({ config, from, to }) =>
      `${config} from ${configQuantity(config, from) ?? from} to ${configQuantity(config, to) ?? to}`,
  );
  const deletes = `deletes ${isEstimate ? "about " : ""}${count(expiringRecords)} of its ${counted(records, "record")}`;
  const effects = [
    ...(expiringRecords > 0 ? [deletes] : []),
    ...(compacts ? [`lets compaction remove up to ${counted(records - expiringRecords, "record")}`] : []),
  ];
  return `${topic}: changing ${changes.join(" and ")} ${effects.join(", and ")}.`;
}
