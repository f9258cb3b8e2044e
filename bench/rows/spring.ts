import { execFile } from "node:child_process";
import { mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { promisify } from "node:util";
import type { EngineName } from "../../src/cluster/engine.ts";
import { mavenClassPath } from "../../test/support/java-programs.ts";
import { repositoryRoot } from "../../test/support/repository.ts";
import type { Rows } from "./row.ts";

const CPU = "a Spring Boot suite with @EmbeddedKafka: CPU of the JVM and the broker";
const LIBRARIES = [
  "org.springframework.boot:spring-boot-starter-kafka-test:4.2.1",
  "org.junit.platform:junit-platform-console:6.1.3",
  "com.google.code.gson:gson:2.15.0",
];
const QUICK_COMPILER = "-XX:TieredStopAtLevel=1";
const run = promisify(execFile);

/** One suite with Spring's own `@EmbeddedKafka`, and with only that import changed. */
export const SPRING: Rows = {
  spring: {
    isOnDemand: true,
    figures: { [CPU]: { unit: "s", better: "lower", bound: "" } },
    async measure(engine) {
      const folder = await mkdtemp(join(tmpdir(), "holdfast-spring-"));
      try {
        return { [CPU]: await cpuSeconds(await compile(engine, folder), folder) };
      } finally {
        await rm(folder, { recursive: true, force: true });
      }
    },
  },
};

/** Compiles the suite and the extension into `folder`, and returns the class path. */
async function compile(engine: EngineName, folder: string): Promise<string> {
  const main = join(repositoryRoot(), "bindings/java/src/main");
  const original = await readFile(join(repositoryRoot(), "bench/spring/ShopTest.java"), "utf8");
  const switched = original.replace("org.springframework.kafka.test.context", "holdfast.spring");
  const suite = join(folder, "ShopTest.java");
  await writeFile(suite, engine === "kafka" ? original : switched);
  const sources = (await readdir(main, { recursive: true })).filter((name) => name.endsWith(".java"));
  const jars = await mavenClassPath(...LIBRARIES);
  await run("javac", [`-J${QUICK_COMPILER}`, "-proc:none", "-cp", jars, "-d", folder, suite, ...sources], {
    cwd: main,
  });
  return [folder, jars, ...(engine === "kafka" ? [] : [join(main, "resources")])].join(delimiter);
}

/** Runs the suite. The shell's `times` includes the broker's process, because the JVM waits for its end. */
async function cpuSeconds(classPath: string, folder: string): Promise<number> {
  const java = ["java", QUICK_COMPILER, `-Djava.io.tmpdir=${folder}`, "-cp", classPath];
  const junit = ["org.junit.platform.console.ConsoleLauncher", "execute", "--fail-if-no-tests", "-c", "shop.ShopTest"];
  const env = { ...process.env, LC_ALL: "C", HOLDFAST_BIN: join(repositoryRoot(), "bin/holdfast.js") };
  const { stdout } = await run("sh", ["-ec", '"$@" >&2; times', "sh", ...java, ...junit], { env });
  return [...stdout.matchAll(/(\d+)m([\d.]+)s/g)].reduce(
    (sum, [, minutes, seconds]) => sum + 60 * Number(minutes) + Number(seconds),
    0,
  );
}
