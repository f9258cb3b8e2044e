// Turns what was observed in a scenario into findings, with their causes.

import { counted } from "../../core/base/text.js";
import type { Input } from "../ledger.js";
import type { ChaosFinding, ScenarioName, ScenarioResult } from "../report.js";
import type { Injection } from "../scenarios/scenarios.js";
import type { Trial } from "../trial/trial.js";
import { adviceFor, type Remedy } from "./advice.js";

/** What was observed in one scenario. */
export interface Observation {
  readonly name: ScenarioName;
  readonly injection: Injection;
  /** The reason why the scenario cannot judge the program; null if it can. */
  readonly doubt: string | null;
  /** The records without output when the program had moved on. */
  readonly missing: readonly Input[];
  readonly duplicated: readonly Input[];
  readonly stall: { readonly inputs: readonly Input[]; readonly because: string } | null;
  readonly programOutput: readonly string[];
  readonly durationMs: number;
  /** Longest time for which the brokers did not run, in ms. */
  readonly machineStallMs: number;
}

type Cause = readonly [because: string, remedy: Remedy];

const MAX_LISTED_IDS = 3;
/** Shortest stall of the machine that may exceed a correct program's timeouts, in ms. */
const MACHINE_STALL_MS = 3000;

/** Judges a scenario at the end of the run, so that late output is not called lost. */
export function judge(trial: Trial, observation: Observation): ScenarioResult {
  const { name, injection, missing, duplicated, stall, durationMs } = observation;
  const { ledger, options, output, traffic } = trial;
  const inputs = ledger.inputsOf(name);
  const findings: ChaosFinding[] = [];
  const notes: string[] = [];
  const add = (
    kind: ChaosFinding["kind"],
    affected: readonly Input[],
    text: string,
    [because, remedy]: Cause,
  ): void => {
    const ids = affected.map(({ id }) => id).sort((a, b) => a - b);
    const listed = [...ids.slice(0, MAX_LISTED_IDS), ...(ids.length > MAX_LISTED_IDS ? ["…"] : [])].join(", ");
    findings.push({
      ...{ kind, ids, summary: ids.length === 0 ? `${text}.` : `${text} (${listed}).` },
      ...{
        when: injection.when || "No fault was injected.",
        because,
        advice: adviceFor(remedy, traffic.library, traffic.isShareConsumer),
      },
      evidence: affected.map((input) => evidenceOf(trial, input)),
    });
  };

  const lost = missing.filter((input) => !ledger.isDone(input));
  if (lost.length > 0)
    add(
      "lost",
      lost,
      `${lost.length} of ${counted(inputs.length)} never reached ${output.label}`,
      whyLost(trial, observation, lost),
    );
  if (lost.length < missing.length) notes.push(`The output of ${counted(missing.length - lost.length)} came late.`);

  if (stall !== null) {
    const text = `Your program stopped making progress, with ${counted(stall.inputs.length)} waiting`;
    add("stalled", stall.inputs, text, [stall.because, name === "poison" ? "poison" : "exit-on-failure"]);
  }

  if (duplicated.length > 0) {
    const text = `${counted(duplicated.length)} reached ${output.label} more than once`;
    if (trial.expectsExactlyOnce || name === "idle-restart")
      add("duplicated", duplicated, text, whyDuplicated(trial, observation, duplicated));
    else notes.push(`${text}. That is normal for at-least-once delivery; readers must expect it.`);
  }

  const reordered = traffic.isShareConsumer ? [] : ledger.reordered(inputs);
  if (reordered.length > 0)
    add(
      "reordered",
      reordered,
      `Records with the same key reached ${output.label} out of order`,
      whyReordered(trial, name),
    );

  const read = injection.aborted?.filter((input) => ledger.countOf(input) > 0) ?? [];
  if (read.length > 0) {
    const text = `${counted(read.length, "aborted record")} reached ${output.label}`;
    if (options.transactionalInput) add("aborted-read", read, text, [whyAbortedRead(trial), "read-committed"]);
    else
      notes.push(
        `${text}. That is harmless unless the input is written in transactions; if it is, set ${options.nameOf("transactionalInput")}.`,
      );
  }

  const deadLetters = inputs.filter((input) => ledger.isDeadLetter(input));
  if (deadLetters.length > 0) notes.push(`${counted(deadLetters.length)} went to "${options.deadLetter}".`);

  const others = [...traffic.topicsWritten].filter(
    (topic) => ![options.outputTopic, options.deadLetter].includes(topic),
  );
  if (lost.length > 0 && name === "send-fails" && options.deadLetter === undefined && others.length > 0)
    notes.push(
      `Your program also wrote to "${others.join('", "')}". Name a dead-letter topic with ${options.nameOf("deadLetter")}.`,
    );

  const { programOutput } = observation;
  const doubt = doubtOf(observation, findings);
  if (doubt !== null)
    return { name, status: "inconclusive", reason: doubt, findings: [], notes: [], programOutput, durationMs };
  if (findings.length > 0) return { name, status: "failed", reason: null, findings, notes, programOutput, durationMs };
  const reason = injection.missed ?? null;
  return {
    name,
    status: reason === null ? "passed" : "not-triggered",
    reason,
    findings,
    notes,
    programOutput: [],
    durationMs,
  };
}

/** Returns why the scenario cannot judge the program, or null. A stall of the machine does not spoil a pass. */
function doubtOf({ doubt, machineStallMs }: Observation, findings: readonly ChaosFinding[]): string | null {
  if (machineStallMs < MACHINE_STALL_MS || (doubt === null && findings.length === 0)) return doubt;
  const seen = doubt ?? findings.map(({ summary }) => summary).join(" ");
  return `The machine stalled for ${Math.round(machineStallMs / 1000)} s, so run this again before you change the program. The stall may have caused this result: ${seen}`;
}

