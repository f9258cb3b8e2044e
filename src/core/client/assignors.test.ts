import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../base/random.ts";
import { nameOf } from "../base/topic-partition.ts";
import { ASSIGNORS, type Assignor, assignPartitions, type Subscriber } from "./assignors.ts";

function member(memberId: string, topics: string[], owned: string[] = [], generation = -1): Subscriber {
  const partitions = owned.map((name) => {
    const at = name.lastIndexOf("-");
    return { topic: name.slice(0, at), partition: Number(name.slice(at + 1)) };
  });
  return { memberId, topics, owned: partitions, generation };
}

function assign(assignor: Assignor, members: Subscriber[], counts: Record<string, number>): Record<string, string[]> {
  const given = assignPartitions(assignor, members, new Map(Object.entries(counts)));
  return Object.fromEntries([...given].map(([memberId, partitions]) => [memberId, partitions.map(nameOf)]));
}

test("range: each member gets a range of each topic's partitions, in order of member id", () => {
  const members = [member("b", ["t", "u"]), member("a", ["t"])];
  assert.deepEqual(assign("range", members, { t: 3, u: 2 }), { a: ["t-0", "t-1"], b: ["t-2", "u-0", "u-1"] });
});

test("roundrobin: partitions are assigned in turn to the members that subscribe to their topic", () => {
  const members = [member("a", ["t"]), member("b", ["t", "u"])];
  assert.deepEqual(assign("roundrobin", members, { t: 3, u: 2 }), { a: ["t-0", "t-2"], b: ["t-1", "u-0", "u-1"] });
});

test("cooperative-sticky: a new member gets partitions only after their owners have revoked them", () => {
  const first = [member("a", ["t"], ["t-0", "t-1", "t-2", "t-3"], 4), member("b", ["t"])];
  assert.deepEqual(assign("cooperative-sticky", first, { t: 4 }), { a: ["t-0", "t-1"], b: [] });
  const second = [member("a", ["t"], ["t-0", "t-1"], 5), member("b", ["t"], [], 5)];
  assert.deepEqual(assign("cooperative-sticky", second, { t: 4 }), { a: ["t-0", "t-1"], b: ["t-2", "t-3"] });
});

test("cooperative-sticky: if two members claim a partition, the newer generation wins", () => {
  const members = [member("a", ["t"], ["t-0", "t-1"], 3), member("b", ["t"], ["t-1"], 4)];
  assert.deepEqual(assign("cooperative-sticky", members, { t: 2 }), { a: ["t-0"], b: ["t-1"] });
});

test("every assignor eventually assigns each partition to exactly one subscribed member", () => {
  const random = new SeededRandom(7);
  for (let round = 0; round < 200; round++) {
    const counts: Record<string, number> = { t: random.below(7), u: 1 + random.below(5) };
    for (const assignor of ASSIGNORS) {
      let members = Array.from({ length: 1 + random.below(5) }, (_, i) => {
        return member(`m${i}`, i === 0 || random.chance(0.5) ? ["t", "u"] : [random.pick(["t", "u"])]);
      });
      // A member that has lost partitions revokes them and rejoins, which starts the next
      // generation.
      for (let generation = 1; generation <= 3; generation++) {
        const given = assign(assignor, members, counts);
        const all = Object.values(given).flat();
        assert.equal(new Set(all).size, all.length, `${assignor}: ${JSON.stringify(given)}`);
        for (const { memberId, topics } of members)
          assert.ok(given[memberId].every((name) => topics.includes(name[0])));
        members = members.map(({ memberId, topics }) => member(memberId, [...topics], given[memberId], generation));
        if (generation === 3) assert.equal(all.length, counts.t + counts.u, assignor);
      }
    }
  }
});
