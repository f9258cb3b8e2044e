import assert from "node:assert/strict";
import { test } from "node:test";
import type { Logger } from "../../ports/index.js";
import { HeapGuard } from "./heap-guard.js";

const MB = 2 ** 20;

function openGuard() {
  const state = { used: 10 * MB, total: 100 * MB, producers: 0, nowMs: 0, lines: [] as string[] };
  let onCollected = (): void => {};
  const log = (line: string): void => void state.lines.push(line);
  const guard = new HeapGuard(
    { clock: { monotonicMs: () => state.nowMs }, logger: { warn: log, info: log } as unknown as Logger },
    {
      measure: () => ({ used: state.used, limit: 100 * MB }),
      totalBytes: () => state.total,
      onCollected: (listener) => (onCollected = listener),
    },
    () => state.producers,
  );
  const collect = (megabytes: number): void => {
    state.used = megabytes * MB;
    onCollected();
  };
  const found = (): string[] => [...guard.findings(2)].map(({ cause, message }) => `${cause}: ${message}`);
  return { state, guard, collect, found };
}

test("a filling heap causes one warning, and then the rejection of new producers", () => {
  const { state, guard, collect, found } = openGuard();
  collect(59);
  assert.deepEqual([found(), state.lines], [[], []]);
  for (const megabytes of [61, 59, 61]) collect(megabytes);
  assert.deepEqual(found(), ["memory-low: Node 2 uses 61 MB of its 100 MB of heap."]);
  assert.equal(guard.admitProducer(), true);
  collect(76);
  assert.deepEqual(found(), ["heap-full: Node 2 uses 76 MB of its 100 MB of heap, so it rejects new producers."]);
  assert.deepEqual([guard.admitProducer(), guard.rejections], [false, 1]);
  assert.match(state.lines.join("\n"), /^The heap is filling up.*\nThe heap is nearly full.*$/);
});

test("garbage does not count as heap in use", () => {
  const { state, collect, found } = openGuard();
  collect(50);
  state.used = 90 * MB;
  assert.deepEqual(found(), []);
});

test("producers fill the heap and free it without a garbage collection in between", () => {
  const { state, guard, collect } = openGuard();
  collect(50);
  while (state.producers < 100_000 && guard.admitProducer()) state.producers++;
  assert.ok(state.producers > 50_000 && state.producers < 70_000, `${state.producers} producers were admitted`);
  assert.equal(state.lines.length, 2);
  state.producers = 0;
  state.nowMs += 1000;
  assert.equal(guard.admitProducer(), true);
  assert.equal(state.lines[2], "The heap has room for new producers again.");
});
