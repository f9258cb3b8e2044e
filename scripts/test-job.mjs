// Runs one test file or command in its own process and temporary folder.
import { spawn } from "node:child_process";
import { closeSync, existsSync, mkdtempSync, openSync, readFileSync } from "node:fs";
import { devNull, getPriority, setPriority, tmpdir } from "node:os";
import { join } from "node:path";
import { CLUSTER_VARIABLES } from "../src/admin/client/shell-cluster.ts";
import { root } from "./build.mjs";
import { startLimit, starvedMs } from "./hang-limit.mjs";
import { isInterrupted, onInterruption } from "./interruption.mjs";
import { clearScratch, removeScratch } from "./scratch.mjs";
import { WITH_COMPILE_CACHE } from "./seeds.mjs";

/** Niceness of background jobs. With a higher value, busy tests could starve them until they time out. */
const BACKGROUND_NICENESS = 5;
/**
 * V8's flags for the processes of test files, but not for the programs that they start. Most tests
 * end before optimized code has paid for its compilation, so optimizing later saves a seventh of
 * their processor time.
 */
const V8_FLAGS = ["--single-threaded-gc", "--invocation-count-for-turbofan=30000"];
/** Quick and simulated tests also gain from fewer garbage collections. Sizes are in MB. */
const HEAP_FLAGS = ["--min-semi-space-size=32", "--max-semi-space-size=32", "--initial-old-space-size=512"];
const QUICK_FLAGS = [...HEAP_FLAGS, "--no-turbo-inlining", "--no-flush-bytecode"];
/** Unit of the times in /proc, which is the same on every Linux. */
const MS_PER_TICK = 10;
/** Node runs a timer with a longer delay immediately. */
const MAX_TIMER_MS = 2 ** 31 - 1;

/**
 * Runs a job and returns its outcome. The job's process imports the test `files`, or runs Node with
 * `args`. After `timeoutMs`, the process is terminated along with those that it started, and the job
 * fails; for a quick job, the time that it waits for a core does not count. If `remainingMs` pass
 * first, the rest of the job counts as skipped.
 */
export async function runJob(job, remainingMs) {
  const { args, environment, timeoutMs, isBackground } = job;
  const scratch = mkdtempSync(join(tmpdir(), "holdfast-tests-"));
  // The report and the output are outside the temporary folder, which belongs to the tests.
  const results = mkdtempSync(join(tmpdir(), "holdfast-results-"));
  const [report, log] = [join(results, "report.jsonl"), join(results, "output")];
  const begin = Date.now();
  const descriptor = openSync(log, "a");
  const own = { TMPDIR: scratch, TEMP: scratch, TMP: scratch, HOLDFAST_TESTED_CLONE: root };
  const env = { ...inheritedEnvironment(), HOLDFAST_TEST_STOP_ON_BUG: "true", ...environment, ...own };
  const stdio = ["ignore", descriptor, descriptor];
  const child = spawn(process.execPath, args ?? testArguments(job, report), { cwd: root, stdio, env });
  closeSync(descriptor);
  if (isBackground) setPriority(child.pid, Math.max(getPriority(), BACKGROUND_NICENESS));
  const forget = onInterruption(() => clearScratch(scratch, child).then(() => removeScratch(results)));
  let clearing = null;
  let events = null;
  let isSkipped = false;
  const end = (isDeadline) => {
    if (clearing !== null) return;
    isSkipped = isDeadline;
    // Tests that fail only because their processes are terminated do not count.
    events = readEvents(report);
    clearing = clearScratch(scratch, child);
  };
  // Slow jobs get no such allowance, because one that hangs must fail before the gate's deadline skips it.
  const cancelLimit = startLimit(
    timeoutMs,
    () => (job.isQuick ? starvedMs(child.pid) : 0),
    () => end(false),
  );
  const deadline = setTimeout(end, Math.min(remainingMs, MAX_TIMER_MS), true);
  const { exit, cpuMs } = await new Promise((resolve) =>
    child.on("close", (code, signal) => {
      // After an interruption, the promise never settles, so that no other job starts.
      if (!isInterrupted()) resolve({ exit: code ?? signal, cpuMs: takeProcessorTime() });
    }),
  );
  cancelLimit();
  clearTimeout(deadline);
  await clearing;
  forget();
  events ??= args === undefined ? readEvents(report) : commandEvents(job, exit);
  const problem = clearing === null ? unreportedProblem(events, exit) : `timed out after ${timeoutMs} ms`;
  if (isSkipped) events.push({ kind: "skip", name: job.name, detail: "still running at the deadline" });
  else if (problem !== null) events.push({ kind: "fail", name: "", detail: problem });
  const output = readFileSync(log, "utf8");
  removeScratch(scratch);
  removeScratch(results);
  return { job, events, output, ms: Date.now() - begin, cpuMs, isSkipped };
}

