import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { type TestContext, test } from "node:test";
import { until, untilServing } from "../support/cluster.ts";
import { NodeGroup } from "../support/node-group.ts";
import { singleNode } from "../support/single-node.ts";

/** The namespaces of a container, which sees neither the sockets nor the processes of another one. */
const CONTAINER = ["unshare", "--net", "--pid", "--kill-child", "--mount-proc"];
const unlessLinux = process.platform !== "linux" && "only Linux locks with an addon";
const unlessContainers =
  unlessLinux ||
  (process.env.CI !== "true" &&
    spawnSync("unshare", [...CONTAINER.slice(1), "true"]).status !== 0 &&
    "namespaces need root");

async function startOwner(t: TestContext, launcher: readonly string[]): Promise<NodeGroup> {
  const owner = await NodeGroup.make([{ ...(await singleNode()), launcher }]);
  t.after(() => owner.end());
  await owner.format(1);
  await owner.start();
  await untilServing(owner);
  return owner;
}

async function assertRefused(t: TestContext, owner: NodeGroup, launcher: readonly string[]): Promise<void> {
  const second = await NodeGroup.make([
    { ...(await singleNode({ "log.dirs": owner.node(1).plan.dataDir })), launcher },
  ]);
  t.after(() => second.end());
  await second.start();
  await until("the second node exits", 60_000, async () => !second.node(1).isUp);
  assert.match(await second.logOf(1), /is in use by another process/);
}

test("a node in another container refuses a directory that is in use", { skip: unlessContainers }, async (t) => {
  const owner = await startOwner(t, []);
  await assertRefused(t, owner, CONTAINER);
  await owner.node(1).kill();
  await owner.start();
  await untilServing(owner);
  assert.doesNotMatch(await owner.logOf(1), /cannot be locked/);
});

test("a node without the addon warns, and still keeps out its neighbours", { skip: unlessLinux }, async (t) => {
  const owner = await startOwner(t, ["env", "NODE_OPTIONS=--no-addons"]);
  await owner.untilLogged(1, /cannot be locked against other containers/);
  await assertRefused(t, owner, []);
});
