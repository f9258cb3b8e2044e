import type { Step } from "../chapters/step.ts";
import type { Account } from "./account.ts";

/** The result of checking whether the learner has completed a step. */
export interface StepResult {
  readonly isDone: boolean;
  /** Explanation of the result; "" if nothing has happened yet. */
  readonly says: string;
}

export const notYet = (says: string): StepResult => ({ isDone: false, says });
export const done = (says: string): StepResult => ({ isDone: true, says });

/** A step that the learner completes with a program. */
export interface ProgramStep extends Step {
  /** Code that the editor shows when the step begins; omitted if the previous code stays. */
  readonly code?: string;
  /** Text below the editor; omitted if there is none. */
  readonly note?: string;
  /** Code that the step offers to insert. */
  readonly offered?: { readonly label: string; readonly code: string };
  /** Returns this step's shell commands. `holdfast` returns the line that runs a command on the lesson's cluster. */
  commands?(holdfast: (...words: string[]) => string, leader: number): readonly string[];
  /** Checks whether the step is complete. */
  check(account: Account): StepResult;
}

/** Says why the learner has not killed a leader yet; "" if no broker has failed and the leader is the same. */
export function missedKillHint({ failures, elections }: Account): string {
  const failure = failures.at(-1);
  if (failure === undefined)
    return elections.length === 0 ? "" : "The leader has changed, but no broker was killed. Kill the new leader.";
  const { broker, state, wasLeader } = failure;
  if (state === "paused" || state === "stopped")
    return `Broker ${broker} was only ${state}, not killed. Bring it back, and kill the leader.`;
  return wasLeader ? "" : `Broker ${broker} was a follower. Start it again, and check which broker is the leader.`;
}

/** Checks that the learner's consumers have read the whole topic. `success` gets the number of its messages. */
export function checkAllRead({ start, end, reads }: Account, success: (count: number) => string): StepResult {
  const all = end - start;
  const { read, hasFirst } = reads.count({ from: start, to: end });
  if (read > 0 && read === all) return done(success(all));
  const count = `${read} of ${all} messages were read.`;
  if (hasFirst) return notYet(`${count} Has your consumer stopped early, or is your producer still writing?`);
  if (read === 0 && reads.hasFetched)
    return notYet(
      `${count} A message counts once your consumer has handled it, and committed its offset for a group. Has it crashed, or does it lack a group?`,
    );
  if (!reads.hasConsumer) return notYet("");
  return notYet(
    `${count} Does your consumer read from the beginning? If its group has already committed an offset, use a new group.`,
  );
}
