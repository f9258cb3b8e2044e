import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../src/core/base/random.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { ErrorCode } from "../../src/core/protocol/errors.ts";
import { ask, ok, type Reply, registryCluster, sendLine } from "../support/simulated-registry.ts";
import { sampleSize } from "../support/variants.ts";
import type { StoryCluster } from "./story/cluster.ts";

const DAY_MS = 86_400_000;
const SEEDS = Number(process.env.HOLDFAST_REGISTRY_SEEDS ?? sampleSize(4, 200));

/** Returns different schemas that are compatible with each other. */
function numbered(number: number): { schema: string } {
  return { schema: `{"type":"int","number":${number}}` };
}

/** Clients that register and look up schemas, and check every reply against the earlier ones. */
class Clients {
  readonly schemasById = new Map<number, string>();
  readonly idsByVersion = new Map<string, number>();
  private readonly idsBySchema = new Map<string, number>();
  private readonly cluster: StoryCluster;
  private readonly random: SeededRandom;
  private newest = 0;

  constructor(cluster: StoryCluster, random: SeededRandom) {
    this.cluster = cluster;
    this.random = random;
  }

  act(broker: number): void {
    const { cluster, random } = this;
    const path = `/subjects/s${random.below(4)}/versions`;
    const { schema } = numbered(this.newest++ - random.below(4));
    sendLine(cluster, broker, `POST ${path}`, { schema }, (reply) => {
      if (!succeeded(reply)) return;
      const { id, version } = reply.json;
      remember(this.schemasById, id, schema);
      remember(this.idsBySchema, schema, id);
      remember(this.idsByVersion, `${path}/${version}`, id);
    });
    for (const [id, known] of [...this.schemasById].slice(-1))
      sendLine(
        cluster,
        broker,
        `GET /schemas/ids/${id}`,
        undefined,
        (reply) => succeeded(reply) && assert.equal(reply.json.schema, known),
      );
  }
}

/** Returns false if the registry was unavailable. No other error is acceptable. */
function succeeded({ status, json }: Reply): boolean {
  assert.ok(status === 200 || json.error_code === 50002, json.message);
  return status === 200;
}

function remember<K, V>(known: Map<K, V>, key: K, value: V): void {
  assert.equal(value, known.get(key) ?? value, `${key} has changed`);
  known.set(key, value);
}

/** Injects a fault, and returns the function that ends it. */
function inject(cluster: StoryCluster, random: SeededRandom, paused: Set<number>): () => void {
  const victim =
    random.chance(0.6) && cluster.leaderOf("_schemas") > 0 ? cluster.leaderOf("_schemas") : random.pick(cluster.ids);
  const kind = random.pick(["kill", "power", "blackout", "wipe", "isolate", "cut", "pause"] as const);
  if (kind === "isolate") return cluster.isolate(victim);
  if (kind === "cut") return cluster.cut(victim, (victim % 3) + 1);
  if (kind === "pause") {
    cluster.pause(victim);
    paused.add(victim);
    return () => paused.delete(victim) && cluster.resume(victim);
  }
  const victims = kind === "blackout" ? cluster.ids : [victim];
  for (const id of victims) cluster.kill(id, kind !== "kill");
  if (kind === "wipe") cluster.disk(victim).wipe();
  return () => {
    for (const id of victims) cluster.start(id);
  };
}

for (let seed = 1; seed <= SEEDS; seed++) {
  test(`an issued id never changes or disappears, whatever fails: seed ${seed}`, () => {
    const cluster = registryCluster({ seed });
    const random = new SeededRandom(seed);
    const clients = new Clients(cluster, random);
    const paused = new Set<number>();
    const work = (rounds: number, maxPauseMs: number): void => {
      for (let round = 0; round < rounds; round++) {
        for (const id of cluster.running()) if (!paused.has(id) && cluster.node(id).status.ready) clients.act(id);
        cluster.run(random.between(1, maxPauseMs));
      }
    };
    work(2, 500);
    for (let faults = 0; faults < 5; faults++) {
      work(3, 3);
      const heal = inject(cluster, random, paused);
      work(random.between(1, 6), 2000);
      heal();
      work(2, 20);
      cluster.reset(1, random.between(2, 3));
      cluster.untilReady(60_000);
      cluster.run(5000);
    }
    assert.ok(clients.schemasById.size > 20, "most registrations succeed");
    for (const [id, schema] of clients.schemasById)
      assert.equal(ok(cluster, random.pick(cluster.ids), `GET /schemas/ids/${id}`).schema, schema);
    for (const [path, id] of clients.idsByVersion)
      assert.equal(ok(cluster, random.pick(cluster.ids), `GET ${path}`).id, id);
  });
}

test("a leader that was cut off serves the ids that it knows, and does not deny newer ones", () => {
  const cluster = registryCluster();
  ok(cluster, 1, "POST /subjects/s/versions", numbered(1));
  const old = cluster.leaderOf("_schemas");
  ok(cluster, old, "GET /schemas/ids/1");
  const heal = cluster.isolate(old);
  assert.equal(ok(cluster, (old % 3) + 1, "POST /subjects/s/versions", numbered(2)).id, 2);
  assert.equal(ok(cluster, old, "GET /schemas/ids/1").schema, numbered(1).schema);
  assert.equal(ask(cluster, old, "GET /schemas/ids/2").json.error_code, 50002);
  heal();
  assert.equal(ok(cluster, old, "GET /schemas/ids/2").schema, numbered(2).schema);
});

