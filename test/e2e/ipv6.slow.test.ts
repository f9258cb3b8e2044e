import assert from "node:assert/strict";
import { test } from "node:test";
import { ipv6Loopback } from "../../src/cluster/port-plan.ts";
import { CommandLine } from "../support/command-line.ts";
import { freePorts, holdfast, NodeGroup } from "../support/node-group.ts";

const skip = ipv6Loopback() === null && "this machine has no IPv6";

test("a node and a console on IPv6 print addresses that can be used as they are", { skip }, async (t) => {
  const { brokers, controllers } = await freePorts(1);
  const [address, controller] = [`[::1]:${brokers[0]}`, `[::1]:${controllers[0]}`];
  const properties = {
    "process.roles": "broker,controller",
    "controller.quorum.voters": `1@${controller}`,
    "controller.listener.names": "CONTROLLER",
    listeners: `PLAINTEXT://${address},CONTROLLER://${controller}`,
  };
  const group = await NodeGroup.make([{ id: 1, port: brokers[0], properties }]);
  t.after(() => group.end());
  await group.format(1);
  await group.start();
  await group.untilLogged(1, /The node is ready\./);
  const cli = await CommandLine.open();
  t.after(() => cli.close());

  await t.test("status", async () => {
    const status = await cli.out("status", "--bootstrap-server", address);
    assert.ok(status.includes(address), status);
  });

  await t.test("the console", async (t) => {
    const running = cli.start(["console", "--host", "::1", "--port", "0", "--bootstrap-server", address]);
    t.after(() => cli.stop(running));
    const url = (await running.lines(1))[0].replace("Console ", "");
    assert.equal((await fetch(new URL("/api/topics", url))).status, 200);
  });

  await t.test("a command that gets no response", async () => {
    await group.node(1).kill();
    const { stderr } = await holdfast(["topic", "list", "--bootstrap-server", address]);
    assert.ok(stderr.includes(address), stderr);
  });
});
