// `npm run kafka-tests`: runs Apache Kafka's own integration tests against `holdfast serve`.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, openSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { parseArgs } from "node:util";
import { findJava, runProgram } from "../../src/cluster/engines/kafka.js";
import { messageOf } from "../../src/runtime/failure.js";
import { repositoryRoot } from "../support/repository.js";
import { classPath, FOLDER, KAFKA_TESTS_VERSION, testClasses, testJars } from "./harness.js";
import { parseReasons, problemsOf, type Result, resolveSelection, verdictOf } from "./results.js";

const USAGE = `Usage: npm run kafka-tests -- [--strict] CLASS[#METHOD]…

Runs integration tests of Apache Kafka ${KAFKA_TESTS_VERSION} against Holdfast, for example CordonedLogDirsIntegrationTest.
  --strict   start the nodes with holdfast.strict=true`;

/**
 * The arguments of `unshare` that precede a command. Kafka's tests use fixed ports and invented host
 * names, so they get a network that has only loopback. Their nodes end with the process namespace.
 */
const ISOLATED = [
  ...["--user", "--map-root-user", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"],
  ...["sh", "-c", 'PATH="$PATH:/usr/sbin:/sbin" ip link set lo up && exec "$@"', "sh"],
];

const JVM_FLAGS = [
  ...["-Xmx2g", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-Djava.net.preferIPv4Stack=true"],
  ...["--add-opens=java.base/java.util=ALL-UNNAMED", "--add-opens=java.base/java.lang=ALL-UNNAMED"],
];

async function main(): Promise<number> {
  const options = { strict: { type: "boolean" }, help: { type: "boolean", short: "h" } } as const;
  const { values, positionals } = parseArgs({ options, allowPositionals: true });
  if (values.help || positionals.length === 0) {
    console.log(USAGE);
    return values.help ? 0 : 2;
  }
  const reasons = parseReasons(readFileSync(join(FOLDER, "reasons.txt"), "utf8"));
  await checkTools();
  const jars = await testJars();
  const classes = testClasses(jars);
  const selections = positionals.map((word) => resolveSelection(word, classes));
  const java = [...JVM_FLAGS, `-Dholdfast.strict=${values.strict === true}`, "-cp", await classPath(jars)];

  const directory = mkdtempSync(join(tmpdir(), "holdfast-kafka-tests-"));
  const results: Result[] = [];
  const counts = new Map<string, number>();
  const code = await runTests(java, selections, directory, (result) => {
    const verdict = verdictOf(result, reasons);
    results.push(result);
    counts.set(verdict, (counts.get(verdict) ?? 0) + 1);
    console.log(`${verdict}: ${result.name}`);
    if (verdict === "FAILED")
      console.log([result.detail.slice(0, 3000), ...result.logs].join("\n").replace(/^/gm, "    "));
  });

  const problems = code === 0 ? problemsOf(selections, results, reasons) : [`The JVM ended early, with ${code}.`];
  console.log(`\n${[...counts].map(([verdict, count]) => `${count} ${verdict}`).join(", ")}`);
  if (problems.length > 0) console.log([...problems, `The logs are in ${directory}.`].join("\n"));
  else rmSync(directory, { recursive: true, force: true });
  return problems.length > 0 ? 1 : 0;
}

async function checkTools(): Promise<void> {
  const { problem } = await findJava();
  if (problem !== null) throw problem;
  const { code, output } = await runProgram("unshare", [...ISOLATED, "true"]);
  if (code !== 0) {
    throw new Error(
      `Kafka's tests need Linux with \`unshare\` and \`ip\`, and the right to create namespaces: ${output.trim()}`,
    );
  }
}

/** Runs the tests in one JVM, and returns its exit code or the signal that ended it. */
async function runTests(
  java: readonly string[],
  selections: readonly string[],
  directory: string,
  onResult: (result: Result) => void,
): Promise<number | string> {
  const bin = join(repositoryRoot(), "bin", "holdfast.js");
  const paths = [`-Djava.io.tmpdir=${directory}`, `-Dholdfast.node=${process.execPath}`, `-Dholdfast.bin=${bin}`];
  const child = spawn("unshare", [...ISOLATED, "java", ...paths, ...java, "holdfast.Runner", ...selections], {
    cwd: directory,
    stdio: ["ignore", "pipe", openSync(join(directory, "jvm.log"), "w")],
  });
  // `unshare` ignores these signals while it waits for its child.
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.once(signal, () => child.kill("SIGKILL"));
  createInterface({ input: child.stdout! }).on("line", (line) => {
    // The JVM writes its own warnings to standard output.
    if (line.startsWith("{")) onResult(JSON.parse(line));
    else console.log(line);
  });
  const [code, signal] = await once(child, "close");
  return code ?? signal;
}

try {
  process.exitCode = await main();
} catch (error) {
  console.error(messageOf(error));
  process.exitCode = 2;
}
