import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { type TestContext, test } from "node:test";
import { setImmediate } from "node:timers/promises";
import type { ClientRuntime } from "../../admin/client/client-runtime.ts";
import { THIS_PROCESS } from "../../admin/client/this-process.ts";
import type { RunningCluster } from "../../cluster/running-cluster.ts";
import { Target } from "./target.ts";

// An unhandled rejection would end `holdfast up` and its cluster. Here it fails the test.

/** Returns the target of two brokers that close every connection, as if they were just starting. */
async function unresponsiveTarget(t: TestContext) {
  const server = createServer((socket) => socket.destroy()).listen(0, "127.0.0.1");
  t.after(() => server.close());
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  const brokers = [1, 2].map((id) => ({ state: "running", plan: { id, port } }));
  const cluster = { plan: { host: "127.0.0.1" }, brokers } as unknown as RunningCluster;
  const backgroundTimers: (() => void)[] = [];
  const runtime: ClientRuntime = Object.assign(Object.create(THIS_PROCESS), {
    later(ms: number, body: () => void, keepsProcessAlive = true) {
      if (!keepsProcessAlive) backgroundTimers.push(body);
      return THIS_PROCESS.later(ms, keepsProcessAlive ? body : () => {}, keepsProcessAlive);
    },
  });
  const target = new Target("", cluster, false, [], runtime);
  const failingRequest = () =>
    assert.rejects(
      target.ask(async () => {}),
      /No broker is responding/,
    );
  return { target, brokers, backgroundTimers, failingRequest };
}

test("the console survives a broker that is killed during a connection attempt that fails", async (t) => {
  const { brokers, backgroundTimers, failingRequest } = await unresponsiveTarget(t);
  const first = failingRequest();
  brokers[1].state = "killed";
  await Promise.all([first, failingRequest()]);
  assert.equal(backgroundTimers.length, 1);
  backgroundTimers[0]();
  await setImmediate();
});

test("the console can be closed during a connection attempt that fails", async (t) => {
  const { target, failingRequest } = await unresponsiveTarget(t);
  const request = failingRequest();
  target.close();
  await request;
  await setImmediate();
});

test("a closed console opens no new connections, which would keep its process running", async (t) => {
  const { target } = await unresponsiveTarget(t);
  target.close();
  await assert.rejects(
    target.ask(async () => {}),
    { message: "The console is closed." },
  );
});
