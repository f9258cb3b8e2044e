// Scenarios that break a database or service through its proxy.

import { counted } from "../../core/base/text.ts";
import { awakeMs } from "../../runtime/time/awake-time.ts";
import type { Link } from "../dependencies/link.ts";
import type { DependencyProxy } from "../dependencies/proxy.ts";
import type { Input, Written } from "../ledger.ts";
import type { Output } from "../outputs/output.ts";
import { RECORDS } from "../trial/baseline.ts";
import { settle } from "../trial/settle.ts";
import { isSameState, stateOf } from "../trial/state.ts";
import type { Trial } from "../trial/trial.ts";
import { type Injection, NO_WRITE } from "./injection.ts";
import { killWhileHeld } from "./kills.ts";
import { ARRIVAL_MS, commitWaitMs, FIRST_WAVE, holdWrites, untilBrokenPromise } from "./moments.ts";

/** Number of failures that exhausts the usual limits on retries. Spring Kafka's default is ten attempts. */
const ENOUGH_FAILURES = 12;
/** Factor by which an outage may grow, until a program that retries slowly has had that many failures. */
const MAX_EXTENSION = 3;
/** Number of requests after a record's first one that are made to fail, one at a time. */
const MAX_LATER_STEPS = 3;
/** Time for a relay to poll its outbox, in ms. */
const OVERTAKING_MS = 6000;
/** Time after which the store is queried although no response waits, in ms. */
const CHANGE_POLL_MS = 500;

type Round = (trial: Trial, proxy: DependencyProxy) => Promise<Injection>;

export function dependencyDown(trial: Trial): Promise<Injection> {
  return inRounds(trial, [refuseConnections]);
}

export function writeFails(trial: Trial): Promise<Injection> {
  const stepsPerRecord = Math.max(...trial.proxies.map(({ steps }) => steps)) / trial.ledger.inputs.length;
  // The average says nothing about one path among several.
  const length =
    trial.path === null ? Math.min(MAX_LATER_STEPS, Math.max(1, Math.ceil(stepsPerRecord) - 1)) : MAX_LATER_STEPS;
  const laterSteps = Array.from(
    { length },
    (_, at): Round =>
      (_, proxy) =>
        cutLaterStep(trial, proxy, at + 1),
  );
  return inRounds(trial, [cutWrites, ...(trial.ledger.rows === null ? [] : [cutWhileSending]), ...laterSteps]);
}

export function killDuringWrite(trial: Trial): Promise<Injection> {
  const kill: Round = async (_, proxy) => (await killWhileHeld(trial, proxy, () => proxy.label)) ?? noWrite(proxy);
  return inRounds(trial, trial.options.endpoint === null ? [kill] : [delayCommit, kill]);
}

export function responseLost(trial: Trial): Promise<Injection> {
  const { store } = trial;
  if (store === null) return inRounds(trial, [loseFirstResponse]);
  return inRounds(trial, [(_, proxy) => loseCommitResponse(trial, proxy, store), loseFirstResponse]);
}

/** Runs each round on each dependency. Stops after one that has done harm, so that the report names its fault. */
async function inRounds(trial: Trial, rounds: readonly Round[]): Promise<Injection> {
  const unused = trial.proxies.find(({ isUsed }) => !isUsed);
  if (unused !== undefined) {
    const place = unused.dependency.variable === null ? unused.label : `the address in ${unused.label}`;
    return { when: "", doubt: `The program did not use ${place}, so it could not be broken.` };
  }
  const duplicates = trial.ledger.watchDuplicates();
  const done: Injection[] = [];
  const skipped: Injection[] = [];
  for (const proxy of trial.proxies) {
    if (!rounds.includes(refuseConnections) && isOffPath(trial, proxy)) {
      skipped.push({ when: "", missed: `No request to ${proxy.label} had the id of such a record.` });
      continue;
    }
    for (const round of rounds) {
      if (done.length > 0) {
        const isHarmed = (await settle(trial)).kind !== "done" || (trial.expectsExactlyOnce && duplicates().length > 0);
        if (isHarmed) return done[done.length - 1];
      }
      done.push(await round(trial, proxy));
    }
  }
  const missed = [...done, ...skipped].find((each) => each.missed !== undefined)?.missed;
  const injected = done.filter(({ when }) => when !== "");
  // An aggregate is judged later, so any of the faults may be the cause.
  if (trial.options.aggregate) return { when: injected.map(({ when }) => when).join(" Later: "), missed };
  return { when: "", ...injected.at(-1), missed };
}

