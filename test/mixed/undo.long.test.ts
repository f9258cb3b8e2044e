import assert from "node:assert/strict";
import { readdir } from "node:fs/promises";
import { test } from "node:test";
import { clusterDefaults } from "../../src/cluster/cluster-defaults.ts";
import { until, untilServing } from "../support/cluster.ts";
import { CommandLine } from "../support/command-line.ts";
import { freePorts, NodeGroup } from "../support/node-group.ts";

const LIMIT_MS = 240_000;

test("a directory with kept data and a restored topic opens in Apache Kafka, which finishes the deletions", async (t) => {
  const { brokers, controllers } = await freePorts(1);
  const properties = {
    ...clusterDefaults(1),
    "process.roles": "broker,controller",
    "controller.listener.names": "CONTROLLER",
    "controller.quorum.voters": `1@127.0.0.1:${controllers[0]}`,
    listeners: `PLAINTEXT://127.0.0.1:${brokers[0]},CONTROLLER://127.0.0.1:${controllers[0]}`,
    "offsets.topic.num.partitions": "1",
    "log.initial.task.delay.ms": "500",
    "log.segment.delete.delay.ms": "500",
  };
  const [cli, nodes] = await Promise.all([
    CommandLine.open(),
    NodeGroup.make([{ id: 1, port: brokers[0], properties }]),
  ]);
  t.after(async () => {
    await nodes.end();
    await cli.close();
  });
  const run = (line: string): Promise<string> =>
    cli.out(...line.split(" "), "--bootstrap-server", nodes.bootstrapServers);
  const restartAs = async (engine: "kafka" | "holdfast"): Promise<void> => {
    await nodes.node(1).stop(LIMIT_MS);
    await nodes.setEngine(1, engine);
    await nodes.node(1).start();
    await untilServing(nodes, LIMIT_MS);
  };
  const kept = async (): Promise<string[]> =>
    (await readdir(nodes.node(1).plan.dataDir)).filter((name) => name.endsWith("-delete"));
  await nodes.format(1);
  await nodes.start();
  await untilServing(nodes, LIMIT_MS);
  await run("topic create orders:1:1");
  await run("produce orders a b c");
  await run("group create billing --topic orders --to-latest");
  await run("topic alter orders --config retention.ms=999999999");
  await run("topic delete-records orders --before-offset 1 --yes");
  await run("topic delete orders");
  const [, id] = /(\w+-deleted)/.exec(await run("undo")) ?? [];
  await run(`undo restore ${id}`);
  assert.equal((await kept()).length, 2);

  await restartAs("kafka");
  assert.equal(await run("consume orders --from-beginning"), "b\nc\n");
  assert.match(await run("group describe billing"), /orders +0 +3 +3 /);
  await run("topic alter orders --config retention.ms=888888888");
  await until("the kept folders are deleted", LIMIT_MS, async () => (await kept()).length === 0);

  await restartAs("holdfast");
  assert.equal(await run("consume orders --from-beginning"), "b\nc\n");
  assert.match(await run("undo"), /Nothing can be undone/);
});
