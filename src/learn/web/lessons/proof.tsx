import type { StepResult } from "../../lessons/checks";
import { Icon } from "../parts/icons";

/** Shows whether the learner has completed a step, with an explanation. */
export function Proof({ checked: { isDone, says } }: { checked: StepResult }) {
  return (
    <p className={isDone ? "proof good" : "proof"} role="status">
      {isDone ? <Icon name="check" /> : null}
      {says}
    </p>
  );
}
