import assert from "node:assert/strict";
import { test } from "node:test";
import { alterConfigs } from "../../../src/admin/configs.ts";
import { committedOffsets, listGroups } from "../../../src/admin/groups/groups.ts";
import { pruneGroups, pruneTransactionalIds } from "../../../src/admin/groups/prune.ts";
import { listUndoable, restoreKept } from "../../../src/admin/undo.ts";
import { STATE_RULES } from "../../../src/core/config/memory/state-kinds.ts";
import { TRANSACTION_COORDINATOR } from "../../../src/core/metadata/coordinator-types.ts";
import { Apis } from "../../../src/core/protocol/apis.ts";
import { ErrorCode } from "../../../src/core/protocol/errors.ts";
import type { RequestContext } from "../../../src/core/server/front/request-context.ts";
import { ask, ok, registryCluster } from "../../support/simulated-registry.ts";
import { FILLER_CONFIGS, FILLERS, fill, PARTITIONS, range, StateClient, TOPIC } from "../../support/state/fillers.ts";
import { unlessAllVariants } from "../../support/variants.ts";
import type { StoryCluster } from "../story/cluster.ts";
import { NOT_DURABLE } from "../story/options.ts";

const LIMIT = "holdfast.memory.limit.bytes";
const SMALL = String(256 << 20);
const LONG_NAME = 30_000;
/** Each broker admits a little between two counts, unaware of the others. */
const OVERSHOOT_BYTES = 3 << 20;
const IN_GATE = ["groups", "members", "share sessions", "producers", "transactional ids", "topics", "users"];
/** Time after which the controller knows that brokers have room again. */
const REPORT_MS = 6000;
const HOUR_MS = 3_600_000;
const JOBS = { prefix: "job-", idleMs: 0, dryRun: false };

function smallCluster(limit = SMALL): StoryCluster {
  const shards = ["offsets.topic", "transaction.state.log", "share.coordinator.state.topic"];
  const counts = Object.fromEntries(shards.map((name) => [`${name}.num.partitions`, "3"]));
  const cluster = registryCluster({ properties: { ...FILLER_CONFIGS, ...NOT_DURABLE, ...counts, [LIMIT]: limit } });
  cluster.createTopic(TOPIC, { partitions: PARTITIONS });
  return cluster;
}

/** Runs `work` once the brokers have counted their state again. */
function use<R>(cluster: StoryCluster, work: (client: StateClient) => Promise<R>): Promise<R> {
  cluster.run(2500);
  return cluster.admin(async (admin) => work(await StateClient.open(admin)));
}

/** Checks that a known producer, group and transactional id work. `turn` counts the earlier checks. */
async function serves(cluster: StoryCluster, turn: number): Promise<void> {
  await use(cluster, async (client) => {
    assert.deepEqual(
      [await client.produce(7, turn), await client.commit("billing", turn), await client.initProducer("billing")],
      ["", "", ""],
    );
    assert.equal((await committedOffsets(client.admin, "billing")).get(`${TOPIC}-0`), turn);
    assert.ok((await client.read()) > 0);
  });
}

function findingsOf(cluster: StoryCluster): string {
  const all = cluster.running().flatMap((id) => [...(cluster.node(id).parts?.state.findings() ?? [])]);
  return all.map(({ cause, message }) => `${cause}: ${message}`).join("\n");
}

const setConfig = ({ admin }: StateClient, name: string, value: string): Promise<unknown> =>
  alterConfigs(admin, { type: "broker", name: "" }, [{ name, value }]);

const CLEAN_UPS: Readonly<Record<string, (client: StateClient) => Promise<unknown>>> = {
  groups: ({ admin }) => pruneGroups(admin, JOBS),
  offsets: ({ admin }) => pruneGroups(admin, JOBS),
  "share groups": ({ admin }) => pruneGroups(admin, JOBS),
  producers: (client) => setConfig(client, "producer.id.expiration.ms", "1000"),
  "transactional ids": ({ admin }) => pruneTransactionalIds(admin, JOBS),
  topics: (client) => client.deleteTopics(range(20).map((number) => `job-${number}`)),
  "deleted topics": (client) => setConfig(client, "holdfast.undo.window.ms", "0"),
  ACLs: (client) => {
    const any = { resourceNameFilter: null, principalFilter: null, hostFilter: null };
    const filters = [{ ...any, resourceTypeFilter: 1, patternTypeFilter: 1, operation: 1, permissionType: 1 }];
    return client.leader().call(Apis.DeleteAcls, { filters });
  },
};

