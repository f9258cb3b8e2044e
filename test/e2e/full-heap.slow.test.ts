import assert from "node:assert/strict";
import { rm } from "node:fs/promises";
import { type TestContext, test } from "node:test";
import { listGroups } from "../../src/admin/groups/groups.ts";
import { ENTRY_BYTES, STATE_RULES } from "../../src/core/config/memory/state-kinds.ts";
import { engine, makeTopic, until, untilInSync, untilServing, withAdmin } from "../support/cluster.ts";
import { holdfast } from "../support/node-group.ts";
import { FILLERS, fill, PARTITIONS, StateClient, TIMEOUT_MS, TOPIC } from "../support/state/fillers.ts";
import { ABORTS, prepareHistory, writeHistory } from "../support/state/history.ts";
import { makeNodes } from "../support/state/small-nodes.ts";
import { unlessAllVariants } from "../support/variants.ts";

const skip = engine === "kafka" && "Apache Kafka has neither the limits nor the commands";

async function startNodes(t: TestContext, count: number, syncs = false) {
  const { group, metricsOf } = await makeNodes(count, ["--max-old-space-size=64"], {
    "holdfast.sync": String(syncs),
    "log.retention.check.interval.ms": "1000",
  });
  t.after(() => group.end());
  for (const { plan } of group.nodes) await group.format(plan.id);
  await group.start();
  await untilServing(group);
  await makeTopic(group, `${TOPIC}:${PARTITIONS}:${count}`);
  const use = <R>(work: (client: StateClient) => Promise<R>, topics = [TOPIC]): Promise<R> =>
    withAdmin(group, async (admin) => work(await StateClient.open(admin, topics)));
  const run = async (line: string): Promise<string> => {
    const { stdout, stderr } = await holdfast([...line.split(" "), "--bootstrap-server", group.bootstrapServers]);
    return stdout + stderr;
  };
  return { group, metricsOf, use, run };
}

test("prune lists and deletes idle groups and transactional ids", { skip }, async (t) => {
  const { use, run } = await startNodes(t, 1);
  assert.match(await run("transaction prune --idle 1d"), /^Deleted 0 transactional ids\./);
  await use((client) =>
    Promise.all(["job-1", "billing"].flatMap((id) => [client.commit(id), client.initProducer(id)])),
  );
  assert.match(await run("group prune --prefix job-"), /--idle/);
  assert.match(await run("group prune --idle 0s --dry-run"), /^group\nbilling\njob-1\n.*2 groups would be deleted/);
  assert.match(await run("group prune --idle 0s --prefix job-"), /^Deleted 1 group\./);
  assert.deepEqual(JSON.parse(await run("transaction prune --idle 0s --prefix job- --json")), {
    ids: ["job-1"],
    dryRun: false,
  });
});

test("brokers can take over the groups that a full cluster has accepted, also with a new disk", {
  skip: skip || unlessAllVariants,
}, async (t) => {
  const { group, metricsOf, use, run } = await startNodes(t, 3);
  await use((client) => client.commit("billing"));
  const { accepted, errors } = await use((client) => fill(client, FILLERS.offsets, 50_000));
  assert.deepEqual(errors, [FILLERS.offsets.error]);
  assert.match(await run("status"), /groups\s+and\s+offsets.*"job-\*".*group\s+prune/s);

  // Leaders do not move back, so the broker that restarts first ends up with most shards.
  for (const id of [1, 2, 3, 2]) {
    const node = group.node(id);
    await node.stop();
    await use(async (client) => {
      assert.deepEqual([await client.commit("billing", id), await client.produce(-1)], ["", ""]);
      assert.ok((await client.read()) > 0);
      assert.equal((await listGroups(client.admin)).length, accepted + 1);
    });
    if (id === 1) {
      await rm(node.plan.dataDir, { recursive: true });
      await group.format(id);
    }
    await node.start();
    await untilServing(group);
    await untilInSync(group, "__consumer_offsets");
    assert.match(await metricsOf(1), /^holdfast_state_bytes\{kind="groups"\}/m);
  }
  assert.match(await run("group prune --prefix job- --idle 0s"), new RegExp(`^Deleted ${accepted} groups`));
  await until("a new group is accepted", TIMEOUT_MS, async () => (await use((client) => client.commit("new"))) === "");
});

test("a partition that fills the memory with aborted transactions takes no new ones until they are deleted", {
  skip: skip || unlessAllVariants,
}, async (t) => {
  const { group, metricsOf, use, run } = await startNodes(t, 3, true);
  await prepareHistory(group);
  const limit = Number((await metricsOf(1)).match(/^holdfast_state_limit_bytes\{kind="aborted"\} (\d+)/m)?.[1]);
  await Promise.all(group.nodes.map((node) => node.kill()));
  await writeHistory(group, 0, Math.floor(limit / ENTRY_BYTES.abortedTransaction) - 30);
  await group.start();
  await untilServing(group, TIMEOUT_MS);
  await untilInSync(group, ABORTS);
  const abortMany = (count: number, first: number) =>
    use((client) => fill(client, { add: (_, id) => client.abort(id, ABORTS) }, count, 40, first), [ABORTS]);
  const { accepted, errors } = await abortMany(200, 0);
  assert.deepEqual([accepted >= 20, errors], [true, ["NOT_ENOUGH_REPLICAS"]]);
  assert.match(await run("status"), /aborted\s+transactions.*"aborts".*retention\.ms/s);

  await group.node(1).stop();
  await use(
    async (client) => {
      assert.deepEqual(
        [await client.commit("billing"), await client.produce(7), await client.abort("billing", TOPIC)],
        ["", "", ""],
      );
      assert.ok((await client.read(1000, ABORTS)) > 0);
    },
    [TOPIC, ABORTS],
  );
  await run(STATE_RULES.aborted.cleanUp.replace("holdfast ", "").replace("TOPIC", ABORTS).replace("MS", "1"));
  let number = 1000;
  await until("a transaction is accepted", TIMEOUT_MS, async () => (await abortMany(1, number++)).accepted === 1);
});
