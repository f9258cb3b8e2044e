import { pause } from "../../admin/readiness.ts";
import { endingTransactions } from "../../core/server/test-hooks.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { servedMs } from "../../runtime/time/served-time.ts";
import type { ClusterParts } from "./cluster-parts.ts";
import type { InProcessBroker } from "./in-process-broker.ts";
import { removeAllMembers } from "./restored-brokers.ts";
import { DUE_WORK_TIMEOUT_MS, POLL_MS, pollWhile, withTimeout } from "./work-limit.ts";

/**
 * Advances the brokers' wall clocks. Resolves when all running brokers have done the work that
 * became due. If `areSilent`, all members are first removed from their groups, and rejoin
 * afterwards.
 */
export async function advanceClocks(parts: ClusterParts, ms: number, areSilent: boolean): Promise<void> {
  const { brokers, clients, readyTimeoutMs } = parts;
  // Only leaders and coordinators do the work, so wait for those that are about to take over.
  await waitForWork(parts, "The clock was not advanced, because", readyTimeoutMs, () =>
    pendingFailover(brokers, replaceableBrokers(parts)),
  );
  await waitForMarkers(brokers);
  clients.mayHaveLostGroups = true;
  if (!areSilent) return skipTime(parts, ms);
  await clients.holdDuring(async () => {
    await withTimeout(readyTimeoutMs, "The group members' sessions did not expire", (check) =>
      removeAllMembers(parts, activeBrokers(parts), "the session expired in skipped time", check),
    );
    await skipTime(parts, ms);
  });
}

async function skipTime(parts: ClusterParts, ms: number): Promise<void> {
  parts.shared.clock.skip(ms);
  await waitForWork(parts, "The clock was advanced, but", DUE_WORK_TIMEOUT_MS, () => {
    const active = activeBrokers(parts);
    const reasons = parts.brokers.map((broker) => broker.runDueChecks());
    // An isolated broker cannot finish its work. It follows the new leaders when it returns.
    return reasons.find((reason, index) => reason !== null && active.includes(parts.brokers[index])) ?? null;
  });
}

/** Returns the brokers that the other brokers do not replace. */
function activeBrokers(parts: ClusterParts): InProcessBroker[] {
  const replaceable = replaceableBrokers(parts);
  return parts.brokers.filter((broker) => !replaceable.includes(broker));
}

/** Waits until `unfinished` returns null. On timeout, throws a `Failure` that begins with `problem`. */
async function waitForWork(
  parts: ClusterParts,
  problem: string,
  timeoutMs: number,
  unfinished: () => string | null,
): Promise<void> {
  const deadline = servedMs() + timeoutMs;
  for (;;) {
    parts.requireNotStopped();
    const reason = unfinished();
    if (reason === null) return;
    if (servedMs() > deadline) {
      throw new Failure(
        `${problem} ${reason} after ${timeoutMs / 1000} s.`,
        "Check that each partition has a leader and enough in-sync replicas.",
        ExitCode.notReady,
      );
    }
    await pause(POLL_MS);
  }
}

/**
 * Waits for the markers of transactions that clients have already ended, because these markers
 * must be written before time is skipped. Gives up if a partition does not accept its marker.
 */
async function waitForMarkers(brokers: readonly InProcessBroker[]): Promise<void> {
  const ending = () =>
    brokers.flatMap(({ state, node }) => (state === "running" && node !== null ? endingTransactions(node) : []));
  const awaited = new Set(ending());
  await pollWhile(() => ending().some((each) => awaited.has(each)));
}

/**
 * Returns the brokers that are down, or that a network partition separates from a majority. The
 * list is empty if the running brokers that remain are no majority, because they then cannot take
 * over.
 */
function replaceableBrokers({ brokers, faults }: ClusterParts): readonly InProcessBroker[] {
  const isMajority = (some: readonly InProcessBroker[]): boolean => 2 * some.length > brokers.length;
  const running = brokers.filter(({ state }) => state === "running");
  const connected = running.filter(({ plan: { id } }) =>
    isMajority(running.filter(({ plan }) => !faults.separates(id, plan.id))),
  );
  return isMajority(connected) ? brokers.filter((each) => each.state !== "paused" && !connected.includes(each)) : [];
}

/**
 * Describes a partition that one of the `replaceable` brokers still leads, although a running broker
 * could take over. Returns null if there is none.
 */
function pendingFailover(brokers: readonly InProcessBroker[], replaceable: readonly InProcessBroker[]): string | null {
  if (replaceable.length === 0) return null;
  const successors = brokers.filter((each) => each.state === "running" && !replaceable.includes(each));
  for (const { image } of successors) {
    for (const { name, partitions } of image?.topics.byId.values() ?? []) {
      const stuck = partitions.find(
        ({ leader, isr }) =>
          replaceable.some(({ plan }) => plan.id === leader) && successors.some(({ plan }) => isr.includes(plan.id)),
      );
      if (stuck !== undefined)
        return `no broker has replaced broker ${stuck.leader} as leader of ${name}-${stuck.index}`;
    }
  }
  return null;
}
