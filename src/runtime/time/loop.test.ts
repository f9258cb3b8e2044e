import assert from "node:assert/strict";
import { test } from "node:test";
import { NodeLoop } from "./loop.ts";

function turnEnd(loop: NodeLoop): Promise<void> {
  return new Promise((resolve) => loop.atTurnEnd({ onTurnEnd: resolve }));
}

test("tasks run once after the current call returns, followed by flushes", async () => {
  const loop = new NodeLoop({ monotonicMs: () => 0 });
  const ran: string[] = [];
  loop.atFlush({ onTurnEnd: () => ran.push("flush") });
  loop.atTurnEnd({
    onTurnEnd: () => {
      ran.push("first");
      loop.atTurnEnd({ onTurnEnd: () => ran.push("added") });
      loop.atFlush({ onTurnEnd: () => ran.push("flush of the first") });
    },
  });
  loop.atTurnEnd({ onTurnEnd: () => ran.push("second") });
  assert.deepEqual(ran, []);
  await turnEnd(loop);
  assert.deepEqual(ran, ["first", "second", "added", "flush", "flush of the first"]);
  assert.equal(loop.turns, 1);
});

test("a task that keeps rescheduling itself does not block the event loop", async () => {
  const loop = new NodeLoop({ monotonicMs: () => 0 });
  let repeats = true;
  const again = {
    onTurnEnd(): void {
      if (repeats) loop.atTurnEnd(again);
    },
  };
  loop.atTurnEnd(again);
  await new Promise((resolve) => setTimeout(resolve, 1));
  repeats = false;
  await turnEnd(loop);
});

test("a stall is counted immediately and only once", async () => {
  let now = 1000;
  const loop = new NodeLoop({ monotonicMs: () => now });
  loop.startProbe();
  assert.equal(loop.stalledMs(), 0);
  now += 45;
  assert.equal(loop.stalledMs(), 0, "within the probe's tolerance");
  now += 1955;
  const stalled = loop.stalledMs();
  assert.ok(stalled > 1900 && stalled <= 2000);
  // Let Node's own probe timer fire.
  await new Promise((resolve) => setTimeout(resolve, 60));
  assert.equal(loop.stalledMs(), stalled);
  loop.stopProbe();
  assert.equal(loop.stalledMs(), stalled);
});

test("`longStallsMs` counts a long stall, but not many short ones", async (context) => {
  let now = 1000;
  const loop = new NodeLoop({ monotonicMs: () => now });
  loop.startProbe();
  // The probe's own timer does not keep the process running.
  const keepAlive = setInterval(() => undefined, 1000);
  context.after(() => clearInterval(keepAlive));
  const probed = () =>
    new Promise<void>((resolve) => {
      loop.watch.onProbe = () => resolve();
    });
  for (let i = 0; i < 4; i++) {
    now += 400;
    await probed();
  }
  assert.ok(loop.stalledMs() > 1000);
  assert.equal(loop.longStallsMs(), 0);
  now += 5000;
  // The stall is measured from when the next probe was due, which may be up to 200 ms after the
  // stall began.
  assert.ok(loop.longStallsMs() > 4700);
  await probed();
  assert.ok(loop.longStallsMs() > 4700 && loop.longStallsMs() <= 5000);
  loop.stopProbe();
});
