// Defines and runs the test suites, with their files, required tools and time limits. Each suite
// gets a summary line.
import { spawn, spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, readdirSync, readFileSync } from "node:fs";
import { homedir, tmpdir } from "node:os";
import { join, relative, sep } from "node:path";
import { collect, root } from "./build.mjs";
import { isInterrupted, onInterruption } from "./interruption.mjs";
import { joinTestFiles } from "./join-tests.mjs";
import { clearScratch, removeScratch } from "./scratch.mjs";

/**
 * Time limit for each test file, in ms. It is several times the duration of the longest file, but
 * less than the time limits in CI, so that a hanging file is reported by name.
 */
const FILE_TIMEOUT_MS = 420_000;

/**
 * Threshold for reporting a test file as slow, in ms. Slow files are the first place to look when
 * speeding up a suite.
 */
const SLOW_FILE_MS = 20_000;

/** Returns the environment variables that make Linux emulate another operating system. */
export function emulationEnvironment(system) {
  const emulator = join(root, "test", "platform", "emulator.cjs");
  return { EMULATE: system, NODE_OPTIONS: `--require ${JSON.stringify(emulator)}` };
}

/** Command-line tests that CI also runs on macOS and Windows. */
const COMMAND_LINE = /^test\/e2e\/(command-line|data-directory|serve|up)\.test\.js$/;
/** Other tests that CI runs on Linux while emulating macOS and Windows. */
const EMULATED = /^(src\/runtime\/disk\/disk|test\/embedded\/(cluster|options|secure))\.test\.js$/;
const LONG_SIMULATIONS =
  /^(test\/sim\/(damage-[a-z]+|planted|production|raft|raft-voters|silence|skipped-time|tab-[a-z]+)|src\/learn\/tab\/moments)\.test\.js$/;

/**
 * The test suites. `npm test` runs those that are `quick`. `needs` names the tools that a suite
 * requires. If a tool is missing, the suite fails in CI (CI=true). Elsewhere, the suite is reported
 * as skipped with the reason, or runs without the tool if `optionalNeeds` is set. `concurrency` is
 * the number of test files that run in parallel, and `fileTimeoutMs` is the time limit for each
 * file. `environment` is added to the environment of this process.
 */
const SUITES = [
  { name: "house", quick: true, files: (path) => path.startsWith("test/house/") },
  {
    name: "unit",
    quick: true,
    files: (path) => /^(src|test\/(sim|unit))\//.test(path) && !LONG_SIMULATIONS.test(path),
  },
  {
    name: "conformance",
    quick: false,
    needs: ["java", "kafka"],
    optionalNeeds: true,
    files: (path) => path.startsWith("test/conformance/"),
  },
  {
    name: "sim",
    quick: false,
    // These tests need a lot of CPU time, and in CI they share the processor with other steps.
    fileTimeoutMs: 1_200_000,
    files: (path) => LONG_SIMULATIONS.test(path),
  },
  {
    name: "embedded",
    quick: true,
    files: (path) => path.startsWith("test/embedded/") && !path.includes(".slow."),
  },
  {
    name: "embedded-slow",
    quick: false,
    concurrency: 1,
    files: (path) => path.startsWith("test/embedded/") && path.includes(".slow."),
  },
  {
    name: "e2e",
    quick: true,
    files: (path) => path.startsWith("test/e2e/") && !path.includes(".slow."),
  },
  {
    name: "e2e-slow",
    quick: false,
    concurrency: 1,
    files: (path) => path.startsWith("test/e2e/") && path.includes(".slow."),
  },
  {
    name: "platform",
    quick: false,
    // On Linux, the `e2e` suite runs the command-line tests.
    files: (path) => path.startsWith("test/platform/") || (process.platform !== "linux" && COMMAND_LINE.test(path)),
  },
  ...[
    { name: "platform-windows", system: "win32" },
    { name: "platform-macos", system: "darwin" },
  ].map(({ name, system }) => ({
    name,
    quick: false,
    environment: emulationEnvironment(system),
    files: (path) =>
      process.platform === "linux" &&
      (path.startsWith("test/platform/") || COMMAND_LINE.test(path) || EMULATED.test(path)),
  })),
  {
    name: "interop-java",
    quick: false,
    concurrency: 1,
    needs: ["java", "kafka"],
    files: (path) => path.startsWith("test/interop/") && !/\/(kcat|python-clients|go-client)\./.test(path),
  },
  {
    name: "interop-kcat",
    quick: false,
    concurrency: 1,
    needs: ["kcat"],
    files: (path) => path.startsWith("test/interop/kcat."),
  },
  {
    name: "interop-python",
    quick: false,
    concurrency: 1,
    needs: ["python"],
    files: (path) => path.startsWith("test/interop/python-clients."),
  },
  {
    name: "interop-go",
    quick: false,
    concurrency: 1,
    needs: ["go"],
    files: (path) => path.startsWith("test/interop/go-client."),
  },
  {
    // Runs some of the client tests against Apache Kafka's brokers. `--engine kafka` runs all of
    // them against those brokers.
    name: "interop-on-kafka",
    quick: false,
    concurrency: 1,
    needs: ["java", "kafka"],
    environment: { HOLDFAST_TEST_ENGINE: "kafka" },
    files: (path) =>
      process.env.HOLDFAST_TEST_ENGINE !== "kafka" &&
      /^test\/(interop\/(kafka-tools|kafkajs-groups|group-kinds|streams)|embedded\/why)\./.test(path),
  },
  {
    name: "package",
    quick: false,
    concurrency: 1,
    // The tests install and build clones with several Node versions.
    fileTimeoutMs: 1_500_000,
    files: (path) => path.startsWith("test/package/"),
  },
  {
    name: "browser",
    quick: false,
    concurrency: 1,
    needs: ["chromium"],
    // The site's tests play every chapter in two browsers, and in CI they share the processor with
    // other steps.
    fileTimeoutMs: 1_200_000,
    files: (path) => path.startsWith("test/browser/"),
  },
];

