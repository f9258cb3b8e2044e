import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../base/random.ts";
import { assignTasks } from "./sticky-assignor.ts";
import { haveSameTasks, NO_TASKS, type Tasks } from "./tasks.ts";

const SUBTOPOLOGIES = [
  { subtopologyId: "0", taskCount: 7, isStateful: false },
  { subtopologyId: "1", taskCount: 12, isStateful: true },
];

/** Assigns tasks to members whose ids are "PROCESS/THREAD". */
function assign(ids: readonly string[], before: ReadonlyMap<string, Tasks>, standbys: number): Map<string, Tasks> {
  const members = ids.map((id) => ({
    memberId: id,
    processId: id.split("/")[0],
    previous: before.get(id) ?? NO_TASKS,
  }));
  return assignTasks(members, SUBTOPOLOGIES, standbys);
}

test("tasks are balanced and sticky, and the replicas of a task are in different processes", () => {
  const random = new SeededRandom(1);
  let before = new Map<string, Tasks>();
  for (let round = 0; round < 200; round++) {
    const others = ["a/2", "b/1", "b/2", "b/3", "c/1", "d/1"].filter(() => random.chance(0.6));
    const ids = ["a/1", ...others];
    const standbys = random.below(3);
    const now = assign(ids, before, standbys);
    const active = [...now.values()].flatMap((tasks) => [...tasks.active.keys()]);
    assert.deepEqual([active.length, new Set(active).size], [19, 19]);
    const share = Math.floor(19 / ids.length);
    for (const [id, tasks] of now) {
      assert.ok(tasks.active.size === share || tasks.active.size === share + 1, `${id} has ${tasks.active.size}`);
      const had = [...(before.get(id)?.active.keys() ?? [])];
      assert.ok(had.filter((task) => tasks.active.has(task)).length >= Math.min(had.length, share));
    }
    const replicas = [...now].flatMap(([id, tasks]) =>
      [...tasks.active.keys(), ...tasks.standby.keys()].map((task) => `${id[0]} ${task}`),
    );
    const expected = 19 + 12 * Math.min(standbys, new Set(ids.map((id) => id[0])).size - 1);
    assert.deepEqual([replicas.length, new Set(replicas).size], [expected, expected]);
    before = now;
  }
});

test("the standby of a task takes over when its owner leaves, and nothing moves without a change", () => {
  const ids = ["a/1", "b/1", "c/1"];
  const before = assign(ids, new Map(), 2);
  for (const [id, tasks] of assign(ids, before, 2)) assert.ok(haveSameTasks(tasks, before.get(id) ?? NO_TASKS));
  const standbyOnly = new Map([["b/1", { active: new Set<string>(), standby: new Set(["1_3", "1_4"]) }]]);
  const { active } = assign(ids, standbyOnly, 0).get("b/1") ?? NO_TASKS;
  assert.ok(active.has("1_3") && active.has("1_4"));
});

test("a task without an owner goes to the member that has most of its state on disk", () => {
  const members = [3, 9, 5].map((offset) => ({
    memberId: `at ${offset}`,
    processId: `at ${offset}`,
    previous: { active: new Set<string>(), standby: new Set<string>() },
    taskOffsets: [{ subtopologyId: "0", partition: 0, offset }],
  }));
  const targets = assignTasks(members, [{ subtopologyId: "0", taskCount: 1, isStateful: true }], 0);
  assert.ok(targets.get("at 9")?.active.has("0_0"));
});
