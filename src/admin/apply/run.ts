import { Failure } from "../../runtime/failure.ts";
import type { Change } from "./changes.ts";
import { type ApplyTarget, type Plan, planChanges } from "./plan.ts";
import { makeStep, stepsOf } from "./steps.ts";
import type { Wanted } from "./wanted.ts";

/** Time for which a broker may go on reporting the old state, in ms. */
const CONFIRMATION_MS = 15_000;
const POLL_MS = 100;

/** "unconfirmed" is a change whose request failed, or that the brokers do not report. It may have been made. */
export type ChangeStatus = "done" | "unconfirmed" | "not done";

export interface Outcome {
  readonly statuses: ReadonlyMap<Change, ChangeStatus>;
  readonly notes: readonly string[];
  /** The reason why the run ended early; null if the cluster matches the file. */
  readonly failure: Failure | null;
}

export interface RunOptions {
  readonly prunes: boolean;
  /** Ends the run before its next request. */
  readonly signal?: AbortSignal;
  onProgress?(done: number): void;
}

/** Makes a plan's changes until one fails, and then waits until the brokers report them. */
export async function runPlan(
  target: ApplyTarget,
  wanted: Wanted,
  { changes }: Plan,
  options: RunOptions,
): Promise<Outcome> {
  const statuses = new Map(changes.map((change): [Change, ChangeStatus] => [change, "not done"]));
  const notes: string[] = [];
  let done = 0;
  try {
    for (const step of stepsOf(changes)) {
      if (options.signal?.aborted) throw new Failure("The run was interrupted.");
      for (const change of step) statuses.set(change, "unconfirmed");
      notes.push(...(await makeStep(target, step)));
      for (const change of step) statuses.set(change, "done");
      done += step.length;
      options.onProgress?.(done);
    }
    const left = changes.length === 0 ? [] : await untilReported(target, wanted, options.prunes);
    if (left.length === 0) return { statuses, notes, failure: null };
    const names = new Set(left.map(({ type, name }) => `${type} ${name}`));
    for (const change of changes) if (names.has(`${change.type} ${change.name}`)) statuses.set(change, "unconfirmed");
    throw new Failure(
      `The cluster still differs from the file in ${[...names][0]}. Another client may be changing it.`,
    );
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    return { statuses, notes, failure: error };
  }
}

/** Returns the changes that a new plan still has when the time is up. */
async function untilReported(target: ApplyTarget, wanted: Wanted, prunes: boolean): Promise<readonly Change[]> {
  const { runtime } = target.admin;
  for (const deadline = runtime.wallMs() + CONFIRMATION_MS; ; await runtime.pause(POLL_MS)) {
    const isLate = runtime.wallMs() > deadline;
    try {
      const { changes } = await planChanges(target, wanted, { prunes, setsPasswords: false });
      if (changes.length === 0 || isLate) return changes;
    } catch (error) {
      // A topic's deletion may reach the broker between two requests.
      if (isLate || !(error instanceof Failure) || error.code !== "UNKNOWN_TOPIC_OR_PARTITION") throw error;
    }
  }
}
