import assert from "node:assert/strict";
import { networkInterfaces } from "node:os";
import { after, test } from "node:test";
import { findController } from "../../src/admin/admin.ts";
import { recordPorts } from "../../src/admin/client/record-ports.ts";
import { waitForBrokers } from "../../src/admin/readiness.ts";
import { RecordSender } from "../../src/admin/records/record-sender.ts";
import { clusterStatus } from "../../src/admin/status.ts";
import { describeTopics } from "../../src/admin/topics/topics.ts";
import { leaderOf, makeTopic, until, untilInSync, withAdmin } from "../support/cluster.ts";
import type { NodeGroup } from "../support/node-group.ts";
import { startOidcProvider } from "../support/oidc-provider.ts";
import { allRecords } from "../support/records.ts";
import { withShape } from "../support/shaped-cluster.ts";
import { SHAPES } from "../support/shapes.ts";
import { sample } from "../support/variants.ts";

const TOPIC = "orders";
const PARTITIONS = [0, 1, 2];
const LIMIT_MS = 120_000;
const hasIpv6 = Object.values(networkInterfaces()).some((all) => all?.some(({ address }) => address === "::1"));
const issuer = await startOidcProvider();
after(() => issuer.close());

async function requireNoCrash({ nodes }: NodeGroup): Promise<void> {
  for (const { state, plan } of nodes) assert.notEqual(state, "died", `node ${plan.id} has exited`);
}

async function untilStarted(group: NodeGroup): Promise<void> {
  const addresses = group.brokers.map(({ plan }) => ({ host: group.plan.host.replace(/[[\]]/g, ""), port: plan.port }));
  const watch = { runtime: group.runtime, deadline: Date.now() + LIMIT_MS, check: () => requireNoCrash(group) };
  assert.equal(await waitForBrokers(addresses, watch), null);
}

function write(group: NodeGroup, value: string): Promise<void> {
  return withAdmin(group, async (admin) => {
    const sender = new RecordSender(admin, TOPIC, await recordPorts(), 0);
    await sender.open();
    for (const partition of PARTITIONS) await sender.sendTo(partition, [{ key: null, value: Buffer.from(value) }]);
  });
}

/** Waits until the node is neither the active controller nor in any ISR. Returns the active controller. */
async function untilReplaced(group: NodeGroup, node: number): Promise<number> {
  let controller = node;
  await until(`node ${node} is replaced`, LIMIT_MS, () =>
    withAdmin(group, async (admin) => {
      const [{ partitions }] = await describeTopics(admin, [TOPIC]);
      controller = (await findController(admin)).id ?? node;
      return controller !== node && partitions.every(({ isr }) => !isr.includes(node));
    }),
  );
  return controller;
}

async function failOver(group: NodeGroup): Promise<void> {
  await untilStarted(group);
  await makeTopic(group, `${TOPIC}:${PARTITIONS.length}:3`);
  await write(group, "healthy");

  const leader = await leaderOf(group, TOPIC);
  const resume = group.node(leader).pause();
  const controller = await untilReplaced(group, leader);
  await write(group, "paused");
  resume();
  await untilInSync(group, TOPIC, LIMIT_MS);

  await group.node(controller).kill();
  await untilReplaced(group, controller);
  await write(group, "killed");
  await group.node(controller).start();
  await untilStarted(group);
  await until("status finds no problem", LIMIT_MS, async () => {
    const { findings } = await withAdmin(group, clusterStatus);
    assert.deepEqual(
      findings.filter(({ level, cause }) => level === "problem" && cause !== "disk-space-low"),
      [],
    );
    return true;
  });

  const records = await allRecords(group, TOPIC);
  for (const partition of PARTITIONS) {
    const values = records.filter((record) => record.partition === partition).map(({ value }) => value);
    assert.deepEqual(values, ["healthy", "paused", "killed"]);
  }
  await requireNoCrash(group);
}

for (const [index, shape] of sample(SHAPES, 3).entries()) {
  const choices = Object.entries(shape).map((choice) => choice.join(" "));
  const skip =
    (process.platform === "win32" && "Windows cannot pause a process") ||
    (shape.host === "[::1]" && !hasIpv6 && "this machine has no IPv6");
  test(`shape ${index} survives a paused leader and a killed controller: ${choices.join(", ")}`, { skip }, () =>
    withShape(shape, issuer.settings, failOver),
  );
}
