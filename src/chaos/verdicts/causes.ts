// Names the mistake behind a finding.

import { type Input, placeOf } from "../ledger.ts";
import type { ScenarioName } from "../report.ts";
import type { Trial } from "../trial/trial.ts";
import type { Remedy } from "./advice.ts";
import type { Observation } from "./observation.ts";

export type Cause = readonly [because: string, remedy: Remedy];

/** The scenarios in which a write to a dependency fails. */
export const DEPENDENCY_FAILURES: readonly ScenarioName[] = ["dependency-down", "write-fails", "response-lost"];
/** The scenarios in which a write fails, and the program is told. */
export const FAILED_WRITES: readonly ScenarioName[] = ["send-fails", "first-batch-fails", ...DEPENDENCY_FAILURES];

/** `lost` is empty for an aggregate. */
export function whyLost(trial: Trial, observation: Observation, lost: readonly Input[]): Cause {
  const { name, injection, hasExited } = observation;
  const { traffic, options, ledger } = trial;
  const { acks } = traffic.settings;
  const isOnDependency = DEPENDENCY_FAILURES.includes(name) || name === "kill-during-write";
  const hasLostOutputLeader = name === "leader-dies" && options.outputTopic !== null;
  if (acks === 0 && !isOnDependency)
    return ["The producer uses acks=0, so it never learns that a batch did not arrive.", "acks"];
  if (hasLostOutputLeader && acks === 1)
    return ["The producer uses acks=1, so the leader acknowledged records that no other broker had.", "acks"];
  if (injection.isOvertaken)
    return [
      "The relay continues after the last row that it has seen, and so skips a row that is committed late.",
      "no-cursor",
    ];
  if (options.endpoint !== null && name === "send-fails" && hasOutbox(trial))
    return ["The relay of your outbox took the failed send for a success, and never repeated it.", "check-relay"];
  if (lost.some(({ id }) => ledger.rows?.has(id))) return whyMismatched(true);
  const wasPromised = lost.some((input) => injection.promised?.includes(input));
  if (!trial.isFromTopic) return whyUnsent(trial, name, wasPromised);

  const place = placesOf(lost);
  if (name === "dead-letter-fails" && injection.missed === undefined)
    return [`The dead letter was not written, but your program continued past ${place}.`, "check-sends"];
  const isStored = options.outputTopic === null || isOnDependency;
  const hasFailed = FAILED_WRITES.includes(name) || (hasLostOutputLeader && !injection.promised?.length);
  if (hasFailed && !wasPromised) {
    const skipsAnyFailure = ledger.inputsOf("dependency-down").some((input) => !ledger.isDone(input));
    if ((name === "response-lost" || injection.isMidRecord) && !skipsAnyFailure)
      return [`Your program ignored the failure, or had already marked ${place} as handled.`, "mark-last"];
    if (name === "send-fails" && traffic.settings.isTransactional)
      return ["The transaction failed, but your program continued with later records.", "rewind"];
    const write = isOnDependency ? "write" : isStored ? "call" : "send";
    if (hasExited && !traffic.isShareConsumer)
      return [
        `The ${write} failed and your program exited, but it had already committed past ${place}, or marked it as handled.`,
        isStored ? "store-first" : "commit-late",
      ];
    const remedy = ({ write: "check-writes", call: "check-calls", send: "check-sends" } as const)[write];
    return [`The ${write} failed, but your program continued with later records.`, remedy];
  }
  if (name === "poison") return ["Your program skipped valid records together with the invalid ones.", "poison"];
  if (!injection.promised?.length && (traffic.hasNewGroups || trial.commitDelayMs === null || name === "idle-restart"))
    return [`${whyNoOffsets(trial)} After the restart, it skipped ${place}.`, "fixed-group"];
  const state = isStored ? "stored" : "acknowledged";
  if (traffic.isShareConsumer)
    return [
      lost.length === 0 || lost.some((input) => trial.isPromised(input))
        ? `Your program accepted ${place} before the output was ${state}, so the group never delivered that part again.`
        : `Your program did not accept ${place} within the delivery limit, so the group archived that part.`,
      "accept-late",
    ];
  // An aggregate does not show which record is missing, so the commits cannot tell these causes apart.
  if (lost.length === 0 && isStored)
    return [
      "Your program committed a record, or marked it as counted, before the totals were stored.",
      "idempotent-aggregate",
    ];
  if (lost.length > 0 && lost.every((input) => injection.unpromised?.includes(input)))
    return [
      `Your program got ${place} again after the restart, but wrote nothing. It may mark a record as handled before the output is ${state}.`,
      "mark-last",
    ];
  if (name === "rolling-deploy")
    return [
      `When its partitions changed, your program dropped ${place}, or committed that part too early.`,
      "finish-on-revoke",
    ];
  if (name === "long-outage" && !ledger.inputsOf("kill-after-commit").some((input) => !ledger.isDone(input)))
    return [`Your program committed past ${place} while the output was still pending.`, "outlast-outage"];
  if (name === "busy-stop" && !wasPromised)
    return [`While it shut down, your program committed past ${place}, which had no output yet.`, "finish-on-stop"];
  return [
    `Your program committed past ${place} before the output was ${state}, so the group never read that part again.`,
    isStored ? "store-first" : "commit-late",
  ];
}

/** Returns whether records reached the topic although the program was killed after it had confirmed them. */
function hasOutbox({ ledger, promisedAtKill }: Trial): boolean {
  return promisedAtKill.length > 0 && promisedAtKill.every((input) => ledger.isDone(input));
}

