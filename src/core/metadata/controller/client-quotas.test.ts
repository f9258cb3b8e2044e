import assert from "node:assert/strict";
import { test } from "node:test";
import { TestCluster } from "../controller.test.support.ts";

const ALTER_CLIENT_QUOTAS = 49;

type Entity = Readonly<Record<string, string | null>>;
type Quotas = Readonly<Record<string, number | null>>;

/** Sets quotas. A null value removes the quota. Returns the error messages. */
function alter(cluster: TestCluster, entries: readonly (readonly [Entity, Quotas])[], validateOnly = false) {
  const request = {
    validateOnly,
    entries: entries.map(([entity, quotas]) => ({
      entity: Object.entries(entity).map(([entityType, entityName]) => ({ entityType, entityName })),
      ops: Object.entries(quotas).map(([key, value]) => ({ key, value: value ?? 0, remove: value === null })),
    })),
  };
  const reply = cluster.send(ALTER_CLIENT_QUOTAS, 1, request) as { entries: { errorMessage: string | null }[] };
  return reply.entries.map(({ errorMessage }) => errorMessage);
}

function quotasIn(cluster: TestCluster) {
  return Array.from(cluster.image.clientQuotas.values(), ({ entity, quotas }) => [
    entity.map(({ entityType, entityName }) => `${entityType}=${entityName}`).join(),
    Object.fromEntries(quotas),
  ]);
}

const ALICE = { user: "alice" };

test("quotas can be set and removed, even after a controller failover", () => {
  const cluster = new TestCluster();
  alter(cluster, [[ALICE, { producer_byte_rate: 1000, request_percentage: 0.5 }]]);
  cluster.failOver();
  alter(cluster, [[ALICE, { producer_byte_rate: null }]]);
  assert.deepEqual(quotasIn(cluster), [["user=alice", { request_percentage: 0.5 }]]);
  alter(cluster, [[ALICE, { request_percentage: null }]]);
  assert.deepEqual(quotasIn(cluster), []);
});

test("a quota change that has no effect writes no records", () => {
  const cluster = new TestCluster();
  alter(cluster, [[ALICE, { producer_byte_rate: 1000 }]]);
  const { length } = cluster.log.records;
  const entries = [[ALICE, { producer_byte_rate: 1000, consumer_byte_rate: null }]] as const;
  assert.deepEqual(alter(cluster, entries), [null]);
  assert.deepEqual(alter(cluster, [[ALICE, { producer_byte_rate: 5 }]], true), [null]);
  assert.equal(cluster.log.records.length, length);
});

test("an invalid quota entry is rejected with a reason and does not affect the other entries", () => {
  const cluster = new TestCluster();
  const rate = { producer_byte_rate: 1000 };
  const cases: readonly (readonly [Entity, Quotas, RegExp])[] = [
    [{}, rate, /empty client quota entity/],
    [{ group: "a" }, rate, /entity type: group/],
    [{ user: "" }, rate, /Empty user/],
    [{ user: "a", ip: "10.0.0.1" }, rate, /combination/],
    [{ ip: "localhost" }, { connection_creation_rate: 1 }, /localhost is not a valid IP address/],
    [{ ip: "10.0.0.1" }, rate, /key producer_byte_rate/],
    [{ user: "b" }, { connection_creation_rate: 1 }, /key connection_creation_rate/],
    [{ user: "c" }, { producer_byte_rate: 0 }, /greater than 0/],
    [{ user: "d" }, { producer_byte_rate: Number.NaN }, /greater than 0/],
    [{ user: "e" }, { producer_byte_rate: 0.5 }, /fractional/],
    [{ user: "f" }, { producer_byte_rate: Number.POSITIVE_INFINITY }, /too large/],
    [{ ip: "10.0.0.2" }, { connection_creation_rate: 2 ** 31 }, /at most 2147483647/],
  ];
  const errors = alter(cluster, [...cases.map(([entity, quotas]) => [entity, quotas] as const), [ALICE, rate]]);
  for (const [index, [, , reason]] of cases.entries()) assert.match(errors[index] ?? "", reason);
  assert.equal(errors.at(-1), null);
  assert.deepEqual(quotasIn(cluster), [["user=alice", rate]]);
});

test("if a request lists an entity twice, the first change applies and the second is rejected", () => {
  const cluster = new TestCluster();
  const errors = alter(cluster, [
    [{ user: "alice", "client-id": "app" }, { producer_byte_rate: 1 }],
    [{ "client-id": "app", user: "alice" }, { consumer_byte_rate: 2 }],
  ]);
  assert.deepEqual(errors, ["Ignoring duplicate entity client-id=app, user=alice"]);
  assert.deepEqual(quotasIn(cluster), [["user=alice,client-id=app", { producer_byte_rate: 1 }]]);
});
