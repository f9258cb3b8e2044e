import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import { isAlive } from "../../src/cluster/process-identity.ts";
import { until } from "../support/cluster.ts";
import { root } from "./source.ts";

const skip = process.platform === "linux" ? false : "processes of a run are found through /proc, which only Linux has";

/** Returns a program that runs the jobs and prints their summary, as `npm test` does. */
function runner(jobs: readonly object[], deadline = Infinity): string[] {
  const url = (name: string) => JSON.stringify(pathToFileURL(join(root, "scripts", name)));
  const program = `
    import { runQueue } from ${url("test-queue.mjs")};
    import { printJob, printSummary } from ${url("test-summary.mjs")};
    const lane = { atOnce: 1 };
    const common = { suite: "x", timeoutMs: 60_000, repeat: "the command", repeatOnly: (all) => [...all].join() };
    const jobs = ${JSON.stringify(jobs)}.map((job) => ({ ...common, ...job, lane: job.lane && lane }));
    printSummary(await runQueue(jobs, printJob, performance.now() + ${deadline}));`;
  return ["--input-type=module", "-e", program];
}

/** Runs test files with the given names and contents. Returns what the runner prints. */
function outputOf(contents: Readonly<Record<string, string>>, settings: object = {}, deadline = Infinity): string {
  const folder = mkdtempSync(join(tmpdir(), "holdfast-failures-"));
  try {
    const jobs = Object.entries(contents).map(([name, code]) => {
      const file = join(folder, `${name}.mjs`);
      writeFileSync(file, `import { after, test } from "node:test"; ${code}`);
      return { name, files: [file], ...settings };
    });
    return execFileSync(process.execPath, runner(jobs, deadline), { encoding: "utf8" });
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

test("a run with hanging test files ends and reports each of them by name", () => {
  // Both files hang. A passing second file would be unreliable, because it could exceed the time
  // limit on a slow machine.
  const hangs = 'test("hangs", () => new Promise((done) => setTimeout(done, 60000)));';
  const output = outputOf({ first: hangs, second: hangs }, { timeoutMs: 1000 });
  assert.match(output, /^FAILED: first\n +timed out after 1000 ms$/m);
  assert.match(output, /^FAILED: second\n +timed out after 1000 ms$/m);
});

test("the time in which a job waits for a core does not count towards its limit", async () => {
  const { startLimit, starvedMs } = await import(pathToFileURL(join(root, "scripts", "hang-limit.mjs")).href);
  const begin = Date.now();
  let checks = 0;
  // Until the third check, the job has only waited.
  const excusedMs = () => (++checks < 3 ? Date.now() - begin : 0);
  await new Promise((resolve) => startLimit(1, excusedMs, resolve));
  assert.equal(checks, 3);
  assert.ok(starvedMs(process.pid) >= 0);
});

test("each way in which a test file can fail is counted, and explained after the summary", () => {
  const output = outputOf({
    passes: 'test("passes", () => {}); test("skips", { skip: "a reason" }, () => {});',
    throws: 'test("fails", () => { console.log("a clue"); throw new Error("line 1\\nline 2"); });',
    late: 'test("passes", () => void setTimeout(() => Promise.reject(new Error("too late"))));',
    hook: 'after(() => { throw new Error("no cleanup"); }); test("passes", () => {});',
    exits: 'test("exits", () => process.exit(0)); test("never runs", () => {});',
    broken: 'throw new Error("cannot load");',
  });
  const [, failures] = output.split(/^x +3 passed, 5 failed, 1 skipped.*\n +skipped: skips: a reason$/m);
  assert.ok(failures !== undefined, output);
  assert.match(
    failures,
    /^FAILED: throws › fails\n +Error: line 1\n +line 2\n.*^ +a clue\nRepeat with: the command$/ms,
  );
  assert.match(failures, /^FAILED: late.*\n.*too late/m);
  assert.match(failures, /^FAILED: hook.*\n.*no cleanup/m);
  assert.match(failures, /^FAILED: exits\n +the process exited without finishing its tests$/m);
  assert.match(failures, /^FAILED: broken\n +the process exited with 1\n.*Error: cannot load/ms);
  assert.match(failures, /\n3 passed, 5 failed, 1 skipped\n$/);
});

test("a failure names its own file among those that share a process", (context) => {
  const folder = mkdtempSync(join(tmpdir(), "holdfast-failures-"));
  context.after(() => rmSync(folder, { recursive: true, force: true }));
  const sources = ["first", "failing", "last"];
  const files = sources.map((name) => join(folder, `${name}.test.js`));
  for (const [at, file] of files.entries())
    writeFileSync(file, `require("node:test").test("a", () => require("node:assert").ok(${at !== 1}));`);
  const output = execFileSync(process.execPath, runner([{ name: "all", files, sources }]), { encoding: "utf8" });
  assert.match(output, /^Repeat with: failing$/m);
});

test("a failure shows the beginning and the end of a long output", () => {
  const output = outputOf({ long: 'console.log("cause", "\\n".repeat(999), "verdict"); process.exit(1);' });
  assert.match(output, /cause\s+… 800 more lines …\s+verdict/);
});

test("the deadline ends a running file, starts no other, and names both as skipped", () => {
  const hangs = 'test("hangs", () => new Promise(() => setInterval(() => {}, 1000)));';
  const output = outputOf({ first: hangs, second: hangs }, { lane: true }, 1000);
  assert.match(output, /skipped: first: still running at the deadline\n +skipped: second: not started before/);
  assert.match(output, /\n0 passed, 0 failed, 2 skipped\n$/);
});

test("a lane runs one job at a time, and a command counts as one test", () => {
  const jobs = [
    { name: "long", lane: true, args: ["-e", "setTimeout(() => {}, 300)"] },
    { name: "short", lane: true, args: ["-e", "process.exit(3)"] },
  ];
  const output = execFileSync(process.execPath, runner(jobs), { encoding: "utf8" });
  const [first, second] = output.split("\n");
  assert.ok(first.startsWith("ok") && first.endsWith("long (x)"), output);
  assert.match(second, /^FAILED .* short \(x\)$/);
  assert.match(output, /\n1 passed, 1 failed\n$/);
});

test("a file whose tests are all variants fails, because the gate would run none of them", () => {
  const variant = 'test("variant", { skip: "a variant, which HOLDFAST_TEST_VARIANTS=all runs" }, () => {});';
  const output = outputOf({ only: variant, mixed: `${variant} test("passes", () => {});` });
  assert.match(output, /^FAILED: only\n +all its tests are variants/m);
  assert.match(output, /\n1 passed, 1 failed, 2 skipped\n$/);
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
      const env = { ...process.env, TMPDIR: temporary };
      const child = spawn(process.execPath, runner([{ name: "busy", files: [file] }]), {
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
      assert.doesNotMatch(output, /passed/);
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  });
}
