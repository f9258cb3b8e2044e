import assert from "node:assert/strict";
import { test } from "node:test";
import { until, untilServing } from "../support/cluster.ts";
import { NodeGroup } from "../support/node-group.ts";
import { WAIT_MS } from "../support/records.ts";
import { singleNode } from "../support/single-node.ts";

test("Holdfast and Apache Kafka refuse a directory that the other is using", async (t) => {
  // Apache Kafka writes to its metadata log before it locks `log.dirs`, but locks a separate directory first.
  const kafka = await NodeGroup.make([{ ...(await singleNode({ "metadata.log.dir": "$DIR/meta" })), engine: "kafka" }]);
  t.after(() => kafka.end());
  await kafka.format(1);
  await kafka.start();
  await untilServing(kafka, WAIT_MS);
  const directories = { "log.dirs": kafka.node(1).plan.dataDir, "metadata.log.dir": `${kafka.directory}/meta` };
  const holdfast = await NodeGroup.make([await singleNode(directories)]);
  try {
    await assertRefused(holdfast, /is in use by another process/);
    await kafka.node(1).kill();
    await holdfast.start();
    await untilServing(holdfast, WAIT_MS);
    await assertRefused(kafka, /Failed to acquire lock on file \.lock in \S+meta\b/);
  } finally {
    await holdfast.end();
  }
});

async function assertRefused(group: NodeGroup, reason: RegExp): Promise<void> {
  await group.start();
  await until("the second node exits", WAIT_MS, async () => !group.node(1).isUp);
  assert.match(await group.logOf(1), reason);
}
