import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { copyWithMaven, runProgram } from "../../src/cluster/engines/kafka.ts";
import { repositoryRoot } from "./repository.ts";
import { CACHE, createOnce, toolSkipReason } from "./tools.ts";

/** The `java` command, with flags for short runs. */
export const JAVA = ["java", "-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData"];

export const unlessJava = toolSkipReason("javac", "-version") || toolSkipReason("mvn", "-version");

/** Returns a class path with these artifacts (`group:name:version`) and their dependencies. */
export async function mavenClassPath(...artifacts: string[]): Promise<string> {
  const coordinates = artifacts.map((each) => each.split(":") as [string, string, string]);
  const target = join(CACHE, `jars-${hashOf(artifacts.join())}`);
  return join(await createOnce(target, (folder) => copyWithMaven(coordinates, folder)), "*");
}

/** Compiles a source file, and returns the command that runs a class. */
export async function javaCommand(path: string, className: string, jars: string): Promise<string[]> {
  const target = join(repositoryRoot(), "dist", `java-${hashOf(readFileSync(path, "utf8"))}`);
  const classes = await createOnce(target, async (folder) => {
    const { code, output } = await runProgram("javac", ["-proc:none", "-cp", jars, "-d", folder, path]);
    if (code !== 0) throw new Error(`javac: ${output}`);
  });
  return [...JAVA, "-cp", [jars, classes].join(delimiter), className];
}

function hashOf(text: string): string {
  return createHash("sha256").update(text).digest("hex").slice(0, 12);
}
