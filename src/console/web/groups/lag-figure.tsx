import type { GroupLag, GroupStanding } from "../../shapes";
import { behindText, lagText } from "../../why-lag";
import { counted } from "../ui/parts";

/** Shows a group's total lag, in the same words on every page. */
export function LagFigure({ found }: { found: GroupLag }) {
  const { lag, partitions, unknown, uncommitted, problem } = found;
  if (problem !== null) return <span className="warn">! {problem}</span>;
  if (partitions === 0) return <span className="muted">no offsets</span>;
  if (unknown === partitions) return <span className="warn">! {lagText(found)}</span>;
  return (
    <>
      <span data-lag={lag}>{lagText(found)}</span>
      {uncommitted === 0 ? null : (
        <span className="warn lag-flag"> ! no commit in {counted(uncommitted, "partition")}</span>
      )}
    </>
  );
}

/** Shows how old a group's next record is, and whether the group is stuck. */
export function BehindFigure({ found: { behindMs, stuck, partitions } }: { found: GroupStanding }) {
  if (stuck === null)
    return <span className={behindMs ? "" : "muted"}>{partitions === 0 ? "–" : behindText(behindMs)}</span>;
  return (
    <span className="bad" title={stuck}>
      <b className="unbroken">✕ stuck</b> · <span className="unbroken">{behindText(behindMs)}</span>
    </span>
  );
}
