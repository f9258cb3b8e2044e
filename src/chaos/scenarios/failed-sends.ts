// Scenarios in which a write to the output fails.

import { awakeMs } from "../../runtime/time/awake-time.ts";
import type { HeldWrite } from "../outputs/output.ts";
import { RECORDS } from "../trial/baseline.ts";
import type { Trial } from "../trial/trial.ts";
import { type Injection, NO_WRITE } from "./injection.ts";
import { aimedOutput, FIRST_WAVE, holdWrites, promiseText, untilBrokenPromise } from "./moments.ts";

/** Time for a second request to follow a held one, in ms. */
const SECOND_BATCH_MS = 700;

export async function firstBatchFails(trial: Trial): Promise<Injection> {
  const { held, stop } = holdWrites(aimedOutput(trial));
  await trial.feed(FIRST_WAVE);
  if (await trial.until(() => held.length > 0, trial.patienceMs)) {
    await trial.feed(RECORDS - FIRST_WAVE);
    // A second batch is not enough: it may be the rest of the first wave, which has other keys.
    await trial.until(() => false, trial.scaled(SECOND_BATCH_MS));
  }
  stop();
  if (held.length === 0) return NO_WRITE;
  const failed = overtakable(held) ?? held[0];
  const others = overtakable(held) === undefined ? "" : ", and accepted the next one";
  failed.fail("retriable");
  for (const write of held) write.release();
  return { when: `Broker ${failed.broker} rejected one batch with NOT_ENOUGH_REPLICAS${others}.` };
}

/** Returns the first write that another one follows on the same connection. */
function overtakable(held: readonly HeldWrite[]): HeldWrite | undefined {
  return held.find((write, at) => held.slice(at + 1).some(({ connection }) => connection === write.connection));
}

export async function sendFails(trial: Trial): Promise<Injection> {
  const { held, stop } = holdWrites(aimedOutput(trial));
  await trial.feed(RECORDS);
  await trial.until(() => held.length > 0, trial.patienceMs);
  stop();
  if (held.length === 0) return NO_WRITE;
  const [{ broker, fail }, ...others] = held;
  const promised = trial.brokenPromises();
  fail("fatal");
  for (const write of others) write.release();
  return {
    promised,
    when:
      broker === 0
        ? "The endpoint responded to one call with status 500."
        : `Broker ${broker} rejected one batch with UNKNOWN_SERVER_ERROR, which clients do not retry.`,
  };
}

export async function longOutage(trial: Trial): Promise<Injection> {
  const { brokerOutageMs } = trial.options;
  const { held, stop } = holdWrites(aimedOutput(trial));
  await trial.feed(RECORDS);
  if (!(await trial.until(() => held.length > 0, trial.patienceMs))) {
    stop();
    return NO_WRITE;
  }
  const startMs = awakeMs();
  if (trial.mayDeliverLater) await trial.until(() => false, brokerOutageMs);
  else await untilBrokenPromise(trial, brokerOutageMs);
  const when = `No broker responded to writes for ${Math.round((awakeMs() - startMs) / 1000)} s.`;
  const promised = trial.brokenPromises();
  // A program may exit, or leave its group, as often as it likes while it cannot write.
  if (promised.length === 0 && trial.program.end === null) {
    stop();
    for (const write of held) write.release();
    trial.traffic.memberships.forget();
    trial.onProgress();
    return { when };
  }
  await trial.restart(() => {
    stop();
    for (const write of held) write.drop();
  });
  return {
    when: promised.length === 0 ? when : `${when} Your program was killed after ${promiseText(trial, promised)}.`,
    promised,
  };
}
