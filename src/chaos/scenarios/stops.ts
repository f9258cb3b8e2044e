// Scenarios that stop the program with SIGTERM, as a deployment does.

import { RECORDS } from "../trial/baseline.ts";
import { HAS_SIGNALS, type Program } from "../trial/program.ts";
import type { Trial } from "../trial/trial.ts";
import { type Injection, NO_SIGNALS, NO_WRITE } from "./injection.ts";
import { holdNextCommits, holdWrites, receiverOf, untilCommitted } from "./moments.ts";

export const GRACEFUL_STOP_MS = 10_000;
/** Time for which writes stay held after SIGTERM, in ms. */
const SLOW_WRITE_MS = 2000;
/** Number of records that keep a program busy whose writes cannot be held. */
const BACKLOG = 40;

export async function idleRestart(trial: Trial): Promise<Injection> {
  await untilCommitted(trial);
  const { program } = trial;
  program.signal("SIGTERM");
  const signals = await untilStopped(trial, program);
  const committed = new Map(trial.traffic.committed);
  await trial.feed(RECORDS);
  await trial.start();
  return {
    when: `Your idle program was stopped with ${signals}. Records arrived before it was started again.`,
    committed,
  };
}

export async function busyStop(trial: Trial): Promise<Injection> {
  if (!HAS_SIGNALS) return NO_SIGNALS;
  const receiver = receiverOf(trial);
  const { held, stop } = holdWrites(receiver);
  const canHold = receiver.hold !== undefined;
  // Without a held write, a held commit keeps the program from finishing.
  const commits = canHold ? null : await holdNextCommits(trial);
  const inputs = await trial.feed(canHold ? RECORDS : BACKLOG);
  const hasBegun = (): boolean => inputs.some((input) => trial.ledger.countOf(input) > 0);
  const isBusy = (): boolean => (commits === null ? held.length > 0 : commits.held.length > 0 || hasBegun());
  const wasBusy = await trial.until(isBusy, trial.patienceMs);
  const { program } = trial;
  const promised = trial.brokenPromises();
  if (wasBusy) program.signal("SIGTERM");
  commits?.stop();
  for (const commit of commits?.held ?? []) commit.release();
  const hasAbandoned = wasBusy && (await trial.idle(() => program.isGone, trial.scaled(SLOW_WRITE_MS)));
  stop();
  for (const write of held) {
    if (hasAbandoned) write.drop();
    else write.release();
  }
  if (!wasBusy) return NO_WRITE;
  const signals = await untilStopped(trial, program);
  const unpromised = inputs.filter((input) => !trial.isPromised(input));
  await trial.start();
  const moment = canHold ? "while a write was slow" : "while it was busy";
  return { when: `Your program was stopped with ${signals}, ${moment}.`, promised, unpromised };
}

/** Gives a program that has got SIGTERM time to exit, and then kills what is left. Returns the signals that it took. */
async function untilStopped(trial: Trial, program: Program): Promise<string> {
  const hasStopped = await trial.idle(() => program.isGone, trial.scaled(GRACEFUL_STOP_MS));
  await trial.killAll();
  trial.traffic.memberships.forget();
  return hasStopped ? "SIGTERM" : "SIGTERM, and with SIGKILL when it did not exit";
}
