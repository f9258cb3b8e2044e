import assert from "node:assert/strict";
import { test } from "node:test";
import { healthLine } from "./status.js";

const HEALTHY = {
  brokers: 3,
  partitions: 4,
  underReplicated: [],
  underMinIsr: [],
  offline: [],
  hasController: true,
  missing: new Map<number, string>(),
  behind: [],
  lost: [],
  damaged: [],
};

test("the health line lists missing brokers with their exit reasons, as well as lagging brokers", () => {
  assert.equal(healthLine(HEALTHY), "All 3 brokers are up; all 4 partitions have their full ISR.");
  assert.equal(
    healthLine({ ...HEALTHY, underReplicated: ["a-0"], missing: new Map([[3, "SIGKILL"]]) }),
    "1 of 4 partitions is under-replicated: a-0. Broker 3 is not in the cluster (SIGKILL).",
  );
  assert.equal(
    healthLine({ ...HEALTHY, underReplicated: ["a-0", "a-1", "a-2", "a-3"], behind: [1, 2] }),
    "4 of 4 partitions are under-replicated: a-0, a-1, a-2 and 1 more. Brokers 1, 2 have not caught up yet.",
  );
  assert.equal(
    healthLine({ ...HEALTHY, underReplicated: ["a-0", "b-0"], underMinIsr: ["a-0"], behind: [1] }),
    "1 of 4 partitions rejects acks=all, because fewer replicas are in sync than min.insync.replicas: a-0. Broker 1 has not caught up yet.",
  );
  assert.equal(
    healthLine({ ...HEALTHY, offline: ["b-0"], missing: new Map([[2, ""]]) }),
    "1 of 4 partitions has no leader: b-0. Broker 2 is not in the cluster.",
  );
  assert.match(healthLine({ ...HEALTHY, hasController: false }), /^No controller: a majority/);
});

test("the health line uses the singular for one broker with one partition", () => {
  assert.equal(
    healthLine({ ...HEALTHY, brokers: 1, partitions: 1 }),
    "The broker is up; the only partition has its full ISR.",
  );
});

test("the health line reports the loss of acknowledged records first, even after the cluster recovers", () => {
  assert.equal(
    healthLine({ ...HEALTHY, lost: ["a-0"] }),
    "Acknowledged records of a-0 are lost: the disk holding the only complete replica was wiped. " +
      "All 3 brokers are up; all 4 partitions have their full ISR.",
  );
});

test("a missing broker is reported even if it has no replicas", () => {
  assert.equal(
    healthLine({ ...HEALTHY, brokers: 2, missing: new Map([[3, ""]]) }),
    "Broker 3 is not in the cluster. All 4 partitions have their full ISR.",
  );
});
