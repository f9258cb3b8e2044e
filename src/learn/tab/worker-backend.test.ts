import assert from "node:assert/strict";
import { test } from "node:test";
import type { Hello } from "../../console/event.ts";
import type { FromWorker, ToWorker } from "./protocol.ts";
import { WorkerBackend, type WorkerPort } from "./worker-backend.ts";

const HELLO: Hello = { newest: 3, source: "events", run: "1", tNs: 0, ms: 0 };

/** Connects a backend to a session that runs in the same thread instead of in a worker. */
function connectBackend() {
  const sent: ToWorker[] = [];
  const port: WorkerPort = { postMessage: (message) => void sent.push(message), onmessage: null };
  const backend = new WorkerBackend(port);
  const answer = (...messages: FromWorker[]): void => {
    for (const data of messages) port.onmessage?.({ data });
  };
  answer({ type: "ready", release: "0.1.0" });
  return { sent, backend, answer };
}

function recordCalls(calls: string[]) {
  return {
    onHello: () => void calls.push("hello"),
    onEvent: ({ seq }: { seq: number }, isReplayed: boolean) => void calls.push(`${seq}${isReplayed ? " again" : ""}`),
    onLost: (isFinal: boolean) => void calls.push(`lost ${isFinal}`),
  };
}

const event = (seq: number) => ({ seq, tNs: seq, broker: 1, kind: "leader" }) as const;

test("queries and commands each get their own response", async () => {
  const { sent, backend, answer } = connectBackend();
  const topics = backend.ask("/api/topics");
  const killed = backend.command("/api/fault", { verb: "kill", broker: 1 });
  assert.deepEqual(sent, [
    { type: "ask", id: 1, path: "/api/topics" },
    { type: "do", id: 2, command: { path: "/api/fault", body: { verb: "kill", broker: 1 } } },
    // A command resumes virtual time, unless the user has stopped time.
    { type: "speed", speed: 1 },
  ]);
  assert.equal(backend.run.pendingCommands, 1);
  answer(
    { type: "answer", id: 2, status: 409, body: { error: "No." } },
    { type: "answer", id: 1, status: 200, body: [] },
  );
  assert.equal(backend.run.pendingCommands, 0);
  assert.equal((await killed).status, 409);
  assert.deepEqual(await (await topics).json(), []);
});

test("the value of a record is returned as bytes", async () => {
  const { backend, answer } = connectBackend();
  const value = backend.ask("/api/messages/value?topic=a&partition=0&offset=0");
  answer({ type: "answer", id: 1, status: 200, body: new Uint8Array([0, 255]) });
  assert.deepEqual(new Uint8Array(await (await value).arrayBuffer()), new Uint8Array([0, 255]));
});

test("a run from a link starts playing once a page watches it, with its events marked as replayed", () => {
  const { sent, backend, answer } = connectBackend();
  backend.open({ seed: 7, script: [], from: 20_000, to: 5_000_000 });
  const calls: string[] = [];
  const leave = backend.watch("/api/events?topic=breakdown&partition=2&since=3", recordCalls(calls));
  assert.deepEqual(sent, [
    { type: "open", seed: 7, script: [], us: 20_000 },
    { type: "watch", id: 1, topic: "breakdown", partition: 2, since: 3 },
    { type: "to", us: 5_000_000 },
  ]);
  answer(
    { type: "hash", us: 20_000, hash: "00000000" },
    { type: "hello", id: 1, hello: HELLO },
    { type: "event", id: 1, event: event(4) },
    { type: "hash", us: 5_000_000, hash: "12345678" },
    { type: "event", id: 1, event: event(5) },
  );
  leave();
  answer({ type: "event", id: 1, event: event(6) });
  assert.deepEqual(calls, ["hello", "4 again", "5"]);
  assert.deepEqual(sent.at(-1), { type: "leave", id: 1 });
  assert.deepEqual(backend.run.hash, { us: 5_000_000, hash: "12345678" });
});

test("opening another cluster ends the event streams and requests of the previous cluster", () => {
  const { backend, answer } = connectBackend();
  const calls: string[] = [];
  backend.watch("/api/events?since=0", recordCalls(calls));
  void backend.command("/api/fault", { verb: "pause", broker: 1 });
  backend.open({ seed: 8, script: [], from: 0, to: null });
  answer({ type: "event", id: 1, event: event(1) });
  assert.deepEqual(calls, ["lost true"]);
  assert.equal(backend.run.pendingCommands, 0);
  assert.equal(backend.run.opened, 1);
});

