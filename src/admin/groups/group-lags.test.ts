import assert from "node:assert/strict";
import { test } from "node:test";
import { type Api, Apis } from "../../core/protocol/apis.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import { Failure } from "../../runtime/failure.ts";
import type { Admin } from "../admin.ts";
import { THIS_PROCESS } from "../client/this-process.ts";
import { EARLIEST } from "../records/partition-offsets.ts";
import type { GroupLag } from "../reports.ts";
import { fetchProgress, type RequestedGroup, sumLags } from "./group-lags.ts";

/** Returns the lags of groups that have no members. */
async function fetchLags(admin: Admin, wanted: readonly RequestedGroup[]): Promise<GroupLag[]> {
  const groups = wanted.map((each) => ({ ...each, state: "Empty" }));
  const found = (await fetchProgress(admin, groups)).map(sumLags);
  return found.map(({ group, lag, partitions, unknown, problem }) => ({ group, lag, partitions, unknown, problem }));
}

interface FakeCluster {
  /** Committed offsets of each group, by partition name. */
  readonly committed: Readonly<Record<string, Readonly<Record<string, number>>>>;
  /**
   * End offsets of each topic's partitions. Broker 1 leads the even partitions, and broker 2 the
   * odd ones.
   */
  readonly ends: Readonly<Record<string, readonly number[]>>;
  readonly silent?: number;
  readonly offsetFetch?: number;
  readonly errors?: Readonly<Record<string, number>>;
  /** Start offset of each share group in partition t-0. */
  readonly shared?: Readonly<Record<string, number>>;
}

/**
 * Simulates the brokers of a cluster. `requests` records each request with the id of its broker.
 */
function fakeAdmin(fake: FakeCluster): { admin: Admin; requests: string[] } {
  const requests: string[] = [];
  const committedTopics = (group: string) =>
    Object.entries(fake.committed[group] ?? {}).map(([name, committedOffset]) => ({
      name: name.slice(0, name.lastIndexOf("-")),
      partitions: [{ partitionIndex: Number(name.slice(name.lastIndexOf("-") + 1)), committedOffset }],
    }));
  const handlers = {
    [Apis.OffsetFetch.key]: (request: { groups?: { groupId: string }[]; groupId?: string }) => {
      const groups = (request.groups ?? [{ groupId: request.groupId as string }]).map(({ groupId }) => ({
        groupId,
        errorCode: fake.errors?.[groupId] ?? ErrorCode.NONE,
        topics: committedTopics(groupId),
      }));
      return request.groups === undefined ? groups[0] : { groups };
    },
    [Apis.DescribeShareGroupOffsets.key]: ({ groups }: { groups: { groupId: string }[] }) => ({
      groups: groups.map(({ groupId }) => {
        const startOffset = fake.shared?.[groupId];
        const partitions = [{ partitionIndex: 0, startOffset, errorCode: ErrorCode.NONE }];
        return startOffset === undefined
          ? { groupId, errorCode: ErrorCode.GROUP_ID_NOT_FOUND, topics: [] }
          : { groupId, errorCode: ErrorCode.NONE, topics: [{ topicName: "t", partitions }] };
      }),
    }),
    [Apis.ListOffsets.key]: (request: {
      topics: { name: string; partitions: { partitionIndex: number; timestamp: number }[] }[];
    }) => ({
      topics: request.topics.map(({ name, partitions }) => ({
        name,
        partitions: partitions.map(({ partitionIndex, timestamp }) => ({
          partitionIndex,
          errorCode: ErrorCode.NONE,
          offset: timestamp === EARLIEST ? 0 : fake.ends[name][partitionIndex],
        })),
      })),
    }),
  };
  const found = {
    runtime: THIS_PROCESS,
    metadata: async (names: readonly string[]) => ({
      topics: names
        .filter((name) => name in fake.ends)
        .map((name) => ({
          name,
          partitions: fake.ends[name].map((_, partitionIndex) => ({
            partitionIndex,
            leaderId: 1 + (partitionIndex % 2),
          })),
        })),
    }),
    broker: async (id: number) => {
      if (id === fake.silent) throw new Failure(`Broker ${id} is silent.`);
      return {
        versionOf: (api: Api) => {
          if (api === Apis.DescribeShareGroupOffsets) return fake.shared === undefined ? null : 1;
          return fake.offsetFetch ?? 9;
        },
        call: async (api: Api, request: never) => {
          requests.push(`${api.name} ${id}`);
          return handlers[api.key](request);
        },
      };
    },
  };
  return { admin: found as unknown as Admin, requests };
}

