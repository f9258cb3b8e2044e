// Brokers load this with `--import`. It replaces their syncs with timers, as if each had its own network volume.
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { performance, setTimeout } from "../../src/runtime/time/real-time.ts";

const { searchParams } = new URL(import.meta.url);
const syncMs = Number(searchParams.get("syncMs"));
const turnMs = 1000 / Number(searchParams.get("syncsPerSecond"));
let freeAtMs = 0;

function sync(_fd: number, done: (error: null) => void): void {
  const nowMs = performance.now();
  freeAtMs = Math.max(freeAtMs, nowMs) + turnMs;
  setTimeout(() => done(null), Math.max(syncMs, freeAtMs - nowMs));
}

Object.assign(fs, { fdatasync: sync, fsync: sync });
syncBuiltinESMExports();
