import { execFileSync, spawnSync } from "node:child_process";
import { appendFileSync, cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import type { TestContext } from "node:test";
import { pathToFileURL } from "node:url";
import { root } from "./source.ts";

export const script = (name: string) => pathToFileURL(join(root, "scripts", name)).href;
export const skip = process.platform !== "linux" && "the scripts in .ci/ need Linux";

/** Returns the result of `npm test -- --list` with these arguments. */
export function listed(args: string[], seed = ""): { status: number | null; stdout: string; stderr: string } {
  const program = `import("${script("run-tests.mjs")}").then((m) => m.runTests(${JSON.stringify(["--list", ...args])}))`;
  const env = { ...process.env, HOLDFAST_TEST_SEED: seed };
  return spawnSync(process.execPath, ["-e", program], { env, encoding: "utf8" });
}

/** Creates a repository with the scripts of `.ci/`, in which nothing is installed. */
export function repository(context: TestContext) {
  const cwd = mkdtempSync(join(tmpdir(), "holdfast-ci-"));
  context.after(() => rmSync(cwd, { recursive: true, force: true }));
  for (const path of [".ci", "scripts/seeds.mjs"]) cpSync(join(root, path), join(cwd, path), { recursive: true });
  appendFileSync(join(cwd, ".ci/common.sh"), "set_up() { :; }; use_shipped_node() { :; }");
  const write = (path: string, text: string) => {
    mkdirSync(dirname(join(cwd, path)), { recursive: true });
    writeFileSync(join(cwd, path), text, { mode: 0o755 });
  };
  const git = (...args: string[]) =>
    String(execFileSync("git", ["-c", "user.name=a", "-c", "user.email=a@example.com", ...args], { cwd })).trim();
  const commit = () => {
    git("add", ".");
    git("commit", "--quiet", "--no-gpg-sign", "--message", "x");
  };
  const env = { ...process.env, PATH: `${cwd}:${process.env.PATH}` };
  const bash = (...args: string[]) => spawnSync("bash", args, { cwd, env, encoding: "utf8" });
  git("init", "--quiet", "--initial-branch=main");
  return { cwd, write, git, commit, bash };
}
