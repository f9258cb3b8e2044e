import { Link } from "@tanstack/react-router";
import { missingText } from "../../../core/undo/missing";
import type { KeptEntry } from "../../shapes";
import { formatOffsets } from "../../units";
import { count, formatBytes } from "../ui/parts";
import { type Column, Table } from "../ui/table";
import { formatTime } from "../ui/time";
import { progressText } from "./restore-dialog";

const CAUSES: Readonly<Record<KeptEntry["cause"], string>> = {
  "delete-topic": "topic deleted",
  "delete-records": "records deleted",
  retention: "retention lowered",
  compaction: "compaction enabled",
};

const COLUMNS: readonly Column<KeptEntry["partitions"][number]>[] = [
  { title: "Partition", cell: ({ partition }) => partition },
  { title: "Offsets", cell: ({ from, to }) => formatOffsets(from, to) ?? "none" },
  {
    title: "Copy",
    className: ({ isComplete }) => (isComplete ? "good" : "warn"),
    cell: ({ isComplete }) => (isComplete ? "✓ complete" : "! may lack records"),
  },
];

interface EntryCardProps {
  readonly entry: KeptEntry;
  readonly readOnly: boolean;
  onRestore(): void;
  onPurge(): void;
}

/** Shows what was destroyed, by whom and when, and until when it can be restored. */
export function EntryCard({ entry, readOnly, onRestore, onPurge }: EntryCardProps) {
  const { topic, cause, by, timeMs, untilMs, offsets, bytes, restoringAs, restoredAs, progress } = entry;
  const label = `${topic}, ${CAUSES[cause]} at ${formatTime(timeMs)}`;
  const isRestored = restoredAs !== null && restoringAs === null;
  const facts = {
    By: by || "unknown",
    When: formatTime(timeMs),
    Offsets: count(offsets),
    "On one disk": formatBytes(bytes),
    "Kept until": Number.isNaN(new Date(untilMs).getTime()) ? "it is purged" : formatTime(untilMs),
  };
  return (
    <section className="card undo-entry" aria-label={label}>
      <header>
        <h2>
          {topic} <span className="badge">{CAUSES[cause]}</span>
        </h2>
        <span className="buttons">
          <button type="button" className={isRestored ? undefined : "primary"} disabled={readOnly} onClick={onRestore}>
            {restoringAs === null ? "Restore" : "Continue"}
            <span className="visually-hidden"> {topic}</span>
            {isRestored ? " again" : ""} …
          </button>
          <button type="button" className="danger" disabled={readOnly} onClick={onPurge}>
            Purge<span className="visually-hidden"> {topic}</span> …
          </button>
        </span>
      </header>
      <dl className="card-facts">
        {Object.entries(facts).map(([title, value]) => (
          <div key={title}>
            <dt>{title}</dt>
            <dd>{value}</dd>
          </div>
        ))}
      </dl>
      {restoredAs === null ? null : (
        <p className="good">
          ✓ Restored as{" "}
          <Link to="/topics" search={{ topic: restoredAs }}>
            {restoredAs}
          </Link>
          . This copy stays until it expires or is purged.
        </p>
      )}
      {restoringAs === null ? null : (
        <p className="note is-amber">
          {restoringAs} is closed to clients until its restore has finished. {progress && progressText(progress)}
        </p>
      )}
      {entry.isComplete ? null : (
        <p className="note is-amber">
          A restore would be partial: {missingText(entry.missing)}. Start any brokers that are down.
        </p>
      )}
      {cause === "retention" || cause === "compaction" ? (
        <p className="small">
          The config goes on removing records until you correct it:{" "}
          <Link to="/topics" search={{ topic, tab: "configs" }}>
            configs of {topic}
          </Link>
          .
        </p>
      ) : null}
      <details>
        <summary>Partitions</summary>
        <Table
          label={`Partitions of ${label}`}
          columns={COLUMNS}
          rows={entry.partitions}
          rowKey={(row) => row.partition}
        />
      </details>
    </section>
  );
}
