// Scenarios in which the program loses its partitions while it handles records.

import { RECORDS } from "../trial/baseline.ts";
import { HAS_SIGNALS } from "../trial/program.ts";
import type { Trial } from "../trial/trial.ts";
import { type Injection, NO_SIGNALS, NO_WRITE } from "./injection.ts";
import { ARRIVAL_MS, commitWaitMs, holdNextCommits, holdWrites, noCommitsText, receiverOf } from "./moments.ts";

/** Time for a resumed instance to do damage, in ms. */
const ZOMBIE_MS = 2500;
/** Longest max.poll.interval.ms that a held write really outlasts. Clients' requests time out after 30 s. */
const MAX_AWAITED_INTERVAL_MS = 20_000;
/** Time for a client to notice that max.poll.interval.ms has passed, in ms. */
const NOTICE_MS = 1500;
/** Number of records that arrive together, so that one poll can return more than a slow handler manages. */
const BACKLOG = 30;

export async function zombie(trial: Trial): Promise<Injection> {
  if (!HAS_SIGNALS) return NO_SIGNALS;
  const { ledger, traffic, program: zombie } = trial;
  const writes = holdWrites(trial.output);
  // A transaction that the zombie opened would block its successor until the transaction's timeout.
  const opening = trial.holdRequests({
    apis: ["AddPartitionsToTxn", "AddOffsetsToTxn", "Produce"],
    where: ({ transactionalId }) => transactionalId !== null,
  });
  const commits = trial.holdCommits();
  const holds = [writes, opening, commits];
  const release = (): void => {
    for (const { stop } of holds) stop();
    for (const { held } of holds) for (const each of held) each.release();
  };
  await trial.feed(RECORDS);
  const isWorking = (): boolean =>
    writes.held.length + opening.held.length > 0 ||
    commits.held.some(({ summary, request }) => trial.inputs.some((input) => traffic.covers(summary, request, input)));
  await trial.until(() => {
    // A late commit of earlier records would keep the program from reaching the new ones.
    if (!isWorking()) for (const request of commits.held.splice(0)) request.release();
    return isWorking();
  }, trial.patienceMs);
  if (!isWorking() || trial.program !== zombie) {
    release();
    return NO_WRITE;
  }
  zombie.signal("SIGSTOP");
  await trial.idle(() => false, trial.scaled(ARRIVAL_MS));
  for (const { stop } of holds) stop();
  await trial.stage.expireMembers(traffic.memberIds);
  await trial.start();
  const successor = trial.program;
  const isFinished = (): boolean => traffic.isReading && trial.inputs.every((input) => ledger.isDone(input));
  await trial.until(() => isFinished() || successor.end !== null, trial.patienceMs);
  if (!isFinished()) {
    const problem = successor.end ?? `did not finish the records within ${Math.round(trial.patienceMs / 1000)} s`;
    await trial.restart(() => {
      for (const { held } of holds) for (const each of held) each.drop();
    });
    const missed = `The second instance ${problem}. If the program cannot run twice, skip this scenario.`;
    return { when: "Your program was frozen, and then killed.", missed };
  }
  const duplicates = ledger.watchDuplicates();
  zombie.signal("SIGCONT");
  release();
  await trial.until(() => duplicates().length > 0 || zombie.end !== null, trial.scaled(ZOMBIE_MS));
  await trial.restart();
  return { when: "Your program was frozen until a second instance had taken over its partitions, and then resumed." };
}

export async function slowHandler(trial: Trial): Promise<Injection> {
  const { ledger, traffic, stage } = trial;
  const { memberships } = traffic;
  await commitWaitMs(trial);
  if (trial.commitDelayMs === null) return { when: "", missed: noCommitsText(trial) };
  const receiver = receiverOf(trial);
  // To the group, a late commit looks the same as a late write.
  const { held, stop } = receiver.hold === undefined ? await holdNextCommits(trial) : holdWrites(receiver);
  const inputs = await trial.feed(BACKLOG);
  const isHeld = await trial.until(() => held.length > 0, trial.patienceMs);
  const intervalMs = memberships.pollIntervalMs ?? Number.POSITIVE_INFINITY;
  const isAwaited = intervalMs <= MAX_AWAITED_INTERVAL_MS;
  if (isHeld && isAwaited) await trial.until(() => false, intervalMs + NOTICE_MS);
  if (isHeld) await stage.expireMembers(traffic.memberIds);
  memberships.forget();
  stop();
  for (const each of held) each.release();
  if (!isHeld) return NO_WRITE;
  // The program may only learn at its next heartbeat or commit that it has to join again.
  const isOver = (): boolean =>
    inputs.every((input) => ledger.expectedOf(input) === 0 || trial.isPromised(input)) ||
    memberships.isLooping ||
    trial.quietMs >= trial.patienceMs;
  trial.onProgress();
  await trial.until(isOver, Number.POSITIVE_INFINITY);
  if (traffic.isShareConsumer)
    return { when: "Your program lost its record locks, as after a handler that outlasts them." };
  const limit = `max.poll.interval.ms${Number.isFinite(intervalMs) ? ` (${intervalMs / 1000} s)` : ""}`;
  return {
    when: isAwaited
      ? `${inputs.length} records arrived together, and one took longer than ${limit}.`
      : `Your program was removed from its group while it handled a record, as after ${limit}.`,
  };
}
