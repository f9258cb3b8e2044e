import assert from "node:assert/strict";
import { connect, type Socket } from "node:net";
import { after, before, test } from "node:test";
import { engine, makeTopic, untilInSync, untilServing } from "../support/cluster.ts";
import { freePorts, NodeGroup, type NodeSpec } from "../support/node-group.ts";
import { unlessAllVariants } from "../support/variants.ts";
import { Workload } from "../support/workload.ts";

// Tests three brokers that have more partitions than their open-file limit.

const OPEN_FILES = 256;
const PARTITIONS = 400;
const skip =
  engine === "kafka"
    ? "Apache Kafka keeps all its files open"
    : process.platform === "win32"
      ? "Windows has no ulimit"
      : false;
let group: NodeGroup;

async function nodeSpecs(): Promise<NodeSpec[]> {
  const ports = await freePorts(3);
  const voters = ports.controllers.map((port, at) => `${at + 1}@127.0.0.1:${port}`).join(",");
  return ports.brokers.map((port, at) => ({
    id: at + 1,
    port,
    launcher: ["sh", "-c", `ulimit -n ${OPEN_FILES} && exec "$@"`, "sh"],
    properties: {
      "process.roles": "broker,controller",
      "controller.quorum.voters": voters,
      "controller.listener.names": "CONTROLLER",
      listeners: `PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${ports.controllers[at]}`,
      "holdfast.ack.after": "fsync",
    },
  }));
}

before(async () => {
  if (skip !== false) return;
  group = await NodeGroup.make(await nodeSpecs());
  for (const { plan } of group.nodes) await group.format(plan.id);
  await group.start();
  await untilServing(group);
});
after(() => group?.end());

test("when connections exhaust the open-file limit, existing clients keep working and new clients are served once connections close", {
  skip: skip || unlessAllVariants,
}, async () => {
  const topic = await makeTopic(group, `crowded:${PARTITIONS}:3`);
  const workload = await Workload.start(group, topic, PARTITIONS, 400);
  await workload.progress(1);
  const crowd: Socket[] = [];
  for (const { plan } of group.nodes) {
    for (let i = 0; i < OPEN_FILES; i++) crowd.push(connect(plan.port, "127.0.0.1").on("error", () => undefined));
  }
  await workload.progress(2);
  for (const socket of crowd) socket.destroy();
  await workload.progress(1);
  await workload.stop();
  await workload.verify();
  for (const { plan, state } of group.nodes) assert.equal(state, "running", await group.logOf(plan.id));
});

test("brokers with more partitions than the open-file limit can write, read, stop, and recover from a kill", {
  skip,
}, async () => {
  const topic = await makeTopic(group, `many:${PARTITIONS}:3`);
  const workload = await Workload.start(group, topic, PARTITIONS, 400);
  await workload.progress(2);
  await workload.stop();
  await workload.verify();
  await Promise.all(group.nodes.map((node) => node.kill()));
  await group.start();
  await untilInSync(group, topic);
  await workload.verify();
  await Promise.all(group.nodes.map((node) => node.stop(60_000)));
  for (const { plan } of group.nodes) assert.doesNotMatch(await group.logOf(plan.id), /EMFILE/);
});
