// Defines the test suites. A file's folder says which suite it belongs to, and its suffix when it runs:
//
//   x.test.ts        in `npm test` if its suite is quick, otherwise in every gate
//   x.slow.test.ts   in every gate
//   x.long.test.ts   at the end of every gate, in a random order
import { join } from "node:path";
import { RUNNING_PRODUCTS, root } from "./build.mjs";
import { DRAWN_SEED, seedBatch } from "./seeds.mjs";

/** Returns the environment variables that make Linux emulate another operating system. */
export function emulationEnvironment(system) {
  const emulator = join(root, "test", "platform", "emulator.cjs");
  return { EMULATE: system, NODE_OPTIONS: `--require ${JSON.stringify(emulator)}` };
}

/** Lanes limit how many of their jobs run at the same time. */
const DEFAULT_PORTS = { atOnce: 1 };
const KAFKA_CLUSTERS = { atOnce: 1 };
const JAVA_CLIENTS = { atOnce: 2 };
const BROWSERS = { atOnce: 2 };

const JAVA = ["java", "kafka"];
const ALL_CLIENTS = [...JAVA, "kcat", "python", "go"];
const OTHER_CLIENTS = ["go-", "javascript-", "kafkajs", "kcat", "python-"].map((name) => `test/interop/${name}`);
const IN_PROCESS = ["src/", "test/sim/", "test/unit/"];
const COMMAND_LINE = ["command-line", "data-directory", "serve", "up"].map((name) => `test/e2e/${name}.`);
const EMBEDDED_API = ["cluster", "options", "secure"].map((name) => `test/embedded/${name}.test.`);
const PLATFORM = ["test/platform/", "src/runtime/disk/disk.test."];

const isLinux = process.platform === "linux";
const onKafka = { lane: KAFKA_CLUSTERS, environment: { HOLDFAST_TEST_ENGINE: "kafka" } };
const strictly = { lane: JAVA_CLIENTS, environment: { HOLDFAST_TEST_STRICT: "true" } };
const emulating = (system, paths) => ({ environment: emulationEnvironment(system), repeats: isLinux ? paths : [] });
const search = (name, path, environment) => ({ name, repeats: [path], environment, isSearch: true });
const KAFKA_TESTS_SAMPLE = {
  name: "a sample of Apache Kafka's own tests",
  args: [join("test", "kafka-tests", "main.ts"), "--sample", "1"],
  repeat: "npm run kafka-tests -- --sample 1",
  products: ["bundles"],
};

/** The stages of `.ci/run`, which are together called "gate". `.ci/run broker` also runs the quick suites. */
export const GATE_STAGES = ["broker", "clients", "ship"];

/**
 * The test suites.
 *
 * - `stage`: `npm test` runs "quick", and `.ci/run` adds `GATE_STAGES`. `.ci/full` runs their variants, and "full".
 * - `owns` has the beginnings of paths. Each file has one owner: see `ownerOf`.
 * - `repeats` selects files of other suites in the same way, to run them under other conditions. `except` leaves some out.
 * - `commands` has programs that count as one test each, or as `count` tests.
 * - `needs` names the tools that a suite requires. If one is missing, the suite fails in CI (CI=true).
 *   Elsewhere it is reported as skipped, or runs without the tool if `optionalNeeds` is set.
 * - `isBackground` lowers the priority of tests that have their own clock. They use the processor
 *   time that is left over by tests that wait for real processes.
 * - `environment` is added to the environment of this process.
 */
