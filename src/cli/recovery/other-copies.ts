import type { OffsetRange, PartitionRecovery, SetAsideReport } from "../../admin/reports.ts";
import { printable } from "../output/damage-text.ts";

type Loss = Pick<PartitionRecovery, "topic" | "partition" | "unreadable" | "lostEnd">;

/** Returns a line for each set-aside folder that may have records which the plan would give up. */
export function otherCopiesOf(plan: Loss, setAside: readonly Omit<SetAsideReport, "kind">[]): string[] {
  const ranges: OffsetRange[] = plan.lostEnd === null ? [...plan.unreadable] : [...plan.unreadable, plan.lostEnd];
  return setAside
    .filter(({ topic, partition }) => topic === plan.topic && partition === plan.partition)
    .filter(({ fromOffset, toOffset }) =>
      ranges.some(({ from, to }) => toOffset < 0 || (from < toOffset && to > fromOffset)),
    )
    .map(
      ({ broker, path }) =>
        `Broker ${broker} may still have them. First run there: holdfast recover export ${printable(path)}`,
    );
}
