import assert from "node:assert/strict";
import { test } from "node:test";
import type { LogFields, Logger } from "../../core/ports/index.ts";
import { Exposition } from "../metrics/exposition.ts";
import { exposeTurns } from "../metrics/turn-metrics.ts";
import { LongTurnLog } from "./long-turn-log.ts";
import { NodeLoop } from "./loop.ts";
import { NodeTimers } from "./timers.ts";
import { type LoopUsage, TurnWatch } from "./turn-watch.ts";

/** A clock that only the test advances. */
class ManualTime implements LoopUsage {
  nowMs = 1000;
  private busy = 0;
  private cpu = 0;

  monotonicMs(): number {
    return this.nowMs;
  }

  wallMs(): number {
    return 0;
  }

  busyMs(): number {
    return this.busy;
  }

  cpuMs(): number {
    return this.cpu;
  }

  /** Keeps the loop busy for `ms`, of which `cpuMs` is CPU time. */
  spend(ms: number, cpuMs = ms): void {
    this.nowMs += ms;
    this.busy += ms;
    this.cpu += cpuMs;
  }
}

class RecordingLogger implements Logger {
  readonly warnings: LogFields[] = [];

  warn(message: string, fields: LogFields = {}): void {
    this.warnings.push({ message, ...fields });
  }

  debug(): void {}

  info(): void {}

  error(): void {}

  child(): Logger {
    return this;
  }
}

function startWatch(): { time: ManualTime; watch: TurnWatch; lines: RecordingLogger; metrics: () => string } {
  const time = new ManualTime();
  const watch = new TurnWatch(time, time);
  const lines = new RecordingLogger();
  watch.start(new LongTurnLog(lines));
  watch.endTurn();
  const metrics = () => {
    const exposition = new Exposition();
    exposeTurns(watch, exposition);
    return exposition.take();
  };
  return { time, watch, lines, metrics };
}

test("a long event loop turn is counted in the metrics and logged with its longest piece of work and the client", () => {
  const { time, watch, lines, metrics } = startWatch();
  watch.beginWork("request", "Fetch", "reader");
  time.spend(40);
  watch.beginWork("request", "Metadata", "dashboard");
  time.spend(700, 680);
  watch.beginWork("request", "ApiVersions", "probe");
  time.spend(10);
  watch.endTurn();
  assert.deepEqual(lines.warnings, [
    {
      message: "A long event loop turn delayed other requests.",
      component: "loop",
      ms: 750,
      cpuMs: 730,
      work: "request Metadata",
      workMs: 700,
      pieces: 3,
      clientId: "dashboard",
    },
  ]);
  assert.match(metrics(), /^holdfast_eventloop_turn_max_seconds 0\.75$/m);
  assert.match(metrics(), /^holdfast_eventloop_turn_cpu_max_seconds 0\.73$/m);
  assert.match(metrics(), /^holdfast_eventloop_long_turns_total\{cause="work"\} 1$/m);
});

test("a long event loop turn with little CPU time is reported as a pause", () => {
  const { time, watch, lines, metrics } = startWatch();
  watch.beginWork("timer of", new ManualTime(), null);
  time.spend(3000, 30);
  watch.endTurn();
  const [line] = lines.warnings;
  assert.match(String(line.message), /was paused/);
  assert.equal(line.work, "timer of ManualTime");
  assert.match(metrics(), /\{cause="pause"\} 1$/m);
  assert.match(metrics(), /^holdfast_eventloop_turn_cpu_max_seconds 0\.03$/m);
});

test("pauses of an idle process and long turns of a busy process are each reported once", () => {
  const { time, watch, lines } = startWatch();
  time.nowMs += 5000;
  watch.onProbe(4800);
  assert.deepEqual(
    lines.warnings.map(({ ms, cpuMs }) => ({ ms, cpuMs })),
    [{ ms: 4800, cpuMs: 0 }],
  );
  time.spend(400);
  watch.endTurn();
  watch.onProbe(390);
  assert.equal(lines.warnings.length, 2);
});

test("only long turns are logged", () => {
  const { time, watch, lines, metrics } = startWatch();
  for (let i = 0; i < 10; i++) {
    time.spend(150);
    watch.endTurn();
  }
  assert.deepEqual(lines.warnings, []);
  assert.match(metrics(), /^holdfast_eventloop_turn_max_seconds 0\.15$/m);
  time.spend(300);
  watch.endTurn();
  assert.equal(lines.warnings.length, 1);
  assert.match(metrics(), /\{cause="work"\} 1$/m);
});

test("the event loop measures requests, tasks and timers starting with its second turn", async () => {
  const time = new ManualTime();
  const loop = new NodeLoop(time, time);
  const timers = new NodeTimers(time, loop);
  const lines = new RecordingLogger();
  const ended = () => new Promise<void>((resolve) => loop.atFlush({ onTurnEnd: resolve }));
  loop.startProbe(new LongTurnLog(lines));
  time.spend(900);
  await ended();
  loop.beginWork("request", "DescribeLogDirs", "admin");
  time.spend(250);
  await ended();
  await ended();
  const task = new (class Cleaner {
    onTurnEnd(): void {
      time.spend(260);
    }
  })();
  loop.atTurnEnd(task);
  await ended();
  await ended();
  await new Promise<void>((resolve) => {
    const timer = new (class Retention {
      onTimer(): void {
        time.spend(270);
        resolve();
      }
    })();
    timers.schedule(1, timer);
    time.nowMs += 1;
  });
  await ended();
  loop.stopProbe();
  assert.deepEqual(
    lines.warnings.map(({ ms, work }) => [ms, work]),
    [
      [250, "request DescribeLogDirs"],
      [260, "Cleaner"],
      [270, "timer of Retention"],
    ],
  );
});