/** Returns whether the proxy recognizes only the writes of other paths, so that waiting for one is pointless. */
function isOffPath({ path, records }: Trial, { seenIds }: DependencyProxy): boolean {
  return path !== null && seenIds.size > 0 && ![...seenIds].some((id) => records.kindOf(id) === path.kind);
}

function noWrite({ label }: DependencyProxy): Injection {
  return { when: "", missed: `No write to ${label} was recognized. The connection must not be encrypted.` };
}

async function refuseConnections(trial: Trial, proxy: DependencyProxy): Promise<Injection> {
  const startMs = awakeMs();
  proxy.refuse();
  await trial.feed(RECORDS);
  await untilBrokenPromise(trial, trial.options.outageMs);
  await proxy.accept();
  trial.onProgress();
  return { when: `${proxy.label} closed its connections, and refused new ones for ${secondsSince(startMs)}.` };
}

/** A pool waits for a server that is down, and so hides the outage. A write that fails on a connection is not hidden. */
async function cutWrites(trial: Trial, proxy: DependencyProxy): Promise<Injection> {
  const { outageMs } = trial.options;
  let promised: readonly Input[] = [];
  let [failures, startMs, lastMs] = [0, 0, 0];
  const stop = proxy.watchWrites((link) => {
    lastMs = awakeMs();
    if (failures++ === 0) [promised, startMs] = [trial.brokenPromises(), lastMs];
    link.cut();
  });
  await trial.feed(RECORDS);
  if (await trial.until(() => failures > 0, trial.patienceMs)) {
    const hasStoppedTrying = (): boolean => awakeMs() - lastMs >= trial.scaled(outageMs / 2);
    const isOver = (): boolean =>
      awakeMs() - startMs >= outageMs && (failures >= ENOUGH_FAILURES || hasStoppedTrying() || !trial.isFromTopic);
    await untilBrokenPromise(trial, trial.scaled(MAX_EXTENSION * outageMs), isOver);
  }
  stop();
  trial.onProgress();
  if (failures === 0) return noWrite(proxy);
  const times = failures === 1 ? "a write" : `each of ${failures} writes in ${secondsSince(startMs)}`;
  return { when: `The connection to ${proxy.label} was cut at ${times}.`, promised };
}

/** Lets `passed` requests succeed, and cuts the next one. A program may handle the failures of each in another way. */
async function cutLaterStep(trial: Trial, proxy: DependencyProxy, passed: number): Promise<Injection> {
  let count = 0;
  const stop = proxy.watchSteps((link, { isWrite }) => {
    if ((count === 0 && !isWrite) || count++ < passed) return;
    stop();
    link.cut();
  });
  const inputs = await trial.feed(FIRST_WAVE);
  await trial.until(() => count > passed || inputs.every((input) => trial.ledger.isDone(input)), trial.patienceMs);
  stop();
  if (count <= passed) return { when: "" };
  const when = `The connection to ${proxy.label} was cut at one request, after ${counted(passed, "request")} had succeeded.`;
  return { when, isMidRecord: true };
}

