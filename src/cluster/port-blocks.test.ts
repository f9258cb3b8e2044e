import assert from "node:assert/strict";
import { fork } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { choosePorts, type PortPreferences, releasePorts } from "./port-plan.ts";

const preferences: PortPreferences = {
  brokers: 3,
  host: "127.0.0.1",
  port: 0,
  consolePort: 1,
  advertised: 0,
  any: true,
  strict: false,
};

/** More than half of the blocks, so that two programs cannot avoid each other's blocks. */
const MANY = 200;

const chosen = async (): Promise<number[]> => {
  const { brokers, controllers, http, console } = (await choosePorts(preferences)).ports;
  return [...brokers, ...controllers, ...http, console as number];
};

/** Chooses and releases the ports of `count` clusters, one after another, and returns all the ports. */
async function cycleClusters(count: number): Promise<number[]> {
  const all: number[] = [];
  for (let index = 0; index < count; index++) {
    const { ports } = await choosePorts(preferences);
    all.push(...ports.brokers, ...ports.controllers, ...ports.http);
    releasePorts(ports);
  }
  return all;
}

// The tests below run this file as a child process.
if (process.send !== undefined && process.env.CHOOSE_PORTS === "1") {
  process.send(await chosen());
  // The child process stays alive, but does not listen on any of its ports.
  await once(process, "message");
  process.exit();
}
if (process.send !== undefined && process.env.CHOOSE_PORTS === "many") {
  const ports = await cycleClusters(MANY);
  await new Promise((resolve) => process.send?.(ports, resolve));
  process.exit();
}

test("clusters that start at the same time get distinct ports, even before any of them listens", async () => {
  const all = (await Promise.all(Array.from({ length: 20 }, chosen))).flat();
  assert.equal(new Set(all).size, 200);
});

test("another program's cluster keeps its ports while its brokers are down", async () => {
  const other = fork(import.meta.filename, { env: { ...process.env, CHOOSE_PORTS: "1" } });
  const [theirs] = (await once(other, "message")) as [number[]];
  const ours = (await Promise.all(Array.from({ length: 20 }, chosen))).flat();
  other.send("end");
  await once(other, "exit");
  assert.equal(theirs.length, 10);
  assert.deepEqual(
    ours.filter((port) => theirs.includes(port)),
    [],
  );
});

test("released ports are not reused immediately, so that a cluster can restart on its own ports", async () => {
  const { ports } = await choosePorts(preferences);
  releasePorts(ports);
  releasePorts(ports);
  const next = await chosen();
  assert.ok(!next.includes(ports.brokers[0]));
});

test("a program avoids the ports that an earlier one has released, because its clients may still try them", async (t) => {
  const cache = mkdtempSync(join(tmpdir(), "holdfast-ports-"));
  t.after(() => rmSync(cache, { recursive: true }));
  const portsOfProgram = async (): Promise<number[]> => {
    const child = fork(import.meta.filename, { env: { ...process.env, CHOOSE_PORTS: "many", XDG_CACHE_HOME: cache } });
    const [[ports]] = await Promise.all([once(child, "message"), once(child, "exit")]);
    return ports;
  };
  const all = [...(await portsOfProgram()), ...(await portsOfProgram())];
  assert.equal(new Set(all).size, 2 * MANY * 9);
});
