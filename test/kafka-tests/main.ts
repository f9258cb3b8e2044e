// `npm run kafka-tests`: runs Apache Kafka's own integration tests against `holdfast serve`.
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { messageOf } from "../../src/runtime/failure.ts";
import { clusterClasses } from "./classes.ts";
import { agentFlag, classPath, FOLDER, testJars } from "./harness.ts";
import { checkTools, Jvm } from "./jvm.ts";
import { RELEASES } from "./releases.ts";
import {
  isUnexpected,
  methodOf,
  parseReasons,
  problemsOf,
  type Reasons,
  type Result,
  summaryOf,
  verdictOf,
} from "./results.ts";
import { parseTests, resolveSelection, sampleOf, shardOf } from "./selection.ts";
import { Store } from "./store.ts";

const SAMPLE_SIZE = 5;

const USAGE = `Usage: npm run kafka-tests -- [OPTIONS] CLASS[#METHOD]… | --all | --sample SEED

Runs integration tests of Apache Kafka against Holdfast, for example CordonedLogDirsIntegrationTest.
  --all              run every class that starts a cluster
  --sample SEED      run ${SAMPLE_SIZE} of the tests in sample.txt
  --shard K/N        run only the Kth of N parts of the selection
  --release VERSION  4.4.0 (default) has the tests of brokers, tools and Connect, and 4.3.1 those of clients and Streams
  --jobs N           number of JVMs (default: 1)
  --results FOLDER   keep results and logs there, and run only what has no result or an unexpected one
  --list             print the selection instead of running it
  --strict           start all nodes with holdfast.strict=true, not only those of the tests in strict.txt`;

const OPTIONS = {
  all: { type: "boolean" },
  shard: { type: "string", default: "1/1" },
  sample: { type: "string" },
  release: { type: "string", default: RELEASES[0].version },
  jobs: { type: "string", default: "1" },
  results: { type: "string" },
  list: { type: "boolean" },
  strict: { type: "boolean" },
  help: { type: "boolean", short: "h" },
} as const;

async function main(): Promise<number> {
  const { values, positionals } = parseArgs({ options: OPTIONS, allowPositionals: true });
  const choices = [positionals.length > 0, values.all, values.sample !== undefined].filter(Boolean);
  if (values.help || choices.length !== 1) {
    console.log(USAGE);
    return values.help ? 0 : 2;
  }
  const release = RELEASES.find(({ version }) => version === values.release);
  if (release === undefined)
    throw new Error(`Unknown release: ${values.release}. Use ${RELEASES.map(({ version }) => version).join(" or ")}.`);
  if (!/^[1-9]\d?$/.test(values.jobs)) throw new Error(`Invalid --jobs: ${values.jobs}. Expected 1 to 99.`);

  const reasons = parseReasons(read("reasons.txt"));
  const jars = await testJars(release);
  const classes = clusterClasses(release, jars);
  let words = values.all ? classes : positionals;
  if (values.sample !== undefined) words = sampleOf(parseTests(read("sample.txt")), values.sample, SAMPLE_SIZE);
  const selections = shardOf(words, values.shard).map((word) => resolveSelection(word, classes));
  if (values.list) {
    console.log(selections.join("\n"));
    return 0;
  }

  await checkTools();
  const strict = values.strict ? ["all"] : parseTests(read("strict.txt"));
  const wording = [...reasons].filter(([, { kind }]) => kind === "wording").map(([name]) => methodOf(name));
  const standIns = parseTests(read("stand-ins.txt"));
  const lists = Object.entries({ strict, wording, standIns }).map(([name, tests]) => `-Dholdfast.${name}=${tests}`);
  const flags = [agentFlag(jars), ...lists, "-cp", await classPath(release, jars)];
  const directory = resolve(values.results ?? mkdtempSync(join(tmpdir(), "holdfast-kafka-tests-")));
  const store = new Store(directory);
  const queue = selections.filter((selection) => !store.isFinished(selection, reasons));
  const startJvm = () => new Jvm(flags, directory);
  await Promise.all(Array.from({ length: Number(values.jobs) }, () => work(queue, startJvm, store, reasons)));

  const results = selections.flatMap((selection) => store.resultsOf(selection));
  const problems = problemsOf(selections, results, reasons);
  console.log(`\nApache Kafka ${release.version}: ${summaryOf(results, reasons)}`);
  if (problems.length > 0) console.log([...problems, `The logs are in ${directory}.`].join("\n"));
  else if (values.results === undefined) rmSync(directory, { recursive: true, force: true });
  return problems.length > 0 ? 1 : 0;
}

function read(name: string): string {
  return readFileSync(join(FOLDER, name), "utf8");
}

const running = new Set<Jvm>();

/** Runs selections until the queue is empty. */
async function work(queue: string[], startJvm: () => Jvm, store: Store, reasons: Reasons): Promise<void> {
  while (queue.length > 0) {
    const jvm = startJvm();
    running.add(jvm);
    // A failed test can leave clients and system properties behind, so the next selection gets a new JVM.
    for (let isClean = true; isClean && queue.length > 0;) {
      const selection = queue.shift()!;
      const results = store.settled(selection, reasons);
      const settled = new Set(results.map(({ name }) => methodOf(name).split("#")[1]));
      await jvm.run(selection, [...settled], (result) => {
        results.push(result);
        store.save(selection, results, false);
        print(result, reasons);
      });
      store.save(selection, results, true);
      isClean = !results.some((result) => result.outcome === "failed" && isUnexpected(result, reasons));
    }
    await jvm.kill();
    running.delete(jvm);
  }
}

function print(result: Result, reasons: Reasons): void {
  const verdict = verdictOf(result, reasons);
  console.log(`${verdict}: ${result.name}`);
  if (verdict === "FAILED")
    console.log([result.detail.slice(0, 3000), ...result.logs].join("\n").replace(/^/gm, "    "));
}

for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) {
  process.once(signal, () => {
    for (const jvm of running) void jvm.kill();
    process.exit(1);
  });
}

try {
  process.exitCode = await main();
} catch (error) {
  console.error(messageOf(error));
  for (const jvm of running) void jvm.kill();
  process.exit(2);
}