function evidenceOf({ options, ledger }: Trial, input: Input): string {
  const { id, partition, offset, key } = input;
  const place = partition < 0 ? "standard input" : `${options.input}-${partition} at offset ${offset}, key ${key}`;
  return `${id}: ${place}; ${counted(ledger.countOf(input), "output")}`;
}

function whyLost(trial: Trial, { name, injection }: Observation, lost: readonly Input[]): Cause {
  const { traffic, options } = trial;
  const { acks, isTransactional } = traffic.settings;
  const isFromTopic = options.input !== undefined;
  const movedOn = isFromTopic ? "continued with later records" : "printed the ids anyway, which confirms the records";
  const checkSends = isFromTopic ? "check-sends" : "confirm-sent";
  if (acks === 0) return ["The producer uses acks=0, so it never learns that a batch did not arrive.", "acks"];
  if (name === "leader-dies" && acks === 1)
    return ["The producer uses acks=1, so the leader acknowledged records that no other broker had.", "acks"];
  if (name === "send-fails" && isTransactional)
    return [`The transaction failed, but your program ${movedOn}.`, isFromTopic ? "rewind" : checkSends];
  if (
    name === "send-fails" ||
    name === "first-batch-fails" ||
    (name === "leader-dies" && !injection.promised?.length)
  ) {
    const isCall = options.outputTopic === null;
    return [
      `The ${isCall ? "call" : "send"} failed, but your program ${movedOn}.`,
      isCall ? "check-calls" : checkSends,
    ];
  }
  if (!isFromTopic) return ["Your program confirmed the records before they were acknowledged.", "confirm-late"];
  if (name === "poison") return ["Your program skipped valid records together with the invalid ones.", "poison"];
  const [{ partition }] = lost;
  const offsets = lost.filter((input) => input.partition === partition).map(({ offset }) => offset);
  const place = `${offsets.length === 1 ? "offset" : "offsets"} ${offsets.join(", ")} of ${options.input}-${partition}`;
  if (
    !injection.promised?.length &&
    (traffic.groups.size > 1 || trial.commitDelayMs === null || name === "idle-restart")
  )
    return [`${whyNoOffsets(trial)} After the restart, it skipped ${place}.`, "fixed-group"];
  const state = options.outputTopic === null ? "stored" : "acknowledged";
  if (traffic.isShareConsumer)
    return [
      lost.some((input) => trial.isPromised(input))
        ? `Your program accepted ${place} before the output was ${state}, so the group never delivered that part again.`
        : `Your program did not accept ${place} within the delivery limit, so the group archived that part.`,
      "accept-late",
    ];
  return [
    `Your program committed past ${place} before the output was ${state}, so the group never read that part again.`,
    options.outputTopic === null ? "store-first" : "commit-late",
  ];
}

function whyAbortedRead({ traffic }: Trial): string {
  if (traffic.isShareConsumer) return "The share group reads with the isolation level read_uncommitted.";
  return traffic.settings.readsUncommitted
    ? "The consumer reads with the isolation level read_uncommitted."
    : "The consumer asks for read_committed, but does not skip the aborted records that the broker points out.";
}

function whyNoOffsets({ traffic, commitDelayMs }: Trial): string {
  if (traffic.groups.size > 1) return "Your program uses a new group id each time it starts.";
  if (traffic.isShareConsumer) return "Your program does not accept its records.";
  return commitDelayMs === null
    ? "Your program commits no offsets."
    : "Your program does not continue at the committed offsets.";
}

function whyDuplicated(trial: Trial, { name, injection }: Observation, duplicated: readonly Input[]): Cause {
  const { traffic, options } = trial;
  const { isTransactional, isIdempotent, commitsInTransactions, commitsDirectly, omitsGeneration } = traffic.settings;
  if (traffic.groups.size > 1 || (name === "idle-restart" && trial.commitDelayMs === null))
    return [`${whyNoOffsets(trial)} After the restart, it read the input again.`, "fixed-group"];
  if (traffic.isShareConsumer)
    return name === "idle-restart"
      ? ["Your program had not accepted these records, although it was idle.", "commit-on-stop"]
      : [
          "A share group delivers at least once, and its acknowledgements cannot be part of a transaction.",
          "idempotent-output",
        ];
  if (name === "idle-restart") {
    if (duplicated.every(({ partition, offset }) => offset === injection.committed?.get(partition)))
      return [
        "Your program commits the offset of the last handled record, so each restart repeats that record.",
        "next-offset",
      ];
    if (duplicated.some(({ partition, offset }) => offset < (injection.committed?.get(partition) ?? 0)))
      return [whyNoOffsets(trial), "fixed-group"];
    return ["Your program had not committed the offsets of these records, although it was idle.", "commit-on-stop"];
  }
  if (options.outputTopic === null)
    return [
      "Records are read again after a crash or a rebalance, and your program stored them again.",
      "idempotent-output",
    ];
  if (options.input === undefined)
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

function whyReordered({ ledger, traffic }: Trial, name: ScenarioName): Cause {
  if (ledger.reordered(ledger.inputsOf("baseline")).length === 0) {
    if (!traffic.settings.isIdempotent && (name === "first-batch-fails" || name === "leader-dies"))
      return ["The producer is not idempotent, so a later batch overtook the one that it retried.", "idempotence"];
    if (name === "send-fails" || name === "first-batch-fails")
      return ["Your program repeated the failed write after later ones had succeeded.", "retry-in-place"];
  }
  return ["Your program handles records with the same key concurrently.", "sequence"];
}
