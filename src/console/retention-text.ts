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
  return lines.length > 0 ? lines : ["This deletes no records now."];
}

function losesRecords({ records, expiringRecords, compacts }: RetentionLoss): boolean {
  return expiringRecords > 0 || (compacts && records > 0);
}

function lossText(loss: RetentionLoss): string {
  const { topic, configs, records, expiringRecords, compacts } = loss;
  const changes = configs.map(
    ({ config, from, to }) =>
      `${config} from ${configQuantity(config, from) ?? from} to ${configQuantity(config, to) ?? to}`,
  );
  const effects = [
    ...(expiringRecords > 0 ? [deletionText(loss)] : []),
    ...(compacts ? [`lets compaction remove up to ${counted(records - expiringRecords, "record")}`] : []),
  ];
  return `${topic}: changing ${changes.join(" and ")} ${effects.join(", and ")}.`;
}

function deletionText(loss: RetentionLoss): string {
  const { records, expiringRecords, immediateRecords, isEstimate, isUpperBound, isPaused } = loss;
  const all = `${isUpperBound ? "at most" : "its"} ${counted(records, "record")}`;
  const bound = isUpperBound ? "up to " : "";
  const about = isEstimate ? "about " : bound;
  if (immediateRecords === null)
    return `deletes ${about}${count(expiringRecords)} of ${all} when their segments expire, which may be now or later`;
  const later = expiringRecords - immediateRecords;
  const number = immediateRecords === 0 ? "none" : `${bound}${count(immediateRecords)}`;
  const first = `deletes ${number} of ${all} ${isPaused && immediateRecords > 0 ? "once retention resumes" : "now"}`;
  const when = later === 1 ? "its segment expires" : "their segments expire";
  return later === 0
    ? first
    : `${first}, and ${about}${count(later)}${immediateRecords > 0 ? " more" : ""} when ${when}`;
}
