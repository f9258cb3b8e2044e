import assert from "node:assert/strict";
import { test } from "node:test";
import { GroupLab } from "./testing/group-lab.ts";

test("the event feed reports each state of a group with its cause", () => {
  const lab = new GroupLab();
  const a = lab.member("a");
  a.join();
  lab.advance(3_000);
  a.sync({ [a.memberId]: "0" });
  a.leave();
  lab.moveCoordinator();
  const groupEvents = lab.published.filter(({ kind }) => kind === "group");
  assert.deepEqual(
    groupEvents.map(({ detail }) => [detail?.group, detail?.state, detail?.generation, detail?.members]),
    [
      ["g", "PreparingRebalance", 0, 1],
      ["g", "CompletingRebalance", 1, 1],
      ["g", "Stable", 1, 1],
      ["g", "PreparingRebalance", 1, 0],
      ["g", "Empty", 2, 0],
      ["g", "Empty", 2, 0],
    ],
  );
  assert.match(groupEvents[0].cause ?? "", /joins/);
  assert.match(groupEvents[3].cause ?? "", /left/);
  assert.match(groupEvents[5].cause ?? "", /is the new coordinator/);
});
