import { useQuery } from "@tanstack/react-query";
import { Link, useNavigate, useSearch } from "@tanstack/react-router";
import { type ReactNode, useEffect, useRef, useState } from "react";
import { missingText } from "../../../core/undo/missing";
import { zoneName } from "../../moment";
import type { CopyList, KeptEntry, ListedCopy, UndoReport, UndoResult } from "../../shapes";
import { hasWords } from "../../sort";
import { configQuantity } from "../../units";
import { canUndo, usePastResets } from "../groups/past-reset";
import { ask } from "../ui/api";
import { useChange } from "../ui/change";
import { Equivalent } from "../ui/equivalent";
import { count, counted, Empty, ErrorNote, Loading, SearchField } from "../ui/parts";
import { THAT_YOU_MAY_SEE } from "../ui/signed-in";
import { useStatus } from "../ui/status";
import { EntryCard } from "../undo/entry-card";
import { PurgeDialog } from "../undo/purge-dialog";
import { ResetCard } from "../undo/reset-card";
import { RestoreDialog } from "../undo/restore-dialog";
import { CopyDialog, RetainedCopies } from "../undo/retained-copies";

const WINDOW_CONFIG = "holdfast.undo.window.ms";
const DAY_MS = 86_400_000;
const MAX_CARDS = 50;

type OpenDialog =
  | { readonly dialog: "restore" | "purge"; readonly entry: KeptEntry }
  | { readonly dialog: "copy"; readonly copy: ListedCopy };

