import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { after, before, test } from "node:test";
import { engine, makeTopic, untilServing } from "../support/cluster.ts";
import { openGreedyReaders } from "../support/greedy-readers.ts";
import { freePorts, NodeGroup } from "../support/node-group.ts";
import { produceOnce } from "../support/produce-once.ts";
import { readAll } from "../support/workload.ts";

// Tests clients that request a lot of data but read none of it, alongside a client that reads
// normally.

const MB = 1048576;
const LIMIT_MB = 384;
const CLIENTS = 40;
const BATCHES = 30;
const skip =
  engine === "kafka"
    ? "needs a config of Holdfast"
    : process.platform === "linux"
      ? false
      : "memory is read from /proc";
let group: NodeGroup;

before(async () => {
  if (skip !== false) return;
  const ports = await freePorts(1);
  const [port] = ports.brokers;
  const [controller] = ports.controllers;
  const properties = {
    "process.roles": "broker,controller",
    "controller.quorum.voters": `1@127.0.0.1:${controller}`,
    "controller.listener.names": "CONTROLLER",
    listeners: `PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${controller}`,
    "holdfast.memory.limit.bytes": String(LIMIT_MB * MB),
    // Nothing is compacted, so this buffer is never allocated.
    "log.cleaner.dedupe.buffer.size": String(LIMIT_MB * MB),
  };
  group = await NodeGroup.make([{ id: 1, port, properties }]);
  await group.format(1);
  await group.start();
  await untilServing(group);
});
after(() => group?.end());

async function peakMb(): Promise<number> {
  const status = await readFile(`/proc/${group.node(1).pid}/status`, "utf8");
  return Number(/^VmHWM:\s+(\d+) kB/m.exec(status)?.[1]) / 1024;
}

test("a node warns at its start about a config that does not fit into its memory", { skip }, async () => {
  await group.untilLogged(1, /do not fit: log.cleaner.dedupe.buffer.size is 384/);
});

test("unread responses use bounded memory and do not block other clients", {
  skip,
}, async () => {
  const topic = await makeTopic(group, "large:1:1");
  const { port } = group.node(1).plan;
  for (let i = 0; i < BATCHES; i++) {
    assert.equal(await produceOnce(port, topic, 0, { acks: -1, timeoutMs: 30_000, bytes: MB - 200 }), "NONE");
  }
  const idle = await openGreedyReaders(port, topic, CLIENTS);
  const read = await readAll(group, topic);
  assert.equal(read.length, BATCHES);
  const peak = await peakMb();
  assert.ok(peak < LIMIT_MB, `${Math.round(peak)} MB`);
  for (const socket of idle) socket.destroy();
});