export const SUITES = [
  ...inStage("quick", 15, [
    { name: "house", owns: ["test/house/"] },
    { name: "unit", owns: IN_PROCESS },
    { name: "embedded", owns: ["test/embedded/"] },
    { name: "e2e", owns: ["test/e2e/"] },
  ]),
  ...inStage("broker", 30, [
    { name: "sim", owns: IN_PROCESS, isBackground: true },
    { name: "seeds", commands: [seedBatch(1, 15)], isBackground: true },
    { name: "embedded-slow", owns: ["test/embedded/"] },
    { name: "e2e-slow", owns: ["test/e2e/"] },
    { name: "platform", owns: ["test/platform/"], repeats: isLinux ? [] : COMMAND_LINE, lane: DEFAULT_PORTS },
    { name: "platform-windows", ...emulating("win32", PLATFORM), lane: DEFAULT_PORTS },
    { name: "stalls", owns: ["test/stalls/"], needs: [...JAVA, "python"] },
  ]),
  ...inStage("clients", 30, [
    { name: "conformance", owns: ["test/conformance/"], needs: JAVA, optionalNeeds: true },
    { name: "interop-java", owns: ["test/interop/"], needs: JAVA, lane: JAVA_CLIENTS },
    { name: "interop-kcat", owns: ["test/interop/kcat."], needs: ["kcat"] },
    { name: "interop-python", owns: ["test/interop/python-clients."], needs: ["python"] },
    { name: "interop-go", owns: ["test/interop/go-client."], needs: ["go"] },
    { name: "interop-on-kafka", repeats: ["test/interop/strict."], needs: JAVA, ...onKafka },
    {
      name: "mixed",
      owns: ["test/mixed/", "test/browser/kafka."],
      needs: [...JAVA, "python", "go", "chromium"],
      lane: KAFKA_CLUSTERS,
    },
    { name: "kafka-versions", owns: ["test/kafka-versions/"], needs: JAVA, lane: KAFKA_CLUSTERS },
    { name: "moving-in", owns: ["test/kafka-versions/moving-in."], needs: JAVA, lane: KAFKA_CLUSTERS },
    { name: "kafka-tests", needs: ["java", "maven", "namespaces"], commands: [KAFKA_TESTS_SAMPLE] },
    { name: "chaos", owns: ["test/chaos/"] },
    { name: "chaos-frameworks", owns: ["test/chaos/frameworks/"] },
  ]),
  ...inStage("ship", 30, [
    ...Object.entries({ node: [], python: ["python"], java: ["java", "maven"], go: ["go"] }).map(
      ([language, needs]) => ({ name: `bindings-${language}`, owns: [`test/bindings/${language}.`], needs }),
    ),
    { name: "package", owns: ["test/package/"], lane: DEFAULT_PORTS },
    { name: "image", owns: ["test/image/"] },
    { name: "chart", owns: ["test/chart/"], needs: ["helm"] },
    { name: "browser", owns: ["test/browser/"], needs: ["chromium"], lane: BROWSERS },
  ]),
  ...inStage("full", 39, [
    { name: "platform-macos", ...emulating("darwin", PLATFORM), lane: DEFAULT_PORTS },
    { name: "kubernetes", owns: ["test/kubernetes/"], needs: ["kcat", "python"] },
    { name: "keycloak", owns: ["test/browser/sign-in/keycloak."], needs: [...JAVA, "maven", "chromium"] },
    { name: "explorer", owns: ["test/sim/explorer/large.", "test/sim/quorum-explorer/large."] },
    { name: "mutants", owns: ["test/sim/explorer/mutants."] },
    { name: "dockerfile", owns: ["test/image/dockerfile."] },
    { name: "release", owns: ["test/release/"], needs: [...JAVA, "maven", "python", "go", "helm"] },
    { name: "full-windows", ...emulating("win32", [...COMMAND_LINE, ...EMBEDDED_API]) },
    { name: "full-macos", ...emulating("darwin", [...COMMAND_LINE, ...EMBEDDED_API]) },
    // Apache Kafka's brokers show whether the tests themselves are right.
    { name: "full-on-kafka", repeats: [...OTHER_CLIENTS, "test/embedded/why."], needs: ALL_CLIENTS, ...onKafka },
    { name: "full-java-on-kafka", repeats: ["test/interop/"], except: OTHER_CLIENTS, needs: ALL_CLIENTS, ...onKafka },
    { name: "full-strict", repeats: ["test/interop/"], needs: ALL_CLIENTS, ...strictly },
    // Each of these is one round of a search, with a job for each of two cores. `.ci/full` repeats them.
    ...[DRAWN_SEED, DRAWN_SEED + 1000].flatMap((seed) => [
      { name: "full-seeds", commands: [seedBatch(seed, 25)] },
      { name: "full-backups", commands: [seedBatch(seed, 50, ["--backups"])] },
      search("full-inputs", "test/sim/inputs/seeds.", { HOLDFAST_INPUT_SEED: seed, HOLDFAST_INPUT_REQUESTS: 50_000 }),
      search("full-damage", "test/sim/damage-matrix.", { HOLDFAST_DAMAGE_SAMPLE: `100:${seed}` }),
      search("full-combinations", "test/embedded/combinations.slow.", { HOLDFAST_COMBINATIONS: `${seed}-${seed + 4}` }),
      {
        ...search("full-walks", "test/browser/walk/seeds.", {
          HOLDFAST_WALKS: `console:${seed}-${seed + 9},course:${seed}-${seed + 4}`,
        }),
        needs: ["chromium"],
      },
    ]),
  ]),
];

