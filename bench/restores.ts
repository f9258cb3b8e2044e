import { LIBRARY, runProgram, WATCH_EVENT_LOOP } from "./in-process.ts";

/**
 * Program that runs 100 tests on a seeded cluster of three brokers. Each test restores the cluster,
 * writes a record and reads all 1001 records. The program then restores a cluster with 100 MB on
 * each broker.
 */
const RESTORES_PROGRAM = `${WATCH_EVENT_LOOP}
  import assert from "node:assert/strict";
  import { Holdfast } from ${JSON.stringify(LIBRARY)};
  const cluster = await Holdfast.start({ topics: ["orders:3:3"] });
  const records = (count, value) => Array.from({ length: count }, (_, i) => ({ key: String(i), value }));
  await cluster.produce("orders", records(1000, "x".repeat(100)));
  const seeded = await cluster.snapshot();
  const begin = performance.now();
  for (let i = 0; i < 100; i++) {
    await cluster.restore(seeded);
    await cluster.produce("orders", ["one more"]);
    assert.equal((await cluster.records("orders")).length, 1001);
  }
  const hundredTestsMs = performance.now() - begin;

  for (let i = 0; i < 100; i++) await cluster.produce("orders", records(1000, new Uint8Array(1000)));
  const large = await cluster.snapshot();
  const largeMs = [];
  for (let i = 0; i < 15; i++) {
    const begin = performance.now();
    await cluster.restore(large);
    largeMs.push(performance.now() - begin);
  }
  assert.equal((await cluster.records("orders")).length, 101_001);
  await cluster.stop();
  console.log(JSON.stringify({ hundredTestsMs, largeMs, turnMs: delay.max / 1e6 }));
`;

/**
 * Returns the total duration of 100 tests that each restore a cluster, and the duration of each
 * restore of 100 MB.
 */
export function restoreTimes(): Promise<{ hundredTestsMs: number; largeMs: number[] }> {
  return runProgram(RESTORES_PROGRAM);
}
