import assert from "node:assert/strict";
import { test } from "node:test";
import { Attempts, OUTCOME_UNKNOWN } from "./attempts.ts";

/** Returns a console whose changes respond with their number. */
function startConsole() {
  const state = { nowMs: 0, made: 0 };
  const attempts = new Attempts(() => state.nowMs);
  const attempt = async (id: string, ageMs = 0): Promise<{ change?: number; code?: string }> => {
    const response = await attempts.once({ id, ageMs }, async () => Response.json({ change: ++state.made }));
    return response.json() as Promise<object>;
  };
  return { state, attempt };
}

test("attempts at one change get the same response, also while it is being made", async () => {
  const { attempt } = startConsole();
  assert.deepEqual(await Promise.all([attempt("a"), attempt("a"), attempt("b")]), [
    { change: 1 },
    { change: 1 },
    { change: 2 },
  ]);
  assert.deepEqual(await attempt("a", 100), { change: 1 });
});

test("a change whose first attempt is delayed is made by the second, and only once", async () => {
  const { state, attempt } = startConsole();
  state.nowMs = 60_000;
  assert.deepEqual([await attempt("a", 100), await attempt("a")], [{ change: 1 }, { change: 1 }]);
});

test("a console does not repeat a change that began before it started", async () => {
  const { state, attempt } = startConsole();
  state.nowMs = 2000;
  assert.equal((await attempt("a", 3000)).code, OUTCOME_UNKNOWN);
  assert.equal(state.made, 0);
});

test("a console does not repeat a change that it has forgotten", async () => {
  const { state, attempt } = startConsole();
  state.nowMs = 60_000;
  for (let id = 0; id < 1000; id++) await attempt(String(id));
  state.nowMs += 5000;
  assert.equal((await attempt("0", 5000)).code, OUTCOME_UNKNOWN);
  assert.equal(state.made, 1000);
});
