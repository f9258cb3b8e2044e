import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { test } from "node:test";
import { MAIN } from "../support/main-process.ts";
import { repositoryRoot } from "../support/repository.ts";

const folder = join(repositoryRoot(), "dist", "program");

function sourcesOf(name: string): string[] {
  const { sources } = JSON.parse(readFileSync(join(folder, name), "utf8")) as { sources: string[] };
  return sources.map((source) => resolve(folder, dirname(name), source));
}

test("a broker's optional parts are in files of their own, which repeat no module of its program", () => {
  const program = new Set(sourcesOf("serve-node.cjs.map"));
  const maps = readdirSync(join(folder, "chunks")).filter((name) => name.endsWith(".map"));
  const optional = maps.flatMap((name) => sourcesOf(join("chunks", name)));
  for (const part of ["registry/server.ts", "runtime/oauth/token-checks.ts", "runtime/tiers/open.ts"])
    assert.ok(optional.includes(join(repositoryRoot(), "src", part)), part);
  assert.deepEqual(
    optional.filter((source) => program.has(source)),
    [],
  );
});

test("an optional part gets the program that is running, and does not compile it again", () => {
  const script = `require("./main.cjs").serve({ config: "missing", set: [] }).then(() => {
    require.extensions[".js"] = () => console.log("compiled again");
    console.log(typeof require("./serve-node.cjs").serveNode);
  })`;
  const { stdout, stderr } = spawnSync(process.execPath, ["-e", script], { cwd: folder, encoding: "utf8" });
  assert.equal(stdout, "function\n", stderr);
});

test("`holdfast serve` loads no second core beside the broker's program", (context) => {
  const coverage = mkdtempSync(join(tmpdir(), "holdfast-coverage-"));
  context.after(() => rmSync(coverage, { recursive: true }));
  // Under npm, a command that runs for 300 ms also loads the code that watches npm.
  const env = { ...process.env, npm_execpath: undefined, NODE_V8_COVERAGE: coverage };
  spawnSync(process.execPath, [MAIN, "serve", "--config", "missing"], { env });
  const { result } = JSON.parse(readFileSync(join(coverage, readdirSync(coverage)[0]), "utf8"));
  const modules = (result as { url: string }[])
    .flatMap(({ url }) => /\/dist\/(lib\/.*)/.exec(url)?.[1] ?? [])
    .filter((file) => existsSync(join(folder, "..", `${file}.map`)))
    .flatMap((file) => sourcesOf(`../${file}.map`));
  assert.ok(modules.includes(join(repositoryRoot(), "src/cli/commands/serve.ts")));
  const core = modules.filter((module) => module.startsWith(join(repositoryRoot(), "src/core")));
  // The command line shares a few helpers for text and errors.
  assert.ok(core.length <= 5, core.join("\n"));
});
