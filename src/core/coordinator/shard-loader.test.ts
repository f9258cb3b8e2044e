import assert from "node:assert/strict";
import { test } from "node:test";
import { buildBatch } from "../protocol/records/builder.ts";
import { ascii } from "../storage/testing/batches.ts";
import { openLog } from "../storage/testing/opened.ts";
import { ReplayQueue } from "./replay-queue.ts";
import type { CoordinatorShard } from "./shard.ts";
import { ShardLoader } from "./shard-loader.ts";

/** A queue whose other shards take all the time, until the test gives this one a turn. */
class BusyQueue extends ReplayQueue {
  override add(): void {}
}

test("a tombstone stays until a slow load has replayed it, and goes afterwards", () => {
  const config = { compact: true, delete: false, deleteRetentionMs: 0, minCleanableDirtyRatio: 0 };
  const { ports, log } = openLog(config, { backgroundFlushMs: 1000 });
  const append = (key: string, value: Uint8Array | null): void => {
    log.appendAsLeader(buildBatch({ timestamp: ports.clock.wallMs() }, [{ key: ascii(key), value }], ports), 0);
    log.roll();
    ports.settle();
    log.setHighWatermark(log.appendEndOffset);
  };
  /** Returns the keys that a load replays, with a minus for a tombstone. */
  const load = (afterFirstRead: () => void): string[] => {
    const replayed: string[] = [];
    const shard: CoordinatorShard = {
      replay: ({ key, value }) => void replayed.push(`${value === null ? "-" : ""}${String.fromCharCode(...key)}`),
      replayEndTransaction: () => {},
      onLoaded: () => {},
      onMetadata: () => {},
      onUnloaded: () => {},
    };
    let isLoaded = false;
    const fail = (error: unknown): never => assert.fail(String(error));
    const listener = { onShardLoaded: () => (isLoaded = true), onLoadFailed: fail, fail, isSkipped: () => false };
    const loader = new ShardLoader(ports, log, shard, new BusyQueue(ports), listener);
    loader.start();
    ports.settle();
    for (afterFirstRead(); !isLoaded; ports.advance(1)) loader.replayUntil(Number.POSITIVE_INFINITY);
    return replayed;
  };
  append("a", new Uint8Array(300_000));
  append("a", null);
  const cleanTwice = (): void => {
    for (const key of ["b", "c"]) {
      append(key, ascii("1"));
      ports.advance(40_000);
    }
  };
  assert.deepEqual(load(cleanTwice), ["a", "-a", "b", "c"]);
  ports.advance(40_000);
  assert.deepEqual(
    load(() => {}),
    ["b", "c"],
  );
});
