import assert from "node:assert/strict";
import { test } from "node:test";
import { majorityView } from "./majority.ts";

const VALUES = [-1, 2, 10, 11, Number.POSITIVE_INFINITY];

/** Returns every list of `length` reports. */
function reportsOf(length: number): number[][] {
  return length === 0 ? [[]] : reportsOf(length - 1).flatMap((rest) => VALUES.map((value) => [value, ...rest]));
}

for (const nodes of [1, 2, 3, 4, 5]) {
  test(`the bounds are the tightest that more than half of ${nodes} nodes confirm, whichever are silent`, () => {
    for (let reporting = 0; reporting <= nodes; reporting++)
      for (const reports of reportsOf(reporting)) {
        const most = (agrees: (report: number) => boolean): boolean => 2 * reports.filter(agrees).length > nodes;
        const lower = Math.max(...VALUES.filter((value) => most((report) => report >= value)));
        const upper = Math.min(...VALUES.filter((value) => most((report) => report <= value)));
        assert.deepEqual(majorityView(reports, nodes), { lower, upper, hasMajority: most(() => true) }, `${reports}`);
      }
  });
}

test("without an electorate, only the nodes that have reported count", () => {
  assert.deepEqual(majorityView([true, false]), { lower: 0, upper: 1, hasMajority: true });
});
