import { useState } from "react";
import { isSetAside } from "../../../core/storage/retained/retained-copy";
import type { ListedCopy } from "../../shapes";
import { formatOffsets } from "../../units";
import { useChange } from "../ui/change";
import { EquivalentLine, useHoldfastCommand } from "../ui/equivalent";
import { BrokerTag, counted, Dialog, DialogForm, formatBytes } from "../ui/parts";
import { type Column, Table } from "../ui/table";
import { formatTime } from "../ui/time";

const COLUMNS: readonly Column<ListedCopy>[] = [
  { title: "Partition", className: "wraps", cell: ({ topic, partition }) => `${topic}-${partition}` },
  { title: "Broker", cell: ({ broker }) => <BrokerTag id={broker} /> },
  { title: "Size", isNumber: true, cell: ({ bytes }) => formatBytes(bytes) },
  {
    title: "Why",
    className: "wraps",
    cell: ({ reason, mayBeLast }) => (
      <span>
        {reason} {mayBeLast ? <span className="warn">(may be the last copy)</span> : null}
      </span>
    ),
  },
  {
    title: "Offset range",
    cell: ({ fromOffset, toOffset }) => formatOffsets(fromOffset, toOffset) ?? (fromOffset < 0 ? "unknown" : "none"),
  },
  { title: "Kept until", cell: ({ untilMs }) => (untilMs === null ? "no date" : formatTime(untilMs)) },
];

function labelOf({ topic, partition, broker }: ListedCopy): string {
  return `${topic}-${partition} on broker ${broker}`;
}

/** Lists the folders with records that are no longer part of a replica. */
export function RetainedCopies({ copies, onOpen }: { copies: readonly ListedCopy[]; onOpen(copy: ListedCopy): void }) {
  const actions: Column<ListedCopy> = {
    title: "Actions",
    cell: (copy) => (
      <button type="button" aria-label={`Manage ${labelOf(copy)}`} onClick={() => onOpen(copy)}>
        Manage …
      </button>
    ),
  };
  return (
    <section className="card retained-copies">
      <header>
        <h2>Retained copies</h2>
      </header>
      <p className="small muted">
        {formatBytes(copies.reduce((sum, { bytes }) => sum + bytes, 0))} in {counted(copies.length, "folder")}. If a
        disk fills, its copies are erased early, even every copy of a deleted topic.
        {copies.some(({ mayBeLast }) => mayBeLast) ? " Only those marked as possibly the last one stay." : ""}
      </p>
      <Table
        label="Retained copies"
        columns={[...COLUMNS, actions]}
        rows={copies}
        rowKey={({ broker, path }) => `${broker} ${path}`}
        isStacked
      />
    </section>
  );
}

interface CopyDialogProps {
  readonly copy: ListedCopy;
  readonly readOnly: boolean;
  onErased(message: string): void;
  onClose(): void;
}

/** Shows how to export, restore or erase a copy, and erases one that is not part of an undo. */
export function CopyDialog({ copy, readOnly, onErased, onClose }: CopyDialogProps) {
  const { broker, path, topic } = copy;
  const [typed, setTyped] = useState("");
  const work = useChange(
    (send) => send("/api/undo/erase", { broker, path, typed }),
    () => onErased(`Erased the copy of ${labelOf(copy)}.`),
  );
  const title = `Copy of ${labelOf(copy)}`;
  if (readOnly || copy.commands.erase === null || !isSetAside(copy))
    return (
      <Dialog title={title} onClose={onClose}>
        <div className="form">
          <Commands copy={copy} />
        </div>
      </Dialog>
    );
  return (
    <DialogForm
      title={title}
      action="Erase it for good"
      isDanger
      isIncomplete={typed !== topic}
      work={work}
      onClose={onClose}
    >
      <Commands copy={copy} />
      {copy.mayBeLast ? (
        <p className="note is-amber">This may be the last copy of acknowledged records. Export it first.</p>
      ) : null}
      <label className="field">
        <span>To erase it, type the topic's name</span>
        <input value={typed} onChange={(event) => setTyped(event.target.value)} autoComplete="off" />
      </label>
    </DialogForm>
  );
}

function Commands({ copy: { commands, timeMs, bytes } }: { copy: ListedCopy }) {
  const [onCluster, onMachine] = [useHoldfastCommand(), useHoldfastCommand(false)];
  const ways = [
    [
      "Export, on the broker's machine",
      commands.export && onMachine(commands.export),
      "Its folder has no segment to export.",
    ],
    ["Restore", commands.restore && onCluster(commands.restore), "To restore the records, export and produce them."],
    ["Erase", commands.erase && onCluster(commands.erase), "It cannot be erased while retention is held."],
  ] as const;
  return (
    <>
      <p>
        {formatBytes(bytes)}, from {formatTime(timeMs)}.
      </p>
      {ways.map(([title, line, otherwise]) =>
        line === null ? (
          <p key={title} className="small muted">
            {otherwise}
          </p>
        ) : (
          <EquivalentLine key={title} title={title} line={line} />
        ),
      )}
    </>
  );
}
