import assert from "node:assert/strict";
import { test } from "node:test";
import type { BrokerPlan, ClusterPlan } from "../plan.ts";
import { HoldfastEngine } from "./holdfast.ts";

async function environmentWith(
  properties: Record<string, string>,
  ephemeral = true,
): Promise<Readonly<Record<string, string>>> {
  const engine = new HoldfastEngine();
  await engine.format({ clusterId: "id", properties, ephemeral } as ClusterPlan);
  return engine.command({ configFile: "broker.properties" } as BrokerPlan).env;
}

test("brokers inherit Node's extra CA certificates only if the user configures TLS", async () => {
  assert.equal((await environmentWith({ "num.partitions": "3" })).NODE_EXTRA_CA_CERTS, "");
  assert.equal((await environmentWith({ "ssl.keystore.location": "broker.pem" })).NODE_EXTRA_CA_CERTS, undefined);
});

test("only brokers that sync get a large thread pool", {
  skip: process.env.UV_THREADPOOL_SIZE !== undefined && "the environment sets the size",
}, async () => {
  assert.equal((await environmentWith({})).UV_THREADPOOL_SIZE, "8");
  assert.equal((await environmentWith({}, false)).UV_THREADPOOL_SIZE, "64");
  assert.equal((await environmentWith({ "holdfast.ack.after": "fsync" })).UV_THREADPOOL_SIZE, "64");
});