test("a broker that learns late of the new topic does not deny its first id", () => {
  const cluster = registryCluster({ properties: { "holdfast.strict": "true" } });
  ok(cluster, 1, "POST /subjects/s/versions", numbered(1));
  for (const id of [2, 3]) ok(cluster, id, "GET /schemas/ids/1");
});

test("a deletion whose acknowledgement is lost takes effect once", () => {
  const cluster = registryCluster();
  for (let number = 1; number <= 40; number++) ok(cluster, 1, "POST /subjects/s/versions", numbered(number));
  for (let step = 0; step < 30; step++) {
    const [leader, replies] = [cluster.leaderOf("_schemas"), [] as unknown[]];
    sendLine(cluster, (leader % 3) + 1, "DELETE /subjects/s/versions/latest", undefined, ({ json }) =>
      replies.push(json),
    );
    cluster.run(step / 8);
    cluster.reset(leader, (leader % 3) + 1);
    cluster.until(() => replies.length > 0, 20_000, "the deletion ends");
    assert.deepEqual(replies, [40 - step]);
  }
});

test("brokers that write at the same time take turns", () => {
  const cluster = registryCluster();
  ok(cluster, 1, "POST /subjects/s/versions", numbered(-1));
  const order: number[] = [];
  for (let number = 0; number < 150; number++) {
    const broker = (number % 3) + 1;
    sendLine(
      cluster,
      broker,
      `POST /subjects/s${number}/versions`,
      numbered(number),
      ({ status }) => status === 200 && order.push(broker),
    );
  }
  cluster.until(() => order.length === 150, 10_000, "all schemas are registered");
  assert.equal(new Set(order.slice(0, 30)).size, 3);
});

test("after compaction, a deleted id is not issued again, and an idle broker notices the deletion", () => {
  const cluster = registryCluster({ properties: { "log.cleaner.min.cleanable.ratio": "0" } });
  ok(cluster, 1, "POST /subjects/s/versions", numbered(1));
  ok(cluster, 2, "GET /schemas/ids/1");
  ok(cluster, 1, "DELETE /subjects/s");
  ok(cluster, 1, "DELETE /subjects/s?permanent=true");
  for (let round = 0; round < 4; round++) {
    cluster.skipTime(8 * DAY_MS);
    ok(cluster, 1, "PUT /config", { compatibility: "FULL" });
  }
  const { records } = cluster.fetch(0, { topic: "_schemas", partitionMaxBytes: 1 << 20 });
  assert.doesNotMatch(Buffer.from(records as Uint8Array).toString(), /"SCHEMA"/);
  assert.equal(ask(cluster, 2, "GET /schemas/ids/1").status, 404);
  assert.equal(ok(cluster, 3, "POST /subjects/s/versions", numbered(2)).id, 2);
});

test("the registry only reads while another registry's group has members", () => {
  const cluster = registryCluster({ nodes: 1 });
  ok(cluster, 1, "POST /subjects/s/versions", numbered(1));
  const groupId = "schema-registry";
  cluster.request(1, Apis.FindCoordinator, 1, { key: groupId, keyType: 0 });
  cluster.run(100);
  const protocols = [{ name: "v0", metadata: new Uint8Array(0) }];
  const timeouts = { sessionTimeoutMs: 60_000, rebalanceTimeoutMs: 60_000 };
  const join = { groupId, memberId: "", protocolType: "sr", protocols, ...timeouts };
  const { memberId } = cluster.request(1, Apis.JoinGroup, 3, join);
  assert.match(
    ask(cluster, 1, "POST /subjects/s/versions", numbered(2)).json.message,
    /^Another registry uses _schemas/,
  );
  assert.equal(ok(cluster, 1, "POST /subjects/s/versions", numbered(1)).id, 1);
  cluster.request(1, Apis.LeaveGroup, 1, { groupId, memberId });
  assert.equal(ok(cluster, 1, "POST /subjects/s/versions", numbered(2)).id, 2);
});

test("the registry does not write to a topic whose records expire", () => {
  const cluster = registryCluster({ nodes: 1 });
  cluster.createTopic("_schemas", [1]);
  assert.match(
    ask(cluster, 1, "POST /subjects/s/versions", numbered(1)).json.message,
    /but it has 1 and cleanup.policy=delete/,
  );
});

test("the first schema can be registered while a broker is down", () => {
  const cluster = registryCluster();
  cluster.kill(3);
  cluster.run(5000);
  assert.equal(ok(cluster, 1, "POST /subjects/s/versions", numbered(1)).id, 1);
});

test("a batch that waits for a schema from another broker is accepted, and is not overtaken", () => {
  const cluster = registryCluster();
  cluster.createTopic("t", [2, 1, 3], { "confluent.value.schema.validation": "true" });
  ok(cluster, 2, "POST /subjects/t-value/versions", numbered(1));
  ok(cluster, 1, "POST /subjects/t-value/versions", numbered(2));
  const results: number[] = [];
  for (const id of [1, 2, 1, 9, 1])
    cluster.beginWrite(Uint8Array.of(0, 0, 0, 0, id, 0), {}, (each) => results.push(each.errorCode || each.baseOffset));
  cluster.until(() => results.length === 5, 5000, "all batches have a response");
  assert.deepEqual(results, [0, 1, 2, ErrorCode.INVALID_RECORD, 3]);
});
