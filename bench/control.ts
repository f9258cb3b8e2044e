import { fileURLToPath } from "node:url";
import { LIBRARY, runProgram, WATCH_EVENT_LOOP } from "./in-process.ts";

const COMMAND = fileURLToPath(new URL("cli.cjs", LIBRARY));

/** Program that alternates between an embedded call and the same call through `holdfast control`. */
const CONTROL_PROGRAM = `${WATCH_EVENT_LOOP}
  import { spawn } from "node:child_process";
  import { createInterface } from "node:readline";
  import { Holdfast } from ${JSON.stringify(LIBRARY)};
  const child = spawn(process.execPath, [${JSON.stringify(COMMAND)}, "control"], { stdio: ["pipe", "pipe", "inherit"] });
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  async function call(method, params) {
    child.stdin.write(JSON.stringify({ jsonrpc: "2.0", id: 1, method, params }) + "\\n");
    const { result, error } = JSON.parse((await lines.next()).value);
    if (error) throw new Error(error.message);
    return result;
  }
  const cluster = await Holdfast.start({ topics: ["orders"] });
  const { handle: target } = await call("start", { topics: ["orders"] });
  async function overheads(method, params) {
    const extraMs = [];
    for (let i = 0; i < 100; i++) {
      const begin = performance.now();
      await cluster[method](...Object.values(params));
      const middle = performance.now();
      await call(method, { target, ...params });
      extraMs.push(performance.now() - middle - (middle - begin));
    }
    return extraMs;
  }
  const produce = await overheads("produce", { topic: "orders", records: ["x".repeat(100)] });
  const records = await overheads("records", { topic: "orders" });
  child.stdin.end();
  await cluster.stop();
  console.log(JSON.stringify({ produce, records, turnMs: delay.max / 1e6 }));
`;

/** Returns how much longer each call took through `holdfast control` than in the same process, in ms. */
export function controlOverheads(): Promise<{ produce: number[]; records: number[] }> {
  return runProgram(CONTROL_PROGRAM);
}
