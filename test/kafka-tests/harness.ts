// Downloads Apache Kafka's tests, and compiles the classes that make them start Holdfast.
import { createHash } from "node:crypto";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename, delimiter, join } from "node:path";
import { copyWithMaven, runProgram } from "../../src/cluster/engines/kafka.ts";
import { repositoryRoot } from "../support/repository.ts";
import { CACHE, createOnce } from "../support/tools.ts";
import { CONNECT, type Release } from "./releases.ts";

export const FOLDER = join(repositoryRoot(), "test", "kafka-tests");

/** Returns the folder with Kafka's jars, test jars and their dependencies. */
export function testJars({ version, artifacts }: Release): Promise<string> {
  return createOnce(join(CACHE, `kafka-tests-${hashOf([artifacts.join()])}`), (folder) => {
    process.stderr.write(`Downloading the tests of Apache Kafka ${version} with Maven …\n`);
    return copyWithMaven(artifacts, folder);
  });
}

/** Returns the flag that loads Mockito's agent, which cannot attach itself inside a process namespace. */
export function agentFlag(jars: string): string {
  const agent = readdirSync(jars).find((name) => name.startsWith("byte-buddy-agent-"));
  if (agent === undefined) throw new Error(`${jars} contains no byte-buddy-agent.`);
  return `-javaagent:${join(jars, agent)}`;
}

/** Returns the class path, on which the harness's classes come first and so shadow Kafka's. */
export async function classPath({ moved, suites }: Release, jars: string): Promise<string> {
  const connect = join(FOLDER, "java", "org", "apache", "kafka", "connect");
  const sources = javaFiles(join(FOLDER, "java")).filter(
    (path) => suites.includes(CONNECT) || !path.startsWith(connect),
  );
  const stubs = join(FOLDER, "stubs");
  const state = hashOf([jars, ...[...sources, ...javaFiles(stubs)].map((path) => readFileSync(path, "utf8"))]);
  const classes = await createOnce(join(repositoryRoot(), "dist", `java-${state}`), async (folder) => {
    const copies = sources.map((source) => {
      const copy = join(folder, basename(source));
      const text = readFileSync(source, "utf8");
      writeFileSync(
        copy,
        text.replace(/(?<=^import )[\w.]+/gm, (name) => moved.get(name) ?? name),
      );
      return copy;
    });
    const flags = [
      "-J-XX:TieredStopAtLevel=1",
      "-proc:none",
      "-sourcepath",
      stubs,
      "-Xprefer:source",
      "-implicit:none",
    ];
    const { code, output } = await runProgram("javac", [...flags, "-cp", join(jars, "*"), "-d", folder, ...copies]);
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
