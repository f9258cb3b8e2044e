import assert from "node:assert/strict";
import { test } from "node:test";
import { StoryCluster } from "./story/cluster.ts";

const MAX_LAG_MS = 3000;
const BATCH_BYTES = 5000;
/** A follower gets one batch per fetch, and about 20 per second. */
const BYTES_PER_MS = 100;

function narrowCluster(followers: readonly number[]): StoryCluster {
  const properties = { "replica.lag.time.max.ms": String(MAX_LAG_MS), "replica.fetch.max.bytes": "1" };
  const cluster = new StoryCluster({ properties }).open([1, 2, 3], { "min.insync.replicas": "2" });
  for (const id of followers) cluster.limit(1, id, { bytesPerMs: BYTES_PER_MS });
  return cluster;
}

function send(cluster: StoryCluster, clientId: string, onResponse: (errorCode: number) => void): void {
  const options = { acks: clientId === "leader only" ? 1 : -1, timeoutMs: 9000, clientId, broker: 1 };
  cluster.beginWrite(new Uint8Array(BATCH_BYTES), options, ({ errorCode }) => onResponse(errorCode));
}

test("followers that are always a few fetches behind busy producers stay in the ISR", () => {
  const cluster = narrowCluster([2, 3]);
  const errors: number[] = [];
  const keepSending = (clientId: string): void =>
    send(cluster, clientId, (errorCode) => {
      errors.push(errorCode);
      keepSending(clientId);
    });
  for (let i = 0; i < 8; i++) keepSending(`producer ${i}`);
  const { partitionEpoch } = cluster.partition();
  cluster.run(4 * MAX_LAG_MS);
  assert.equal(cluster.partition().partitionEpoch, partitionEpoch, "the ISR has never changed");
  assert.ok(errors.length > 100 && errors.every((errorCode) => errorCode === 0));
});

test("a follower that keeps fetching, but falls further and further behind, leaves the ISR in time", () => {
  const cluster = narrowCluster([3]);
  const sentMs: number[] = [];
  const lagMs = (): number =>
    cluster.nowMs - (sentMs[cluster.node(3).logs?.log("t", 0)?.logEndOffset ?? 0] ?? cluster.nowMs);
  while (cluster.partition().isr.includes(3)) {
    // The leader looks for lagging followers twice within the limit.
    assert.ok(lagMs() <= 1.5 * MAX_LAG_MS, `broker 3 is in the ISR, but lacks a record from ${lagMs()} ms ago`);
    sentMs.push(cluster.nowMs);
    send(cluster, "leader only", () => {});
    cluster.run(25);
  }
  assert.deepEqual(cluster.partition().isr, [1, 2]);
});
