// Makes sure that a pass covers only the paths that got the fault.

import { counted } from "../../core/base/text.ts";
import type { ScenarioResult, UntestedPath } from "../report.ts";
import { MAX_PATHS } from "../trial/paths.ts";
import type { Trial } from "../trial/trial.ts";

/** The result of one run of a scenario. */
export interface PathResult extends ScenarioResult {
  /** The path's label; null for all paths together. */
  readonly path: string | null;
}

const WORST_FIRST = ["failed", "inconclusive", "not-triggered", "passed"] as const;

/** Returns the result of a scenario, which passes only if all of its runs do. */
export function combine(results: readonly PathResult[]): ScenarioResult {
  const [{ name, status, programOutput }] = WORST_FIRST.flatMap((wanted) =>
    results.filter((each) => each.status === wanted),
  );
  const attributed = (textsOf: (result: PathResult) => readonly string[]): string[] =>
    [...new Set(results.flatMap(textsOf))].map((text) => {
      const paths = results.filter((each) => textsOf(each).includes(text)).map(({ path }) => path ?? "mixed records");
      return paths.length === results.length ? text : `With ${paths.join(" and ")}: ${text}`;
    });
  const reasons = attributed(({ reason }) => (reason === null ? [] : [reason]));
  const located = results.flatMap(({ path, findings }) =>
    path === null ? [] : findings.map((finding) => ({ ...finding, path })),
  );
  const mixed = results
    .flatMap(({ path, findings }) => (path === null ? findings : []))
    .filter(({ kind, advice }) => !located.some((each) => each.kind === kind && each.advice === advice));
  return {
    ...{ name, status, reason: status === "failed" || status === "passed" ? null : reasons.join(" ") },
    findings: [...located, ...mixed],
    notes: [...attributed(({ notes }) => notes), ...(status === "failed" ? reasons : [])],
    programOutput,
    durationMs: results.reduce((sum, { durationMs }) => sum + durationMs, 0),
  };
}

/** Returns the parts of the program at which no scenario can aim its fault. */
export function untestedPathsOf({ traffic, options, output, ledger, records, paths }: Trial): UntestedPath[] {
  const { inputs, outputTopic, deadLetter, nameOf } = options;
  const untested: UntestedPath[] = [];
  const add = (path: string, reason: string): number => untested.push({ path, reason });
  // Kafka Streams reads and writes these topics without any code of the program.
  const isInternal = (topic: string): boolean => /-(changelog|repartition)$/.test(topic);
  for (const topic of new Set([...traffic.subscriptions.keys(), ...traffic.topicsRead])) {
    if (!inputs.includes(topic) && !traffic.topicsWritten.has(topic) && !isInternal(topic))
      add(`records of "${topic}"`, `This run fed none. ${nameOf("input")} can name several topics.`);
  }
  for (const [{ label }, count] of records.outputCounts(ledger.pattern)) {
    if (count === 0) add(label, "None had an output, so a loss cannot be seen.");
    else if (count > 1 && output.hold === undefined)
      add(`later outputs of ${label}`, `Not every fault reaches each of a record's writes to ${output.label}.`);
  }
  for (const topic of traffic.topicsWritten) {
    if (topic !== outputTopic && topic !== deadLetter && !isInternal(topic))
      add(`writes to "${topic}"`, `None was made to fail. This needs a run with that topic as ${nameOf("output")}.`);
  }
  if (deadLetter !== undefined && !options.scenarios.includes("dead-letter-fails"))
    add(`writes to "${deadLetter}"`, "No dead letter was made to fail.");
  for (const { label } of paths.slice(MAX_PATHS))
    add(label, `Only ${counted(MAX_PATHS, "path")} get faults of their own in one run.`);
  return untested;
}
