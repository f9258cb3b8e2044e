import assert from "node:assert/strict";
import { before, test } from "node:test";
import type { GroupListing } from "../../src/admin/groups/groups.ts";
import type { CopyList } from "../../src/admin/undo-reports.ts";
import type { StoryBase } from "../../src/console/event.ts";
import { type RouteResponse, TabWorld } from "../../src/learn/tab/tab-world.ts";

// Tests which changes the console's server undoes at the end of a lesson, and which it leaves in
// place.

const world = new TabWorld(1, [], () => new Promise((resolve) => setImmediate(resolve)));
const { cluster } = world;

before(() => world.runTo(1_000_000));

const request = (path: string, body: object): Promise<RouteResponse> => world.query("POST", `/api/${path}`, body);

async function post(path: string, body: object): Promise<void> {
  const response = await request(path, body);
  assert.equal(response.status, 200, JSON.stringify(response.body));
}

async function exists(topic: string): Promise<boolean> {
  const { body } = await world.query("GET", `/api/story?topic=${topic}`);
  return (body as StoryBase).view !== null;
}

const states = (): string[] => cluster.brokers.map(({ state }) => state);

test("a lesson's topic is deleted even if the lesson has killed every broker", async () => {
  await post("chapter", { lesson: "all", topic: "lesson-all", copies: 3 });
  await post("fault", { lesson: "all", verb: "kill", broker: null });
  await post("lesson/end", { lesson: "all" });
  assert.deepEqual(states(), ["running", "running", "running"]);
  await world.runTo(world.us + 1_000_000);
  assert.equal(await exists("lesson-all"), false);
});

test("ending a lesson deletes the topics that the learner created during it, but keeps older topics", async () => {
  await post("story/topic", { topic: "mine", replicas: 3 });
  await post("lesson/begin", { lesson: "code", topics: ["mine", "proof"] });
  await post("story/topic", { topic: "proof", replicas: 3 });
  await post("lesson/end", { lesson: "code" });
  assert.deepEqual([await exists("mine"), await exists("proof")], [true, false]);
});

test("ending a lesson deletes its consumer groups, unless they have members or offsets elsewhere", async () => {
  const groups = async (): Promise<string[]> => {
    const { body } = await world.query("GET", "/api/groups");
    return (body as GroupListing[]).map(({ group }) => group);
  };
  await post("chapter", { lesson: "groups", topic: "lesson-group", copies: 3 });
  for (const [topic, group] of [
    ["lesson-group", "breakdown-reader"],
    ["lesson-group", "billing"],
    ["mine", "me"],
  ]) {
    await post("run", { topic, partition: 0, run: group, value: "a", key: null, acks: -1 });
    await post("read", { topic, partition: 0, run: group, offset: 0, sentCrc: null, group });
  }
  await post("team", { topic: "lesson-group", name: "Ann", step: "join" });
  await world.runTo(world.us + 1_000_000);
  await post("lesson/end", { lesson: "groups" });
  await world.runTo(world.us + 1_000_000);
  assert.deepEqual(await groups(), ["billing", "lesson-group", "me"]);
  // By now, the session of the lesson's consumer has expired.
  await world.runTo(world.us + 11_000_000);
  assert.deepEqual(await groups(), ["billing", "me"]);
});

test("a topic that two tabs use is deleted only when the second tab closes", async () => {
  await post("lesson/begin", { lesson: "first", topics: ["story"] });
  await post("story/topic", { topic: "story", replicas: 3 });
  await post("lesson/begin", { lesson: "second", topics: ["story"] });
  await post("lesson/end", { lesson: "first" });
  assert.equal(await exists("story"), true);
  await post("lesson/end", { lesson: "second" });
  assert.equal(await exists("story"), false);
});

test("after a page reload, a late request to end the previous lesson does not delete the new lesson's topic", async () => {
  for (const lesson of ["before", "after"]) await post("chapter", { lesson, topic: "lesson-late", copies: 2 });
  await post("lesson/end", { lesson: "before" });
  assert.equal(await exists("lesson-late"), true);
});

test("ending a lesson heals the lesson's faults, but not the user's faults", async () => {
  const lesson = "faults";
  await post("fault", { verb: "slow-disk", broker: 1 });
  await post("fault", { lesson, verb: "partition", broker: 1 });
  await post("fault", { lesson, verb: "pause", broker: 1 });
  // The user kills broker 2 before the lesson does. The user also restarts broker 3 and kills it
  // again.
  await post("fault", { verb: "kill", broker: 2 });
  await post("fault", { lesson, verb: "kill", broker: 2 });
  await post("fault", { lesson, verb: "kill", broker: 3 });
  await post("fault", { verb: "restart", broker: 3 });
  await post("fault", { verb: "kill", broker: 3 });
  await post("lesson/end", { lesson });
  assert.deepEqual(states(), ["running", "killed", "killed"]);
  const { cuts, msPerWrite } = cluster.faults.stateOf(1);
  assert.deepEqual({ cuts, msPerWrite }, { cuts: [], msPerWrite: 250 });
});

test("a request that is invalid or belongs to a finished lesson is rejected with a reason", async () => {
  for (const [path, body, reason] of [
    ["fault", { lesson: "faults", verb: "kill", broker: 1 }, /This lesson has ended/],
    ["lesson/begin", { lesson: "x", topics: ["orders"] }, /Only lesson topics can be deleted here, not orders/],
    ["lesson/begin", { topics: ["mine"] }, /`lesson` is required/],
    ["lesson/end", { lesson: 5 }, /Invalid lesson: 5\. It must be/],
  ] as const)
    assert.match(((await request(path, body)).body as { error: string }).error, reason);
  assert.equal(cluster.broker(1).state, "running");
});

test("a cleanup request that names topics instead of a lesson starts all brokers and deletes those topics", async () => {
  await post("fault", { verb: "heal", broker: 1 });
  await post("lesson/end", { topics: ["mine"] });
  assert.deepEqual(states(), ["running", "running", "running"]);
  await world.runTo(world.us + 1_000_000);
  assert.equal(await exists("mine"), false);
});

test("a lesson leaves no copy behind, after an unclean election or on a broker that misses the deletion", async () => {
  const [lesson, topic] = ["copies", "lesson-copies"];
  const step = async (path: string, body: object): Promise<void> => {
    await post(path, { topic, partition: 0, ...body });
    await world.runTo(world.us + 3_000_000);
  };
  const copies = async (): Promise<string[]> =>
    ((await world.query("GET", "/api/undo/copies")).body as CopyList).copies.map(({ kind }) => kind);
  const send = (run: string) => step("run", { run, value: run, key: null, acks: -1 });
  await step("chapter", { lesson, copies: 2, configs: { "min.insync.replicas": "1" } });
  await step("fault", { verb: "kill", broker: 2 });
  await send("lost");
  await step("fault", { verb: "kill", broker: 1 });
  await step("fault", { verb: "heal", broker: 2 });
  await step("experiment/unclean", {});
  await send("kept");
  await step("fault", { verb: "heal", broker: 1 });
  assert.deepEqual(await copies(), ["set-aside"]);
  await step("fault", { verb: "kill", broker: 2 });
  await step("lesson/end", { lesson });
  await step("fault", { verb: "heal", broker: 2 });
  assert.deepEqual(await copies(), []);
});
