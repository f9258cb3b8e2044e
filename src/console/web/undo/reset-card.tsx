import { Link } from "@tanstack/react-router";
import type { PastReset } from "../../reset-shapes";
import { OffsetMoves, UndoReset } from "../groups/past-reset";
import { formatTime } from "../ui/time";

/** Shows a reset of a group's offsets, and offers to undo it. */
export function ResetCard({ reset }: { reset: PastReset }) {
  const { group, atMs, plan } = reset;
  return (
    <section className="card undo-entry" aria-label={`Reset ${reset.id}, of group ${group}`}>
      <header>
        <h2>
          <Link to="/groups" search={{ group }}>
            {group}
          </Link>{" "}
          <span className="badge">offsets reset</span>
        </h2>
        <span className="tag">{formatTime(atMs)}</span>
      </header>
      <OffsetMoves plan={plan} />
      <UndoReset reset={reset} />
    </section>
  );
}
