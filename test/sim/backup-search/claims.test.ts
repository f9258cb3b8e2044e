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
  judgeGap,
  judgeMissingBrokers,
  judgeNewest,
  judgeRefusal,
  judgeTime,
  neededBrokers,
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

test("the newest moment may be a base only if no owed round was sent after it, whatever their times are", () => {
  const moment = (round: number, takenAt: number, toMs: number) => ({ round, takenAt, window: { fromMs: 0, toMs } });
  const owed = [moment(1, 100, 100), moment(2, 9000, 200)];
  for (const chosen of [owed[1], moment(0, 250, 250)]) assert.equal(judgeNewest(chosen, owed), null);
  for (const chosen of [moment(0, 150, 150), moment(0, 99_000, 150), moment(1, 100, 300)])
    assert.match(judgeNewest(chosen, owed) ?? "", /instead of round 2/);
});

test("a lost moment is still owed if the place has a later one", () => {
  const owed = (present: number[]) => withoutUnseenLosses([9, 10, 11], (round) => present.includes(round));
  assert.deepEqual([owed([9, 11]), owed([9]), owed([])], [[9, 10, 11], [9], []]);
});

test("a time may be refused for a removed backup only between the owed moments, and with the right advice", () => {
  const owed = [1, 3].map((base) => ({ base, round: base, takenAt: base * 1000 }));
  const text = (id: number, ms: number): string =>
    `one of backup ${id}, which is no longer there. The last good restore point before it is ${new Date(ms).toISOString()}. `;
  assert.equal(judgeGap(2000, text(2, 1000), owed), null);
  for (const [at, refusal] of [
    [2000, text(3, 1000)],
    [2000, text(2, 500)],
    [2000, text(2, 3000)],
    [1000, text(2, 1000)],
    [2000, "No."],
  ] as const)
    assert.match(judgeGap(at, refusal, owed) ?? "", /refuses without a gap/);
});

test("a command may fail only with the name of an object that is really lost", () => {
  const lost = new Set(["backups/000002.json"]);
  assert.equal(judgeRefusal("backups/000002.json is missing.", lost), null);
  for (const message of ["backups/000001.json is missing.", "There is no complete restore point."])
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
