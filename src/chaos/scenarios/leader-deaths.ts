// The scenario in which a broker dies.

import { placeOf } from "../ledger.ts";
import { RECORDS } from "../trial/baseline.ts";
import { READY_TIMEOUT_MS } from "../trial/stage.ts";
import type { Trial } from "../trial/trial.ts";
import { type Injection, NO_WRITE } from "./injection.ts";
import { aimedOutput, commitWaitMs, holdWrites, untilBrokenPromise, untilCommitHeld } from "./moments.ts";

/** Time for a leader to append a request that it can never acknowledge, in ms. */
const APPEND_MS = 400;

export async function leaderDies(trial: Trial): Promise<Injection> {
  // The broker that died for the previous path may still be catching up.
  if (!(await trial.idle(() => trial.stage.isInSync, READY_TIMEOUT_MS)))
    return { when: "", doubt: "The cluster was unhealthy: a replica did not rejoin the ISR." };
  return trial.options.outputTopic === null ? inputLeaderDies(trial) : outputLeaderDies(trial);
}

async function outputLeaderDies(trial: Trial): Promise<Injection> {
  const { cluster } = trial.stage;
  const commitMs = await commitWaitMs(trial);
  const writes = holdWrites(aimedOutput(trial), true);
  await trial.feed(RECORDS);
  if (!(await trial.until(() => writes.held.length > 0, trial.patienceMs))) {
    writes.stop();
    return NO_WRITE;
  }
  const [{ broker: id }] = writes.held;
  // A follower's fetch that is already waiting would still get the records, so wait for the next ones.
  const fetches = trial.holdRequests({ apis: ["Fetch"], broker: id, isForBrokers: true });
  const isIsolated = await trial.idle(
    () => new Set(fetches.held.map(({ summary }) => summary.clientId)).size >= cluster.brokers.length - 1,
    trial.patienceMs,
  );
  writes.stop();
  for (const write of writes.held) write.release();
  await trial.idle(() => false, trial.scaled(APPEND_MS));
  if (trial.traffic.settings.acks !== -1) await untilBrokenPromise(trial, commitMs);
  const promised = trial.brokenPromises();
  await replace(trial, id, fetches.stop);
  const when = `Broker ${id} died after it had received a batch, but before its followers had copied it.`;
  return isIsolated ? { when, promised } : { when, missed: `The followers of broker ${id} could not be held back.` };
}

/** Kills the broker that has a commit, which also leads the input. Without commits, only the reads are interrupted. */
async function inputLeaderDies(trial: Trial): Promise<Injection> {
  const { held, stop } = await untilCommitHeld(trial);
  const input = placeOf(trial.inputs[0]);
  const id = held[0]?.summary.broker ?? (trial.stage.leaders().get(input) as number);
  await replace(trial, id, () => {
    stop();
    for (const commit of held) commit.release();
  });
  return {
    when:
      held.length === 0
        ? `Broker ${id}, the leader of ${input}, died.`
        : `Broker ${id} died before it had stored your program's commit, so that commit failed.`,
  };
}

/** Kills a broker, calls `onDead`, and starts the broker again once others lead its partitions. */
async function replace(trial: Trial, id: number, onDead: () => void): Promise<void> {
  const { stage } = trial;
  stage.cluster.broker(id).kill();
  onDead();
  await trial.idle(() => ![...stage.leaders().values()].includes(id), trial.patienceMs);
  stage.cluster.broker(id).start();
}
