import assert from "node:assert/strict";
import { test } from "node:test";
import { SteadyTraffic } from "./steady-traffic.js";

const VOLUME = { syncMs: 2, syncsPerSecond: 3000 };

test("transactions that follow each other never stall behind their own markers", () => {
  const cluster = new SteadyTraffic(VOLUME);
  cluster.transactions(20, 15);
  assert.equal(cluster.stalls, 0);
});
