import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../base/random.ts";
import type { Partitions } from "../modern/partitions.ts";
import type { Assignor, AssignorMember, MemberAssignment } from "./assignor.ts";
import { assignRanges } from "./range.ts";
import { assignUniformly } from "./uniform.ts";

const NONE: Partitions = new Map();
const ASSIGNORS = { uniform: assignUniformly, range: assignRanges };

function member(memberId: string, topics: readonly string[], target: Partitions = NONE): AssignorMember {
  return { memberId, instanceId: null, topics, target };
}

/** Returns the owner of each partition. Fails if a partition has several owners. */
function ownersOf(assignment: ReadonlyMap<string, MemberAssignment>): Map<string, string> {
  const owners = new Map<string, string>();
  for (const [memberId, topics] of assignment) {
    for (const [topic, indexes] of topics) {
      for (const index of indexes) {
        const partition = `${topic}-${index}`;
        assert.equal(owners.get(partition), undefined, `${partition} has several owners`);
        owners.set(partition, memberId);
      }
    }
  }
  return owners;
}

function sizeOf(assigned: MemberAssignment | undefined): number {
  return [...(assigned?.values() ?? [])].reduce((sum, { size }) => sum + size, 0);
}

/** Computes assignments repeatedly while members and partitions change. */
function reassignRepeatedly(
  assign: Assignor,
  seed: number,
  check: (members: AssignorMember[], next: Map<string, MemberAssignment>) => void,
) {
  const random = new SeededRandom(seed);
  const counts = new Map(["a", "b", "c"].map((topic) => [topic, random.between(1, 12)]));
  const subscriptions = random.chance(0.5) ? [["a", "b", "c"]] : [["a"], ["a", "b"], ["b", "c"], ["a", "b", "c"]];
  let members: AssignorMember[] = [];
  for (let round = 0; round < 20; round++) {
    if (members.length < 2 || random.chance(0.6)) members.push(member(`m${round}`, random.pick(subscriptions)));
    else members.splice(random.below(members.length), 1);
    if (random.chance(0.2)) counts.set("b", (counts.get("b") ?? 0) + random.below(4));
    const assignment = assign(members, counts);
    const subscribed = [...counts].filter(([topic]) => members.some(({ topics }) => topics.includes(topic)));
    const total = subscribed.reduce((sum, [, count]) => sum + count, 0);
    assert.equal(ownersOf(assignment).size, total, "every subscribed partition has an owner");
    for (const { memberId, topics } of members) {
      for (const topic of assignment.get(memberId)?.keys() ?? []) assert.ok(topics.includes(topic));
    }
    check(members, assignment);
    members = members.map((each) => ({ ...each, target: assignment.get(each.memberId) ?? NONE }));
  }
}

for (const [name, assign] of Object.entries(ASSIGNORS)) {
  test(`${name}: each partition is assigned to exactly one subscriber as members and partitions change`, () => {
    for (let seed = 1; seed <= 100; seed++) reassignRepeatedly(assign, seed, () => {});
  });
}

test("uniform: the partition counts of members with the same topics differ by at most one", () => {
  for (let seed = 1; seed <= 100; seed++) {
    reassignRepeatedly(assignUniformly, seed, (members, assignment) => {
      if (members.some(({ topics }) => topics !== members[0].topics)) return;
      const sizes = members.map(({ memberId }) => sizeOf(assignment.get(memberId)));
      assert.ok(Math.max(...sizes) - Math.min(...sizes) <= 1, sizes.join());
    });
  }
});

test("uniform: a balanced assignment does not change", () => {
  for (let seed = 1; seed <= 100; seed++) {
    reassignRepeatedly(assignUniformly, seed, (members, assignment) => {
      const again = members.map((each) => ({ ...each, target: assignment.get(each.memberId) ?? NONE }));
      const counts = new Map<string, number>();
      for (const topics of assignment.values()) {
        for (const [topic, indexes] of topics) counts.set(topic, Math.max(counts.get(topic) ?? 0, ...indexes, 0));
      }
      const all = new Map(Array.from(counts, ([topic, last]) => [topic, last + 1]));
      assert.deepEqual(ownersOf(assignUniformly(again, all)), ownersOf(assignment));
    });
  }
});

test("uniform: when a member leaves, only its partitions move", () => {
  const topics = ["a"];
  const counts = new Map([["a", 12]]);
  const ids = ["m1", "m2", "m3", "m4"];
  const before = assignUniformly(
    ids.map((id) => member(id, topics)),
    counts,
  );
  const remaining = ids.slice(1).map((id) => member(id, topics, before.get(id)));
  const after = ownersOf(assignUniformly(remaining, counts));
  for (const [partition, owner] of ownersOf(before)) if (owner !== "m1") assert.equal(after.get(partition), owner);
});

test("uniform: a member that subscribes to only one of two topics gets an equal share of partitions", () => {
  const both = member(
    "m1",
    ["a", "b"],
    new Map([
      ["a", new Set([0, 1, 2])],
      ["b", new Set([0, 1, 2])],
    ]),
  );
  const assignment = assignUniformly(
    [both, member("m2", ["b"])],
    new Map([
      ["a", 3],
      ["b", 3],
    ]),
  );
  assert.deepEqual([sizeOf(assignment.get("m1")), sizeOf(assignment.get("m2"))], [3, 3]);
});

test("range: topics with the same number of partitions are divided in the same way", () => {
  const topics = ["a", "b"];
  const members = ["m2", "m1", "m3"].map((id) => member(id, topics));
  const assignment = assignRanges(
    members,
    new Map([
      ["a", 5],
      ["b", 5],
    ]),
  );
  for (const topic of topics) {
    assert.deepEqual([...(assignment.get("m1")?.get(topic) ?? [])], [0, 1]);
    assert.deepEqual([...(assignment.get("m2")?.get(topic) ?? [])], [2, 3]);
    assert.deepEqual([...(assignment.get("m3")?.get(topic) ?? [])], [4]);
  }
});
