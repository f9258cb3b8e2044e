import assert from "node:assert/strict";
import { test } from "node:test";
import { ServedClock } from "./served-time.ts";

test("neither stalls nor short waits for a core use up a limit, and a wait that is both counts once", () => {
  let [awakeMs, unstarvedMs] = [500, 7000];
  const clock = new ServedClock(
    () => awakeMs,
    () => unstarvedMs,
  );
  const after = (awake: number, unstarved: number): number => {
    awakeMs += awake;
    unstarvedMs += unstarved;
    return clock.read();
  };
  assert.equal(after(100, 100), 100);
  assert.equal(after(100, 4), 104);
  assert.equal(after(120, 9000), 224);
  assert.equal(after(120, 6), 230);
  // The system's figure was unreadable once.
  assert.equal(after(10, 5000), 240);
  assert.equal(after(10, -4980), 240);
});
