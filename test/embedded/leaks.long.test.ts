import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";

import { userName } from "../../src/cluster/data-directory.ts";
import { Holdfast } from "../../src/index.ts";
import { until } from "../support/cluster.ts";

const INDEX = new URL("../../src/index.ts", import.meta.url).href;

/**
 * Maximum heap growth after 45 clusters. The log buffers of their 135 brokers alone take many times
 * this amount.
 */
const MAX_HEAP_GROWTH = 16 * 1024 * 1024;

function resources(): string[] {
  return process.getActiveResourcesInfo().filter((name) => !["PipeWrap", "TTYWrap", "CloseReq"].includes(name));
}

/**
 * Runs a program. `line` resolves with its output once the program has written a line or has
 * exited.
 */
function run(code: string, scratch: string): { child: ReturnType<typeof spawn>; line: Promise<string> } {
  const args = ["--expose-gc", "--input-type=module", "-e", code];
  const env = { ...process.env, TMPDIR: scratch };
  const child = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "inherit"], env });
  const line = new Promise<string>((resolve) => {
    let text = "";
    child.stdout?.setEncoding("utf8").on("data", (chunk: string) => {
      text += chunk;
      if (text.includes("\n")) resolve(text.slice(0, text.indexOf("\n")));
    });
    child.once("exit", () => resolve(text));
  });
  return { child, line };
}

test("starting and stopping fifty clusters prints nothing and leaks no handles, directories or memory", async () => {
  const scratch = await mkdtemp(join(tmpdir(), "holdfast-leaks-"));
  try {
    const code = `
      import { Holdfast } from ${JSON.stringify(INDEX)};
      const used = () => { gc(); const { heapUsed, arrayBuffers } = process.memoryUsage(); return heapUsed + arrayBuffers; };
      const once = async () => {
        const cluster = await Holdfast.start({ topics: ["orders:2:3"] });
        cluster.events();
        await cluster.waitFor("isr", { topic: "orders" });
        await cluster.partition([1], [2]);
        await cluster.broker(3).pause();
        await cluster.stop();
      };
      for (let i = 0; i < 5; i++) await once();
      const before = used();
      for (let i = 0; i < 45; i++) await once();
      // The last cluster's pending work finishes within moments, which releases its memory.
      for (let i = 0; i < 200 && used() - before >= ${MAX_HEAP_GROWTH}; i++) await new Promise((resolve) => setTimeout(resolve, 10));
      await new Promise((resolve) => setImmediate(resolve));
      const handles = process.getActiveResourcesInfo().filter((name) => !["PipeWrap", "TTYWrap", "CloseReq"].includes(name));
      console.log(JSON.stringify({ grown: used() - before, handles }));`;
    const { grown, handles } = JSON.parse(await run(code, scratch).line) as { grown: number; handles: string[] };
    assert.deepEqual(handles, []);
    assert.ok(grown < MAX_HEAP_GROWTH, `${grown} bytes more`);
    assert.deepEqual(await readdir(scratch), []);
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
});

test("parallel clusters in one process are independent", async () => {
  const clusters = await Promise.all([1, 2, 3].map(() => Holdfast.start({ topics: ["orders"] })));
  assert.equal(new Set(clusters.flatMap(({ brokerList }) => brokerList)).size, 9);
  await clusters[0].broker(1).kill();
  await clusters[1].waitFor("isr", { topic: "orders" });
  await Promise.all(clusters.map((cluster) => cluster.stop()));
});

test("a killed process leaves no broker or directory behind, and the next start removes older leftovers", async () => {
  const scratch = await mkdtemp(join(tmpdir(), "holdfast-leaks-"));
  try {
    const code = `
      import { Holdfast } from ${JSON.stringify(INDEX)};
      const cluster = await Holdfast.start({ mode: "processes", brokers: 1 });
      console.log(cluster.bootstrapServers);
      setInterval(() => {}, 1000);`;
    const first = run(code, scratch);
    const address = await first.line;
    const parent = join(scratch, `holdfast-${userName()}`);
    const clusters = async (): Promise<string[]> =>
      (await readdir(parent)).filter((name) => name.startsWith("cluster-"));
    const [directory, ...others] = await clusters();
    assert.deepEqual(others, []);
    const owner = await readFile(join(parent, directory, "owner.json"));
    first.child.kill("SIGKILL");
    const port = Number(address.split(":")[1]);
    await until("the broker is gone", 20_000, () => isRefused(port));
    await until("its directory is gone", 20_000, async () => (await clusters()).length === 0);

    // Recreate the directory, as if the cleanup process had also been killed.
    await mkdir(join(parent, directory));
    await writeFile(join(parent, directory, "owner.json"), owner);
    const second = run(code.replace("setInterval(() => {}, 1000);", "await cluster.stop();"), scratch);
    await second.line;
    await new Promise((resolve) => second.child.once("exit", resolve));
    assert.deepEqual(await clusters(), []);
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
});

test("a cluster that cannot start leaves no open handles behind", async () => {
  const properties = { "min.insync.replicas": "none" };
  await assert.rejects(Holdfast.start({ properties }));
  await assert.rejects(Holdfast.start({ readyTimeoutMs: 1 }), { code: "NOT_READY" });
  await new Promise((resolve) => setImmediate(resolve));
  assert.deepEqual(resources(), []);
});

async function isRefused(port: number): Promise<boolean> {
  const { createConnection } = await import("node:net");
  return new Promise((resolve) => {
    const socket = createConnection(port, "127.0.0.1");
    socket.once("connect", () => {
      socket.destroy();
      resolve(false);
    });
    socket.once("error", () => resolve(true));
  });
}