const TOOLS = {
  java: () =>
    spawnSync("javac", ["-version"]).status === 0
      ? null
      : "a Java 17 development kit (java and javac) is not on the PATH",
  kafka: () => {
    const home = process.env.KAFKA_HOME;
    if (home) return hasJars(join(home, "libs")) ? null : `KAFKA_HOME is ${home}, which contains no libs/*.jar`;
    const cache = join(process.env.XDG_CACHE_HOME || join(homedir(), ".cache"), "holdfast", "kafka-4.3.1");
    if (hasJars(cache)) return null;
    if (spawnSync("mvn", ["-v"]).status === 0) return null;
    return "Apache Kafka 4.3.1 is needed: set KAFKA_HOME, or install Maven, which fetches it";
  },
  kcat: () => (spawnSync("kcat", ["-V"]).status === 0 ? null : "kcat is not on the PATH"),
  // The clients are downloaded once and then cached.
  python: () =>
    spawnSync("python3", ["-m", "pip", "--version"]).status === 0
      ? null
      : "Python 3 with pip (python3 -m pip) is not on the PATH",
  go: () => (spawnSync("go", ["version"]).status === 0 ? null : "Go is not on the PATH"),
  chromium: () => {
    const path = process.env.CHROMIUM_PATH ?? "/usr/bin/chromium";
    return existsSync(path) ? null : "Chromium is needed: install it, or set CHROMIUM_PATH";
  },
};

function hasJars(folder) {
  return existsSync(folder) && readdirSync(folder).some((name) => name.endsWith(".jar"));
}

/** Runs the suites. Returns the exit code, which is 0 if all required suites passed. */
export async function runSuites(words) {
  const all = words.includes("--all");
  const named = words.filter((word) => !word.startsWith("--"));
  const unknown = named.filter((name) => !SUITES.some((suite) => isNamed(suite, [name])));
  if (unknown.length > 0) {
    process.stderr.write(
      `Unknown suite: ${unknown.join(", ")}. Available: ${SUITES.map((suite) => suite.name).join(", ")}.\n`,
    );
    return 2;
  }
  const chosen = SUITES.filter((suite) => (named.length > 0 ? isNamed(suite, named) : all || suite.quick));
  const files = ["src", "test"]
    .flatMap((folder) => collect(join(root, "dist", folder), /\.test\.js$/))
    .map((path) => relative(join(root, "dist"), path).split(sep).join("/"))
    .sort();
  const results = [];
  for (const suite of chosen) results.push(await runSuite(suite, files.filter(suite.files)));
  process.stdout.write("\n");
  let passed = 0;
  let failed = 0;
  for (const result of results) {
    passed += result.passed;
    failed += result.failed;
    process.stdout.write(
      `${result.name.padEnd(14)} ${result.passed} passed, ${result.failed} failed, ${result.skips.length} skipped`,
    );
    process.stdout.write(`  (${(result.ms / 1000).toFixed(1)} s)\n`);
    for (const skip of result.skips) process.stdout.write(`               skipped: ${skip}\n`);
    for (const name of result.failures) process.stdout.write(`               FAILED: ${name}\n`);
    const slow = [...result.fileMs].filter(([, ms]) => ms >= SLOW_FILE_MS).sort(([, a], [, b]) => b - a);
    for (const [file, ms] of slow) process.stdout.write(`               ${Math.round(ms / 1000)} s: ${file}\n`);
  }
  process.stdout.write(`${passed} passed, ${failed} failed\n`);
  return failed === 0 ? 0 : 1;
}

