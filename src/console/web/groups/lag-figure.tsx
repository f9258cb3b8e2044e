import type { GroupLag } from "../../shapes";
import { lagText } from "../../why-lag";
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
