// A second instance joins a busy one, which then leaves.

import { awakeMs } from "../../runtime/time/awake-time.ts";
import { PARTITIONS } from "../inputs/templates.ts";
import { HAS_SIGNALS, type Program } from "../trial/program.ts";
import type { Trial } from "../trial/trial.ts";
import { type Injection, NO_SIGNALS } from "./injection.ts";
import { commitWaitMs, noCommitsText } from "./moments.ts";
import { GRACEFUL_STOP_MS } from "./stops.ts";

/** Pause between records, in ms. It is short, so that a program's buffer is rarely empty when it loses a partition. */
const FEED_INTERVAL_MS = 40;
/** Time for which both instances work, in ms. */
const OVERLAP_MS = 1500;
/** Number of unhandled records at which the load pauses, so that a slow program can catch up. */
const MAX_BACKLOG = 80;
/** Limit for the records of one step, because each look at the output reads all of it. */
const MAX_RECORDS = 300;

export async function rollingDeploy(trial: Trial): Promise<Injection> {
  if (!HAS_SIGNALS) return NO_SIGNALS;
  await commitWaitMs(trial);
  if (trial.commitDelayMs === null) return { when: "", missed: noCommitsText(trial) };
  const { program: first, traffic } = trial;
  const hasJoined = await scaleOut(trial, first);
  const second = trial.program;
  if (!hasJoined && first.end === null) {
    const problem = second.end ?? `got no partition within ${Math.round(trial.patienceMs / 1000)} s`;
    await trial.restart();
    const missed = `The second instance ${problem}. If the program cannot run twice, skip this scenario.`;
    return { when: "A second instance was started under load, and then both were killed.", missed };
  }
  const end = first.end ?? "was stopped with SIGTERM";
  first.signal("SIGTERM");
  await underLoad(trial, () => first.isGone, trial.scaled(GRACEFUL_STOP_MS));
  await trial.retire(first);
  await underLoad(trial, () => traffic.isReading, trial.patienceMs);
  traffic.memberships.forget();
  return { when: `A second instance joined under load, and then the first one ${end}.` };
}

/** Starts a second instance, and lets both work. Returns whether it has read the input. */
async function scaleOut(trial: Trial, first: Program): Promise<boolean> {
  const { connections } = trial.traffic;
  await trial.start();
  const { program: second } = trial;
  const hasEnded = (): boolean => first.end !== null || second.end !== null;
  await trial.until(() => connections.hasNew || hasEnded(), trial.patienceMs);
  await underLoad(trial, () => connections.hasNewReader || hasEnded(), trial.patienceMs);
  if (!connections.hasNewReader) return false;
  await underLoad(trial, hasEnded, OVERLAP_MS);
  return true;
}

/** Feeds records until `condition` is true or `timeoutMs` have passed. */
async function underLoad(trial: Trial, condition: () => boolean, timeoutMs: number): Promise<void> {
  const { inputs, ledger } = trial;
  const limit = inputs.length + MAX_RECORDS;
  for (const deadline = awakeMs() + timeoutMs; awakeMs() < deadline;) {
    const backlog = inputs.filter((input) => !ledger.isDone(input) && !trial.isPromised(input));
    if (backlog.length < MAX_BACKLOG && inputs.length < limit) await trial.feed(PARTITIONS);
    if (await trial.until(condition, 0)) return;
    await trial.idle(condition, FEED_INTERVAL_MS);
  }
}
