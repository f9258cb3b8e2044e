import assert from "node:assert/strict";
import { test } from "node:test";
import { alterConfigs, parseResource } from "../../src/admin/configs.ts";
import { EARLIEST, offsetsAt } from "../../src/admin/records/partition-offsets.ts";
import { reportRetention, setRetentionHold } from "../../src/admin/retention/retention.ts";
import { createTopic } from "../../src/admin/topics/topics.ts";
import { retentionText } from "../../src/cli/retention/report-text.ts";
import { Scene } from "./backup-scene.ts";
import { TIERED } from "./story/tiers.ts";

const CASES = [
  { what: "remote segments by size", configs: TIERED, limit: ["retention.bytes", "12000"], to: 20, remote: 20 },
  { what: "both tiers by age", configs: TIERED, limit: ["retention.ms", "1000"], to: 35, remote: 30 },
  {
    what: "local segments by size",
    configs: { ...TIERED, "remote.storage.enable": "false" },
    limit: ["retention.bytes", "12000"],
    to: 20,
    remote: 0,
  },
];

for (const { what, configs, limit, to, remote } of CASES) {
  test(`a release deletes exactly what the report shows: ${what}`, async () => {
    const scene = await Scene.start();
    const { simulated } = scene;
    const start = () =>
      simulated.admin(async (admin) =>
        (await offsetsAt(admin, [{ topic: "archive", partition: 0 }], EARLIEST)).get("archive-0"),
      );
    await scene.create("archive", configs);
    await scene.send("archive", 35);
    await simulated.admin((admin) => setRetentionHold(admin, true));
    await simulated.admin((admin) =>
      alterConfigs(admin, parseResource("topic/archive"), [{ name: limit[0], value: limit[1] }]),
    );
    const { isHeld, topics, unknown } = await simulated.admin(reportRetention);
    const expiring = topics.flatMap((each) => each.expiring);
    assert.deepEqual([isHeld, unknown, expiring], [true, [], [{ partition: 0, from: 0, to, remote }]]);
    await simulated.pass(31_000);
    assert.equal(await start(), 0);
    await simulated.admin((admin) => setRetentionHold(admin, false));
    await simulated.pass(310_000);
    assert.equal(await start(), to);
  });
}

test("the report has the strictest replica's limit, and names a partition without a leader", async () => {
  const scene = await Scene.start();
  const { simulated } = scene;
  const spec = { name: "wide", partitions: null, replicationFactor: null };
  await simulated.admin((admin) => createTopic(admin, spec, {}, false, [[2, 3]]));
  await scene.send("wide", 2);
  await simulated.admin((admin) => setRetentionHold(admin, true));
  await simulated.admin((admin) =>
    alterConfigs(admin, parseResource("broker/3"), [{ name: "log.retention.ms", value: "1" }]),
  );
  simulated.cluster.broker(1).kill();
  await simulated.pass(15_000);
  const { topics, unknown } = await simulated.admin(reportRetention);
  const { limits, expiringRecords } = topics.find(({ topic }) => topic === "wide") ?? assert.fail();
  const ages = limits
    .filter(({ name }) => name === "retention.ms")
    .map(({ source, brokers }) => `${source} ${brokers}`);
  assert.deepEqual([ages, expiringRecords, unknown], [["default 2", "broker 3"], 2, ["orders-0"]]);
});

test("the report names the records that compaction would process", async () => {
  const scene = await Scene.start();
  const { simulated } = scene;
  await scene.send("orders", 2);
  await simulated.admin((admin) => setRetentionHold(admin, true));
  assert.doesNotMatch(retentionText(await simulated.admin(reportRetention)), /Compaction/);
  await simulated.admin((admin) =>
    alterConfigs(admin, parseResource("topic/orders"), [{ name: "cleanup.policy", value: "compact" }]),
  );
  const text = retentionText(await simulated.admin(reportRetention));
  assert.match(text, /Compaction would remove.*orders-0 +offsets 0–4 +5/s);
});