test("fetching the lag of many groups takes one request per coordinator and one per leader", async () => {
  const { admin: fake, requests } = fakeAdmin({
    committed: { a: { "t-0": 10, "t-1": 5 }, b: { "t-0": 90, "t-1": 50 }, c: {} },
    ends: { t: [100, 50] },
  });
  const lags = await fetchLags(fake, [
    { group: "a", coordinator: 1 },
    { group: "b", coordinator: 2 },
    { group: "c", coordinator: 1 },
  ]);
  assert.deepEqual(lags, [
    { group: "a", lag: 135, partitions: 2, unknown: 0, problem: null },
    { group: "b", lag: 10, partitions: 2, unknown: 0, problem: null },
    { group: "c", lag: 0, partitions: 0, unknown: 0, problem: null },
  ]);
  assert.deepEqual(requests.sort(), ["ListOffsets 1", "ListOffsets 2", "OffsetFetch 1", "OffsetFetch 2"]);
});

test("the lag of a share group is counted from its start offset", async () => {
  const { admin: fake } = fakeAdmin({ committed: { a: { "t-0": 1 }, b: {} }, ends: { t: [9] }, shared: { s: 4 } });
  const wanted = ["a", "b", "s"].map((group) => ({ group, coordinator: 1 }));
  const lags = await fetchLags(fake, wanted);
  assert.deepEqual(
    lags.map(({ group, lag, partitions }) => [group, lag, partitions]),
    [
      ["a", 8, 1],
      ["b", 0, 0],
      ["s", 5, 1],
    ],
  );
});

test("a broker that supports only one group per request gets a request for each group", async () => {
  const wanted = ["a", "b"].map((group) => ({ group, coordinator: 1 }));
  const { admin: fake, requests } = fakeAdmin({
    committed: { a: { "t-0": 1 }, b: { "t-0": 2 } },
    ends: { t: [3] },
    offsetFetch: 7,
  });
  assert.deepEqual(
    (await fetchLags(fake, wanted)).map(({ lag }) => lag),
    [2, 1],
  );
  assert.deepEqual(requests, ["OffsetFetch 1", "OffsetFetch 1", "ListOffsets 1"]);
});

test("if a coordinator or leader does not respond, only the lags that depend on it are unknown", async () => {
  const { admin: fake } = fakeAdmin({
    committed: { a: { "t-0": 1, "t-1": 1, "gone-0": 7 }, lost: { "t-0": 1 }, moved: { "t-0": 1 } },
    ends: { t: [3, 3] },
    silent: 2,
    errors: { moved: ErrorCode.NOT_COORDINATOR },
  });
  assert.deepEqual(
    await fetchLags(fake, [
      { group: "a", coordinator: 1 },
      { group: "lost", coordinator: 2 },
      { group: "moved", coordinator: 1 },
    ]),
    [
      { group: "a", lag: 2, partitions: 3, unknown: 2, problem: null },
      { group: "lost", lag: 0, partitions: 0, unknown: 0, problem: "Broker 2 is silent." },
      { group: "moved", lag: 0, partitions: 0, unknown: 0, problem: "The coordinator returned NOT_COORDINATOR." },
    ],
  );
});

test("groups beyond a round's partition limit are left for the next round", async () => {
  const partitions = 15_000;
  const wide = (topic: string) =>
    Object.fromEntries(Array.from({ length: partitions }, (_, index) => [`${topic}-${index}`, 0]));
  const ends = { t: new Array<number>(partitions).fill(1), u: new Array<number>(partitions).fill(1) };
  const { admin: fake } = fakeAdmin({ committed: { a: wide("t"), b: wide("u"), c: { "t-0": 0 } }, ends });
  const wanted = ["a", "b", "c"].map((group) => ({ group, coordinator: 1 }));
  assert.deepEqual(
    (await fetchLags(fake, wanted)).map(({ group }) => group),
    ["a", "c"],
  );
  // The first group is never postponed. Otherwise, a group that exceeds the limit on its own would
  // never be read.
  const endless = { t: new Array<number>(25_000).fill(1) };
  const wider = Object.fromEntries(endless.t.map((_, index) => [`t-${index}`, 0]));
  const alone = fakeAdmin({ committed: { a: wider }, ends: endless });
  assert.equal((await fetchLags(alone.admin, [{ group: "a", coordinator: 1 }]))[0]?.lag, 25_000);
});
