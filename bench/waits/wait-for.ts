import assert from "node:assert/strict";
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { readdirSync, readFileSync } from "node:fs";
import { cp, mkdtempDisposable, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { createInterface } from "node:readline";
import { promisify } from "node:util";
import { MAIN } from "../../test/support/main-process.ts";
import { repositoryRoot } from "../../test/support/repository.ts";
import { CACHE } from "../../test/support/tools.ts";
import { cpuSeconds } from "../instruments.ts";
import { shipment } from "./shipments.ts";
import type { Comparisons } from "./workbench.ts";

const PROGRAMS = join(import.meta.dirname, "bindings");
const BINDINGS = join(repositoryRoot(), "bindings");
const run = promisify(execFile);

/** Builds each language's program in a folder, and returns its command. */
const BUILDS: Record<string, (folder: string) => Promise<string[]>> = {
  async Python(folder) {
    await cp(join(BINDINGS, "python", "src"), folder, { recursive: true });
    await cp(join(PROGRAMS, "calls.py"), join(folder, "calls.py"));
    await symlink(repositoryRoot(), join(folder, "holdfast", "_runtime"));
    return ["python3", "calls.py"];
  },
  async Java(folder) {
    const [project, repository] = [join(folder, "java"), join(CACHE, "maven")];
    await cp(join(BINDINGS, "java"), project, { recursive: true });
    await run("mvn", ["--batch-mode", "--quiet", `-Dmaven.repo.local=${repository}`, "compile"], { cwd: project });
    const [, version] =
      /gson<\/artifactId>\s*<version>(.*)</.exec(readFileSync(join(project, "pom.xml"), "utf8")) ?? [];
    const gson = join(repository, "com/google/code/gson/gson", version, `gson-${version}.jar`);
    const classPath = ["-cp", [folder, join(project, "target", "classes"), gson].join(delimiter)];
    await run("javac", [...classPath, "-d", folder, join(PROGRAMS, "Calls.java")]);
    return ["java", ...classPath, "Calls"];
  },
  async Go(folder) {
    await run("go", ["-C", PROGRAMS, "build", "-o", join(folder, "calls"), "."]);
    return [join(folder, "calls")];
  },
};

export const LANGUAGES: readonly string[] = Object.keys(BUILDS);

/**
 * Writes `count` records, waits for the last with a condition, and reads all, through each binding and through Node's
 * API. The times include the program, the binding and the broker.
 */
export async function compareBindings(count: number): Promise<Comparisons> {
  await using folder = await mkdtempDisposable(join(tmpdir(), "holdfast-bench-"));
  const values = Array.from({ length: count }, (_, id) => JSON.stringify(shipment(id)));
  await writeFile(join(folder.path, "values"), values.join("\n"));
  const peer = await costsOf([process.execPath, join(PROGRAMS, "calls.mjs")], folder.path);
  const comparisons: Comparisons = {};
  for (const [language, build] of Object.entries(BUILDS))
    for (const [task, ours] of await costsOf(await build(folder.path), folder.path))
      comparisons[`${task}, ${language}`] = { ours, peer: peer.get(task) ?? 0 };
  return comparisons;
}

/** Returns the processor time of a program's tasks, in s. It prints the name of each that has ended, and reads a line. */
async function costsOf([program, ...words]: readonly string[], cwd: string): Promise<Map<string, number>> {
  const env = { ...process.env, HOLDFAST_BIN: MAIN, HOLDFAST_NODE: process.execPath };
  using child = spawn(program, words, { cwd, env, stdio: ["pipe", "pipe", "inherit"] });
  const closed = once(child, "close");
  const costs = new Map<string, number>();
  let before = 0;
  for await (const task of createInterface(child.stdout)) {
    const spent = cpuSeconds({ brokers: withDescendants(child.pid as number).map((pid) => ({ pid })) });
    if (task !== "start") costs.set(task, spent - before);
    before = spent;
    child.stdin.write("\n");
  }
  assert.equal((await closed)[0], 0, program);
  return costs;
}

function withDescendants(pid: number): number[] {
  const children = readdirSync(`/proc/${pid}/task`).flatMap(
    (thread) => readFileSync(`/proc/${pid}/task/${thread}/children`, "utf8").match(/\d+/g) ?? [],
  );
  return [pid, ...children.map(Number).flatMap(withDescendants)];
}
