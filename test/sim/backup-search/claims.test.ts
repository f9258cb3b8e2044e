import assert from "node:assert/strict";
import { test } from "node:test";
import { buildBatch } from "../../../src/core/protocol/records/builder.ts";
import { SIM_CODECS } from "../../../src/sim/ports.ts";
import {
  hasRecordValue,
  judgeAge,
  judgeChoice,
  judgeClusterIds,
  judgeErasure,
  judgeMissingBrokers,
  judgeRefusal,
  judgeTime,
  neededBrokers,
  rivalsWithoutTrueTimes,
  withoutUnseenLosses,
} from "./claims.ts";

test("a moment's time is one at which it was taken", () => {
  const window = { fromMs: 10_000, toMs: 12_000 };
  assert.equal(judgeTime(11_000, window), null);
  for (const takenAt of [9000, 13_000]) assert.match(judgeTime(takenAt, window) ?? "", /but it was taken between/);
});

test("a time selects the last moment up to it, and a listed time its own moment", () => {
  const owed = [
    { round: 1, takenAt: 100 },
    { round: 2, takenAt: 200 },
    { round: 4, takenAt: 50 },
  ];
  const ascending = owed.slice(0, 2);
  assert.equal(judgeChoice(199, owed[0], ascending), null);
  assert.equal(judgeChoice(300, { round: 3, takenAt: 250 }, ascending), null);
  assert.equal(judgeChoice(300, { round: 0, takenAt: 250 }, ascending), null);
  assert.match(judgeChoice(199, owed[1], ascending) ?? "", /which is later/);
  assert.match(judgeChoice(300, owed[0], ascending) ?? "", /of round 1 instead of .* of round 2/);
  assert.match(judgeChoice(300, { round: 0, takenAt: 150 }, ascending) ?? "", /instead of .* of round 2/);
  assert.match(judgeChoice(200, owed[2], owed) ?? "", /of round 4 instead of .* of round 2/);
});

test("with wrong times, the newest moment may be a base only if no owed round was sent after it", () => {
  const moment = (round: number, takenAt: number, toMs: number) => ({ round, takenAt, window: { fromMs: 0, toMs } });
  const owed = [moment(1, 100, 100), moment(2, 9000, 200)];
  const judge = (chosen: (typeof owed)[0], at?: number) =>
    judgeChoice(at ?? Number.POSITIVE_INFINITY, chosen, rivalsWithoutTrueTimes(at, chosen, owed));
  assert.equal(judge(moment(0, 250, 250)), null);
  assert.match(judge(moment(0, 150, 150)) ?? "", /of round 0 instead of .* of round 2/);
  assert.match(judge(moment(1, 100, 300)) ?? "", /of round 1 instead of .* of round 2/);
  assert.match(judge(moment(0, 250, 250), 9000) ?? "", /of round 0 instead of .* of round 2/);
});

test("a lost moment is still owed if a later round has a higher number", () => {
  const owed = (announced: number[], present: number[]) =>
    withoutUnseenLosses(
      announced.map((round, takenAt) => ({ round, takenAt })),
      (round) => present.includes(round),
    ).map(({ round }) => round);
  assert.deepEqual(owed([9, 10, 11], [9, 11]), [9, 10, 11]);
  assert.deepEqual(owed([9, 10, 11], [9]), [9]);
  // Another writer has taken the number 10 again.
  assert.deepEqual(owed([9, 11, 10], [9, 10]), [9, 10]);
  assert.deepEqual(owed([9, 11, 10], [9, 10, 11]), [9, 11, 10]);
  assert.deepEqual(owed([9, 11, 10, 12], [9, 10, 12]), [9, 11, 10, 12]);
});

test("a command may fail only with the name of an object that is really lost", () => {
  const lost = new Set(["chains/000002"]);
  assert.equal(judgeRefusal("chains/000002 is missing.", lost), null);
  for (const message of ["chains/000001 is missing.", "There is no complete moment."])
    assert.match(judgeRefusal(message, lost) ?? "", /without naming a lost object/);
});

test("the age may be too old, but neither unknown nor younger than that of any place", () => {
  const goodMs = new Map([
    ["local", 99_000],
    ["offsite", 40_000],
  ]);
  for (const ageMs of [60_000, 90_000]) assert.equal(judgeAge(ageMs, 100_000, goodMs), null);
  assert.match(judgeAge(1000, 100_000, goodMs) ?? "", /it is 1 s, but offsite has had no moment to restore for 60 s/);
  assert.match(judgeAge(null, 100_000, goodMs) ?? "", /unknown/);
});

test("an erased value is rejected, even in an aborted transaction", () => {
  const records = [{ offset: 0, key: "alice", value: "address", state: "aborted" as const }];
  const contents = { logs: [{ topic: "users", topicId: "A", partition: 0, records }], positions: [] };
  assert.equal(judgeErasure(contents, new Set(["other"])), null);
  assert.match(judgeErasure(contents, new Set(["address"])) ?? "", /alice=address/);
});

test("an object has an erased value if a record in it does, and not if compressed bytes spell it", () => {
  const batchOf = (value: string) =>
    buildBatch({ timestamp: 0 }, [{ key: Buffer.from("alice"), value: Buffer.from(value) }], SIM_CODECS);
  for (const value of ["<5>", "<1234>"])
    for (const length of [0, 100_000]) assert.ok(hasRecordValue(batchOf(value.padEnd(length)), value));
  assert.ok(!hasRecordValue(batchOf("<15>"), "<5>"));
  assert.ok(!hasRecordValue(Buffer.from("[\xabQ\xb2m<5>\xeel\xbd", "latin1"), "<5>"));
});

test("promoted nodes have one cluster id, and a broker without a standby is named", () => {
  const ids = new Map([
    [1, "A"],
    [2, "A"],
  ]);
  assert.equal(judgeClusterIds(ids), null);
  assert.match(judgeClusterIds(ids.set(3, "B")) ?? "", /2 has A, 3 has B/);
  assert.equal(judgeMissingBrokers([3], ["The cluster needs the brokers 1, 2 and 3."]), null);
  assert.match(
    judgeMissingBrokers([3], ["It needs the brokers 1 and 32, for 3 topics."]) ?? "",
    /broker 3 has no standby/,
  );
});

test("a new cluster can do without a broker only if that was fenced and had no replicas", () => {
  const brokers = new Map([1, 2, 3, 4].map((id) => [id, { fenced: id > 2 }]));
  assert.deepEqual(neededBrokers(brokers, [1, 3, 5]), [1, 2, 3, 5]);
});
