// A program that uses an in-process cluster while it is stalled again and again. With the argument
// "block", it blocks its own event loop. Otherwise, it asks its parent to suspend it.

import assert from "node:assert/strict";
import { setImmediate } from "node:timers/promises";
import { Holdfast } from "../../src/index.ts";
import { block } from "../../src/runtime/time/block.ts";

/** Longer than the response timeouts of the calls, and than the time after which a silent broker is fenced. */
const STALL_MS = 2_500;

async function stall(): Promise<void> {
  if (process.argv[2] === "block") return block(STALL_MS);
  process.send?.(STALL_MS);
  await new Promise((resolve) => process.once("message", resolve));
}

/** Stalls the process while `work` is in progress. */
async function duringStall<T>(work: Promise<T>, turns: number): Promise<T> {
  const stalling = async (): Promise<void> => {
    for (let turn = 0; turn < turns; turn++) await setImmediate();
    await stall();
  };
  return (await Promise.all([work, stalling()]))[0];
}

const cluster = await duringStall(Holdfast.start({ topics: ["orders:3:3"] }), 20);
const connected = await Holdfast.connect(cluster.bootstrapServers);
const events = cluster.events();
await cluster.produce("orders", ["first"]);
const calls = [cluster, connected].flatMap((client, index) => [
  client.createTopic(`topic-${index}`),
  client.produce("orders", ["more"]),
  client.records("orders"),
  client.why({ topic: "orders", offset: 0, group: "billing" }),
]);
await duringStall(Promise.all(calls), 1);
await cluster.produce("orders", ["last"]);
assert.equal((await cluster.records("orders")).length, 4);
const failovers = (async () => {
  const found: object[] = [];
  for await (const event of events)
    if (event.kind === "fenced" || (event.kind === "leader" && (event.epoch ?? 0) > 0)) found.push(event);
  return found;
})();
await setImmediate();
await connected.close();
await cluster.stop();
assert.deepEqual(await failovers, []);
process.disconnect?.();