/** Names the offsets of the first affected partition. */
function placesOf(lost: readonly Input[]): string {
  if (lost.length === 0) return "a record";
  const offsets = lost.filter((input) => placeOf(input) === placeOf(lost[0])).map(({ offset }) => offset);
  return `${offsets.length === 1 ? "offset" : "offsets"} ${offsets.join(", ")} of ${placeOf(lost[0])}${offsets.length < lost.length ? " (among others)" : ""}`;
}

/** Returns why a program with an endpoint or standard input lost records that it had confirmed. */
function whyUnsent({ options }: Trial, name: ScenarioName, wasPromised: boolean): Cause {
  const hasFailed = (FAILED_WRITES.includes(name) || name === "leader-dies") && !wasPromised;
  const write = DEPENDENCY_FAILURES.includes(name) ? "write" : "send";
  if (name === "baseline")
    return [
      "Your program does not check its sends, or its client library loses some of those that overlap.",
      "respond-late",
    ];
  if (options.endpoint !== null)
    return [
      hasFailed
        ? `The ${write} failed, but your program responded with 2xx and never sent the record again.`
        : "Your program responded with 2xx before the send was acknowledged, and never sent the record again.",
      "respond-late",
    ];
  return hasFailed
    ? [`The ${write} failed, but your program printed the ids anyway, which confirms the records.`, "confirm-sent"]
    : ["Your program confirmed the records before they were acknowledged.", "confirm-late"];
}

export function whyMismatched(hasRow: boolean): Cause {
  return [
    hasRow
      ? "The row was stored, but nothing repeats a send that did not succeed: there is no outbox, or its relay takes such a send for a success."
      : "The event is sent before the row is committed, and cannot be taken back when the row is not stored.",
    "outbox",
  ];
}

export function whyAbortedRead({ traffic }: Trial): Cause {
  const reader = traffic.isShareConsumer ? "share group" : "consumer";
  return [
    traffic.isShareConsumer || traffic.settings.readsUncommitted
      ? `The ${reader} reads with the isolation level read_uncommitted.`
      : "The consumer asks for read_committed, but does not skip the aborted records that the broker points out.",
    "read-committed",
  ];
}

function whyNoOffsets({ traffic, commitDelayMs }: Trial): string {
  if (traffic.hasNewGroups) return "Your program uses a new group id each time it starts.";
  if (traffic.isShareConsumer) return "Your program does not accept its records.";
  return commitDelayMs === null
    ? "Your program commits no offsets."
    : "Your program does not continue at the committed offsets.";
}

/** `duplicated` is empty for an aggregate. */
export function whyDuplicated(trial: Trial, { name, injection }: Observation, duplicated: readonly Input[]): Cause {
  const { traffic, options } = trial;
  const { isTransactional, isIdempotent, commitsInTransactions, commitsDirectly, omitsGeneration } = traffic.settings;
  if (traffic.hasNewGroups || (name === "idle-restart" && trial.commitDelayMs === null))
    return [`${whyNoOffsets(trial)} After the restart, it read the input again.`, "fixed-group"];
  if (traffic.isShareConsumer)
    return name === "idle-restart"
      ? ["Your program had not accepted these records, although it was idle.", "commit-on-stop"]
      : [
          "A share group delivers at least once, and its acknowledgements cannot be part of a transaction.",
          "idempotent-output",
        ];
  if (name === "idle-restart") {
    const committedOf = (input: Input): number => injection.committed?.get(placeOf(input)) ?? -1;
    if (duplicated.length > 0 && duplicated.every((input) => input.offset === committedOf(input)))
      return [
        "Your program commits the offset of the last handled record, so each restart repeats that record.",
        "next-offset",
      ];
    if (duplicated.some((input) => input.offset < committedOf(input))) return [whyNoOffsets(trial), "fixed-group"];
    return ["Your program had not committed the offsets of these records, although it was idle.", "commit-on-stop"];
  }
  if (options.outputTopic === null)
    return [
      name === "response-lost"
        ? "Your program could not know that the write had succeeded and repeated it, but the write is not idempotent."
        : "Records are read again after a crash, a failure or a rebalance, and your program stored them again.",
      options.aggregate ? "idempotent-aggregate" : "idempotent-output",
    ];
  if (!trial.isFromTopic)
    return [
      isIdempotent ? "Your program sent the records again." : "The producer retried a batch without idempotence.",
      "idempotence",
    ];
  if (!isTransactional)
    return [
      "Your program does not use transactions, so records that are read again are written again.",
      "offsets-in-transaction",
    ];
  if (!commitsInTransactions || commitsDirectly)
    return [
      "The output is written in a transaction, but the offsets are committed outside it.",
      "offsets-in-transaction",
    ];
  if (name === "zombie") {
    const gap = omitsGeneration ? "its offsets carried no group generation" : "it used the group's new generation";
    return [
      `The frozen instance could still commit its transaction, because ${gap} and its transactional id was not reused.`,
      "fencing",
    ];
  }
  return ["The offsets in a transaction did not cover all the records that it wrote.", "next-offset"];
}

export function whyReordered({ ledger, traffic }: Trial, name: ScenarioName): Cause {
  if (ledger.reordered(ledger.inputsOf("baseline")).length === 0) {
    if (!traffic.settings.isIdempotent && (name === "first-batch-fails" || name === "leader-dies"))
      return ["The producer is not idempotent, so a later batch overtook the one that it retried.", "idempotence"];
    if (name === "send-fails" || name === "first-batch-fails")
      return ["Your program repeated the failed write after later ones had succeeded.", "retry-in-place"];
  }
  return ["Your program handles records with the same key concurrently.", "sequence"];
}
