import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { test } from "node:test";

test("a command that has failed keeps its exit code if nobody reads its report", async () => {
  const script = `
    import { exitOnClosedPipe } from ${JSON.stringify(new URL("closed-pipe.ts", import.meta.url))};
    exitOnClosedPipe();
    process.stdin.resume().on("end", () => {
      process.stdout.write("LOST");
      process.exitCode = 3;
    });`;
  const child = spawn(process.execPath, ["--input-type=module", "--eval", script]);
  const exited = once(child, "exit");
  await once(child.stdout.destroy(), "close");
  child.stdin.end();
  assert.deepEqual(await exited, [3, null]);
});
