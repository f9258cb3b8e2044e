import { awakeMs } from "../../runtime/time/awake-time.ts";
import { PARTITIONS } from "../inputs/templates.ts";
import type { Input } from "../ledger.ts";
import { MAX_EXITS, type Trial } from "./trial.ts";

/** Quiet time after which a record without output is lost, if the program has committed past it, in ms. */
const QUIET_AFTER_COMMIT_MS = 2000;
/** The same if only later records show that the program has moved on. */
const QUIET_AFTER_PROBES_MS = 7000;
/** Number of instances, and of aborts, that get probes. Without a limit, a program that crashes in a loop would seem to progress. */
const MAX_PROBE_ROUNDS = 3;
/** Minimum patience after a broker's death, because clients may retry with long pauses, in ms. */
const FAILOVER_PATIENCE_MS = 60_000;
/** Pause before the next look at an open transaction, or at an endpoint that rejects the probes, in ms. */
const RETRY_MS = 500;

/** How a scenario's records ended up. */
export type Settled =
  | { readonly kind: "done" | "lost"; readonly missing: readonly Input[] }
  | {
      readonly kind: "crashing" | "silent" | "rebalancing";
      readonly missing: readonly Input[];
      readonly waitedMs: number;
    };

/** Feeds one more record of each kind to each partition, and waits until the current records are done, lost or stuck. */
export async function settle(trial: Trial): Promise<Settled> {
  const { ledger, traffic, scenario, source, isFromTopic } = trial;
  const { memberships } = traffic;
  const hasEndpoint = trial.options.endpoint !== null;
  // A program that does not read a topic owes only the records that it has confirmed.
  const isOwed = (input: Input): boolean => (isFromTopic || trial.isPromised(input)) && !ledger.isDone(input);
  const missing = (): Input[] => trial.inputs.filter((input) => isOwed(input) || ledger.isMismatched(input));
  const quietMs = (): number => trial.quietMs;
  const patienceMs = (): number =>
    Math.max(trial.patienceMs, ["leader-dies", "long-outage"].includes(scenario) ? FAILOVER_PATIENCE_MS : 0);
  // Probes take all paths, so that no handler is still repeating older records when the next fault comes.
  const feedProbes = (): Promise<Input[]> => trial.send(trial.records.take(PARTITIONS, ledger.pattern, null));
  let probes: readonly Input[] = [];
  let [probedStart, rounds] = [0, 0];
  let [probedAborts, abortRounds] = [traffic.aborts, 0];
  const hasRestarted = (): boolean => probedStart !== trial.starts && rounds < MAX_PROBE_ROUNDS;
  // A program that aborts and does not rewind may have discarded the probes too, and would then seem stuck.
  const hasAborted = (): boolean => probedAborts !== traffic.aborts && abortRounds < MAX_PROBE_ROUNDS;
  const needsProbes = (): boolean => trial.isReady && (hasRestarted() || hasAborted());
  const isAccepted = (): boolean => probes.some((probe) => ledger.expectedOf(probe) > 0 && trial.isPromised(probe));
  // After a fault, an endpoint may reject a few requests, for example on the stale connections of its pool.
  const areRejected = (): boolean => hasEndpoint && trial.isReady && !source.isAwaitingResponse && !isAccepted();
  const hasMovedOn = (): boolean => {
    if (hasEndpoint) return isAccepted() && !probes.some(isOwed);
    return rounds > 0 && probes.every((probe) => (isFromTopic ? ledger.isDone(probe) : trial.isPromised(probe)));
  };
  // A member of a group may check its sends only before its next commit, and then read the records again.
  const uncommittedMs = (): number =>
    hasEndpoint ? patienceMs() : trial.scaled(QUIET_AFTER_PROBES_MS) + (traffic.groups.size > 0 ? patienceMs() : 0);
  const isSilent = (): boolean => quietMs() >= Math.max(patienceMs(), hasMovedOn() ? uncommittedMs() : 0);
  const verdict = (): "done" | "lost" | null => {
    if (rounds === 0 || traffic.hasPendingSends) return null;
    if (source.isAwaitingResponse && !isSilent()) return null;
    // A consumer that has dropped out of its group must show that it can still commit.
    if (memberships.overruns > 0) return null;
    if (missing().length === 0) return hasMovedOn() ? "done" : null;
    // After its commit, a record may still be on its way through a later stage.
    const isPromised = !trial.mayDeliverLater && missing().every((input) => trial.isPromised(input));
    if (isPromised && quietMs() >= trial.scaled(QUIET_AFTER_COMMIT_MS)) return "lost";
    return hasMovedOn() && trial.isReady && quietMs() >= uncommittedMs() ? "lost" : null;
  };
  trial.progressMs = awakeMs();
  for (;;) {
    const isDue = (): boolean => needsProbes() || areRejected() || memberships.isLooping || isSilent();
    await trial.until(() => isDue() || verdict() !== null, Number.POSITIVE_INFINITY);
    if (memberships.isLooping) return rebalancing(trial);
    if (needsProbes()) {
      if (hasRestarted()) rounds++;
      else abortRounds++;
      [probedStart, probedAborts] = [trial.starts, traffic.aborts];
      probes = await feedProbes();
      trial.progressMs = awakeMs();
      continue;
    }
    await trial.refresh(true);
    const wasSilent = isSilent();
    const kind = verdict();
    // An open transaction hides all later records from the reader.
    if (kind === "done" || (kind === "lost" && (await trial.stage.openTransactions()).length === 0))
      return { kind, missing: missing() };
    const stuck = isFromTopic ? missing() : probes;
    if (trial.exits >= MAX_EXITS) return { kind: "crashing", missing: stuck, waitedMs: quietMs() };
    if (wasSilent) return { kind: "silent", missing: stuck, waitedMs: quietMs() };
    await trial.until(() => false, RETRY_MS);
    if (areRejected()) probes = await feedProbes();
  }
}

export function rebalancing(trial: Trial): Extract<Settled, { waitedMs: number }> {
  const missing = trial.inputs.filter((input) => !trial.isPromised(input));
  return { kind: "rebalancing", missing, waitedMs: trial.quietMs };
}
