import assert from "node:assert/strict";
import { request } from "node:http";
import { hostname } from "node:os";
import { after, before, test } from "node:test";
import { probeClock } from "../../admin/clock-probe.ts";
import { EventFeed } from "../../core/base/events.ts";
import type { HoldfastNode } from "../../core/server/node.ts";
import { createNodePorts } from "../process/ports.ts";
import { bootId } from "../time/boot-id.ts";
import { machineClock } from "./event-clock.ts";
import { type Access, HttpServer } from "./http-server.ts";
import { UNRESTRICTED } from "./viewer.ts";

const feed = new EventFeed();
const status = { nodeId: 7, clusterId: "c" };
/** A stub node with only the properties that the tested endpoints use. */
const stub = { status, unreadiness: "recovering" as string | null };
const node = stub as unknown as HoldfastNode;
const open: Access = { secure() {}, identify: (_, __, done) => done(UNRESTRICTED), lacksCertificate: () => false };
const server = new HttpServer(
  createNodePorts({ logLevel: "error", logFormat: "json", logDescriptor: 2 }),
  node,
  feed,
  "127.0.0.1",
  open,
);

before(() => new Promise<void>((resolve, reject) => server.listen(0, reject, resolve)));
after(() => server.close());

interface TestResponse {
  readonly status: number;
  readonly text: string;
}

function get(path: string, options: { method?: string; headers?: Record<string, string> } = {}): Promise<TestResponse> {
  return new Promise((resolve, reject) => {
    const outgoing = request({ host: "127.0.0.1", port: server.port, path, ...options }, (response) => {
      let text = "";
      response.on("data", (chunk: Buffer) => {
        text += chunk.toString();
      });
      response.once("end", () => resolve({ status: response.statusCode ?? 0, text }));
    });
    outgoing.once("error", reject);
    outgoing.end();
  });
}

test("/healthz always succeeds, whereas /readyz reports the node's state until it is ready", async () => {
  assert.deepEqual(await get("/healthz"), { status: 200, text: "ok\n" });
  assert.deepEqual(await get("/readyz"), { status: 503, text: "not ready: recovering\n" });
  stub.unreadiness = null;
  assert.deepEqual(await get("/readyz?verbose"), { status: 200, text: "ready\n" });
});

test("requests with a foreign host name or a mutating method are rejected", async () => {
  assert.equal((await get("/healthz", { headers: { host: "evil.example:80" } })).status, 403);
  assert.equal((await get("/events", { headers: { host: "evil.example" } })).status, 403);
  assert.equal((await get("/healthz", { headers: { host: "[::1]:8080" } })).status, 200);
  assert.equal((await get("/healthz", { headers: { host: "localhost" } })).status, 200);
  assert.equal((await get("/healthz", { method: "POST" })).status, 405);
  assert.equal((await get("/nowhere")).status, 404);
});

/** Reads `count` events, then closes the connection. */
function events(count: number, lastId: number | null, onOpen: () => void): Promise<string[]> {
  return new Promise((resolve, reject) => {
    const headers = lastId === null ? {} : { "Last-Event-ID": String(lastId) };
    const outgoing = request({ host: "127.0.0.1", port: server.port, path: "/events", headers }, (response) => {
      let text = "";
      let isOpen = false;
      response.on("data", (chunk: Buffer) => {
        text += chunk.toString();
        if (!isOpen) onOpen();
        isOpen = true;
        const found = text.split("\n\n").filter((each) => each.includes("data: "));
        if (found.length < count) return;
        outgoing.destroy();
        resolve(found);
      });
    });
    outgoing.on("error", (error: NodeJS.ErrnoException) => {
      if (error.code !== "ECONNRESET") reject(error);
    });
    outgoing.end();
  });
}

test("the clock id is the same on every node of a cluster and reveals nothing about the machine", async () => {
  const { text } = await get("/clock");
  const body = JSON.parse(text) as { node: number; clock: string; tNs: number };
  assert.equal(body.node, 7);
  assert.match(body.clock, /^[0-9a-f]{16}$/);
  assert.equal(body.clock, machineClock.id("c"));
  assert.notEqual(body.clock, machineClock.id("another cluster"));
  assert.ok(!text.includes(bootId()) && !text.includes(hostname()));
});

test("a clock probe measures another clock's offset to within one round trip", async () => {
  const shiftNs = 4_000e9;
  const shifted = { id: () => "another", nowNs: () => Number(process.hrtime.bigint()) + shiftNs };
  const ports = createNodePorts({ logLevel: "error", logFormat: "json", logDescriptor: 2 });
  const other = new HttpServer(ports, node, new EventFeed(), "127.0.0.1", open, shifted);
  await new Promise<void>((resolve, reject) => other.listen(0, reject, resolve));
  try {
    const reading = await probeClock({ host: "127.0.0.1", port: other.port });
    assert.ok(reading !== null);
    const { broker, clock, tNs, fromNs, toNs } = reading;
    assert.deepEqual([broker, clock], [7, "another"]);
    assert.ok(fromNs <= tNs - shiftNs && tNs - shiftNs <= toNs, `${tNs - shiftNs} within ${fromNs}..${toNs}`);
  } finally {
    other.close();
  }
  assert.equal(await probeClock({ host: "127.0.0.1", port: other.port }), null);
});

test("a watcher receives events live and gets missed events when it reconnects", async () => {
  const first = await events(2, null, () => {
    feed.emit({ kind: "isr", topic: "t", partition: 0, isr: [1, 2] });
    feed.emit({ kind: "leader", topic: "t", partition: 0, leader: 2 });
  });
  assert.match(
    first[0],
    /^id: \d+\nevent: isr\ndata: \{"kind":"isr","tNs":\d+,"topic":"t","partition":0,"isr":\[1,2\]\}$/,
  );
  // A server that has had no watcher for a few seconds skips an id.
  const id = Number(/\d+/.exec(first[0])?.[0]);
  assert.deepEqual(first[1].split("\n").slice(0, 2), [`id: ${id + 1}`, "event: leader"]);
  feed.emit({ kind: "fenced", peer: 3 });
  const later = await events(2, id, () => {});
  assert.deepEqual(
    later.map((each) => each.split("\n").slice(0, 2)),
    [
      [`id: ${id + 1}`, "event: leader"],
      [`id: ${id + 2}`, "event: fenced"],
    ],
  );
  const [gap] = await events(1, 999, () => {});
  assert.match(gap, /event: gap\n/);
});

test("an exception while a request is handled closes only its connection", async (context) => {
  const ports = createNodePorts({ logLevel: "error", logFormat: "json", logDescriptor: 2 });
  const logged: string[] = [];
  context.mock.method(ports.logger, "error", (message: string) => logged.push(message));
  const broken = new HttpServer(ports, {} as HoldfastNode, new EventFeed(), "127.0.0.1", open);
  await new Promise<void>((resolve, reject) => broken.listen(0, reject, resolve));
  context.after(() => broken.close());
  await assert.rejects(fetch(`http://127.0.0.1:${broken.port}/clock`), { message: "fetch failed" });
  assert.match(logged.join(), /An HTTP request failed/);
  assert.equal((await fetch(`http://127.0.0.1:${broken.port}/healthz`)).status, 200);
});
