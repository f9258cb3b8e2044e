import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import { ClientTraffic } from "./client-traffic.ts";
import type { Transaction } from "./final-log.ts";
import { Judge, type ServedRecord } from "./judge.ts";

/** Returns a judge of one partition, and a function that has the next record acknowledged. */
function setUp(configs: Record<string, string> = {}, replicas = [1, 2, 3]) {
  const world = { nowMs: 0, damagedId: 0 };
  const judge = new Judge({ nowMs: () => world.nowMs, skips: () => [], wasDamaged: (id) => id === world.damagedId });
  judge.onCreatingTopic(
    "t",
    1,
    replicas.length,
    Object.entries(configs).map(([name, value]) => ({ name, value })),
  );
  judge.onReplicas("t-0", replicas);
  let offset = 0;
  const write = (key = "k", isTombstone = false, transaction: Transaction | null = null): ServedRecord => {
    const send = { producer: "p", partition: "t-0", value: `v${offset}` };
    judge.onSending({ send, key, isTombstone, transaction, timestamp: world.nowMs, bytes: 100 });
    judge.onAcknowledged(send.value, offset);
    return { ...send, key, isTombstone, offset: offset++ };
  };
  return { world, judge, write };
}

test("a record that a consumer once got must still be there at the end, unless its deletion was requested", () => {
  const { judge, write } = setUp();
  const [first, second] = [write(), write()];
  judge.onRead(first);
  assert.throws(() => judge.onReadInFull("t", [second]), /v0 is missing/);
  assert.throws(() => judge.onLogStart("t-0", 1), /no request lets offset 0 go/);
  judge.onDeletingRecords("t-0", 1);
  assert.throws(() => judge.onReadInFull("t", [second], [0]), /v0 is missing/);
  judge.onReadInFull("t", [second], [1]);
  assert.deepEqual(Object.fromEntries(judge.tally()), { found: 1, "deleted by request": 1 });
});

test("a retention excuses only what had expired before it was raised", () => {
  const { world, judge, write } = setUp({ "retention.ms": "5000" });
  write();
  world.nowMs = 6000;
  write();
  judge.onChangingConfig("t", { name: "retention.ms", value: "-1" })();
  world.nowMs = 60_000;
  judge.onLogStart("t-0", 1);
  assert.throws(() => judge.onLogStart("t-0", 2), /offset 1/);
});

test("a size limit excuses a record only if enough bytes follow it", () => {
  const { judge, write } = setUp({ "retention.bytes": "200" });
  for (let i = 0; i < 3; i++) write();
  judge.onLogStart("t-0", 1);
  assert.throws(() => judge.onLogStart("t-0", 2), /offset 1/);
});

test("compaction may remove a tombstone only when it is old, and together with its key", () => {
  const { world, judge, write } = setUp({ "cleanup.policy": "compact", "delete.retention.ms": "5000" });
  const [value, tombstone, other] = [write(), write("k", true), write("other")];
  judge.onReadInFull("t", [tombstone, other]);
  assert.throws(() => judge.onReadInFull("t", [other]), /is missing/);
  world.nowMs = 6000;
  judge.onReadInFull("t", [other]);
  assert.throws(() => judge.onReadInFull("t", [value, other]), /v1 is missing/);
  assert.throws(() => judge.onReadInFull("t", []), /v2 is missing/);
});

test("an aborted record is invisible, and replaces no committed one", () => {
  const { judge, write } = setUp({ "cleanup.policy": "compact", "delete.retention.ms": "0" });
  const committed = write();
  const aborted = write("k", true, { client: "p", number: 0, writes: [], committingAt: null, isCommitted: false });
  judge.onReadInFull("t", [committed]);
  assert.throws(() => judge.onReadInFull("t", []), /v0 is missing/);
  assert.throws(() => judge.onRead(aborted), /not committed/);
});

test("a damaged disk excuses only its own partitions with fewer than three replicas", () => {
  const lose = (replicas: number[]): void => {
    const { world, judge, write } = setUp({}, replicas);
    write();
    world.damagedId = 1;
    judge.onReadInFull("t", []);
  };
  lose([1, 2]);
  assert.throws(() => lose([2, 3]), /is missing/);
  assert.throws(() => lose([1, 2, 3]), /is missing/);
});

test("a reassignment to two replicas exposes only later records to a damaged disk, and one to three exposes none", () => {
  const move = (replicas: number[]) => {
    const { world, judge, write } = setUp();
    const earlier = write();
    judge.onReassigning("t-0", replicas);
    write();
    world.damagedId = 4;
    return { judge, earlier };
  };
  const shrunk = move([1, 4]);
  assert.throws(() => shrunk.judge.onReadInFull("t", []), /v0 is missing/);
  shrunk.judge.onReadInFull("t", [shrunk.earlier]);
  const moved = move([1, 2, 4]);
  assert.throws(() => moved.judge.onReadInFull("t", [moved.earlier]), /v1 is missing/);
});

test("an undo must bring back what was deleted by request", () => {
  const { judge, write } = setUp();
  const [, second] = [write(), write()];
  judge.onDeletingRecords("t-0", 2);
  assert.throws(() => judge.onUndone("t", [second], () => null), /after an undo, v0 is missing/);
});

