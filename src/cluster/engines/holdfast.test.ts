import assert from "node:assert/strict";
import { test } from "node:test";
import type { BrokerPlan, ClusterPlan } from "../plan.js";
import { HoldfastEngine } from "./holdfast.js";

async function environmentWith(properties: Record<string, string>): Promise<Readonly<Record<string, string>>> {
  const engine = new HoldfastEngine();
  await engine.format({ clusterId: "id", properties } as ClusterPlan);
  return engine.command({ configFile: "broker.properties" } as BrokerPlan).env;
}

test("brokers inherit Node's extra CA certificates only if the user configures TLS", async () => {
  assert.equal((await environmentWith({ "num.partitions": "3" })).NODE_EXTRA_CA_CERTS, "");
  assert.equal((await environmentWith({ "ssl.keystore.location": "broker.pem" })).NODE_EXTRA_CA_CERTS, undefined);
});
