import type { RecoveredPartition } from "../../backup/bucket/plan.ts";
import type { Recovery } from "../../backup/bucket/recovery.ts";
import type { MissingRange } from "../../backup/bucket/remote-log.ts";
import { brokerIdsOf } from "../../backup/restored-records.ts";
import { countOffsets } from "../../core/base/offset-ranges.ts";
import { nameOf } from "../../core/base/topic-partition.ts";
import { printable } from "../output/damage-text.ts";
import { counted, table } from "../output/output.ts";

/** Number of complete partitions, and of problems, that the text lists. */
const MAX_LISTED = 20;
const REASONS: Readonly<Record<MissingRange["reason"], string>> = {
  "not-tiered": "the topic is not tiered",
  "not-uploaded": "not uploaded",
  damaged: "missing or damaged in the store",
  unreadable: "missing or damaged in the store; reads will fail there",
};

/** What `recover --from-bucket` has found in a store. */
export interface Summary extends Pick<Recovery["plan"], "clusterId" | "savedAt" | "partitions" | "problems"> {
  readonly store: string;
  readonly brokers: readonly number[];
  readonly topics: number;
  readonly users: number;
  readonly acls: number;
}

export function summaryOf({ plan, image }: Recovery, store: string): Summary {
  const { clusterId, savedAt, partitions, problems } = plan;
  const topics = new Set(partitions.map(({ topic }) => topic)).size;
  const users = new Set([...image.scram.values()].map(({ name }) => name)).size;
  const brokers = brokerIdsOf(image);
  return { store, clusterId, savedAt, brokers, topics, users, acls: image.acls.size, partitions, problems };
}

export function planText({
  store,
  clusterId,
  savedAt,
  brokers,
  topics,
  users,
  acls,
  partitions,
  problems,
}: Summary): string {
  const time = new Date(savedAt).toISOString().replace(/\.\d+/, "");
  const incomplete = partitions.filter(({ missing }) => missing.length > 0);
  const complete = partitions.length - incomplete.length;
  const rows = (complete > MAX_LISTED ? incomplete : partitions).flatMap(rowsOf);
  const unlisted = problems.length - MAX_LISTED;
  const aborted = partitions.filter(({ abortedTransactions }) => abortedTransactions > 0).map(nameOf);
  const counts = [counted(topics, "topic"), counted(users, "user"), counted(acls, "ACL")].join(", ");
  const paragraphs = [
    `Cluster ${printable(clusterId)} last wrote to ${store} at ${time}. Everything after that is lost.\n` +
      `The store has ${counts}, and the brokers ${brokers.join(", ")}.`,
    rows.length === 0 ? "" : table(["PARTITION", "RECOVERED", "MISSING", "WHY"], rows),
    totalsText(incomplete, partitions.length) +
      (complete > MAX_LISTED ? ` --json also lists the ${complete} complete ones.` : ""),
    aborted.length === 0 ? "" : `Transactions whose end was not uploaded are aborted in ${aborted.join(", ")}.`,
    problems.slice(0, MAX_LISTED).map(printable).join("\n"),
    unlisted > 0 ? `--json lists ${counted(unlisted, "more problem")}.` : "",
    "The recovered cluster gets a new id and takes over the store. Brokers of the lost cluster can no longer use it.",
  ];
  return paragraphs.filter((paragraph) => paragraph !== "").join("\n\n");
}

function totalsText(incomplete: readonly RecoveredPartition[], total: number): string {
  if (incomplete.length === 0) return "No partition has missing offsets.";
  const offsets = countOffsets(incomplete.flatMap(({ missing }) => missing));
  return `Missing: ${counted(offsets, "offset")} in ${incomplete.length} of ${counted(total, "partition")}.`;
}

function rowsOf(partition: RecoveredPartition): string[][] {
  const { start, end, missing } = partition;
  const known = [nameOf(partition), rangeText(start, end)];
  if (missing.length === 0) return start < end ? [[...known, "", ""]] : [];
  return merged(missing).map(({ from, to, reason }, at) => [
    ...(at === 0 ? known : ["", ""]),
    rangeText(from, to),
    REASONS[reason],
  ]);
}

/** Joins adjacent ranges with the same reason. */
function merged(ranges: readonly MissingRange[]): MissingRange[] {
  const result: MissingRange[] = [];
  for (const range of ranges) {
    const last = result.at(-1);
    if (last?.to === range.from && last.reason === range.reason) result[result.length - 1] = { ...last, to: range.to };
    else result.push(range);
  }
  return result;
}

function rangeText(from: number, to: number): string {
  if (from === to) return "nothing";
  return from + 1 === to ? `offset ${from}` : `offsets ${from} to ${to - 1}`;
}
