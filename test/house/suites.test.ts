import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import { isAlive } from "../../src/cluster/process-identity.js";
import { until } from "../support/cluster.js";
import { root } from "./source.js";

const skip = process.platform === "linux" ? false : "processes of a run are found through /proc, which only Linux has";

/** Runs test files with the given names and contents, and returns the failures that are reported. */
function failuresOf(contents: Readonly<Record<string, string>>, fileTimeoutMs: number): string[] {
  const folder = mkdtempSync(join(tmpdir(), "holdfast-failures-"));
  try {
    const files = Object.entries(contents).map(([name, code]) => {
      writeFileSync(join(folder, name), `import { test } from "node:test"; ${code}`);
      return join(folder, name);
    });
    const suites = pathToFileURL(join(root, "scripts", "suites.mjs")).href;
    const program = `
      import { runFiles } from ${JSON.stringify(suites)};
      const result = { name: "x", passed: 0, failed: 0, skips: [], failures: [], fileMs: new Map() };
      await runFiles(${JSON.stringify(files)}, { name: "x" }, result, ${fileTimeoutMs});
      process.stdout.write("\\n" + JSON.stringify(result));`;
    const output = execFileSync(process.execPath, ["--input-type=module", "-e", program], { encoding: "utf8" });
    return JSON.parse(output.slice(output.lastIndexOf("\n"))).failures;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

test("a run with hanging test files ends and reports each of them by name", () => {
  // Both files hang. A passing second file would be unreliable, because it could exceed the time
  // limit on a slow machine.
  const hangs = 'test("hangs", () => new Promise((done) => setTimeout(done, 60000)));';
  const failures = failuresOf({ "first.test.mjs": hangs, "second.test.mjs": hangs }, 1000);
  // Node 24 also names the test within the file.
  const reported = failures.map((failure) => failure.replace(" › hangs", "")).sort();
  assert.equal(reported.length, 2, failures.join("\n"));
  assert.match(reported[0], /first\.test\.mjs: test timed out after 1000ms$/);
  assert.match(reported[1], /second\.test\.mjs: test timed out after 1000ms$/);
});

test("an error that is thrown after its test has ended is reported with its message", () => {
  const code = 'test("passes", () => void setTimeout(() => Promise.reject(new Error("too late"))));';
  assert.match(failuresOf({ "late.test.mjs": code }, 60_000).join("\n"), /^\S*late\.test\.mjs: .*too late.*$/);
});

for (const signal of ["SIGINT", "SIGTERM"] as const) {
  test(`tests interrupted by ${signal} leave no processes or temporary files behind`, { skip }, async () => {
    const folder = mkdtempSync(join(tmpdir(), "holdfast-interrupted-"));
    try {
      const temporary = join(folder, "tmp");
      mkdirSync(temporary);
      const file = join(folder, "busy.test.mjs");
      // The test starts a program in a new session, so that signals sent to the tests do not reach
      // the program.
      writeFileSync(
        file,
        `import { spawn } from "node:child_process";
        import { mkdtempSync, writeFileSync } from "node:fs";
        import { tmpdir } from "node:os";
        import { test } from "node:test";
        test("is busy", () => new Promise(() => {
          mkdtempSync(tmpdir() + "/left-");
          const { pid } = spawn("sleep", ["1000"], { detached: true, stdio: "ignore" });
          writeFileSync(${JSON.stringify(join(folder, "pid"))}, String(pid));
          setInterval(() => {}, 1000);
        }));`,
      );
      const suites = pathToFileURL(join(root, "scripts", "suites.mjs")).href;
      const program = `
        import { runFiles } from ${JSON.stringify(suites)};
        const result = { name: "x", passed: 0, failed: 0, skips: [], failures: [], fileMs: new Map() };
        await runFiles([${JSON.stringify(file)}], { name: "x" }, result);
        process.stdout.write("went on");`;
      const env = { ...process.env, TMPDIR: temporary };
      const child = spawn(process.execPath, ["--input-type=module", "-e", program], {
        env,
        stdio: ["ignore", "pipe", 2],
      });
      let output = "";
      child.stdout?.on("data", (chunk: Buffer) => {
        output += chunk.toString();
      });
      const closed = once(child, "close");
      await until("the test is busy", 60_000, async () => readFileSync(join(folder, "pid"), "utf8") !== "");
      const pid = Number(readFileSync(join(folder, "pid"), "utf8"));
      child.kill(signal);
      assert.deepEqual(await closed, [signal === "SIGINT" ? 130 : 143, null]);
      assert.ok(!isAlive({ pid, started: "" }));
      assert.deepEqual(readdirSync(temporary), []);
      assert.doesNotMatch(output, /went on/);
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  });
}