/**
 * Returns whether a suite is selected by name. "interop" selects all "interop-…" suites, and
 * "platform" also selects "platform-…".
 */
function isNamed({ name }, named) {
  return named.includes(name) || (/^(interop|platform)-/.test(name) && named.includes(name.split("-")[0]));
}

async function runSuite(suite, files) {
  const begin = Date.now();
  const result = { name: suite.name, passed: 0, failed: 0, skips: [], failures: [], ms: 0, fileMs: new Map() };
  const missing = (suite.needs ?? []).map((tool) => TOOLS[tool]()).find((reason) => reason !== null);
  if (missing !== undefined && process.env.CI === "true") {
    result.failed = 1;
    result.failures.push(`${suite.name} could not run: ${missing}`);
    return result;
  }
  if (missing !== undefined && !suite.optionalNeeds) {
    result.skips.push(`${suite.name}: ${missing}`);
    return result;
  }
  if (files.length === 0) return result;
  process.stdout.write(`\n── ${suite.name}: ${files.length} files\n`);
  await runFiles(
    files.map((path) => join("dist", path)),
    suite,
    result,
    suite.fileTimeoutMs,
  );
  result.ms = Date.now() - begin;
  return result;
}

/**
 * Runs the test files (paths relative to the root) and adds their results to `result`. If a hanging
 * test or an open handle keeps a file running past `fileTimeoutMs`, that file is terminated and
 * reported as failed. The other files continue. Since Node 24, the limit applies to each test
 * instead, so an open handle is not detected.
 */
export async function runFiles(files, suite, result, fileTimeoutMs = FILE_TIMEOUT_MS) {
  const scratch = mkdtempSync(join(tmpdir(), "holdfast-tests-"));
  const report = join(scratch, "report.jsonl");
  const args = [
    "--test",
    "--enable-source-maps",
    `--test-timeout=${fileTimeoutMs}`,
    `--test-concurrency=${suite.concurrency ?? (suite.quick ? 3 : 2)}`,
    `--test-reporter=${process.stdout.isTTY ? "spec" : "dot"}`,
    "--test-reporter-destination=stdout",
    // Node mistakes the drive letter of a Windows path for a URL scheme.
    `--test-reporter=${new URL("reporter.mjs", import.meta.url)}`,
    `--test-reporter-destination=${report}`,
    ...joinTestFiles(files, scratch),
  ];
  const code = await new Promise((resolve) => {
    // When a test calls this function, NODE_TEST_CONTEXT would make the test files report to the
    // outer test runner.
    const { NODE_TEST_CONTEXT: _, NODE_EXTRA_CA_CERTS: authorities, ...inherited } = process.env;
    // Extra CA certificates make Node several times slower to start, and the tests start thousands
    // of processes. `withRegistryAccess` restores the certificates for npm.
    if (authorities) inherited.REGISTRY_CA_CERTS = authorities;
    const env = { ...inherited, ...suite.environment, TMPDIR: scratch, TEMP: scratch, TMP: scratch };
    const child = spawn(process.execPath, args, { cwd: root, stdio: ["ignore", "inherit", "inherit"], env });
    const forget = onInterruption(() => clearScratch(scratch, child));
    child.on("close", (code) => {
      // After an interruption, the promise never settles, so that no other suite starts.
      if (isInterrupted()) return;
      forget();
      resolve(code);
    });
  });
  for (const line of existsSync(report) ? readFileSync(report, "utf8").split("\n") : []) {
    if (line === "") continue;
    const { kind, name, detail } = JSON.parse(line);
    if (kind === "time") result.fileMs.set(name, (result.fileMs.get(name) ?? 0) + detail);
    else if (kind === "pass") result.passed++;
    else if (kind === "skip") result.skips.push(`${name}: ${detail}`);
    else {
      result.failed++;
      result.failures.push(`${name}: ${detail}`);
    }
  }
  if (code !== 0 && result.failed === 0) {
    result.failed = 1;
    result.failures.push(`${suite.name}: the test runner exited with code ${code}`);
  }
  removeScratch(scratch);
}
