// Turns what was observed in a scenario into findings, with their causes.

import { counted } from "../../core/base/text.ts";
import { type Input, placeOf } from "../ledger.ts";
import type { ChaosFinding, ScenarioResult } from "../report.ts";
import type { Trial } from "../trial/trial.ts";
import { adviceFor } from "./advice.ts";
import {
  type Cause,
  FAILED_WRITES,
  whyAbortedRead,
  whyDuplicated,
  whyLost,
  whyMismatched,
  whyReordered,
} from "./causes.ts";
import { driftText } from "./drift.ts";
import type { Observation } from "./observation.ts";

const MAX_LISTED_IDS = 3;
const DIRECTIONS = { behind: "is behind", ahead: "is ahead of", aside: "differs from" } as const;
/** Shortest stall of the machine that may exceed a correct program's timeouts, in ms. */
const MACHINE_STALL_MS = 3000;

/** Judges a scenario at the end of the run, so that late output is not called lost. */
export function judge(trial: Trial, observation: Observation): ScenarioResult {
  const { name, inputs, injection, missing, duplicated, stall, drift, durationMs } = observation;
  const { ledger, options, output, traffic } = trial;
  const findings: ChaosFinding[] = [];
  const notes: string[] = [];
  const add = (
    kind: ChaosFinding["kind"],
    affected: readonly Input[],
    text: string,
    [because, remedy]: Cause,
    evidence = affected.map((input) => evidenceOf(trial, input)),
  ): void => {
    const ids = affected.map(({ id }) => id).sort((a, b) => a - b);
    const listed = [...ids.slice(0, MAX_LISTED_IDS), ...(ids.length > MAX_LISTED_IDS ? ["…"] : [])].join(", ");
    findings.push({
      ...{ kind, ids, summary: ids.length === 0 ? `${text}.` : `${text} (${listed}).` },
      ...{
        when: injection.when || "No fault was injected.",
        because,
        advice: adviceFor(remedy, trial),
      },
      evidence,
    });
  };

  const lost = missing.filter((input) => !ledger.isDone(input) && (trial.isFromTopic || trial.isPromised(input)));
  if (lost.length > 0)
    add(
      "lost",
      lost,
      `${lost.length} of ${counted(inputs.length)} never reached ${lost.every(({ isInvalid }) => isInvalid) ? `"${options.deadLetter}"` : output.label}`,
      whyLost(trial, observation, lost),
    );
  const mismatched = missing.filter((input) => ledger.isMismatched(input) && !lost.includes(input));
  for (const hasRow of [true, false]) {
    const affected = mismatched.filter(({ id }) => ledger.rows?.has(id) === hasRow);
    const [reached, missed] = hasRow ? ["the store", output.label] : [output.label, "the store"];
    const text = `${counted(affected.length)} reached ${reached}, but not ${missed}`;
    if (affected.length > 0) add("inconsistent", affected, text, whyMismatched(hasRow));
  }
  const late = missing.length - lost.length - mismatched.length;
  if (late > 0) notes.push(`The output of ${counted(late)} came late.`);

  const deadLetters = inputs.filter((input) => ledger.isDeadLetter(input));
  const failsOnDuplicates = trial.expectsExactlyOnce || name === "idle-restart";
  const abortedNote = `That is harmless unless the input is written in transactions; if it is, set ${options.nameOf("transactionalInput")}.`;
  if (drift !== null) {
    const text = `The state in ${output.label} ${DIRECTIONS[drift.direction]} that of a run without faults: ${driftText(drift)}`;
    const rows = [
      ...drift.actual.map((row) => `with faults: ${row}`),
      ...drift.expected.map((row) => `without faults: ${row}`),
    ];
    // The run without faults did not get these records, but a correct program may count them, or store one and give up on it.
    const extra =
      name === "poison" || name === "dead-letter-fails" ? "invalid records" : deadLetters.length > 0 && "dead letters";
    if (drift.direction !== "behind" && extra) notes.push(`${text}. The ${extra} may have been counted.`);
    else if (drift.direction !== "ahead") add("lost", [], text, whyLost(trial, observation, []), rows);
    else if (name === "aborted-input" && !options.transactionalInput) notes.push(`${text}. ${abortedNote}`);
    else if (name === "aborted-input") add("aborted-read", [], text, whyAbortedRead(trial), rows);
    else if (failsOnDuplicates) add("duplicated", [], text, whyDuplicated(trial, observation, []), rows);
    else notes.push(`${text}. That is normal for at-least-once delivery.`);
  }

  if (stall !== null) {
    const text = `Your program stopped making progress, with ${counted(stall.inputs.length)} waiting`;
    add("stalled", stall.inputs, text, [stall.because, stall.remedy]);
  }

  if (duplicated.length > 0) {
    const text = `${counted(duplicated.length)} reached ${output.label} more than once`;
    if (failsOnDuplicates) add("duplicated", duplicated, text, whyDuplicated(trial, observation, duplicated));
    else notes.push(`${text}. That is normal for at-least-once delivery; readers must expect it.`);
  }

  const hasNoOrder = traffic.isShareConsumer || options.endpoint !== null || options.aggregate;
  const reordered = hasNoOrder ? [] : ledger.reordered(inputs);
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
    if (options.transactionalInput) add("aborted-read", read, text, whyAbortedRead(trial));
    else notes.push(`${text}. ${abortedNote}`);
  }

  if (deadLetters.length > 0) notes.push(`${counted(deadLetters.length)} went to "${options.deadLetter}".`);

  const others = [...traffic.topicsWritten].filter(
    (topic) => ![options.outputTopic, options.deadLetter].includes(topic),
  );
  if (lost.length > 0 && FAILED_WRITES.includes(name) && options.deadLetter === undefined && others.length > 0)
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
  const { id, topic, offset, key } = input;
  const source = options.endpoint === null ? "standard input" : "HTTP request";
  const place = topic === "" ? source : `${placeOf(input)} at offset ${offset}, key ${key}`;
  return `${id}: ${place}; ${counted(ledger.countOf(input), "output")}`;
}
