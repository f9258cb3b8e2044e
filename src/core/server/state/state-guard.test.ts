import assert from "node:assert/strict";
import { test } from "node:test";
import { STATE_KINDS, type StateKind } from "../../config/memory/state-kinds.ts";
import type { Logger, Timers, TimerTask } from "../../ports/index.ts";
import { Prefixes } from "./prefixes.ts";
import { StateGuard } from "./state-guard.ts";

const MB = 2 ** 20;
/** A heap of this size has 300 MB for state. */
const HEAP = 416 * MB;

function openGuard() {
  const world = { used: 0, nowMs: 0, lines: [] as string[], turns: [] as TimerTask[] };
  const held = Object.fromEntries(STATE_KINDS.map((kind) => [kind, 0])) as Record<StateKind, number>;
  let onCollected = (): void => {};
  const log = (line: string): void => void world.lines.push(line);
  const timers = { schedule: (_ms: number, task: TimerTask) => world.turns.push(task) } as unknown as Timers;
  const ports = {
    timers,
    clock: { monotonicMs: () => world.nowMs },
    logger: { warn: log, info: log } as unknown as Logger,
  };
  const guard = new StateGuard(ports, 2, {
    measure: () => ({ used: world.used, limit: HEAP }),
    limitBytes: () => HEAP,
    totalBytes: () => HEAP,
    onCollected: (listener) => (onCollected = listener),
  });
  for (const kind of STATE_KINDS)
    guard.accounts[kind].source = { weigh: (tally) => [tally("job-17", held[kind] * MB)] };
  const collect = (percent: number): void => {
    world.used = (percent / 100) * HEAP;
    onCollected();
  };
  /** Adds state until it is rejected, and returns its size in MB. */
  const fill = (kind: StateKind, extendsExisting = false): number => {
    while (guard.admit(kind, MB, extendsExisting) === null) held[kind]++;
    return held[kind];
  };
  const found = (): string => {
    world.nowMs += 60_000;
    return [...guard.findings()].map(({ cause, message }) => `${cause}: ${message}`).join("\n");
  };
  return { world, held, guard, collect, fill, found };
}

test("a full kind leaves room for the others, and a reserve for what exists", () => {
  const { fill } = openGuard();
  assert.deepEqual([fill("groups"), fill("producers"), fill("groups", true), fill("topics")], [240, 48, 252, 12]);
});

test("a kind far above its limit leaves the same room", () => {
  const { held, fill } = openGuard();
  held.groups = 900;
  assert.deepEqual([fill("groups"), fill("groups", true), fill("producers")], [900, 912, 48]);
});

test("one request cannot jump far beyond the limit", () => {
  assert.match(
    openGuard().guard.admit("topics", 260 * MB) ?? "",
    /no room for another 260 MB of topics.* 0 B of 240 MB/,
  );
});

test("a warning with the kind, the prefix and a command precedes the rejection", () => {
  const { held, fill, found } = openGuard();
  held.groups = 160;
  assert.equal(found(), "");
  held.groups = 170;
  assert.match(
    found(),
    /^memory-low: .*groups and offsets.*170 MB of 240 MB.*"job-\*" \(100%\).*`holdfast group prune/,
  );
  fill("groups");
  assert.match(found(), /^heap-full: Node 2 rejects new groups and offsets\./);
});

test("aborted transactions have their own limit, and take no room from the heap", () => {
  const { fill, found } = openGuard();
  assert.equal(fill("aborted"), 104);
  assert.match(found(), /^heap-full: Node 2 rejects new transactions in partitions with many aborted/);
  assert.equal(fill("groups"), 240);
});

test("a heap that is fuller than counted causes one warning, and then stops its largest kind", () => {
  const { world, held, collect, fill, found } = openGuard();
  held.groups = 100;
  collect(59);
  assert.deepEqual([found(), world.lines], ["", []]);
  for (const percent of [61, 59, 61]) collect(percent);
  assert.match(found(), /^memory-low: .* It uses 254 MB of its 416 MB of heap\./);
  collect(76);
  assert.match(found(), /^heap-full: Node 2 rejects new groups/);
  assert.match(world.lines.join("\n"), /^The heap is filling up.*\nThe heap is nearly full.*$/);
  assert.deepEqual([fill("groups"), fill("producers")], [100, 30]);
});

test("a filling heap is not blamed on a small kind", () => {
  const { held, collect, found } = openGuard();
  held.topics = 1;
  collect(61);
  assert.equal(found(), "memory-low: Node 2 uses 254 MB of its 416 MB of heap.");
});

test("garbage does not count as heap in use", () => {
  const { world, collect, found } = openGuard();
  collect(50);
  world.used = HEAP;
  assert.equal(found(), "");
});

test("state fills the heap and frees it without a garbage collection in between", () => {
  const { held, guard, collect, fill, found } = openGuard();
  collect(50);
  assert.equal(fill("producers"), 105);
  held.producers = 0;
  assert.deepEqual([found(), guard.admit("producers", MB)], ["", null]);
});

test("a prefix ends where a name is generated or unsafe to print", () => {
  const cases = {
    "k8s-mail-x7k2p": "k8s-mail-*",
    "svc.abcdefab-12": "svc.*",
    "3f2a9c1e-77": "*",
    job123: "job*",
    billing: "billing",
    "a\u001b[2J`b`": "a*",
    ["z".repeat(999)]: `${"z".repeat(60)}*`,
  };
  for (const [name, prefix] of Object.entries(cases)) {
    const prefixes = new Prefixes();
    prefixes.add(name, 1);
    assert.equal(prefixes.text, `"${prefix}" (100%)`);
  }
});

test("a large count takes several turns, and keeps what was admitted meanwhile", () => {
  const { world, guard, found } = openGuard();
  let visited = 0;
  guard.accounts.groups.source = {
    *weigh(tally) {
      for (let number = 0; number < 12_800; number++, visited++) yield tally(`job-${number}`, MB / 64);
    },
  };
  assert.equal(guard.admit("groups", 3 * MB), null);
  assert.ok(visited <= 2000);
  for (const turn of world.turns) turn.onTimer();
  assert.match(found(), /203 MB of 240 MB.*"job-\*" \(100%\)/);
});
