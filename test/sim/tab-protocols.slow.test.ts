import assert from "node:assert/strict";
import { test } from "node:test";
import type { RebalanceReport } from "../../src/admin/groups/group-rebalance-report.ts";
import type { ConsoleEvent } from "../../src/console/event.ts";
import {
  buildGroupStates,
  currentPhase,
  observedAnswer,
  type Phase,
  partitionOwners,
} from "../../src/learn/lessons/protocols.ts";
import { readLink, writeLink } from "../../src/learn/tab/link.ts";
import { SERVING_US } from "../../src/learn/tab/protocol.ts";
import { TabWorld } from "../../src/learn/tab/tab-world.ts";

// Plays the lesson about the group protocols on simulated brokers, as its page does.

const STEP_US = 500_000;
const PHASE_MAX_US = 60_000_000;
const SEED = 1;

test("after a consumer dies, only the classic group revokes partitions from the survivors", async () => {
  const world = new TabWorld(SEED, [], () => new Promise((resolve) => setImmediate(resolve)));
  await world.runTo(SERVING_US);
  const events: ConsoleEvent[] = [];
  world.feed.watch(0, { topic: null, partition: 0, onEvent: (event) => events.push(event) });
  const press = async (button: "start" | "kill", phase: Phase): Promise<void> => {
    await world.do({ path: `/api/protocols/${button}`, body: {} });
    const deadlineUs = world.us + PHASE_MAX_US;
    while (currentPhase(buildGroupStates(events)) !== phase && world.us < deadlineUs)
      await world.runTo(world.us + STEP_US);
    assert.equal(currentPhase(buildGroupStates(events)), phase, JSON.stringify(buildGroupStates(events)));
  };

  await press("start", "shared");
  await press("kill", "over");
  const sides = buildGroupStates(events);
  assert.deepEqual(
    sides.map(({ protocol, givenUp }) => [protocol, givenUp]),
    [
      ["classic", 4],
      ["consumer", 0],
    ],
  );
  assert.equal(observedAnswer(sides), "With the consumer protocol");
  for (const side of sides) {
    assert.deepEqual(partitionOwners(side).sort(), ["Ben", "Ben", "Ben", "Cat", "Cat", "Cat"]);
    const [killed, rebalanced] = side.lines;
    assert.deepEqual(
      [killed.text, rebalanced.text],
      ["Ann is killed.", "The group starts to rebalance with 2 consumers."],
    );
    assert.ok(rebalanced.afterNs > 43e9 && rebalanced.afterNs < 46e9, "the session timeout that the lesson names");
    const { body } = await world.query("GET", `/api/groups/${side.group}`);
    const { rebalance } = body as { rebalance: RebalanceReport };
    assert.match(rebalance.last?.cause ?? "", /session/, "the Groups page names the cause");
  }

  await press("start", "shared");
  const link = { release: "0.1.0", seed: SEED, chapter: null, script: world.script, us: world.us, hash: "00000000" };
  assert.deepEqual(readLink(writeLink(link)), link);
});
