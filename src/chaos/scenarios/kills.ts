// Scenarios that kill the program between its work and its commit.

import type { Input } from "../ledger.ts";
import type { HeldWrite } from "../outputs/output.ts";
import { RECORDS } from "../trial/baseline.ts";
import { HAS_SIGNALS } from "../trial/program.ts";
import type { Trial } from "../trial/trial.ts";
import { type Injection, NO_SIGNALS, NO_WRITE } from "./injection.ts";
import {
  aimedOutput,
  CONFIRMATION_MS,
  commitWaitMs,
  holdWrites,
  noCommitsText,
  promiseText,
  type Receiver,
  untilBrokenPromise,
  untilCommitHeld,
  withoutCommits,
} from "./moments.ts";

/** Maximum number of records that keep a program busy until it commits. */
const MAX_BUSY_RECORDS = 240;

export async function killAfterCommit(trial: Trial): Promise<Injection> {
  if (trial.output.hold === undefined) return killAfterCommitUnheld(trial);
  // A producer may still exit for an earlier failed send, and would take its unread input with it.
  if (!trial.isFromTopic) {
    await trial.restart();
    await trial.until(() => trial.isReady, trial.patienceMs);
  }
  const nameOf = ({ broker }: HeldWrite): string => (broker === 0 ? "the endpoint" : `broker ${broker}`);
  return (await killWhileHeld(trial, aimedOutput(trial), nameOf)) ?? NO_WRITE;
}

/** Holds the writes to `receiver`, and kills the program once it has had time to commit. Returns null if none came. */
export async function killWhileHeld(
  trial: Trial,
  receiver: Receiver,
  nameOf: (write: HeldWrite) => string,
): Promise<Injection | null> {
  const holdMs = await commitWaitMs(trial);
  const { held, stop } = holdWrites(receiver, true);
  const inputs = await trial.feed(RECORDS);
  if (!(await trial.until(() => held.length > 0, trial.patienceMs))) {
    stop();
    return null;
  }
  // With an outbox, a promise is broken from the start, but its relay must get the time to mark the events as sent.
  if (trial.mayDeliverLater) await trial.until(() => false, trial.scaled(CONFIRMATION_MS));
  await untilBrokenPromise(trial, holdMs);
  const promised = trial.brokenPromises();
  await trial.restart(() => {
    stop();
    for (const write of held) write.drop();
  });
  trial.promisedAtKill.push(...promised);
  const unpromised = inputs.filter((input) => !trial.isPromised(input));
  const moment = promised.length > 0 ? `just after ${promiseText(trial, promised)}, ` : "";
  return {
    when: `Your program was killed ${moment}while ${nameOf(held[0])} was slow to respond.`,
    ...{ promised, unpromised },
    ...withoutCommits(trial),
  };
}

/** Like `kill-after-commit`, for an output that cannot be held. Freezes the program at each commit, and reads the output. */
async function killAfterCommitUnheld(trial: Trial): Promise<Injection> {
  if (!HAS_SIGNALS) return NO_SIGNALS;
  const waitMs = await commitWaitMs(trial);
  const { held, stop } = trial.holdCommits(() => trial.program.signal("SIGSTOP"));
  const inputs = await trial.feed(RECORDS);
  // An automatic commit can only run ahead of a program that is busy, so keep it busy until it commits.
  const isRunningOut = (): boolean => inputs.filter((input) => !trial.ledger.isDone(input)).length < RECORDS / 2;
  while (trial.commitDelayMs !== null && held.length === 0 && inputs.length < MAX_BUSY_RECORDS) {
    if (!(await trial.until(() => held.length > 0 || isRunningOut(), trial.scaled(waitMs)))) break;
    if (held.length === 0) inputs.push(...(await trial.feed(RECORDS)));
  }
  const isPromised = (input: Input): boolean => trial.isPromised(input);
  // An aggregate does not show which records it has, so the first commit is as good as any.
  const isOver = (): boolean =>
    trial.options.aggregate ? inputs.some(isPromised) : trial.brokenPromises().length > 0 || inputs.every(isPromised);
  while (!isOver() && (await trial.until(() => held.length > 0, trial.scaled(waitMs)))) {
    const commits = held.splice(0);
    for (const commit of commits) commit.release();
    await trial.idle(() => commits.every(({ request }) => request.isDone), trial.scaled(CONFIRMATION_MS));
    await trial.refresh(true);
    if (!isOver() && held.length === 0) trial.program.signal("SIGCONT");
  }
  const promised = trial.brokenPromises();
  await trial.restart(() => {
    stop();
    for (const commit of held) commit.drop();
  });
  if (!inputs.some(isPromised)) return { when: "Your program was killed.", missed: noCommitsText(trial) };
  const moment = promised.length > 0 ? promiseText(trial, promised) : "a commit";
  return { when: `Your program was killed just after ${moment}.`, promised };
}

export async function killBeforeCommit(trial: Trial): Promise<Injection> {
  const { held, stop } = await untilCommitHeld(trial);
  if (held.length === 0) {
    stop();
    return { when: "", missed: noCommitsText(trial) };
  }
  await trial.restart(() => {
    stop();
    for (const request of held) request.drop();
  });
  const moment = trial.traffic.isShareConsumer
    ? "its acknowledgements reached the leader"
    : "its offset commit reached the coordinator";
  return { when: `Your program was killed just before ${moment}.` };
}
