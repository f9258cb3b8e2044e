import assert from "node:assert/strict";
import { test } from "node:test";
import { type CoordinatorRecord, record, tombstone } from "../../core/coordinator/coordinator-result.ts";
import { newMember } from "../../core/groups/consumer/member.ts";
import { groupEpochRecord, memberRecord, memberTombstones, regexRecord } from "../../core/groups/consumer/records.ts";
import { type Api, Apis } from "../../core/protocol/apis.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import { GroupRecords } from "../../core/protocol/group-records.ts";
import { lastOffset } from "../../core/protocol/records/batch.ts";
import { buildBatch } from "../../core/protocol/records/builder.ts";
import type { Admin } from "../admin.ts";
import { recordPorts } from "../client/record-ports.ts";
import { THIS_PROCESS } from "../client/this-process.ts";
import { EARLIEST } from "../records/partition-offsets.ts";
import { findRebalance } from "./group-rebalance.ts";

const ports = await recordPorts();

/**
 * Searches a log for group "g". Each batch's timestamp is its position in the log, starting at 1.
 */
async function search(operations: readonly (readonly CoordinatorRecord[])[], errorCode: number = ErrorCode.NONE) {
  let end = 0;
  const batches = operations.map((records, index) => {
    end += records.length;
    return buildBatch({ timestamp: index + 1, baseOffset: end - records.length }, records, ports);
  });
  let fetchedBytes = 0;
  type Request = { topics: { partitions: { timestamp: number; fetchOffset: number; partitionMaxBytes: number }[] }[] };
  const call = async (api: Api, { topics }: Request) => {
    const [{ timestamp, fetchOffset, partitionMaxBytes }] = topics[0].partitions;
    if (api === Apis.ListOffsets) {
      const partitions = [{ partitionIndex: 0, errorCode: 0, offset: timestamp === EARLIEST ? 0 : end }];
      return { topics: [{ name: "__consumer_offsets", partitions }] };
    }
    const rest = batches.filter((batch) => lastOffset(batch, 0) >= fetchOffset);
    const records = Buffer.concat(rest).subarray(0, partitionMaxBytes);
    fetchedBytes += records.length;
    return { errorCode: 0, responses: [{ partitions: [{ partitionIndex: 0, errorCode, records }] }] };
  };
  const admin = {
    runtime: THIS_PROCESS,
    metadata: async () => ({ topics: [{ errorCode: 0, partitions: [{ partitionIndex: 0, leaderId: 1 }] }] }),
    broker: async () => ({ call }),
  } as unknown as Admin;
  return { ...(await findRebalance(admin, "g", ports)), fetchedBytes };
}

/**
 * Returns the record of a classic group's generation. Each member is given as "ID" or
 * "ID/INSTANCE".
 */
function generation(number: number, ...members: string[]): CoordinatorRecord {
  const none = new Uint8Array(0);
  return record(GroupRecords.GroupMetadata, { group: "g" }, 3, {
    protocolType: "consumer",
    generation: number,
    protocol: null,
    leader: null,
    members: members.map((member) => {
      const [memberId, groupInstanceId = null] = member.split("/");
      return { memberId, groupInstanceId, clientId: "", clientHost: "", subscription: none, assignment: none };
    }),
  });
}

const epoch = (number: number, group = "g") => groupEpochRecord(group, number, "0".repeat(16));
/** Returns batches of about 100 KB, each with 100 records that belong to another group. */
const traffic = (count: number) =>
  new Array(count).fill(new Array(100).fill(memberRecord("other", newMember("m".repeat(1000)))));

test("the cause of a classic rebalance is derived from the difference between two generations", async () => {
  const lastOf = async (...records: CoordinatorRecord[]) => (await search(records.map((each) => [each]))).last;
  assert.deepEqual(await lastOf(generation(1, "a")), { at: 1, cause: "a joined", generation: 0 });
  const changed = await lastOf(generation(1, "a", "b"), generation(2, "b", "c", "d", "e", "f"));
  assert.equal(changed?.cause, "c, d, e and 1 more joined; a left or was removed");
  assert.equal((await lastOf(generation(1, "a"), generation(2, "a")))?.cause, "the same members rejoined");
  assert.deepEqual(await lastOf(generation(7, "a")), { at: 1, cause: null, generation: 6 });
  const restarted = await lastOf(generation(1, "a/one"), generation(2, "a/one", "b"), generation(2, "z/one", "b"));
  assert.deepEqual(restarted, { at: 2, cause: "b joined", generation: 1 }, "a static member's return is no rebalance");
  const converted = [tombstone(GroupRecords.ConsumerGroupMetadata, { groupId: "g" }), generation(4, "a")];
  assert.equal((await search([[epoch(4)], converted])).last?.cause, "the group changed to the classic protocol");
});

test("the cause of a group epoch bump is derived from the preceding change in the same batch", async () => {
  const causeOf = async (...operations: CoordinatorRecord[][]) => (await search(operations)).last?.cause;
  const removals = [...memberTombstones("g", "a"), ...memberTombstones("g", "b")];
  assert.equal(await causeOf([...removals, epoch(3)], [epoch(9, "other")]), "a, b left or were removed");
  assert.equal(await causeOf([regexRecord("g", "o.*", ["o"], 1, 1), epoch(3)]), "the topics that match o.* changed");
  assert.equal(await causeOf([memberRecord("g", newMember("a"))], [epoch(3)]), "the partitions of its topics changed");
});

test("the search for a rebalance skips up to a few megabytes of unrelated records", async () => {
  const near = await search([[generation(1, "a")], ...traffic(12), [generation(2)], ...traffic(12)]);
  assert.deepEqual(near.last, { at: 14, cause: "a left or was removed", generation: 1 });
  const far = await search([[generation(1, "a")], ...traffic(100)]);
  assert.equal(far.last, null);
  assert.ok(far.since > 1 && far.since < 100, `since ${far.since}`);
  assert.ok(far.fetchedBytes < 6_000_000, `${far.fetchedBytes} bytes`);
});

test("missing permission to read the log is reported as a problem", async () => {
  const { last, problem } = await search([[generation(1, "a")]], ErrorCode.TOPIC_AUTHORIZATION_FAILED);
  assert.equal(last, null);
  assert.match(problem ?? "", /__consumer_offsets-0.*TOPIC_AUTHORIZATION_FAILED/);
});
