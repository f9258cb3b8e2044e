import assert from "node:assert/strict";
import { test } from "node:test";
import { Machine } from "./machine.ts";
import { Simulation } from "./simulation.ts";
import { SimClock, SimLoop, SimTimers } from "./time.ts";

function startProgram(seed: number) {
  const simulation = new Simulation(seed);
  const machine = new Machine("a", "10.0.0.1", 0, 1, 0);
  const process = simulation.startProcess(machine, "a");
  const timers = new SimTimers(simulation, process);
  return {
    simulation,
    process,
    timers,
    clock: new SimClock(simulation, process),
    loop: new SimLoop(simulation, process),
  };
}

test("timers fire in order of due time unless they are cancelled", () => {
  const { simulation, timers, clock } = startProgram(1);
  const fired: string[] = [];
  const recordTask = (name: string) => ({ onTimer: () => fired.push(`${name}@${clock.monotonicMs()}`) });
  timers.schedule(30, recordTask("c"));
  timers.schedule(10, recordTask("a"));
  const never = timers.schedule(15, recordTask("never"));
  timers.schedule(20, recordTask("b"));
  never.cancel();
  simulation.runUntil(100_000);
  assert.deepEqual(fired, ["a@10", "b@20", "c@30"]);
});

test("a stall delays a process's events and is measured, whereas a kill discards them", () => {
  const { simulation, process, timers, clock, loop } = startProgram(2);
  const fired: number[] = [];
  const task = { onTimer: () => fired.push(clock.monotonicMs()) };
  timers.schedule(10, task);
  timers.schedule(600, task);
  simulation.stall(process);
  simulation.runUntil(500_000);
  assert.deepEqual(fired, []);
  simulation.unstall(process);
  simulation.runUntil(550_000);
  assert.deepEqual(fired, [500]);
  assert.equal(loop.stalledMs(), 500);
  simulation.killProcess(process, false);
  simulation.runUntil(1_000_000);
  assert.deepEqual(fired, [500]);
});

test("a task added at the end of a turn runs at the end of the next turn", () => {
  const { simulation, process, loop } = startProgram(3);
  const order: number[] = [];
  simulation.runAs(process, () => {
    loop.atTurnEnd({
      onTurnEnd: () => {
        order.push(1);
        loop.atTurnEnd({ onTurnEnd: () => order.push(3) });
        order.push(2);
      },
    });
  });
  assert.deepEqual(order, [1, 2]);
  simulation.runUntil(10);
  assert.deepEqual(order, [1, 2, 3]);
});

test("timers fire in order even if thousands of others are cancelled", () => {
  const { simulation, timers } = startProgram(4);
  const due: number[] = [];
  let last = 0;
  for (let i = 0; i < 20_000; i++) {
    const delay = simulation.random.below(5000);
    const timer = timers.schedule(delay, {
      onTimer: () => {
        assert.ok(simulation.nowUs >= last);
        last = simulation.nowUs;
        due.push(delay);
      },
    });
    if (i % 10 !== 0) timer.cancel();
  }
  simulation.runUntil(6_000_000);
  assert.equal(due.length, 2000);
});
