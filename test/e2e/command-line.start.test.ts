import assert from "node:assert/strict";
import { chmodSync, cpSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { startMain } from "../support/main-process.ts";
import { repositoryRoot } from "../support/repository.ts";
import { openUpCommand } from "../support/up-command.ts";

// A command starts quickly if it loads little code, and finds that code compiled. bench/ measures the time.

const { shell, up } = await openUpCommand();

const PROBE = `const files = new Set();
require("node:module").registerHooks({ load: (url, context, next) => (files.add(url), next(url, context)) });
process.on("exit", () => {
  const loaded = { files: [...files].filter((url) => url.startsWith("file:")), builtins: process.moduleLoadList };
  require("node:fs").writeFileSync(__filename + ".json", JSON.stringify(loaded));
});`;

test("everyday commands load little code, and none of Node's large modules", async () => {
  const running = await up("--no-console", "--brokers", "1", "--topic", "orders");
  const probe = join(shell.scratch, "probe", "probe.cjs");
  mkdirSync(join(probe, ".."));
  writeFileSync(probe, PROBE);
  const variables = {
    NODE_OPTIONS: `--require ${JSON.stringify(probe)}`,
    // The hook does not see files that run from cached code.
    NODE_DISABLE_COMPILE_CACHE: "1",
    // Under npm, a command that runs for 300 ms also loads the code that watches npm.
    npm_execpath: undefined,
  };
  for (const [line, maxBytes] of [
    ["--help", 120_000],
    ["topic describe orders", 600_000],
    ["produce orders tea", 900_000],
    ["consume orders --from-beginning", 900_000],
    ["group list", 900_000],
    ["status", 900_000],
  ] as const) {
    const { code, stderr } = await shell.run(line.split(" "), "", variables);
    assert.equal(code, 0, stderr);
    const { files, builtins } = JSON.parse(readFileSync(`${probe}.json`, "utf8")) as Record<string, string[]>;
    const bytes = files.reduce((sum, url) => sum + statSync(fileURLToPath(url)).size, 0);
    const advice = "Add what it imports dynamically to EVERYDAY in scripts/chunks.mjs";
    assert.ok(bytes <= maxBytes, `\`${line}\` loads ${bytes} bytes. ${advice}:\n${files.join("\n")}`);
    const large = builtins.filter((name) => /^NativeModule (crypto|tls|http|worker_threads|.*undici)$/.test(name));
    assert.deepEqual(large, [], line);
  }
  assert.equal((await shell.stop(running)).code, 0);
});

test("a read-only installation keeps compiled code in a folder that only its user can change", {
  skip: process.platform === "win32" && "Windows has no modes",
}, async () => {
  const [installation, cache, temporary] = ["package", "cache", "tmp"].map((name) => join(shell.scratch, name));
  for (const part of ["bin", "cjs", "dist/lib"])
    cpSync(join(repositoryRoot(), part), join(installation, part), {
      recursive: true,
      filter: (path) => !/\.map$|chunks.*\.js$/.test(path),
    });
  // Unlike a mode, a file in the folder's place also stops root.
  writeFileSync(join(installation, "dist", "compile-cache"), "");
  const run = async (): Promise<void> => {
    const main = join(installation, "bin", "holdfast.js");
    const { stdout, stderr } = await startMain(["--version"], { XDG_CACHE_HOME: cache, TMPDIR: temporary }, "", main)
      .ended;
    assert.match(stdout, /^\d+\.\d+\.\d+\n$/, stderr);
  };
  const savedBelow = (folder: string): number[] =>
    readdirSync(folder, { recursive: true, encoding: "utf8" })
      .filter((name) => name.endsWith(".code"))
      .map((name) => statSync(join(folder, name)).ino);
  await run();
  const saved = savedBelow(cache);
  assert.ok(saved.length > 0);
  await run();
  assert.deepEqual(savedBelow(cache), saved, "the second run has used the saved code");

  const folder = join(cache, "holdfast", readdirSync(join(cache, "holdfast"))[0]);
  rmSync(folder, { recursive: true });
  mkdirSync(folder);
  chmodSync(folder, 0o777);
  await run();
  assert.deepEqual(readdirSync(folder), []);
  assert.equal(savedBelow(temporary).length, saved.length);
});
