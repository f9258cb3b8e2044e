// Downloads Apache Kafka's tests, and compiles the classes that make them start Holdfast.
import { createHash } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { type Artifact, copyWithMaven, runProgram } from "../../src/cluster/engines/kafka.js";
import { readZip } from "../conformance/zip.js";
import { repositoryRoot } from "../support/repository.js";
import { CACHE, createOnce } from "../support/tools.js";

/** The release of Apache Kafka whose tests run. */
export const KAFKA_TESTS_VERSION = "4.3.1";

export const FOLDER = join(repositoryRoot(), "test", "kafka-tests");

const WITH_TESTS = [
  "clients",
  "group-coordinator",
  "metadata",
  "raft",
  "server",
  "server-common",
  "storage",
  "streams",
  "tools",
]
  .map((name) => `kafka-${name}`)
  .concat("kafka_2.13");
const ONLY_TESTS = ["kafka-clients-integration-tests", "kafka-streams-integration-tests"];
const TEST_KITS = [
  "kafka-test-common-runtime",
  "kafka-test-common-internal-api",
  "kafka-test-common-util",
  "kafka-streams-test-utils",
];

/** Test jars do not declare their dependencies, so these are listed too. */
const ARTIFACTS: readonly Artifact[] = [
  ...[...WITH_TESTS, ...TEST_KITS].map((name): Artifact => ["org.apache.kafka", name, KAFKA_TESTS_VERSION]),
  ...[...WITH_TESTS, ...ONLY_TESTS].map((name): Artifact => ["org.apache.kafka", name, KAFKA_TESTS_VERSION, "test"]),
  ["org.junit.jupiter", "junit-jupiter", "5.13.1"],
  ["org.junit.platform", "junit-platform-launcher", "1.13.1"],
  ["junit", "junit", "4.13.2"],
  ["org.mockito", "mockito-core", "5.20.0"],
  ["org.hamcrest", "hamcrest", "3.0"],
  ["org.bouncycastle", "bcpkix-jdk18on", "1.80"],
  ["org.apache.logging.log4j", "log4j-slf4j-impl", "2.25.0"],
];

/** Returns the folder with Kafka's jars, test jars and their dependencies. */
export function testJars(): Promise<string> {
  return createOnce(join(CACHE, `kafka-tests-${hashOf([ARTIFACTS.join()])}`), (folder) => {
    process.stderr.write(`Downloading the tests of Apache Kafka ${KAFKA_TESTS_VERSION} with Maven …\n`);
    return copyWithMaven(ARTIFACTS, folder);
  });
}

/** Returns the full names of the test classes in the test jars, including nested classes. */
export function testClasses(jars: string): string[] {
  return readdirSync(jars)
    .filter((name) => name.endsWith("-test.jar"))
    .flatMap((name) => [...readZip(join(jars, name), "", "Test.class").keys()])
    .map((path) => path.replace(/\.class$/, "").replaceAll("/", "."));
}

/** Returns the class path, on which the harness's classes come first and so shadow Kafka's. */
export async function classPath(jars: string): Promise<string> {
  const sources = javaFiles(join(FOLDER, "java"));
  const stubs = join(FOLDER, "stubs");
  const state = hashOf([jars, ...[...sources, ...javaFiles(stubs)].map((path) => readFileSync(path, "utf8"))]);
  const classes = await createOnce(join(repositoryRoot(), "dist", `java-${state}`), async (folder) => {
    const withStubs = ["-sourcepath", stubs, "-Xprefer:source", "-implicit:none"];
    const args = ["-proc:none", ...withStubs, "-cp", join(jars, "*"), "-d", folder, ...sources];
    const { code, output } = await runProgram("javac", args);
    if (code !== 0) throw new Error(`javac: ${output}`);
  });
  return [classes, join(FOLDER, "resources"), join(jars, "*")].join(delimiter);
}

function javaFiles(folder: string): string[] {
  const names = readdirSync(folder, { recursive: true, encoding: "utf8" }).filter((name) => name.endsWith(".java"));
  return names.sort().map((name) => join(folder, name));
}

function hashOf(texts: readonly string[]): string {
  return createHash("sha256").update(texts.join("\n")).digest("hex").slice(0, 12);
}
