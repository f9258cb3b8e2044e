import assert from "node:assert/strict";
import { test } from "node:test";
import { alterConfigs, parseResource } from "../../../src/admin/configs.ts";
import { previewConfigChange } from "../../../src/admin/retention/change-preview.ts";
import { RecordCounter } from "../../../src/admin/retention/record-counts.ts";
import { setRetentionHold } from "../../../src/admin/retention/retention.ts";
import { previewLines } from "../../../src/console/retention-text.ts";
import { produceRecords } from "../../../src/embedded/records.ts";
import type { StoryCluster } from "../story/cluster.ts";
import { TIERED, tieredCluster, untilOffloaded } from "../story/tiers.ts";
import { ALL_BROKERS } from "../story/topics.ts";
import {
  ALL_OFFSETS,
  created,
  filled,
  HOUR_MS,
  logStarts,
  readOffsets,
  retentionCluster,
  writeAged,
} from "./aged-topic.ts";

const NOTHING = "This deletes no records now.";

async function preview(
  cluster: StoryCluster,
  resource: string,
  configs: Readonly<Record<string, string | null>>,
): Promise<string> {
  const changes = Object.entries(configs).map(([name, value]) => ({ name, value }));
  const found = await cluster.admin((admin) => previewConfigChange(admin, parseResource(resource), changes));
  return previewLines(found).join("\n");
}

test("the preview of a shorter retention changes nothing, and counts what the brokers then delete", async () => {
  const cluster = filled(retentionCluster(), {}, 5 * HOUR_MS);
  writeAged(cluster, [12, 13, 14], 0);
  const hour = "t: changing retention.ms from 7 days to 1 hour deletes 12 of its 15 records now.";
  assert.equal(await preview(cluster, "topic/t", { "retention.ms": String(HOUR_MS) }), hour);
  for (const resource of ["broker", "broker/3"])
    assert.equal(await preview(cluster, resource, { "log.retention.ms": String(HOUR_MS) }), hour);
  assert.match(
    await preview(cluster, "topic/t", { "retention.bytes": "1800000" }),
    /deletes 9 of its 15 records now\./,
  );
  assert.match(
    await preview(cluster, "topic/t", { "cleanup.policy": "compact" }),
    /compaction remove up to 15 records/,
  );
  for (const value of ["-1", String(6 * HOUR_MS)])
    assert.equal(await preview(cluster, "topic/t", { "retention.ms": value }), NOTHING);
  await assert.rejects(preview(cluster, "topic/t", { "retention.ms": "soon" }), /Invalid value soon/);
  cluster.run(5000);
  assert.deepEqual(readOffsets(cluster), ALL_OFFSETS);
  cluster.setConfigs({ "retention.ms": HOUR_MS });
  cluster.run(5000);
  assert.deepEqual(logStarts(cluster), [12, 12, 12]);
});

test("the preview says which records go now, and which wait for their segment", async () => {
  const cluster = created(retentionCluster(), {});
  writeAged(cluster, [0, 1, 2, 3, 4], 5 * HOUR_MS);
  writeAged(cluster, [5, 6], 0);
  const hour = { "retention.ms": String(HOUR_MS) };
  const split = /deletes 3 of its 7 records now, and 2 more when their segments expire\.$/;
  assert.match(await preview(cluster, "topic/t", hour), split);
  await cluster.admin((admin) => setRetentionHold(admin, true));
  assert.match(await preview(cluster, "topic/t", hour), /deletes 3 of its 7 records once retention resumes/);
  await cluster.admin((admin) => setRetentionHold(admin, false));
  cluster.setConfigs(hour);
  cluster.run(5000);
  assert.deepEqual(logStarts(cluster), [3, 3, 3]);
  assert.match(
    await preview(cluster, "topic/t", { "retention.bytes": "600000" }),
    /deletes none of its 4 records now, and about 2 when their segments expire\.$/,
  );
  cluster.setConfigs({ "retention.bytes": 600_000 });
  cluster.run(5000);
  assert.deepEqual(logStarts(cluster), [3, 3, 3]);
});

test("the preview counts no transaction markers, and gives a bound for what it cannot read", async () => {
  const cluster = created(retentionCluster(), {});
  await cluster.admin(async (admin) => {
    for (let sent = 0; sent < 10; sent++) await produceRecords(admin, "t", [{ value: "a" }], { transaction: "commit" });
  });
  cluster.run(1000);
  assert.match(await preview(cluster, "topic/t", { "retention.ms": "1" }), /deletes 10 of its 10 records now\.$/);
  const place = { topic: "t", partition: 0, leader: 3 };
  const count = (maxBytes: number) =>
    cluster.admin((admin) => new RecordCounter(admin, maxBytes).countBelow(place, { start: 2, end: 20 }, [20, 7]));
  assert.deepEqual([await count(1000), await count(0)], [[9, 3], null]);
});

test("the preview does not say when records go if the brokers do not report that", () => {
  const configs = [{ config: "retention.ms", from: "-1", to: "1" }];
  const flags = { isEstimate: false, isUpperBound: true, isPaused: false, compacts: false };
  const loss = { topic: "t", configs, records: 10, expiringRecords: 6, immediateRecords: null, ...flags };
  assert.match(
    previewLines({ losses: [loss], unknown: [] })[0],
    /deletes up to 6 of at most 10 records when their segments expire, which may be now or later\.$/,
  );
});

test("the preview of a deleted override uses the default that applies instead", async () => {
  const cluster = filled(retentionCluster({ "log.retention.hours": "2" }), { "retention.ms": "-1" }, 5 * HOUR_MS);
  const toFile = /to 2 hours deletes 12 of its 12 records/;
  assert.match(await preview(cluster, "topic/t", { "retention.ms": null }), toFile);
  assert.equal(await preview(cluster, "broker", { "log.retention.ms": "1000" }), NOTHING);
  cluster.setConfigs({ "log.retention.ms": 9 * HOUR_MS }, ALL_BROKERS);
  assert.equal(await preview(cluster, "topic/t", { "retention.ms": null }), NOTHING);
  const configs = [{ name: "retention.ms", value: null }];
  await cluster.admin((admin) => alterConfigs(admin, parseResource("topic/t"), configs));
  assert.match(await preview(cluster, "broker", { "log.retention.ms": null }), toFile);
});

test("the preview names the partitions that it could not count", async () => {
  const cluster = filled(retentionCluster(), {}, 5 * HOUR_MS, [3]);
  cluster.shutdown(3);
  assert.match(
    await preview(cluster, "topic/t", { "retention.ms": "1" }),
    /is unknown.*\nNot counted: partition 0 of t/,
  );
});

test("the preview counts remote records", async () => {
  const cluster = tieredCluster();
  cluster.createTopic("t", [1], TIERED);
  cluster.fill(25);
  untilOffloaded(cluster, 20);
  const untier = { "remote.storage.enable": "false", "remote.log.delete.on.disable": "true" };
  assert.match(await preview(cluster, "topic/t", untier), /deletes 20 of its 25 records/);
  assert.match(await preview(cluster, "topic/t", { "retention.bytes": "14000" }), /deletes 10 of its 25 records now/);
  assert.match(await preview(cluster, "topic/t", { "retention.ms": "1" }), /deletes 25 of its 25 records/);
});
