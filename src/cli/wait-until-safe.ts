import { setTimeout as pause } from "node:timers/promises";
import { NotAcceptedFailure } from "../admin/client/connection-advice.ts";
import { fetchStopObstacles } from "../admin/safe-to-stop.ts";
import { ExitCode, Failure, NoResponseFailure } from "../runtime/failure.ts";
import type { ClusterChoice } from "./options.ts";
import { printable } from "./output/damage-text.ts";
import { note } from "./output/output.ts";
import { connectToChosen } from "./which-cluster.ts";

const RETRY_MS = 500;
/** Least time that the cluster gets to respond, in ms. */
const MIN_LIMIT_MS = 2_000;
/** A starting broker rejects logins until it has the users, so a rejection is final only after this time, in ms. */
const LOGIN_GRACE_MS = 15_000;

/** Waits until any one node can stop, and reports what it waits for. Throws a `Failure` on timeout. */
export async function waitUntilSafe(choice: ClusterChoice, seconds: number, allowsDowntime: boolean): Promise<void> {
  const startMs = performance.now();
  const deadlineMs = startMs + seconds * 1000;
  for (let reported = ""; ; await pause(RETRY_MS)) {
    const obstacles = await fetchObstacles(choice, allowsDowntime, deadlineMs).catch((error) => {
      // The bootstrap server may be the node that is restarting.
      if (!(error instanceof NoResponseFailure)) throw error;
      if (error instanceof NotAcceptedFailure && performance.now() > startMs + LOGIN_GRACE_MS) throw error;
      return [error.message];
    });
    if (obstacles.length === 0) return;
    const text = printable(obstacles.join(" "));
    if (performance.now() >= deadlineMs)
      throw new Failure(`It is not safe to stop a node after ${seconds} s. ${text}`, "", ExitCode.notReady);
    if (text !== reported) note(`Waiting: ${text}`);
    reported = text;
  }
}

async function fetchObstacles(
  choice: ClusterChoice,
  allowsDowntime: boolean,
  deadlineMs: number,
): Promise<readonly string[]> {
  const admin = await connectToChosen(choice, Math.max(Math.ceil(deadlineMs - performance.now()), MIN_LIMIT_MS));
  try {
    return await fetchStopObstacles(admin, allowsDowntime);
  } finally {
    admin.close();
  }
}