for (const [name, filler] of Object.entries(FILLERS)) {
  const skip = !IN_GATE.includes(name) && unlessAllVariants;
  test(`a cluster that is full of ${name} rejects more, and still serves after a broker has stopped`, {
    skip,
  }, async () => {
    const cluster = smallCluster();
    await serves(cluster, 0);
    // Small entries are slow to simulate, so large ones take most of their room.
    if (name === "producers" || name.endsWith("topics"))
      await use(cluster, (client) => fill(client, FILLERS.quotas, 1000, LONG_NAME));
    const { accepted, errors, findings } = await use(cluster, async (client) => {
      const filled = await fill(client, filler, 2000, LONG_NAME);
      // Share sessions end with the client's connections.
      cluster.run(2500);
      return { ...filled, findings: findingsOf(cluster) };
    });
    assert.deepEqual(errors, [filler.error]);
    assert.ok(accepted > 10);
    assert.match(findings, new RegExp(`${STATE_RULES[filler.kind].subject}\\..*(job-\\*|${TOPIC})" \\(\\d\\d+%\\)`));

    cluster.shutdown(1);
    await serves(cluster, 1);
    const other = filler.kind === "producers" ? FILLERS.groups : FILLERS.producers;
    assert.equal(await use(cluster, (client) => other.add(client, "new", 0)), "");
    for (const id of cluster.running()) {
      const state = cluster.node(id).parts?.state ?? assert.fail();
      assert.ok(state.accounts[filler.kind].bytes < state.limitOf(filler.kind) + OVERSHOOT_BYTES);
    }

    if (!(name in CLEAN_UPS)) return;
    await use(cluster, CLEAN_UPS[name]);
    cluster.run(REPORT_MS);
    assert.equal(await use(cluster, (client) => filler.add(client, "new", 9999)), "");
  });
}

test("a registry that is full rejects new schemas, and still serves and deletes after a broker has stopped", async () => {
  const cluster = smallCluster();
  const schemaOf = (number: number) => ({
    schema: JSON.stringify({ type: "fixed", name: `N${number}`, size: 1, doc: "x".repeat(500_000) }),
  });
  const register = (number: number) => ask(cluster, 2, `POST /subjects/job-${number}/versions`, schemaOf(number));
  const count = range(100).findIndex((number) => register(number).status !== 200);
  assert.match(register(count).json.message, /no room for another .* of schemas/);
  cluster.run(2500);
  assert.match(findingsOf(cluster), /^heap-full: Node 2 rejects new schemas.*"job-\*"/);
  cluster.shutdown(1);
  await serves(cluster, 0);
  assert.equal(register(0).json.id, 1);
  for (const path of ["0", "0?permanent=true", "1", "1?permanent=true"]) ok(cluster, 3, `DELETE /subjects/job-${path}`);
  cluster.run(2000);
  assert.equal(register(count).status, 200);
});

test("on a small broker, consumers fetch without sessions once those fill their part of the heap", async () => {
  const cluster = smallCluster();
  await serves(cluster, 0);
  const partitions = Array.from({ length: 4000 }, (_, partition) => ({ partition, partitionMaxBytes: 1000 }));
  const results = [1, 2, 3].map(() =>
    cluster.request(1, Apis.Fetch, 12, { sessionEpoch: 0, topics: [{ topic: TOPIC, partitions }] }),
  );
  assert.deepEqual(
    results.map(({ sessionId }) => sessionId > 0),
    [true, true, false],
  );
  assert.ok(results[2].responses[0].partitions.some(({ highWatermark }) => highWatermark === 1));
  cluster.shutdown(2);
  await serves(cluster, 1);
});

test("a flood of client ids evicts its own usage, but not that of an established client", async () => {
  const cluster = smallCluster();
  await serves(cluster, 0);
  const entity = [{ entityType: "client-id", entityName: null }];
  cluster.request(1, Apis.AlterClientQuotas, 1, {
    entries: [{ entity, ops: [{ key: "producer_byte_rate", value: 10_000 }] }],
  });
  cluster.run(100);
  const { services, image } = cluster.node(1).brokerScope ?? assert.fail();
  const caller = { principal: { name: "ANONYMOUS" } } as RequestContext;
  const isThrottled = (clientId: string, bytes: number): boolean =>
    services.quotas.countProduced(bytes, { caller, clientId }, image.clientQuotas) > 0;
  for (let number = 0; number < 5000; number++) assert.ok(isThrottled(`job-${number}`, 1e6));
  assert.deepEqual([isThrottled("job-0", 1), isThrottled("job-3000", 1)], [true, false]);
  cluster.shutdown(2);
  await serves(cluster, 1);
});

test("a small broker forgets the clients that have pushed no metrics for longest", async () => {
  const cluster = smallCluster();
  await serves(cluster, 0);
  const resources = [{ resourceType: 16, resourceName: "all", configs: [{ name: "metrics", value: "*" }] }];
  cluster.request(1, Apis.IncrementalAlterConfigs, 1, { resources });
  const subscribe = (clientInstanceId?: string) =>
    cluster.request(1, Apis.GetTelemetrySubscriptions, 0, { clientInstanceId });
  const ids = Array.from({ length: 1000 }, () => subscribe().clientInstanceId);
  // A known client may not subscribe again so soon.
  assert.deepEqual(
    [ids[0], ids[999]].map((id) => subscribe(id).errorCode === 0),
    [true, false],
  );
  cluster.shutdown(2);
  await serves(cluster, 1);
});

