import assert from "node:assert/strict";
import { test } from "node:test";
import { alterQuotas } from "../../src/admin/access/quotas.ts";
import { Admin } from "../../src/admin/admin.ts";
import type { Throttling } from "../../src/admin/client/client-runtime.ts";
import { GroupReader } from "../../src/admin/groups/group-reader.ts";
import { RecordSender } from "../../src/admin/records/record-sender.ts";
import { parseTopicSpec } from "../../src/admin/topics/topic-spec.ts";
import { createTopic, deleteTopics, describeTopics } from "../../src/admin/topics/topics.ts";
import { SimulatedConsole } from "../support/simulated-console.ts";
import { sample } from "../support/variants.ts";

// Tests the admin client under quotas on simulated brokers, where throttle time costs no real time.

/** Runs `work` with a client that has a quota. Returns the reports of its throttling. */
async function underQuota(name: string, value: number, work: (admin: Admin) => Promise<void>): Promise<Throttling[]> {
  const simulated = await SimulatedConsole.start();
  const reports: Throttling[] = [];
  await simulated.admin(async (admin) => {
    await createTopic(admin, parseTopicSpec("orders:1:1"), {}, false);
    await alterQuotas(admin, [{ type: "client-id", name: "limited" }], [{ name, value }]);
    const onThrottle = (report: Throttling): number => reports.push(report);
    const runtime = Object.create(admin.runtime, { onThrottle: { value: onThrottle } });
    await work(await Admin.connect((await admin.any()).name, "limited", undefined, runtime));
  });
  return reports;
}

async function produce(admin: Admin, batches: number, acks: -1 | 0 = -1): Promise<string[]> {
  const problems: string[] = [];
  const options = { acks, onProblem: (problem: string) => problems.push(problem) };
  const sender = new RecordSender(admin, "orders", await admin.runtime.recordPorts(), 0, options);
  await sender.open();
  for (let count = 0; count < batches; count++) await sender.send([{ key: null, value: new Uint8Array(17_000) }]);
  return problems;
}

for (const acks of sample([-1, 0] as const)) {
  test(`a throttled producer with acks=${acks} waits and says so, instead of resending`, async () => {
    const reports = await underQuota("producer_byte_rate", 1000, async (admin) => {
      assert.deepEqual(await produce(admin, 2, acks), []);
    });
    assert.equal(reports[0].api, "Produce");
  });
}

test("a producer fails immediately if it would be throttled for more than an hour", async () => {
  await underQuota("producer_byte_rate", 1, async (admin) => {
    await assert.rejects(produce(admin, 2), /throttles this client for \d+ minutes, because Produce requests/);
  });
});

test("a consumer stays in its group while it is throttled for longer than its session", async () => {
  const reports = await underQuota("consumer_byte_rate", 1000, async (admin) => {
    await produce(admin, 1);
    const assignments: (readonly number[])[] = [];
    const reader = new GroupReader(admin, "billing", "orders", await admin.runtime.recordPorts(), {
      ...{ fromBeginning: true, follow: true, assignors: ["range"], sessionTimeoutMs: 6000 },
      onPartitions: (partitions) => assignments.push(partitions),
    });
    const offsets: number[] = [];
    await Promise.all([
      reader.read(({ offset }) => offsets.push(offset) < 2),
      admin.runtime.pause(2000).then(() => produce(admin, 1)),
    ]);
    assert.deepEqual([offsets, assignments.flat()], [[0, 1], [0]]);
  });
  assert.ok(reports.some(({ api, ms }) => api === "Fetch" && (ms ?? 0) > 6000));
});

test("changes to topics are repeated after the throttle time of controller_mutation_rate", async () => {
  const reports = await underQuota("controller_mutation_rate", 1, async (admin) => {
    for (const spec of ["a:12:1", "b:1:1"]) await createTopic(admin, parseTopicSpec(spec), {}, false);
    await deleteTopics(admin, ["b", "a"]);
    assert.deepEqual(
      (await describeTopics(admin, null)).map(({ name }) => name),
      ["orders"],
    );
  });
  assert.deepEqual([...new Set(reports.map(({ api }) => api))], ["CreateTopics", "DeleteTopics"]);
});

test("a change that would be throttled for too long fails, and the client stays usable", async () => {
  await underQuota("controller_mutation_rate", 0.000001, async (admin) => {
    await createTopic(admin, parseTopicSpec("a:3:1"), {}, false);
    for (const name of ["b", "c"])
      await assert.rejects(createTopic(admin, parseTopicSpec(name), {}, false), {
        message: /exceeds its controller_mutation_rate/,
        advice: /^Try again in \d+ s\.$/,
      });
    assert.equal((await describeTopics(admin, null)).length, 2);
  });
});
