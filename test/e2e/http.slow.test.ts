import assert from "node:assert/strict";
import { get } from "node:http";
import { after, before, test } from "node:test";
import { BrokerLink } from "../../src/admin/client/broker-link.ts";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { RELEASE } from "../../src/runtime/release.ts";
import { engine, leaderOf, makeTopic, startCluster, until } from "../support/cluster.ts";
import { produceOnce } from "../support/produce-once.ts";

// Tests the brokers' HTTP endpoints, which Apache Kafka does not have.

const skip = engine === "kafka" ? "Apache Kafka's brokers have no HTTP endpoints" : false;
let cluster: LocalCluster;

before(async () => {
  if (skip === false) cluster = await startCluster();
});
after(() => cluster?.stopNow());

function urlOf(id: number, path: string): string {
  return `http://127.0.0.1:${cluster.broker(id).plan.httpPort}${path}`;
}

/**
 * Scrapes a broker's metrics. Returns the samples, keyed by name and labels exactly as the broker
 * prints them.
 */
async function scrape(id: number): Promise<Map<string, number>> {
  const response = await fetch(urlOf(id, "/metrics"));
  assert.equal(response.status, 200);
  assert.match(response.headers.get("content-type") ?? "", /^text\/plain; version=0\.0\.4/);
  const samples = new Map<string, number>();
  for (const line of (await response.text()).trimEnd().split("\n")) {
    if (line === "" || line.startsWith("#")) continue;
    const space = line.lastIndexOf(" ");
    const name = line.slice(0, space);
    assert.ok(!samples.has(name), `${name} is repeated`);
    samples.set(name, Number(line.slice(space + 1)));
  }
  return samples;
}

function scrapeAll(): Promise<Map<string, number>[]> {
  return Promise.all([1, 2, 3].map(scrape));
}

function sum(all: readonly Map<string, number>[], name: string): number {
  return all.reduce((total, samples) => total + (samples.get(name) ?? Number.NaN), 0);
}

test("a running broker responds to liveness and readiness probes but rejects unknown paths and methods", {
  skip,
}, async () => {
  for (const id of [1, 2, 3]) {
    const alive = await fetch(urlOf(id, "/healthz"));
    assert.equal(alive.status, 200);
    assert.equal(alive.headers.get("server"), `Holdfast/${RELEASE}`);
    await until(`broker ${id} is ready`, 10_000, async () => (await fetch(urlOf(id, "/readyz"))).status === 200);
  }
  assert.equal((await fetch(urlOf(1, "/nowhere"))).status, 404);
  assert.equal((await fetch(urlOf(1, "/metrics"), { method: "POST" })).status, 405);
});

test("a request is rejected if it uses an unrelated host name that resolves to the broker", { skip }, async () => {
  const status = await new Promise<number>((resolve, reject) => {
    get(urlOf(1, "/metrics"), { headers: { host: "evil.example" } }, (response) => {
      response.resume();
      resolve(response.statusCode ?? 0);
    }).on("error", reject);
  });
  assert.equal(status, 403);
});

test("a broker that starts without a majority is alive but not ready until the other nodes are running", {
  skip,
}, async () => {
  const [first, ...others] = cluster.brokers;
  for (const broker of cluster.brokers) await broker.kill();
  await first.start();
  await until("the broker is alive", 60_000, async () => (await fetch(urlOf(1, "/healthz"))).status === 200);
  const response = await fetch(urlOf(1, "/readyz"));
  assert.equal(response.status, 503);
  assert.match(await response.text(), /^not ready: \w+/);
  const behind = await fetch(urlOf(1, "/caught-up"));
  assert.equal(behind.status, 503);
  assert.match(await behind.text(), /^not caught up: \w+/);
  for (const broker of others) await broker.start();
  for (const id of [1, 2, 3]) {
    await until(`broker ${id} has caught up`, 60_000, async () => (await fetch(urlOf(id, "/caught-up"))).ok);
    await until(`broker ${id} is ready`, 15_000, async () => (await fetch(urlOf(id, "/readyz"))).status === 200);
  }
});