/** The suites that `--changed` adds to the quick ones. The first pattern that matches a changed path counts. */
export const COVERAGE = [
  [/^(docs\/guide\/|docs\/json|README|examples\/)/, ["e2e-slow", "embedded-slow", "package"]],
  [/^(docs|bench|\.ci|\.github|test\/house)\/|\.md$/, []],
  [/^src\/(console|learn)\/|^site\//, ["browser", "sim"]],
  [/^src\/sim\//, ["sim", "seeds"]],
  [/^src\/core\//, ["sim", "seeds", "conformance", "embedded-slow", "e2e-slow", "interop", "mixed"]],
  [/^src\/(cli\/)?chaos\//, ["chaos", "chaos-frameworks"]],
  [/^src\/cli\//, ["e2e-slow", "platform", "package", "image"]],
  [/^src\/embedded\/|^bindings\//, ["embedded-slow", "bindings"]],
  [/^src\/runtime\/(metrics|http)\//, ["e2e-slow", "chart"]],
  [/^src\/runtime\//, ["e2e-slow", "embedded-slow", "platform", "interop"]],
  [/^src\/admin\//, ["sim", "e2e-slow", "embedded-slow", "kafka-versions"]],
  [/^src\/cluster\//, ["e2e-slow", "embedded-slow", "platform", "stalls"]],
  [/^src\/backup\//, ["sim", "e2e-slow"]],
  [/^src\/(registry|schemas)\//, ["sim", "conformance", "e2e-slow", "interop"]],
  [/^src\//, ["gate"]],
  [/^(deploy|proof)\//, ["e2e-slow", "chart"]],
];

const PACKAGE = [...RUNNING_PRODUCTS, "types"];
/** The products of the build that test files use. The first pattern that matches counts. */
const USES = [
  [/^test\/e2e\/command-line\.(?!console|slow)/, ["bundles"]],
  [/^src\/console\/server\/built-files|^test\/e2e\/(command-line|console|examples|installation|terminal)/, PACKAGE],
  [/^src\/runtime\/disk\/descriptors/, ["bundles"]],
  [/^test\/house\/embedded-api/, ["declarations"]],
  [/^test\/embedded\/recipes/, ["types"]],
  [/^src\/|^test\/(conformance|house|sim|unit)\//, []],
  [/^test\/(chaos|chart|e2e|embedded|interop|kafka-versions|mixed|stalls)\//, ["bundles"]],
];

/** @type {(file: string) => string[]} */
export function productsOf(file) {
  return USES.find(([pattern]) => pattern.test(file))?.[1] ?? PACKAGE;
}

/** `limitMinutes` applies to each file or command, and only ends one that hangs. */
function inStage(stage, limitMinutes, suites) {
  return suites.map((suite) => ({ stage, timeoutMs: limitMinutes * 60_000, isBackground: false, ...suite }));
}

export function isLong(file) {
  return file.endsWith(".long.test.ts");
}

/**
 * Returns the first suite with the longest path that `file` begins with, or undefined. Quick suites
 * own no slow or long files.
 */
export function ownerOf(file) {
  const isQuick = !isLong(file) && !file.endsWith(".slow.test.ts");
  const claims = SUITES.filter(({ stage }) => isQuick || stage !== "quick").flatMap((suite) =>
    (suite.owns ?? []).filter((path) => file.startsWith(path)).map(({ length }) => ({ suite, length })),
  );
  return claims.sort((a, b) => b.length - a.length)[0]?.suite;
}
