// Replays the traces of real applications, which test/interop/traces/README.md describes.

import assert from "node:assert/strict";
import { test } from "node:test";
import { GroupHistory } from "../../src/core/server/applications/group-history.ts";
import { judgeGroup } from "../../src/core/server/applications/group-verdict.ts";
import { SITUATIONS } from "../interop/traces/situations.ts";
import { readTrace } from "../interop/traces/trace-file.ts";

const HOUR_MS = 3_600_000;
/** A cause must have been the worst one for this long when a trace ends, in seconds. */
const LASTING_S = 20;

for (const [
  name,
  {
    label: [expected],
  },
] of Object.entries(SITUATIONS)) {
  test(`the trace ${name} is judged as ${expected}`, () => {
    const { events, mark } = readTrace(name);
    const history = new GroupHistory(name, 0);
    const moments = events.map((event) => {
      history.add(event);
      return { second: event.atMs / 1000, cause: judgeGroup(history, HOUR_MS)[0]?.cause ?? "healthy" };
    });
    const changes = moments.filter(({ cause }, at) => cause !== moments[at - 1]?.cause);
    const story = changes.map(({ cause, second }) => `${cause} from ${second} s`).join(", ");
    const causesOf = (some: typeof moments): string[] => [...new Set(some.map(({ cause }) => cause))];
    assert.deepEqual(
      causesOf(expected === "healthy" ? moments.slice(mark) : moments.slice(0, mark)),
      ["healthy"],
      story,
    );
    const end = moments[moments.length - 1].second;
    assert.deepEqual(causesOf(moments.filter(({ second }) => second >= end - LASTING_S)), [expected], story);
  });
}
