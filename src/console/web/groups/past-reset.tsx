import { useQuery } from "@tanstack/react-query";
import type { OffsetMove, PastReset, UndoOfReset } from "../../reset-shapes";
import { partitionName } from "../../why-lag";
import { ask } from "../ui/api";
import { useChange } from "../ui/change";
import { ErrorNote } from "../ui/parts";

/** Queries the resets that this console has made, newest first. */
export function usePastResets() {
  return useQuery({
    queryKey: ["resets"],
    queryFn: () => ask<readonly PastReset[]>("/api/resets"),
    refetchInterval: 4000,
  });
}

export function canUndo({ plan, undone }: PastReset): boolean {
  return undone === null && plan.some(({ isNew }) => !isNew);
}

export function OffsetMoves({ plan }: { plan: readonly OffsetMove[] }) {
  return (
    <ul className="plan">
      {plan.map((each) => (
        <li key={partitionName(each)} className="mono">
          {partitionName(each)}: {each.isNew ? "none" : each.committed} → {each.target}
        </li>
      ))}
    </ul>
  );
}

/** Offers to commit the offsets that a group had before a reset. Give it the reset's id as its key. */
export function UndoReset({ reset }: { reset: PastReset }) {
  const { id, group, undone } = reset;
  const undo = useChange((send, accept: boolean) =>
    send<UndoOfReset>(`/api/groups/${encodeURIComponent(group)}/undo-reset`, { id, accept }),
  );
  if (undone === null && !canUndo(reset)) return null;
  const objections = undone === null ? (undo.data?.objections ?? []) : [];
  const isAsking = objections.length > 0;
  const isUndone = undone !== null || (undo.data !== undefined && !isAsking);
  return (
    <div className="after-form">
      <button
        type="button"
        className={isAsking ? "danger" : undefined}
        aria-disabled={isUndone || undo.isPending}
        onClick={() => isUndone || undo.start(isAsking)}
      >
        {isUndone ? "Undone" : isAsking ? "Undo anyway" : "Undo"}
      </button>{" "}
      <span aria-live="polite">{undone?.join(" ")}</span>
      {isAsking ? (
        <p className="note is-amber after-form" role="alert">
          <strong>Nothing has been undone yet.</strong> {objections.join(" ")}
        </p>
      ) : null}
      <ErrorNote error={undo.error} />
    </div>
  );
}