test("producer runs are named by their position in the script, so that a replay uses the same names", () => {
  const { backend, answer } = connectBackend();
  assert.equal(backend.nameRun(), "1");
  const run = { at: 5, path: "/api/run", body: {} };
  answer({ type: "script", seed: 1, script: [run, { at: 6, path: "/api/fault", body: {} }, run] });
  assert.equal(backend.nameRun(), "3");
});

test("messages sent before the worker is ready are delivered afterwards", () => {
  const sent: ToWorker[] = [];
  const port: WorkerPort = { postMessage: (message) => void sent.push(message), onmessage: null };
  const backend = new WorkerBackend(port);
  backend.open({ seed: 1, script: [], from: 0, to: null });
  backend.setSpeed(1);
  assert.deepEqual(sent, []);
  port.onmessage?.({ data: { type: "ready", release: "0.1.0" } });
  assert.deepEqual(sent, [
    { type: "open", seed: 1, script: [], us: 0 },
    { type: "speed", speed: 1 },
  ]);
});

test("commands and steps preserve the speed chosen by the user", () => {
  const { sent, backend, answer } = connectBackend();
  const time = (speed: number): FromWorker => ({ type: "time", us: 5, ms: 0, speed, until: null });
  backend.setSpeed(0);
  void backend.command("/api/fault", { verb: "kill", broker: 1 });
  assert.deepEqual(
    sent.filter(({ type }) => type === "speed"),
    [{ type: "speed", speed: 0 }],
  );
  answer(time(0.1));
  backend.step();
  answer({ type: "hash", us: 6, hash: "aa" });
  assert.deepEqual(sent.slice(-2), [{ type: "step" }, { type: "speed", speed: 0.1 }]);
  answer(time(0));
  backend.step();
  answer({ type: "hash", us: 7, hash: "ab" });
  assert.deepEqual(sent.at(-1), { type: "step" });
});

test("reading the hash for a link stops time until the hash arrives", async () => {
  const { sent, backend, answer } = connectBackend();
  answer({ type: "time", us: 5, ms: 0, speed: 1, until: null });
  const hash = backend.hashNow();
  answer({ type: "time", us: 9, ms: 0, speed: 0, until: null }, { type: "hash", us: 9, hash: "ab" });
  assert.deepEqual(await hash, { us: 9, hash: "ab" });
  assert.deepEqual(sent, [
    { type: "speed", speed: 0 },
    { type: "speed", speed: 1 },
  ]);
  answer({ type: "time", us: 9, ms: 0, speed: 0, until: null });
  assert.deepEqual(await backend.hashNow(), { us: 9, hash: "ab" });
  assert.equal(sent.length, 2);
});

test("an event's virtual time does not depend on the clock's start time", () => {
  const { backend, answer } = connectBackend();
  backend.watch("/api/events?since=0", recordCalls([]));
  const begin = 1_767_225_600_000;
  answer({ type: "time", us: 100_000, ms: begin + 100, speed: 1, until: null });
  answer({ type: "hello", id: 1, hello: { ...HELLO, tNs: 7_000_120_000, ms: begin + 100.02 } });
  assert.equal(backend.momentOf({ tNs: 7_000_120_000 }), 100_020);
  assert.equal(backend.momentOf({ tNs: 7_001_120_001 }), 101_021);
});

test("each request for a separate run gets its own result or error", async () => {
  const { sent, backend, answer } = connectBackend();
  const way = backend.moments.way(7);
  const again = backend.moments.way(8);
  assert.deepEqual(sent, [
    { type: "way", id: 1, seed: 7 },
    { type: "way", id: 2, seed: 8 },
  ]);
  answer(
    { type: "answer", id: 1, status: 200, body: { leader: 3, brokers: [], marks: [] } },
    { type: "answer", id: 2, status: 500, body: { error: "It broke.", advice: "" } },
  );
  assert.equal((await way).leader, 3);
  await assert.rejects(again, /It broke\./);
});

test("a repeated change reaches the worker once, and each attempt gets its response", async () => {
  const { sent, backend, answer } = connectBackend();
  const attempts = [0, 5].map((ageMs) => backend.command("/api/topics", { name: "a" }, { id: "one", ageMs }));
  assert.equal(sent.filter(({ type }) => type === "do").length, 1);
  answer({ type: "answer", id: 1, status: 200, body: { name: "a" } });
  for (const response of attempts) assert.deepEqual(await (await response).json(), { name: "a" });
});