/** Lists what can be undone and every retained copy, and restores or erases them. */
export function Page() {
  const { q = "" } = useSearch({ from: "/undo" });
  const navigate = useNavigate({ from: "/undo" });
  const readOnly = useStatus().data?.readOnly ?? false;
  const [open, setOpen] = useState<OpenDialog | null>(null);
  const [outcome, setOutcome] = useState<{ readonly message: ReactNode } | null>(null);
  const outcomeNote = useRef<HTMLParagraphElement>(null);
  const report = useQuery({
    queryKey: ["undo"],
    queryFn: () => ask<UndoReport>("/api/undo"),
    refetchInterval: open?.dialog === "restore" ? 1000 : 4000,
  });
  const retained = useQuery({
    queryKey: ["undo", "copies"],
    queryFn: () => ask<CopyList>("/api/undo/copies"),
    refetchInterval: 4000,
  });
  const pastResets = usePastResets();
  // Move the focus, because the button that had it may have disappeared.
  useEffect(() => {
    if (outcome !== null) outcomeNote.current?.focus();
  }, [outcome]);
  const finish = (message: ReactNode): void => {
    setOpen(null);
    setOutcome({ message });
  };
  const turnOn = useChange(
    (send) => send("/api/undo/window", { ms: DAY_MS }),
    () => finish("The undo is on."),
  );
  const { entries = [], windowMs = 0, missingBrokers = [] } = report.data ?? {};
  const { copies = [], olderBrokers = [] } = retained.data ?? {};
  const matches = ({ topic }: { topic: string }): boolean => hasWords(topic, q);
  const [found, foundCopies] = [entries.filter(matches), copies.filter(matches)];
  const { data: resets = [] } = pastResets;
  const foundResets = resets.filter(({ group, plan }) => hasWords(group, q) || plan.some(matches));
  const isEmpty = entries.length + copies.length + resets.length === 0;
  const hasMatches = found.length + foundCopies.length + foundResets.length > 0;
  return (
    <div className="page">
      <header className="page-head">
        <div>
          <p className="eyebrow">Undo</p>
          <h1>{heading(report.data, resets.filter(canUndo).length)}</h1>
          {windowMs === 0 ? null : (
            <p className="lede">
              Deleted topics and records, and what a shorter retention removes, are kept for{" "}
              {configQuantity(WINDOW_CONFIG, String(windowMs))}.
            </p>
          )}
        </div>
        {isEmpty ? null : (
          <div className="page-do">
            <SearchField
              value={q}
              onChange={(next) => void navigate({ search: { q: next || undefined }, replace: true })}
            />
          </div>
        )}
      </header>
      {outcome === null ? null : (
        <p className="note" role="status" tabIndex={-1} ref={outcomeNote}>
          {outcome.message}
        </p>
      )}
      {report.isPending && report.errorUpdateCount === 0 ? <Loading what="what can be restored" /> : null}
      <ErrorNote error={report.error} />
      {missingBrokers.length === 0 ? null : (
        <p className="note is-amber">{brokersText(missingBrokers)} did not respond, and may keep more.</p>
      )}
      {report.data === undefined || windowMs > 0 ? null : (
        <section className="card form" aria-label="Turn the undo on">
          <p>
            With the undo, the brokers keep deleted topics and records, and what a shorter retention removes. That needs
            disk space, and cannot bring back what is already gone.
          </p>
          <button
            type="button"
            className="primary"
            disabled={readOnly || turnOn.isPending}
            onClick={() => turnOn.start()}
          >
            Keep them for a day
          </button>
          <ErrorNote error={turnOn.error} />
          <Equivalent words={["config", "alter", "broker", `${WINDOW_CONFIG}=${DAY_MS}`]} />
        </section>
      )}
      {!isEmpty && !hasMatches ? (
        <Empty title={resets.length === 0 ? "No matching topics" : "No matching topics or groups"} />
      ) : null}
      {found.slice(0, MAX_CARDS).map((entry) => (
        <EntryCard
          key={entry.id}
          entry={entry}
          readOnly={readOnly}
          onRestore={() => setOpen({ dialog: "restore", entry })}
          onPurge={() => setOpen({ dialog: "purge", entry })}
        />
      ))}
      {found.length <= MAX_CARDS ? null : (
        <p className="muted small">{count(found.length - MAX_CARDS)} older ones are not shown; find them by name.</p>
      )}
      {foundResets.map((reset) => (
        <ResetCard key={reset.id} reset={reset} />
      ))}
      {report.isSuccess ? <ErrorNote error={pastResets.error} /> : null}
      {foundCopies.length === 0 ? null : (
        <RetainedCopies copies={foundCopies} onOpen={(copy) => setOpen({ dialog: "copy", copy })} />
      )}
      {report.isSuccess ? <ErrorNote error={retained.error} /> : null}
      {report.isSuccess && olderBrokers.length > 0 ? (
        <p className="note is-amber">
          {brokersText(olderBrokers)} may have more copies. Apache Kafka and earlier releases do not report them all, or
          when they expire.
        </p>
      ) : null}
      {hasMatches ? <p className="muted small">Times are in {zoneName()}.</p> : null}
      {open?.dialog === "copy" ? (
        <CopyDialog copy={open.copy} readOnly={readOnly} onErased={finish} onClose={() => setOpen(null)} />
      ) : null}
      {open?.dialog === "restore" ? (
        <RestoreDialog
          entry={open.entry}
          progress={entries.find(({ id }) => id === open.entry.id)?.progress ?? null}
          onRestored={(result) => finish(<Restored result={result} />)}
          onClose={() => setOpen(null)}
        />
      ) : null}
      {open?.dialog === "purge" ? (
        <PurgeDialog
          entry={open.entry}
          hasOthers={entries.some(({ id, topicId }) => topicId === open.entry.topicId && id !== open.entry.id)}
          onPurged={(missing) =>
            finish(
              `Purged ${open.entry.topic}.${missing.length === 0 ? "" : ` ${brokersText(missing)} will erase it on returning.`}`,
            )
          }
          onClose={() => setOpen(null)}
        />
      ) : null}
    </div>
  );
}

function heading(report: UndoReport | undefined, resets: number): string {
  const counts = Object.entries({ deletion: report?.entries.length ?? 0, reset: resets });
  const undoable = counts.flatMap(([kind, many]) => (many === 0 ? [] : counted(many, kind)));
  if (undoable.length > 0) return `${undoable.join(" and ")} can be undone`;
  if (report === undefined) return "Undo";
  return report.windowMs > 0 ? `Nothing to undo${THAT_YOU_MAY_SEE}` : "The undo is off";
}

function brokersText(ids: readonly number[]): string {
  return `${ids.length === 1 ? "Broker" : "Brokers"} ${ids.join(", ")}`;
}

function Restored({ result }: { result: UndoResult }) {
  const { topic, offsets, partitions, groups, undecidedTransactions, missing } = result;
  return (
    <>
      Restored{" "}
      <Link to="/topics" search={{ topic, tab: "messages" }}>
        {topic}
      </Link>
      : {counted(offsets, "offset")} in {counted(partitions, "partition")}
      {groups.length === 0 ? "" : `, and the committed offsets of ${groups.join(", ")}`}.
      {missing.length === 0 ? "" : ` The restore is partial: ${missingText(missing)}.`}
      {undecidedTransactions === 0 ? "" : " Transactions without a known outcome were restored as aborted."}
    </>
  );
}