/** Returns the outcome of a job that does not start. `kind` is "skip" or "fail". */
export function withoutRunning(job, kind, detail) {
  return { job, events: [{ kind, name: job.name, detail }], output: "", ms: 0, cpuMs: null, isSkipped: true };
}

/** Returns Node's arguments for running test files. */
function testArguments({ files, isQuick, isBackground }, report) {
  // Node mistakes the drive letter of a Windows path for a URL scheme.
  const reporter = new URL("reporter.mjs", import.meta.url);
  reporter.searchParams.set("report", report);
  const program = files.length === 1 ? [] : [join(root, "scripts", "import-all.mjs")];
  const flags = V8_FLAGS.concat(isQuick ? QUICK_FLAGS : isBackground ? HEAP_FLAGS : []);
  return [...flags, WITH_COMPILE_CACHE, `--test-reporter=${reporter}`, ...program, ...files];
}

function inheritedEnvironment() {
  // When a test runs jobs, NODE_TEST_CONTEXT would make them report to the outer test runner. A build
  // in this process sets NODE_ENV, with which npm would install no development dependencies.
  const { NODE_TEST_CONTEXT: _, NODE_ENV: _mode, NODE_EXTRA_CA_CERTS: authorities, ...others } = process.env;
  // No test may read the user's clusters file, or reach the cluster of the user's shell.
  const inherited = Object.fromEntries(
    Object.entries(others).filter(([name]) => name !== "KAFKA_BROKERS" && !CLUSTER_VARIABLES.includes(name)),
  );
  inherited.HOLDFAST_CLUSTERS_FILE = devNull;
  // Extra CA certificates make Node several times slower to start, and the tests start thousands of
  // processes. `withRegistryAccess` restores the certificates for npm.
  return authorities ? { ...inherited, REGISTRY_CA_CERTS: authorities } : inherited;
}

function readEvents(report) {
  // The last piece is empty, or a line that a killed process did not finish.
  const lines = existsSync(report) ? readFileSync(report, "utf8").split("\n").slice(0, -1) : [];
  return lines.map((line) => JSON.parse(line));
}

function commandEvents({ count = 1 }, exit) {
  return exit === 0 ? [...Array(count).fill({ kind: "pass", name: "" }), { kind: "end" }] : [];
}

/** Returns what went wrong with the process beyond its failed tests, or null if nothing did. */
function unreportedProblem(events, exit) {
  const isComplete = events.at(-1)?.kind === "end";
  if (isComplete && events.length > 1 && events.slice(0, -1).every(isSkippedVariant))
    return "all its tests are variants, so the gate runs none; keep one, and name the file *.long.test.ts";
  if (isComplete && (exit === 0 || events.some(({ kind }) => kind === "fail"))) return null;
  return exit === 0 ? "the process exited without finishing its tests" : `the process exited with ${exit}`;
}

function isSkippedVariant({ kind, detail }) {
  return kind === "skip" && detail.includes("HOLDFAST_TEST_VARIANTS");
}

let countedMs = 0;

/**
 * Returns the processor time of the processes that have exited since the last call, including their
 * descendants, in ms. Returns null on systems other than Linux.
 */
export function takeProcessorTime() {
  if (!existsSync("/proc/self/stat")) return null;
  const [user, system] = readFileSync("/proc/self/stat", "utf8").split(") ").at(-1).split(" ").slice(13, 15);
  const before = countedMs;
  countedMs = (Number(user) + Number(system)) * MS_PER_TICK;
  return countedMs - before;
}
