// Prints the results of a test run. Failures come last, so that the end of a log explains them.
import { createRequire } from "node:module";
import { isLong } from "./suites.mjs";

/** Number of jobs in the list of those that used the most processor time. */
const COSTLIEST = 15;
/** Number of lines that are shown of each end of a failed job's output. */
const OUTPUT_LINES = 100;

const print = (line = "") => process.stdout.write(`${line}\n`);
const eventsOf = (outcomes, kind) => outcomes.flatMap(({ events }) => events.filter((event) => event.kind === kind));
const seconds = (ms) => `${(ms / 1000).toFixed(1)} s`;
const cpuMsOf = (outcomes) => outcomes.reduce((sum, { cpuMs }) => sum + cpuMs, 0);

export function printOrder(jobs, seed) {
  const names = jobs.map(({ name }) => name).filter(isLong);
  if (names.length > 1) print(`Long files, in the order of HOLDFAST_TEST_SEED=${seed}:\n${indent(names.join("\n"))}`);
}

/** Prints a job's result, duration and processor time. With `verbose`, also those of its tests. */
export function printJob(outcome, verbose = false) {
  const { job, ms, cpuMs, isSkipped } = outcome;
  const result = eventsOf([outcome], "fail").length > 0 ? "FAILED" : isSkipped ? "ended" : "ok";
  const cpu = cpuMs === null ? "" : `${seconds(cpuMs).padStart(9)} CPU`;
  print(`${result.padEnd(6)}${seconds(ms).padStart(9)}${cpu}  ${job.name} (${job.suite})`);
  if (verbose)
    for (const test of eventsOf([outcome], "pass")) print(`${seconds(test.ms ?? ms).padStart(15)}  ${test.name}`);
}

/** Prints the summary and the failures. Returns the number of failed tests. */
export function printSummary(outcomes) {
  const measured = outcomes.filter(({ cpuMs }) => cpuMs !== null);
  if (measured.length > COSTLIEST) {
    print("\nMost processor time:");
    for (const outcome of measured.toSorted((a, b) => b.cpuMs - a.cpuMs).slice(0, COSTLIEST)) printJob(outcome);
  }
  print();
  for (const suite of [...new Set(outcomes.map(({ job }) => job.suite))].sort()) {
    const own = outcomes.filter(({ job }) => job.suite === suite);
    const [passed, failed, skips] = ["pass", "fail", "skip"].map((kind) => eventsOf(own, kind));
    const cpu = measured.length === 0 ? "" : `  (${seconds(cpuMsOf(own))} CPU)`;
    print(`${suite.padEnd(18)} ${passed.length} passed, ${failed.length} failed, ${skips.length} skipped${cpu}`);
    for (const { name, detail } of skips) print(`    skipped: ${name}: ${detail}`);
  }
  if (measured.length > 0) print(`Processor time in all: ${seconds(cpuMsOf(measured))}`);
  for (const outcome of outcomes) printFailures(outcome);
  const [passed, failed, skipped] = ["pass", "fail", "skip"].map((kind) => eventsOf(outcomes, kind).length);
  print(`\n${passed} passed, ${failed} failed${skipped > 0 ? `, ${skipped} skipped` : ""}`);
  return failed;
}

export function printFailures(outcome) {
  const { job, output } = outcome;
  const failures = eventsOf([outcome], "fail");
  if (failures.length === 0) return;
  // Loading the first TypeScript module takes longer than a small test, so only a failure pays for it.
  const { mapStackTrace } = createRequire(import.meta.url)("../src/runtime/process/source-positions.ts");
  // A failed hook fails every test of its file with the same error.
  const shown = new Set();
  for (const { name, detail } of failures) {
    print(`\nFAILED: ${job.name}${name === "" ? "" : ` › ${name}`}`);
    print(indent(shown.has(detail) ? "The same error as above." : mapStackTrace(detail)));
    shown.add(detail);
  }
  if (output !== "") {
    const lines = output.trimEnd().split("\n");
    const excess = lines.length - 2 * OUTPUT_LINES;
    if (excess > 1) lines.splice(OUTPUT_LINES, excess, `… ${excess} more lines …`);
    print(`Its output:\n${indent(mapStackTrace(lines.join("\n")))}`);
  }
  const files = new Set(failures.map(({ file }) => job.sources?.[job.files.indexOf(file)]));
  print(`Repeat with: ${files.has(undefined) ? job.repeat : job.repeatOnly(files)}`);
}

function indent(text) {
  return text.replace(/^/gm, "    ");
}
