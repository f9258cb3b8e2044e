import assert from "node:assert/strict";
import { test } from "node:test";
import { BrokerLink } from "../../src/admin/client/broker-link.ts";
import { fetchVersions } from "../../src/admin/client/broker-versions.ts";
import type { EngineName } from "../../src/cluster/engine.ts";
import { startCluster } from "../support/cluster.ts";

const TIMEOUT_MS = 60_000;

/** Returns a line with the range of each API and feature of a listener, apart from Holdfast's own features. */
async function advertisedOn(host: string, port: number): Promise<string[]> {
  const link = await BrokerLink.open({ host, port }, TIMEOUT_MS);
  try {
    const { apis, features } = await fetchVersions(link);
    return [
      ...apis.map(({ key, name, min, max }) => `API ${key} (${name}) ${min}-${max}`),
      ...features
        .filter(({ name }) => !name.startsWith("holdfast."))
        .map(({ name, min, max }) => `${name} ${min}-${max}`),
    ];
  } finally {
    link.close();
  }
}

async function advertisedBy(engine: EngineName): Promise<Record<"broker" | "controller", string[]>> {
  const cluster = await startCluster({ engine, brokers: 1 });
  try {
    const { host, brokers } = cluster.plan;
    return {
      broker: await advertisedOn(host, brokers[0].port),
      controller: await advertisedOn(host, brokers[0].controllerPort),
    };
  } finally {
    await cluster.stopNow();
  }
}

test("a broker and a controller support the same APIs, versions and feature levels as Apache Kafka's", async () => {
  const kafka = await advertisedBy("kafka");
  assert.deepEqual(await advertisedBy("holdfast"), kafka);
});