test("a cluster whose groups exceed a lowered limit starts, serves them, and rejects only new ones", async () => {
  const cluster = smallCluster(String(2 ** 30));
  await use(cluster, (client) => client.commit("billing", 0, 1));
  await use(cluster, (client) => fill(client, FILLERS.groups, 400, LONG_NAME));
  cluster.properties = { ...cluster.properties, [LIMIT]: SMALL };
  for (const id of cluster.ids) {
    cluster.shutdown(id);
    cluster.start(id);
    cluster.untilReady();
    cluster.run(2000);
  }
  await serves(cluster, 0);
  assert.match(findingsOf(cluster), /^heap-full: .* rejects new groups/);
  await use(cluster, async (client) => {
    assert.equal((await listGroups(client.admin)).length, 401);
    assert.equal(await client.join("billing", "member"), "");
    assert.equal(await client.join("new", "member"), "GROUP_MAX_SIZE_REACHED");
    const link = client.coordinator("new");
    const member = { groupId: "new", memberId: "member", memberEpoch: 0 };
    const tasks = { activeTasks: [], standbyTasks: [], warmupTasks: [], rebalanceTimeoutMs: 1000, processId: "p" };
    const topology = { subtopologies: [{ subtopologyId: "0", sourceTopics: [TOPIC] }] };
    for (const { errorMessage } of [
      await link.call(Apis.ShareGroupHeartbeat, { ...member, subscribedTopicNames: [TOPIC] }),
      await link.call(Apis.StreamsGroupHeartbeat, { ...member, ...tasks, topology }),
    ])
      assert.match(errorMessage ?? "", /no room for another .* of groups and offsets/);
  });
});

test("pruning spares what is recent, in use, or has another prefix", async () => {
  const cluster = smallCluster();
  const touch = (...ids: string[]) =>
    use(cluster, (client) => Promise.all(ids.flatMap((id) => [client.commit(id), client.initProducer(id)])));
  await touch("job-old", "job-recent", "job-busy", "other");
  await use(cluster, (client) => FILLERS["share groups"].add(client, "job-share", 0));
  cluster.skipTime(2 * HOUR_MS);
  await touch("job-recent");
  await use(cluster, async (client) => {
    const transactionalId = "job-busy";
    await client.join(transactionalId, "member");
    const link = client.coordinator(transactionalId, TRANSACTION_COORDINATOR);
    const { producerId, producerEpoch } = await link.call(Apis.InitProducerId, {
      transactionalId,
      transactionTimeoutMs: 60_000,
    });
    const added = await link.call(Apis.AddOffsetsToTxn, {
      transactionalId,
      producerId,
      producerEpoch,
      groupId: "other",
    });
    assert.equal(added.errorCode, ErrorCode.NONE);
    const prune = (idleMs: number, dryRun = false) =>
      Promise.all([pruneGroups, pruneTransactionalIds].map((each) => each(client.admin, { ...JOBS, idleMs, dryRun })));
    for (const dryRun of [true, false]) assert.deepEqual(await prune(HOUR_MS, dryRun), [["job-old"], ["job-old"]]);
    await setConfig(client, "holdfast.retention.hold", "true");
    await assert.rejects(prune(HOUR_MS), /Retention is held/);
    assert.deepEqual(await prune(0), [["job-recent", "job-share"], ["job-recent"]]);
  });
});

test("the offsets of many groups come back with a topic that was recreated at once", async () => {
  const cluster = smallCluster();
  await serves(cluster, 0);
  const groups = range(60).map((number) => `job-${number}`);
  await use(cluster, async (client) => {
    const { admin } = client;
    await Promise.all(groups.map((group) => client.commit(group, 1)));
    await client.deleteTopics([TOPIC]);
    await client.createTopics([TOPIC], PARTITIONS);
    await Promise.all(groups.map((group) => client.commit(group, 0)));
    await restoreKept(admin, (await listUndoable(admin)).entries[0], { name: TOPIC, replace: true });
    for (const group of groups)
      assert.deepEqual([...(await committedOffsets(admin, group)).values()], Array(PARTITIONS).fill(1));
  });
});

test("lists that are too long for one turn are complete and in order", async () => {
  const cluster = smallCluster();
  await use(cluster, async (client) => {
    const link = client.coordinator("billing");
    await client.commit("billing", 7);
    const ids = range(4500).map((number) => (number % 30 === 0 ? "billing" : `job-${number}`));
    const fetched = await link.call(Apis.OffsetFetch, { groups: ids.map((groupId) => ({ groupId, topics: null })) });
    assert.deepEqual(
      fetched.groups.map(({ groupId, topics }) => [groupId, topics[0]?.partitions[PARTITIONS - 1].committedOffset]),
      ids.map((id) => [id, id === "billing" ? 7 : undefined]),
    );
    const { groups } = await link.call(Apis.DescribeGroups, { groups: ids });
    assert.deepEqual(
      groups.map(({ groupId }) => groupId),
      ids,
    );
  });
});
