import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { promisify } from "node:util";
import { Admin } from "../../src/admin/admin.ts";
import { fetchProgress, sumLags } from "../../src/admin/groups/group-lags.ts";
import { callCoordinator } from "../../src/admin/groups/groups.ts";
import { planDeletion } from "../../src/admin/records/delete-records.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { Holdfast } from "../../src/index.ts";
import { repositoryRoot } from "../support/repository.ts";

// Tests the offsets at which calls and commands begin and end.

let cluster: Holdfast;
let admin: Admin;

before(async () => {
  const prices = { name: "prices", configs: { "cleanup.policy": "compact" } };
  cluster = await Holdfast.start({
    brokers: 1,
    properties: { "offsets.topic.num.partitions": "1" },
    topics: [{ name: "orders", configs: { "retention.ms": "-1" } }, prices],
  });
  await cluster.produce("orders", ["a", "b", "c"]);
  admin = await Admin.connect(cluster.bootstrapServers);
});
after(() => {
  admin?.close();
  return cluster?.stop();
});

test("`records` begins at the offset `from`", async () => {
  const records = await cluster.records("orders", { from: 1 });
  assert.deepEqual(
    records.map((record) => record.text()),
    ["b", "c"],
  );
});

test("a wait for the high watermark does not end one offset early", async () => {
  await cluster.waitFor("hw", { topic: "orders", hw: 3 });
  await assert.rejects(cluster.waitFor("hw", { topic: "orders", hw: 4 }, 0), { code: "TIMEOUT" });
});

test("a deletion up to an offset beyond the log ends at the log end offset", async () => {
  assert.deepEqual(await planDeletion(admin, "orders", null, { kind: "offset", offset: 99 }), [
    { topic: "orders", partition: 0, start: 0, before: 3 },
  ]);
});

test("a committed offset beyond the log does not make the group's lag negative", async () => {
  const topics = [{ name: "orders", partitions: [{ partitionIndex: 0, committedOffset: 99 }] }];
  await callCoordinator(admin, "billing", async (link) => {
    const response = await link.call(Apis.OffsetCommit, { groupId: "billing", topics }, undefined, 9);
    return { errorCode: response.topics[0].partitions[0].errorCode, result: null };
  });
  const [{ lag, partitions }] = (await fetchProgress(admin, [{ group: "billing", coordinator: 1 }])).map(sumLags);
  assert.deepEqual({ lag, partitions }, { lag: 0, partitions: 1 });
});

test("`consume` does not report the offsets that compaction has removed", async () => {
  for (const key of ["tea", "coffee", "coffee"]) await cluster.produce("prices", [{ key, value: key }]);
  await cluster.advance({ days: 8 });
  const words = ["consume", "prices", "--from-beginning", "--bootstrap-server", cluster.bootstrapServers];
  const program = join(repositoryRoot(), "bin", "holdfast.js");
  const { stdout, stderr } = await promisify(execFile)(process.execPath, [program, ...words]);
  assert.deepEqual({ stdout, stderr }, { stdout: "tea\ncoffee\n", stderr: "" });
});