test("the offset for a timestamp skips no record of that time, unless its deletion was requested", () => {
  const { world, judge, write } = setUp();
  for (world.nowMs = 0; world.nowMs < 30; world.nowMs += 10) write();
  judge.onOffsetFound("t-0", 10, 1);
  assert.throws(() => judge.onOffsetFound("t-0", 10, 2), /skips 1/);
  judge.onDeletingRecords("t-0", 2);
  judge.onOffsetFound("t-0", 10, 2);
});

test("an expired record may be missing only below the log's start", () => {
  const { world, judge, write } = setUp({ "retention.ms": "5000" });
  const [first, , third] = [write(), write(), write()];
  world.nowMs = 60_000;
  judge.onReadInFull("t", [third], [2]);
  assert.throws(() => judge.onReadInFull("t", [first, third]), /v1 is missing/);
  assert.throws(() => judge.onReadInFull("t", [], [2]), /v2 is missing/);
});

test("an offset is acknowledged for one record only, even if compaction could remove that one", () => {
  const { judge, write } = setUp({ "cleanup.policy": "compact" });
  write();
  const send = { producer: "p", partition: "t-0", value: "other" };
  judge.onSending({ send, key: "k", transaction: null, timestamp: 0, bytes: 100 });
  assert.throws(() => judge.onAcknowledged("other", 0), /has replaced v0/);
});

test("a damaged disk never excuses an invented record", () => {
  const { world, judge, write } = setUp({}, [1]);
  world.damagedId = 1;
  assert.throws(() => judge.onRead({ ...write(), value: "invented" }), /never sent/);
});

test("compaction must wait for min.compaction.lag.ms", () => {
  const { world, judge, write } = setUp({ "cleanup.policy": "compact", "min.compaction.lag.ms": "5000" });
  const [, latest] = [write(), write()];
  assert.throws(() => judge.onReadInFull("t", [latest]), /v0 is missing/);
  world.nowMs = 6000;
  judge.onReadInFull("t", [latest]);
});

test("a minimum ISR of 1 exposes only later records to a damaged disk, unless an operator accepts a loss", () => {
  const { world, judge, write } = setUp({ "min.insync.replicas": "2" });
  const earlier = write();
  judge.onChangingConfig("t", { name: "min.insync.replicas", value: "1" })();
  write();
  assert.throws(() => judge.onReadInFull("t", [earlier]), /v1 is missing/);
  world.damagedId = 1;
  judge.onReadInFull("t", [earlier]);
  assert.throws(() => judge.onReadInFull("t", []), /v0 is missing/);
  judge.onUncleanElection("t-0");
  judge.onReadInFull("t", []);
});

const DELETIONS: Record<string, (traffic: ClientTraffic, errorCode: number) => void> = {
  DeleteTopics(traffic, errorCode) {
    const responses = [{ name: "t", topicId: "", errorCode, errorMessage: null }];
    traffic.onRequest(Apis.DeleteTopics, { topics: [{ name: "t" }] })?.({ responses, throttleTimeMs: 0 });
  },
  DeleteRecords(traffic, errorCode) {
    const topics = [{ name: "t", partitions: [{ partitionIndex: 0, offset: 1, lowWatermark: -1, errorCode }] }];
    traffic.onRequest(Apis.DeleteRecords, { topics })?.({ topics, throttleTimeMs: 0 });
  },
  "change of the retention"(traffic, errorCode) {
    const configs = [{ name: "retention.ms", value: "0" }];
    const resources = [{ resourceType: 2, resourceName: "t", configs, errorCode, errorMessage: null }];
    traffic.onRequest(Apis.IncrementalAlterConfigs, { resources })?.({ responses: resources, throttleTimeMs: 0 });
  },
};

for (const [name, request] of Object.entries(DELETIONS))
  test(`a denied ${name} excuses nothing, but one that timed out may have taken effect`, () => {
    const loseAfter = (...errorCodes: number[]): void => {
      const { judge, write } = setUp();
      write();
      for (const errorCode of errorCodes) request(new ClientTraffic(judge, () => 0), errorCode);
      if (judge.topics.has("t")) judge.onReadInFull("t", [], [1]);
    };
    assert.throws(() => loseAfter(ErrorCode.POLICY_VIOLATION), /v0 is missing/);
    loseAfter(ErrorCode.REQUEST_TIMED_OUT, ErrorCode.POLICY_VIOLATION);
  });

test("a log may start after a replaced record only if it is both compacted and subject to retention", () => {
  const raiseStart = (policy: string, start: number): void => {
    const { judge, write } = setUp({ "cleanup.policy": policy });
    for (const key of ["a", "b", "a"]) write(key);
    judge.onLogStart("t-0", start);
  };
  raiseStart("compact,delete", 1);
  assert.throws(() => raiseStart("compact,delete", 2), /lets offset 1 go/);
  for (const policy of ["compact", "delete"]) assert.throws(() => raiseStart(policy, 1), /lets offset 0 go/);
});

test("a request to delete a topic excuses a later start only until it is denied", () => {
  const { judge, write } = setUp();
  write();
  const deny = judge.onDeletingTopic("t");
  judge.onLogStart("t-0", 1);
  deny();
  assert.throws(() => judge.onLogStart("t-0", 1), /lets offset 0 go/);
});
