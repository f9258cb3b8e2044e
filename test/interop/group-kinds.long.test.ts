import assert from "node:assert/strict";
import { test } from "node:test";
import type { Admin } from "../../src/admin/admin.ts";
import { recordPorts } from "../../src/admin/client/record-ports.ts";
import { findRebalance } from "../../src/admin/groups/group-rebalance.ts";
import type { RebalanceReport } from "../../src/admin/groups/group-rebalance-report.ts";
import { RecordSender } from "../../src/admin/records/record-sender.ts";
import { createTopic } from "../../src/admin/topics/topics.ts";
import { makeTopic, startCluster, until, withAdmin } from "../support/cluster.ts";
import { CommandLine } from "../support/command-line.ts";
import { sendHeartbeat } from "../support/group-heartbeat.ts";
import { kafkaTool } from "../support/java.ts";
import { SHARE_PROPERTIES, startAtEarliest } from "../support/share-tests.ts";

const CONSUMERS = "org.apache.kafka.tools.consumer";
const KINDS = ["classic", "consumer", "share"];

test("every group that `group list` shows can be described, whichever group protocol its consumers use", async (t) => {
  const cluster = await startCluster({ properties: SHARE_PROPERTIES });
  const line = await CommandLine.open();
  try {
    const topic = await makeTopic(cluster, "read:2:3");
    await withAdmin(cluster, async (admin) => {
      const sender = new RecordSender(admin, topic, await recordPorts(), 0);
      await sender.open();
      for (const partition of [0, 1]) await sender.sendTo(partition, [{ key: null, value: Uint8Array.of(65) }]);
    });
    await startAtEarliest(cluster, "share");
    const from = ["--bootstrap-server", cluster.bootstrapServers, "--topic", topic];
    const consume = (protocol: string) =>
      kafkaTool(`${CONSUMERS}.ConsoleConsumer`, [
        ...[...from, "--group", protocol, "--from-beginning", "--max-messages", "2"],
        ...["--command-property", `group.protocol=${protocol}`],
      ]);
    await Promise.all([
      consume("classic"),
      consume("consumer"),
      kafkaTool(`${CONSUMERS}.ConsoleShareConsumer`, [...from, "--group", "share", "--max-messages", "2"]),
    ]);
    const json = async (...args: string[]) =>
      JSON.parse(await line.out(...args, "--json", "--bootstrap-server", cluster.bootstrapServers));
    const listed = (await json("group", "list")) as { group: string; type: string; state: string }[];
    assert.deepEqual(
      listed.map(({ group, type }) => [group, type]),
      KINDS.map((kind) => [kind, kind]),
    );
    const described = (await json("group", "describe", ...KINDS)) as {
      group: string;
      state: string;
      rebalance: RebalanceReport;
      offsets: { committed: number | null; end: number }[];
    }[];
    assert.deepEqual(
      described.map(({ group, state }) => [group, state]),
      listed.map(({ group, state }) => [group, state]),
    );
    for (const { offsets } of described.slice(0, 2))
      assert.deepEqual(
        offsets.map(({ committed, end }) => [committed, end]),
        [
          [1, 1],
          [1, 1],
        ],
      );
    for (const { rebalance } of described.slice(0, 2))
      assert.match(rebalance.last?.cause ?? "", /^\S+ left or was removed$/, JSON.stringify(rebalance));
    await t.test("`group describe` shows members, epochs and the cause of each rebalance", () =>
      withAdmin(cluster, (admin) =>
        checkRebalances(admin, topic, () =>
          line.out("group", "describe", "busy", "--bootstrap-server", cluster.bootstrapServers),
        ),
      ),
    );
  } finally {
    await line.close();
    await cluster.stop();
  }
});

/** Triggers each kind of rebalance in the group "busy". `describe` runs `group describe`. */
async function checkRebalances(admin: Admin, topic: string, describe: () => Promise<string>): Promise<void> {
  const ports = await recordPorts();
  const lastCause = async () => (await findRebalance(admin, "busy", ports)).last?.cause;
  const heartbeat = (member: string, epoch: number, topics = [topic]) =>
    sendHeartbeat(admin, "busy", member, epoch, topics);

  let epoch = await heartbeat("ann", 0);
  assert.equal(await lastCause(), "ann joined");
  await heartbeat("ben", 0);
  const text = await describe();
  assert.match(text, /^busy: \w+, 2 members, epoch 3, coordinator \d\nLast rebalanced at .*: ben joined\.$/m);
  assert.match(text, /^member +client +host +epoch +assigned$/m);
  assert.match(text, /^ann +\S+ +\S+ +2 +read:0,1$/m);
  assert.match(text, /^ben +\S+ +\S+ +[23] +-$/m, "a member without partitions is listed");

  await heartbeat("ben", -1);
  assert.equal(await lastCause(), "ben left or was removed");
  epoch = await heartbeat("ann", epoch);
  epoch = await heartbeat("ann", epoch, [topic, "later"]);
  assert.equal(await lastCause(), "ann changed its subscription");
  await createTopic(admin, { name: "later", partitions: 1, replicationFactor: null }, {}, false);
  await until("the coordinator notices the new topic", 30_000, async () => {
    epoch = await heartbeat("ann", epoch, [topic, "later"]);
    return (await lastCause()) === "the partitions of its topics changed";
  });
}
