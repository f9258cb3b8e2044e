// Turns the arguments of `npm test` into jobs, runs them and prints the summary.
import { join, relative, sep } from "node:path";
import { collect, root } from "./build.mjs";
import { joinTestFiles } from "./join-tests.mjs";
import { turnOfCommit } from "./rotation.mjs";
import { SUITES } from "./suites.mjs";
import { isNamed, planFiles } from "./test-plan.mjs";
import { runQueue, saveTimes } from "./test-queue.mjs";
import { printJob, printSummary } from "./test-summary.mjs";
import { missingTool } from "./test-tools.mjs";

const FLAGS = ["--all", "--list", "--verbose", "--save-times"];
/**
 * Time limits for a job of a quick suite and of any other suite, in ms. They are several times the
 * duration of the longest job, and only end a job that hangs.
 */
const QUICK_TIMEOUT_MS = 600_000;
const TIMEOUT_MS = 1_200_000;
const OTHER_TURN = "another commit's turn; its suite or HOLDFAST_TEST_VARIANTS=all runs it";

/**
 * Runs the suites, stages and paths that `words` name. `options` are the arguments that a command
 * needs in order to repeat a job under the same conditions. Returns the exit code.
 */
export async function runTests(words, options = []) {
  const flags = words.filter((word) => word.startsWith("--"));
  const paths = words.filter((word) => word.includes("/"));
  const names = words.filter((word) => !flags.includes(word) && !paths.includes(word));
  const suites = SUITES.filter((suite) =>
    names.length > 0 ? isNamed(suite, names) : suite.stage === "quick" || flags.includes("--all") || paths.length > 0,
  );
  const files = testFiles().filter((file) => paths.length === 0 || paths.some((path) => file.startsWith(path)));
  const problem = usageProblem(flags, names, paths, files);
  if (problem !== null) return fail(problem);
  const jobs = [];
  const notRun = [];
  const turn = names.includes("gate") && process.env.HOLDFAST_TEST_VARIANTS !== "all" ? turnOfCommit() : null;
  // A path alone runs each file once.
  const withRepeats = names.length > 0 || paths.length === 0;
  for (const { suite, due, waiting } of planFiles(suites, files, { turn, withRepeats })) {
    for (const file of waiting) notRun.push(withoutRunning(suite, "skip", file, OTHER_TURN));
    const commands = paths.length === 0 ? (suite.commands?.() ?? []) : [];
    if (due.length + commands.length === 0) continue;
    const missing = missingTool(suite.needs);
    if (missing === null || (suite.optionalNeeds && process.env.CI !== "true"))
      jobs.push(...jobsOf(suite, due, commands, options));
    else notRun.push(withoutRunning(suite, process.env.CI === "true" ? "fail" : "skip", "could not run", missing));
  }
  if (jobs.length + notRun.length === 0) return fail(`No test matches ${words.join(" ")}.`);
  if (flags.includes("--list")) {
    for (const { repeat } of jobs) process.stdout.write(`${repeat}\n`);
    return 0;
  }
  const outcomes = await runQueue(jobs, (outcome) => printJob(outcome, flags.includes("--verbose")));
  if (flags.includes("--save-times")) saveTimes(outcomes);
  return printSummary([...outcomes, ...notRun]) === 0 ? 0 : 1;
}

/** Returns the sources of all tests, relative to the root. */
function testFiles() {
  return ["src", "test"]
    .flatMap((folder) => collect(join(root, "dist", folder), /\.test\.js$/))
    .map((path) => relative(join(root, "dist"), path).split(sep).join("/").replace(/\.js$/, ".ts"))
    .sort();
}

function usageProblem(flags, names, paths, files) {
  const flag = flags.find((each) => !FLAGS.includes(each));
  if (flag !== undefined) return `Unknown option: ${flag}. Available: ${FLAGS.join(", ")}, --engine, --emulate.`;
  const name = names.find((each) => !SUITES.some((suite) => isNamed(suite, [each])));
  if (name !== undefined)
    return `Unknown suite: ${name}. Available: ${[...new Set(SUITES.map((each) => each.name))].join(", ")}.`;
  const path = paths.find((each) => !files.some((file) => file.startsWith(each)));
  return path === undefined ? null : `No test file begins with ${path}. Paths are relative to the repository's root.`;
}

function jobsOf(suite, files, commands, options) {
  const { environment, isBackground, lane, stage } = suite;
  const timeoutMs = suite.timeoutMs ?? (stage === "quick" ? QUICK_TIMEOUT_MS : TIMEOUT_MS);
  const isQuick = stage === "quick";
  const common = { suite: suite.name, environment, isBackground, isQuick, lane, timeoutMs };
  const groups = isQuick ? joinTestFiles(files) : files.map((file) => ({ name: file, members: [file], paths: [file] }));
  const fileJobs = groups.map(({ name, members, paths }) => ({
    name,
    files: members.map((file) => join(root, "dist", file.replace(/\.ts$/, ".js"))),
    repeat: ["npm test --", suite.name, ...paths, ...options].join(" "),
  }));
  return [...fileJobs, ...commands].map((job) => ({ ...common, ...job }));
}

/** Returns the outcome of tests that a suite does not run. */
function withoutRunning({ name }, kind, title, reason) {
  const event = { kind, name: title, detail: reason };
  return { job: { suite: name, name, repeat: `npm test -- ${name}` }, events: [event], output: "", ms: 0, cpuMs: null };
}

function fail(message) {
  process.stderr.write(`${message}\n`);
  return 2;
}