/** Rolls back a transaction that the program keeps open while it sends the event. */
async function cutWhileSending(trial: Trial, proxy: DependencyProxy): Promise<Injection> {
  const { held, stop } = holdWrites(trial.output);
  await trial.feed(FIRST_WAVE);
  const isSending = await trial.until(() => held.length > 0, trial.patienceMs);
  if (isSending) for (const link of proxy.links) link.cut();
  stop();
  for (const write of held) write.release();
  return isSending ? { when: `The connections to ${proxy.label} were cut while an event was being sent.` } : NO_WRITE;
}

/** Lets later transactions overtake one, whose rows a relay with a cursor then never sees. */
async function delayCommit(trial: Trial, proxy: DependencyProxy): Promise<Injection> {
  const writers = new Set<Link>();
  const held: Link[] = [];
  const stop = proxy.watchSteps((link, { isWrite, isCommit }) => {
    if (isWrite) writers.add(link);
    if (!isCommit || !writers.has(link)) return;
    stop();
    link.requests.isHeld = true;
    held.push(link);
  });
  await trial.feed(1);
  await trial.until(() => held.length > 0 || !trial.source.isAwaitingResponse, trial.patienceMs);
  stop();
  if (held.length === 0) return { when: "" };
  const later = await trial.feed(FIRST_WAVE);
  await trial.until(() => later.every((input) => trial.ledger.isDone(input)), trial.scaled(OVERTAKING_MS));
  held[0].requests.release();
  return { when: `One COMMIT reached ${proxy.label} only after those of later requests.`, isOvertaken: true };
}

/** Loses the response to the first request for a record, which may for example mark the record as seen. */
async function loseFirstResponse(trial: Trial, proxy: DependencyProxy): Promise<Injection> {
  const links: Link[] = [];
  const stop = proxy.watchWrites((link) => {
    stop();
    link.responses.isHeld = true;
    links.push(link);
  });
  await trial.feed(FIRST_WAVE);
  const isAnswered = await trial.until(() => links[0]?.responses.length > 0, trial.patienceMs);
  stop();
  links[0]?.cut();
  if (!isAnswered) return noWrite(proxy);
  return { when: `${proxy.label} carried out a request for a record, but the connection was cut before the response.` };
}

/**
 * Loses the response that confirms a change of the store, such as that to a COMMIT. To find it in any protocol, this
 * holds each response until a query has shown that the store is still unchanged.
 */
async function loseCommitResponse(trial: Trial, proxy: DependencyProxy, store: Output): Promise<Injection> {
  await commitWaitMs(trial);
  const before = stateOf(await store.read(true));
  const waiting = (): Link[] => [...proxy.links].filter(({ responses }) => responses.length > 0);
  const stop = proxy.holdResponses();
  let victims: Link[] = [];
  let hasChanged = false;
  const fed = new Set((await trial.feed(FIRST_WAVE)).map(({ id }) => id));
  const differs = (rows: readonly Written[]): boolean =>
    trial.options.aggregate
      ? !isSameState(stateOf(rows), before)
      : rows.some(({ ids }) => ids.some((id) => fed.has(id)));
  for (const deadline = awakeMs() + trial.patienceMs; !hasChanged && awakeMs() < deadline;) {
    await trial.idle(() => waiting().length > 0, CHANGE_POLL_MS);
    const counts = waiting().map(({ responses }) => [responses, responses.length] as const);
    hasChanged = differs(await store.read(true));
    if (!hasChanged) for (const [responses, count] of counts) responses.pass(count);
  }
  if (hasChanged) {
    await trial.idle(() => false, trial.scaled(ARRIVAL_MS));
    victims = waiting();
  }
  for (const link of victims) link.cut();
  stop();
  if (victims.length > 0)
    return {
      when: `A write to the store succeeded, but the connection to ${proxy.label} was cut before the response.`,
    };
  // The store may be in another of the dependencies.
  if (hasChanged && trial.proxies.length > 1) return { when: "" };
  return { when: "", missed: `No write through ${proxy.label} changed the store.` };
}

function secondsSince(startMs: number): string {
  return `${Math.max(1, Math.round((awakeMs() - startMs) / 1000))} s`;
}
