// Turns the arguments of `npm test` into jobs, runs them and prints the summary.
import { join, relative, sep } from "node:path";
import { parseArgs } from "node:util";
import { collect, root } from "./build.mjs";
import { changedPaths } from "./changed-paths.mjs";
import { joinTestFiles } from "./join-tests.mjs";
import { DRAWN_SEED } from "./seeds.mjs";
import { emulationEnvironment, productsOf, SUITES } from "./suites.mjs";
import { withoutRunning } from "./test-job.mjs";
import { filesOf, hasVariants, isNamed, suitesCovering } from "./test-plan.mjs";
import { longestFirst, runQueue, shortestFirst } from "./test-queue.mjs";
import { printFailures, printJob, printOrder, printSummary } from "./test-summary.mjs";
import { saveTimes } from "./test-times.mjs";
import { missingTool } from "./test-tools.mjs";

const FLAGS = ["all", "changed", "variants", "strict", "list", "verbose", "save-times"];
/** The options that have a value, with its pattern and description. */
const VALUES = {
  minutes: [/^\d+$/, "a whole number"],
  engine: [/^(holdfast|kafka)$/, "holdfast or kafka"],
  emulate: [/^(win32|darwin)$/, "win32 or darwin"],
};
/** The options that change the conditions of all jobs, with their environment variables. */
const CONDITIONS = {
  engine: (engine) => ({ HOLDFAST_TEST_ENGINE: engine }),
  emulate: emulationEnvironment,
  strict: () => ({ HOLDFAST_TEST_STRICT: "true" }),
  variants: () => ({ HOLDFAST_TEST_VARIANTS: "all" }),
};
const CHANGED_MINUTES = 10;

/** Runs the suites, stages and paths that `args` name, after `prepare` has built their products. Returns the exit code. */
export async function runTests(args, prepare) {
  const options = parse(args);
  const ordered = plan(options);
  if (ordered.length === 0) fail(`No test matches ${args.join(" ")}.`);
  if (options.list) {
    console.log(ordered.map(({ repeat }) => repeat).join("\n"));
    return 0;
  }
  await prepare(ordered.flatMap(({ products = [] }) => products));
  const isCi = process.env.CI === "true";
  const canRun = ({ needs, optionalNeeds }) => (optionalNeeds && !isCi) || missingTool(needs) === null;
  const [jobs, unable] = [ordered.filter(canRun), ordered.filter((job) => !canRun(job))];
  const onDone = (outcome) => {
    printJob(outcome, options.verbose);
    if (jobs.length > 1) printFailures(outcome);
  };
  if (!options.changed) printOrder(jobs, DRAWN_SEED);
  const minutes = Number(options.minutes ?? (options.changed ? CHANGED_MINUTES : Infinity));
  const outcomes = await runQueue(jobs, onDone, minutes * 60_000);
  if (options["save-times"]) saveTimes(outcomes);
  const notRun = unable.map((job) => withoutRunning(job, isCi ? "fail" : "skip", missingTool(job.needs)));
  return printSummary([...outcomes, ...notRun]) === 0 ? 0 : 1;
}

function parse(args) {
  const options = Object.fromEntries(Object.keys(VALUES).map((name) => [name, { type: "string" }]));
  const { values, positionals } = parseArgs({ args, options, strict: false });
  const known = [...FLAGS, ...Object.keys(VALUES)];
  for (const [name, value] of Object.entries(values)) {
    if (!known.includes(name)) fail(`Unknown option: --${name}. Available: --${known.join(", --")}.`);
    const [pattern, allowed] = VALUES[name] ?? [/^true$/, "given without a value"];
    if (!pattern.test(value)) fail(`--${name} is ${value === true ? "empty" : value}, but must be ${allowed}.`);
  }
  if (values.emulate && process.platform !== "linux") fail("--emulate only works on Linux.");
  if (values["save-times"] && (values.variants || process.env.HOLDFAST_TEST_VARIANTS === "all"))
    fail("--save-times records the times of the gate, so it cannot be combined with all variants.");
  if (!Number.isSafeInteger(DRAWN_SEED))
    fail(`HOLDFAST_TEST_SEED is ${process.env.HOLDFAST_TEST_SEED}, but must be a whole number.`);
  const names = positionals.filter((word) => !word.includes("/"));
  for (const name of names.filter((each) => !SUITES.some((suite) => isNamed(suite, [each]))))
    fail(`Unknown suite: ${name}. Available: ${[...new Set(SUITES.map((each) => each.name))].join(", ")}.`);
  return { ...values, names, paths: positionals.filter((word) => word.includes("/")) };
}

/** Returns the jobs in the order in which they start. */
function plan({ names, paths, ...options }) {
  const changed = options.changed ? changedPaths() : null;
  const covering = ["quick", ...(changed ?? []).flatMap(suitesCovering)];
  const isDefault = (suite) => options.all || paths.length > 0 || (suite.stage !== "full" && isNamed(suite, covering));
  const suites = SUITES.filter((suite) => (names.length > 0 ? isNamed(suite, names) : isDefault(suite)));
  const files = testFiles(paths).filter((file) => !options.variants || hasVariants(file));
  // A path alone runs each file once.
  const withRepeats = names.length > 0 || paths.length === 0;
  const jobs = suites.flatMap((suite) =>
    jobsOf(suite, filesOf(suite, files, withRepeats), paths.length === 0 ? (suite.commands ?? []) : [], options),
  );
  return changed === null ? longestFirst(jobs, DRAWN_SEED) : shortestFirst(jobs, changed);
}

/** Returns the sources of the tests that begin with one of `paths`, or of all tests, relative to the root. */
function testFiles(paths) {
  const files = ["src", "test"]
    .flatMap((folder) => collect(join(root, folder), /\.test\.ts$/))
    .map((path) => relative(root, path).split(sep).join("/"));
  for (const path of paths.filter((each) => !files.some((file) => file.startsWith(each))))
    fail(`No test file begins with ${path}. Paths are relative to the repository's root.`);
  return files.filter((file) => paths.length === 0 || paths.some((path) => file.startsWith(path))).sort();
}

function jobsOf(suite, files, commands, options) {
  const conditions = Object.entries(options).filter(([name]) => name in CONDITIONS);
  const variables = conditions.map(([name, value]) => CONDITIONS[name](value));
  const environment = Object.assign({}, ...variables, suite.environment);
  const flags = conditions.map(([name, value]) => (value === true ? `--${name}` : `--${name} ${value}`));
  const command = `${suite.isSearch ? `HOLDFAST_TEST_SEED=${DRAWN_SEED} ` : ""}npm test --`;
  const isQuick = suite.stage === "quick";
  const groups = isQuick ? joinTestFiles(files) : files.map((file) => ({ name: file, members: [file], paths: [file] }));
  const repeatOnly = (paths) => [command, suite.name, ...paths, ...flags].join(" ");
  const fileJobs = groups.map(({ name, members, paths }) => ({
    name,
    files: members.map((file) => join(root, file)),
    sources: members,
    products: members.flatMap(productsOf),
    repeat: repeatOnly(paths),
    repeatOnly,
  }));
  return [...fileJobs, ...commands].map((job) => ({ ...suite, suite: suite.name, environment, isQuick, ...job }));
}

function fail(message) {
  console.error(message);
  process.exit(2);
}
