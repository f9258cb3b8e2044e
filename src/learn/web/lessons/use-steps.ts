import { useState } from "react";
import type { Account } from "../../lessons/account";
import type { ProgramStep, StepResult } from "../../lessons/checks";
import type { StoryStore } from "../engine/store";
import { buildAccount } from "./topic";

export interface Steps {
  readonly at: number;
  /** Summary of the events that are relevant to this step. At the end, it is the one that completed the last step. */
  readonly account: Account;
  /** Result of checking this step. A completed step stays completed. */
  readonly checked: StepResult;
  /** Whether the learner has completed the last step and moved on. */
  readonly isOver: boolean;
  /** Contents of the editor. */
  readonly code: string;
  onCode(code: string): void;
  next(): void;
}

/**
 * Manages the steps of a lesson. With `countsOnlyNewEvents`, each step ignores events that occurred
 * before it began.
 */
export function useSteps(store: StoryStore, steps: readonly ProgramStep[], countsOnlyNewEvents: boolean): Steps {
  const [at, setAt] = useState(0);
  const [code, onCode] = useState(steps[0].code ?? "");
  const [after, setAfter] = useState(0);
  const [done, setDone] = useState<(StepResult & { readonly at: number; readonly account: Account }) | null>(null);
  const isOver = at === steps.length;
  const account = buildAccount(store, after);
  const now = isOver ? { isDone: true, says: "" } : steps[at].check(account);
  const { isDone, says } = now;
  if (isDone && !isOver && (done?.at !== at || done.says !== says)) setDone({ at, isDone, says, account });
  return {
    at,
    account: isOver && done !== null ? done.account : account,
    checked: !isDone && done?.at === at ? done : now,
    isOver,
    code,
    onCode,
    next: () => {
      if (countsOnlyNewEvents) setAfter(store.events.at(-1)?.seq ?? store.base?.seq ?? 0);
      onCode(steps[at + 1]?.code ?? code);
      setAt(at + 1);
    },
  };
}