test("metrics count produced records and rejected requests, under the names that dashboards expect", {
  skip,
}, async () => {
  const topic = await makeTopic(cluster, "counted:2:3");
  const leader = cluster.broker(await leaderOf(cluster, topic, 0));
  const { port } = leader.plan;
  for (let i = 0; i < 3; i++) {
    assert.equal(await produceOnce(port, topic, 0, { acks: -1, timeoutMs: 5000 }), "NONE");
  }
  const spoil = (batch: Uint8Array): void => {
    batch[batch.length - 2] ^= 0xff;
  };
  assert.equal(await produceOnce(port, topic, 0, { acks: -1, timeoutMs: 5000, spoil }), "CORRUPT_MESSAGE");
  const all = await scrapeAll();
  const own = all[leader.plan.id - 1];
  const label = `{topic="${topic}"}`;
  assert.equal(own.get(`kafka_server_brokertopicmetrics_messagesin_total${label}`), 3);
  assert.equal(own.get(`kafka_server_brokertopicmetrics_totalproducerequests_total${label}`), 4);
  assert.equal(own.get(`kafka_server_brokertopicmetrics_failedproducerequests_total${label}`), 1);
  assert.ok((own.get(`kafka_server_brokertopicmetrics_bytesin_total${label}`) ?? 0) > 3 * 61);
  assert.equal(own.get(`kafka_topic_partition_current_offset{topic="${topic}",partition="0"}`), 3);
  assert.equal(own.get(`kafka_topic_partition_in_sync_replica{topic="${topic}",partition="0"}`), 3);
  assert.equal(own.get(`kafka_log_log_logendoffset{topic="${topic}",partition="0"}`), 3);
  assert.equal(sum(all, "kafka_controller_kafkacontroller_activecontrollercount"), 1);
  assert.equal(sum(all, "kafka_controller_kafkacontroller_offlinepartitionscount"), 0);
  assert.equal(sum(all, "kafka_server_replicamanager_leadercount"), 2);
  assert.equal(sum(all, "kafka_server_replicamanager_partitioncount"), 6);
  assert.equal(sum(all, "kafka_server_replicamanager_underreplicatedpartitions"), 0);
  for (const samples of all) {
    assert.equal(samples.get("kafka_brokers"), 3);
    assert.ok((samples.get("process_resident_memory_bytes") ?? 0) > 1e7);
    assert.ok((samples.get("nodejs_heap_size_used_bytes") ?? 0) > 1e6);
    const idle = samples.get("kafka_network_socketserver_networkprocessoravgidle_percent") ?? -1;
    assert.ok(idle >= 0 && idle <= 1);
    assert.equal(
      samples.get("kafka_server_raftmetrics_current_leader"),
      all[0].get("kafka_server_raftmetrics_current_leader"),
    );
  }
});

/** Commits the same offset in each partition. Returns the group's coordinator. */
async function commit(group: string, topic: string, partitions: number, committedOffset: number): Promise<number> {
  let coordinator = 0;
  await until("the offsets are committed", 15_000, async () => {
    const any = await BrokerLink.open({ host: "127.0.0.1", port: cluster.broker(1).plan.port });
    const found = await any.call(Apis.FindCoordinator, { keyType: 0, coordinatorKeys: [group] }, 5000, 4);
    any.close();
    coordinator = found.coordinators[0].nodeId;
    const link = await BrokerLink.open({ host: "127.0.0.1", port: found.coordinators[0].port });
    const places = Array.from({ length: partitions }, (_, partitionIndex) => ({ partitionIndex, committedOffset }));
    const topics = [{ name: topic, partitions: places }];
    const request = { groupId: group, generationIdOrMemberEpoch: -1, memberId: "", topics };
    const response = await link.call(Apis.OffsetCommit, request, 5000, 8);
    link.close();
    return response.topics[0].partitions.every(({ errorCode }) => errorCode === 0);
  });
  return coordinator;
}

