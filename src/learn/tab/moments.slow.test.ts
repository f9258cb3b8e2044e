import assert from "node:assert/strict";
import { test } from "node:test";
import type { Setup } from "../../console/moments.ts";
import { createMomentRuns } from "./moments.ts";

const runs = createMomentRuns(() => new Promise((resolve) => setImmediate(resolve)));
const SIGNS = { kept: "●", unpromised: "○", gone: "·", lost: "✕" } as const;
/**
 * Events at which the test kills the leader: when only the leader has the message, when a follower
 * has it too, when the leader is about to acknowledge it, and when the producer has received the
 * acknowledgement.
 */
const KINDS = ["appended", "replica-appended", "acknowledged", "answered"];
/** Expected result for each of `KINDS`, in different setups. A follower can be faster than the leader's own write. */
const EXPECTED_SIGNS: readonly (readonly [string, Setup])[] = [
  ["·○○●", { isCut: false, acks: -1 }],
  ["····", { isCut: true, acks: -1 }],
  ["·[·✕]✕✕", { isCut: true, acks: 1 }],
];

for (const seed of [1, 2, 3]) {
  test(`an acknowledged message is lost only if the leader does not wait for followers (seed ${seed})`, async () => {
    const { marks } = await runs.way(seed);
    for (const [expected, setup] of EXPECTED_SIGNS) {
      let signs = "";
      for (const mark of KINDS.map((kind) => marks.find((each) => each.kind === kind))) {
        assert.ok(mark !== undefined);
        signs += SIGNS[(await runs.death(seed, setup, mark)).fate];
      }
      assert.match(signs, new RegExp(`^${expected}$`));
    }
  });
}

test("killing the leader at a given event has the same outcome in every run with the same seed", async () => {
  const way = await runs.way(4);
  assert.deepEqual(await runs.way(4), way);
  const copied = way.marks.find(({ kind }) => kind === "replica-appended");
  assert.ok(copied !== undefined);
  const death = await runs.death(4, EXPECTED_SIGNS[0][1], copied);
  assert.deepEqual(await runs.death(4, EXPECTED_SIGNS[0][1], copied), death);
  assert.deepEqual([death.fate, death.had], ["unpromised", copied.had]);
  assert.notEqual(death.leader, way.leader);
});
