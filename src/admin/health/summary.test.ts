import assert from "node:assert/strict";
import { test } from "node:test";
import { assessCluster, type PartitionFacts } from "../../core/server/health/cluster-findings.ts";
import { type Finding, finding } from "../../core/server/health/findings.ts";
import { beyondSummary, ordered, summarize } from "./summary.ts";

interface Scene {
  /** The partitions of topic "a", by how they differ from a healthy one. */
  readonly partitions?: readonly Partial<PartitionFacts>[];
  readonly absent?: readonly [number, string][];
  readonly reported?: readonly Finding[];
}

function line({ partitions = [{}, {}], absent = [], reported = [] }: Scene): string {
  const present = new Set([1, 2, 3].filter((id) => !new Map(absent).has(id)));
  const healthy = { topic: "a", leader: 1, replicas: [1, 2], isr: [1, 2], adding: [] };
  const { findings } = assessCluster({
    present,
    absent: new Map(absent),
    partitions: partitions.map((each, partition) => ({ ...healthy, partition, ...each })),
    laggingVoters: absent.map(([id]) => id),
    minInsyncReplicas: () => 2,
  });
  const isMoving = partitions.some(({ adding }) => adding !== undefined);
  const extent = { brokers: present.size, partitions: partitions.length, isRestricted: false, isMoving };
  return summarize(ordered([...findings, ...reported]), extent);
}

test("the health line has the worst state of the partitions, and the brokers that cause it", () => {
  assert.equal(line({}), "All 3 brokers are up; all 2 partitions have their full ISR.");
  assert.equal(
    line({ partitions: [{ replicas: [1, 2, 3] }, {}], absent: [[3, "SIGKILL"]] }),
    "1 of 2 partitions is under-replicated: a-0. Broker 3 is not in the cluster (SIGKILL).",
  );
  assert.equal(
    line({ partitions: [{ isr: [1] }, { leader: 2, isr: [2] }, { isr: [1] }, { isr: [1] }] }),
    "4 of 4 partitions reject acks=all, because fewer replicas are in sync than min.insync.replicas: a-0, a-1, a-2 and 1 more. Brokers 1, 2 have not caught up yet.",
  );
  assert.equal(
    line({ partitions: [{ isr: [1] }, { leader: null, replicas: [2], isr: [] }], absent: [[2, ""]] }),
    "1 of 2 partitions has no leader: a-1. Start broker 2, or see what `holdfast recover --without 2` would lose. Broker 2 is not in the cluster.",
  );
});

test("a missing broker is reported even if it has no replicas", () => {
  assert.equal(line({ absent: [[3, ""]] }), "Broker 3 is not in the cluster. All 2 partitions have their full ISR.");
});

test("a replica that a move adds is not missing, but one that the partition had before is", () => {
  const moving = { replicas: [1, 2, 3], adding: [3] };
  assert.equal(line({ partitions: [moving] }), "All 3 brokers are up; no partition lacks a replica.");
  assert.match(line({ partitions: [{ ...moving, isr: [1] }] }), /rejects acks=all.* Broker 2 has not caught up yet\.$/);
});

test("the health line has the first problem of each cause, and leaves the other findings to the list", () => {
  const [first, second] = [1, 2].map((id) => finding("store-failing", id, `Store of ${id}.`));
  const warning = finding("memory-low", 1, "Memory.");
  const reported = [warning, second, first, warning, finding("records-lost", null, "Lost.")];
  assert.equal(line({ reported }), "Lost. Store of 1. All 3 brokers are up; all 2 partitions have their full ISR.");
  assert.deepEqual(beyondSummary(ordered(reported)), [second, warning]);
});
