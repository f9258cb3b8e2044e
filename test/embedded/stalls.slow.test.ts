import assert from "node:assert/strict";
import { fork } from "node:child_process";
import { once } from "node:events";
import { describe, test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { afterAwakeMs } from "../../src/runtime/time/awake-time.ts";
import { block } from "../../src/runtime/time/block.ts";
import { unlessAllVariants } from "../support/variants.ts";

async function runStalled(way: "block" | "suspend"): Promise<void> {
  const child = fork(new URL("./stalled-calls.ts", import.meta.url), [way], { silent: true, execArgv: [] });
  let errors = "";
  child.stderr?.on("data", (chunk) => (errors += String(chunk)));
  child.on("message", async (ms: number) => {
    child.kill("SIGSTOP");
    await setTimeout(ms);
    child.kill("SIGCONT");
    if (child.connected) child.send("resumed");
  });
  const [code] = await once(child, "close");
  assert.equal(code, 0, errors);
}

describe("an in-process cluster keeps its leaders and completes its calls", { concurrency: true }, () => {
  test("if the event loop is blocked", { skip: unlessAllVariants }, () => runStalled("block"));
  test("if the process is suspended", { skip: process.platform === "win32" && "Windows has no SIGSTOP" }, () =>
    runStalled("suspend"),
  );
});

test("a timeout does not count the time during which the event loop was blocked", async () => {
  const order: string[] = [];
  const timedOut = new Promise((resolve) => afterAwakeMs(500, () => resolve(order.push("timeout"))));
  block(600);
  await Promise.all([timedOut, setTimeout(1).then(() => order.push("response"))]);
  assert.deepEqual(order, ["response", "timeout"]);
});