test("a group's coordinator exposes the group's committed offsets and lag", { skip }, async () => {
  const topic = await makeTopic(cluster, "read:1:3");
  const leader = cluster.broker(await leaderOf(cluster, topic, 0));
  for (let i = 0; i < 5; i++) {
    assert.equal(await produceOnce(leader.plan.port, topic, 0, { acks: -1, timeoutMs: 5000 }), "NONE");
  }
  const samples = await scrape(await commit("readers", topic, 1, 2));
  const label = `{consumergroup="readers",topic="${topic}"`;
  assert.equal(samples.get(`kafka_consumergroup_current_offset${label},partition="0"}`), 2);
  assert.equal(samples.get(`kafka_consumergroup_lag${label},partition="0"}`), 3);
  assert.equal(samples.get(`kafka_consumergroup_lag_sum${label}}`), 3);
  assert.equal(samples.get('kafka_consumergroup_members{consumergroup="readers"}'), 0);
});

test("a group's total lag includes partitions on other brokers and is omitted if any partition's lag is unknown", {
  skip,
}, async () => {
  const topic = await makeTopic(cluster, "spread:3:1");
  const leaders = await Promise.all([0, 1, 2].map((partition) => leaderOf(cluster, topic, partition)));
  assert.equal(new Set(leaders).size, 3);
  for (const [partition, leader] of leaders.entries()) {
    for (let i = 0; i < 2; i++)
      assert.equal(
        await produceOnce(cluster.broker(leader).plan.port, topic, partition, { acks: 1, timeoutMs: 5000 }),
        "NONE",
      );
  }
  const coordinator = await commit("spread-readers", topic, 3, 0);
  const label = `{consumergroup="spread-readers",topic="${topic}"`;
  let samples = new Map<string, number>();
  await until("all leaders respond in time for a scrape", 15_000, async () => {
    samples = await scrape(coordinator);
    return samples.has(`kafka_consumergroup_lag_sum${label}}`);
  });
  for (const partition of [0, 1, 2])
    assert.equal(samples.get(`kafka_consumergroup_lag${label},partition="${partition}"}`), 2);
  assert.equal(samples.get(`kafka_consumergroup_lag_sum${label}}`), 6);

  const other = cluster.broker(leaders.find((each) => each !== coordinator) as number);
  await other.stop();
  try {
    const fewer = await scrape(coordinator);
    assert.equal(fewer.get(`kafka_consumergroup_current_offset_sum${label}}`), 0);
    assert.equal(fewer.get(`kafka_consumergroup_lag_sum${label}}`), undefined);
  } finally {
    await other.start();
  }
});

test("the event stream reports a record's journey and can be resumed from the last event id", { skip }, async () => {
  const topic = await makeTopic(cluster, "watched:1:3");
  const leader = cluster.broker(await leaderOf(cluster, topic, 0));
  const watch = async (lastId: string | null, wanted: (text: string) => boolean, act: () => Promise<unknown>) => {
    const abort = new AbortController();
    const headers: Record<string, string> = lastId === null ? {} : { "Last-Event-ID": lastId };
    const response = await fetch(urlOf(leader.plan.id, "/events"), { headers, signal: abort.signal });
    assert.equal(response.headers.get("content-type"), "text/event-stream");
    await act();
    let text = "";
    const decoder = new TextDecoder();
    for await (const chunk of response.body as unknown as AsyncIterable<Uint8Array>) {
      text += decoder.decode(chunk, { stream: true });
      if (wanted(text)) break;
    }
    abort.abort();
    return text;
  };
  const produce = () => produceOnce(leader.plan.port, topic, 0, { acks: -1, timeoutMs: 5000 });
  const appended = (offset: number) =>
    new RegExp(`"kind":"appended",.*"topic":"${topic}","partition":0,"epoch":\\d+,"offset":${offset}\\b`);
  const first = await watch(null, (text) => appended(0).test(text) && text.endsWith("\n\n"), produce);
  const [, id] = /id: (\d+)\nevent: appended/.exec(first) ?? assert.fail(first);
  assert.equal(await produce(), "NONE");
  const second = await watch(
    id,
    (text) => appended(1).test(text),
    async () => undefined,
  );
  assert.ok(!new RegExp(`^id: ${id}$`, "m").test(second), "no event is repeated");
});
