import assert from "node:assert/strict";
import { test } from "node:test";
import { NodeClock } from "./clock.ts";
import { NodeTimers } from "./timers.ts";

test("tasks run in deadline order, with ties in scheduling order", async () => {
  const timers = new NodeTimers({ monotonicMs: () => now });
  let now = 0;
  const ran: number[] = [];
  await new Promise<void>((resolve) => {
    for (const [name, delay] of [
      [3, 5],
      [1, 0],
      [4, 5],
      [2, 3],
    ]) {
      timers.schedule(delay, { onTimer: () => ran.push(name) });
    }
    timers.schedule(6, { onTimer: resolve });
    now = 10;
  });
  assert.deepEqual(ran, [1, 2, 3, 4]);
  assert.equal(timers.size, 0);
});

test("a task never runs early or within the call that schedules it", async () => {
  const clock = new NodeClock();
  const timers = new NodeTimers(clock);
  for (const delay of [0, 1, 3, 7, 20]) {
    const begin = clock.monotonicMs();
    let inCall = true;
    await new Promise<void>((resolve) => {
      timers.schedule(delay, {
        onTimer: () => {
          assert.equal(inCall, false);
          resolve();
        },
      });
      inCall = false;
    });
    assert.ok(clock.monotonicMs() - begin >= delay);
  }
});

test("a cancelled task does not run and is removed immediately", async () => {
  // Freeze the clock while scheduling the tasks, so that their order depends only on their delays.
  const timers = new NodeTimers({ monotonicMs: () => now });
  let now = 0;
  const ran: number[] = [];
  const entries = Array.from({ length: 200 }, (_, i) =>
    timers.schedule((i * 37) % 11, { onTimer: () => ran.push((i * 37) % 11) }),
  );
  for (let i = 0; i < 200; i += 3) {
    entries[i].cancel();
    entries[i].cancel();
  }
  await new Promise<void>((resolve) => {
    timers.schedule(12, { onTimer: resolve });
    now = 12;
  });
  assert.equal(ran.length, 200 - 67);
  assert.deepEqual(
    ran,
    ran.toSorted((a, b) => a - b),
  );
  assert.equal(timers.size, 0);
  entries[1].cancel();
});

test("a task can cancel another task that is due in the same event loop turn", async () => {
  const timers = new NodeTimers(new NodeClock());
  let ran = false;
  await new Promise<void>((resolve) => {
    timers.schedule(1, { onTimer: () => victim.cancel() });
    const victim = timers.schedule(1, {
      onTimer: () => {
        ran = true;
      },
    });
    timers.schedule(5, { onTimer: resolve });
  });
  assert.equal(ran, false);
});

test("a task scheduled by another task runs in a later event loop turn, even with no delay", async () => {
  const timers = new NodeTimers(new NodeClock());
  let rounds = 0;
  const again = {
    onTimer(): void {
      if (++rounds < 1000) timers.schedule(0, again);
    },
  };
  timers.schedule(0, again);
  await new Promise((resolve) => setTimeout(resolve, 5));
  assert.ok(rounds < 1000);
  rounds = 1000;
});
