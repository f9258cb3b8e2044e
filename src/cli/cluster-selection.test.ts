import assert from "node:assert/strict";
import { test } from "node:test";
import { ownsAddresses, sharesBroker } from "./cluster-selection.ts";

const brokers = [9092, 9093].map((port, id) => ({ id, host: "127.0.0.1", port, httpPort: null, dataDir: "" }));

test("a cluster's credentials are used only for its own addresses, however they are written", () => {
  for (const own of ["127.0.0.1:9092,127.0.0.1:9093", "localhost:9092", "[::1]:9093, LOCALHOST:9092"]) {
    assert.equal(ownsAddresses({ brokers }, own), true, own);
  }
  for (const other of ["kafka.example:9092", "localhost:9094", "localhost:9092,kafka.example:9092"]) {
    assert.equal(ownsAddresses({ brokers }, other), false, other);
  }
});

test("the address of another machine does not select a local cluster with the same port", () => {
  assert.equal(sharesBroker({ brokers }, "kafka.example:9092"), false);
  assert.equal(sharesBroker({ brokers }, "localhost:9094,localhost:9092"), true);
});
