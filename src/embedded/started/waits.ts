// Waits until the brokers and topics of a started cluster are ready for clients.
import { pause } from "../../admin/readiness.ts";
import type { RunningBroker } from "../../cluster/running-cluster.ts";
import { Failure } from "../../runtime/failure.ts";
import { servedMs } from "../../runtime/time/served-time.ts";
import { asHoldfastError, HoldfastError } from "../error.ts";
import { RestoredFailure } from "../lifecycle/restore-queue.ts";
import type { StartedCluster } from "./started-cluster.ts";

const POLL_MS = 5;

export async function waitUntilServing(
  { views, options }: StartedCluster,
  broker: RunningBroker,
  when: string,
): Promise<void> {
  const { id } = broker.plan;
  for (const deadline = servedMs() + options.readyTimeoutMs; ; await pause(POLL_MS)) {
    let reason = "it is fenced";
    try {
      if (await views.isServing(id)) return;
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      reason = error.message.replace(/\.$/, "");
    }
    if (servedMs() > deadline || broker.state !== "running")
      throw new HoldfastError("NOT_READY", `Broker ${id} is not ready ${when}: ${reason}.`);
  }
}

export async function waitUntilInSync(started: StartedCluster, topic: string, timeoutMs: number): Promise<void> {
  const { views, restores } = started;
  const { begun } = restores;
  for (const deadline = servedMs() + timeoutMs; ; await pause(POLL_MS)) {
    const reason = await views.whyNotInSync(topic).catch((error: unknown) => {
      if (restores.begun !== begun) throw new RestoredFailure();
      // Running brokers may be silent because the machine is busy.
      if (error instanceof Failure && started.isMajorityRunning()) return error.message.replace(/\.$/, "");
      throw asHoldfastError(error);
    });
    if (reason === null) return;
    if (restores.begun !== begun) throw new RestoredFailure();
    if (servedMs() > deadline) {
      throw new HoldfastError("NOT_READY", `The topic ${topic} was not in sync within ${timeoutMs} ms: ${reason}.`);
    }
  }
}

/** Throws a `HoldfastError` if every responding broker reports that the topic does not exist. */
export async function requireTopic({ views }: StartedCluster, topic: string): Promise<void> {
  let names: readonly string[];
  try {
    if (!(await views.isUnknown(topic))) return;
    names = await views.topicNames();
  } catch (error) {
    if (error instanceof Failure) return;
    throw error;
  }
  const existing = names.length === 0 ? "There are no topics." : `The topics are ${names.join(", ")}.`;
  throw new HoldfastError("TIMEOUT", `Topic ${topic} does not exist. ${existing}`);
}
