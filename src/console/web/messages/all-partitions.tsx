import { MAX_MERGED_PARTITIONS, type MergedSlice } from "../../shapes";
import { count, withCode } from "../ui/parts";

interface MergedNotesProps {
  readonly slice: MergedSlice;
  /** Whether the records were loaded from given offsets, as with "Older" and "Newer". */
  readonly isPaged: boolean;
}

/** Renders notes about missing records. */
export function MergedNotes({ slice, isPaged }: MergedNotesProps) {
  const { partitions, holding, merged, gone, low, unread } = slice;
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
    </>
  );
}

export function Problems({ problems, tone = "red" }: { problems: readonly string[]; tone?: "red" | "amber" }) {
  if (problems.length === 0) return null;
  return (
    <div className={`note is-${tone}`}>
      {problems.map((each) => (
        <p key={each}>{withCode(each)}</p>
      ))}
    </div>
  );
}
