import assert from "node:assert/strict";
import { test } from "node:test";
import { sampleSize } from "../support/variants.ts";
import { Chaos } from "./raft-chaos.ts";
import { RaftWorld } from "./raft-world.ts";

function startWorld(seed: number, voters: number, observers = 0): RaftWorld {
  const world = new RaftWorld(seed, { voters, observers });
  for (const node of world.nodes) world.start(node);
  return world;
}

test("three controllers that start together elect a leader within 150 ms, or 600 ms if syncs are slow", () => {
  for (let seed = 1; seed <= 20; seed++) {
    const world = startWorld(seed, 3);
    const ms = world.runUntil(() => world.leader() !== null, 5000);
    // With slow syncs of 30 ms, the election takes three syncs in a row, and the first commit takes
    // another sync.
    assert.ok(ms < (seed % 4 === 3 ? 600 : 150), `seed ${seed} took ${ms} ms\n${world.transcript()}`);
  }
});

test("no committed record is lost and no epoch has two leaders despite crashes, power losses, network partitions and stalls", () => {
  const counts = new Map<string, number>();
  for (let seed = 1; seed <= sampleSize(15, 60); seed++) {
    const properties = { "metadata.max.retention.bytes": String(seed % 2 === 0 ? 60_000 : 100_000_000) };
    const voters = seed % 3 === 0 ? 5 : 3;
    const world = new RaftWorld(seed, { voters, observers: 1, properties });
    for (const node of world.nodes) world.start(node);
    const chaos = new Chaos(world, 20_000);
    try {
      chaos.run();
    } catch (error) {
      throw new Error(`seed ${seed}: ${error instanceof Error ? error.stack : error}\n${world.transcript()}`);
    }
    for (const [name, count] of chaos.counts) counts.set(name, (counts.get(name) ?? 0) + count);
  }
  for (const name of [
    "proposed",
    "crashed",
    "power lost",
    "all lose power",
    "cut",
    "isolated",
    "stalled",
    "snapshot",
  ]) {
    assert.ok((counts.get(name) ?? 0) > 10, `${name}: ${counts.get(name)}`);
  }
});

test("a leader that dies or shuts down is replaced within 100 ms", () => {
  for (let seed = 1; seed <= 12; seed++) {
    if (seed % 4 === 3) continue;
    const world = startWorld(seed, 3);
    world.runUntil(() => world.leader() !== null, 5000);
    world.run(1000);
    const dead = world.leader();
    assert.ok(dead !== null);
    world.stop(dead, false);
    const ms = world.runUntil(() => world.leader() !== null, 5000);
    assert.ok(ms < 100, `seed ${seed}: ${ms} ms\n${world.transcript()}`);
    world.start(dead);
    world.run(1000);
    const leaving = world.leader();
    assert.ok(leaving?.raft != null && leaving.process !== null);
    const { raft, process } = leaving;
    let isStopped = false;
    const onRaftStopped = (): void => {
      isStopped = true;
    };
    world.simulation.runAs(process, () => raft.shutdown({ onRaftStopped }));
    const handover = world.runUntil(() => isStopped && world.leader() !== null && world.leader() !== leaving, 5000);
    assert.ok(handover < 100, `seed ${seed}: ${handover} ms\n${world.transcript()}`);
  }
});
