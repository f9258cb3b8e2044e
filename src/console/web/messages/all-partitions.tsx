import { useState } from "react";
import { MAX_MERGED_PARTITIONS, type MergedSlice, type Message } from "../../shapes";
import { count, counted } from "../ui/parts";
import { formatMergedFrom } from "./merged";
import { toSpreadsheetText } from "./record-list";

/**
 * Renders buttons that load older and newer records. Each partition continues from its own offset.
 */
export function MergedPaging({ slice, onRead }: { slice: MergedSlice; onRead(from: string): void }) {
  return (
    <div className="buttons">
      {slice.hasOlder ? (
        <button type="button" onClick={() => onRead(formatMergedFrom("before", slice.low))}>
          Older
        </button>
      ) : null}
      {slice.hasNewer ? (
        <button type="button" onClick={() => onRead(formatMergedFrom("after", slice.high))}>
          Newer
        </button>
      ) : null}
    </div>
  );
}

interface MergedNotesProps {
  readonly slice: MergedSlice;
  /** Whether the records were loaded from given offsets, as with "Older" and "Newer". */
  readonly isPaged: boolean;
  readonly isReversed: boolean;
}

/** Renders notes about missing records and record order. */
export function MergedNotes({ slice, isPaged, isReversed }: MergedNotesProps) {
  const { partitions, holding, merged, gone, problems, low, unread } = slice;
  const isPart = isPaged && low.length + unread.length < partitions;
  return (
    <>
      {merged < holding ? (
        <p className="note is-amber">
          {count(holding)} partitions have records here, but at most {count(MAX_MERGED_PARTITIONS)} are merged at a
          time. These records are from the {count(merged)} partitions whose records come first. To see another
          partition, choose it. Search and live tail cover all partitions.
        </p>
      ) : isPart ? (
        <p className="note is-amber">
          This page continues with the same {count(low.length)} of {count(partitions)} partitions as the previous page.
        </p>
      ) : null}
      {gone > 0 ? (
        <p className="note is-amber">The records of {count(gone)} requested offsets have been deleted.</p>
      ) : null}
      <Problems problems={problems} />
      {slice.records.length === 0 ? null : (
        <p className="small muted read-order">
          Sorted by timestamp, {isReversed ? "newest" : "oldest"} first. Records of the same partition are always in
          offset order, even if their timestamps are not.
        </p>
      )}
    </>
  );
}

export function Problems({ problems }: { problems: readonly string[] }) {
  if (problems.length === 0) return null;
  return (
    <div className="note is-red">
      {problems.map((each) => (
        <p key={each}>{each}</p>
      ))}
    </div>
  );
}

/** Describes how much of the topic was read, when several partitions are merged. */
export function describeMergedSlice(slice: MergedSlice, shown: number): string {
  const { partitions, held, records } = slice;
  if (held === 0 && slice.problems.length === 0)
    return partitions === 1 ? "The partition is empty." : `All ${count(partitions)} partitions are empty.`;
  const where = partitions === 1 ? "the partition has" : `the ${count(partitions)} partitions have`;
  return `${count(shown)} of ${count(records.length)} loaded records match; ${where} ${counted(held, "offset")}.`;
}

export function CopyRowsButton({ records }: { records: readonly Message[] }) {
  const [copied, setCopied] = useState<readonly Message[] | null>(null);
  const isCopied = copied !== null && copied === records;
  return (
    <button
      type="button"
      disabled={records.length === 0}
      onClick={() => void navigator.clipboard.writeText(toSpreadsheetText(records)).then(() => setCopied(records))}
    >
      <span aria-live="polite">{isCopied ? `Copied ${count(records.length)}` : `Copy ${count(records.length)}`}</span>
      {isCopied ? "" : " as a table"}
    </button>
  );
}
