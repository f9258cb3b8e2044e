import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { testClients } from "../support/client-tests.ts";
import { startCluster } from "../support/cluster.ts";
import { ExchangeClient } from "../support/exchange-client.ts";
import { repositoryRoot } from "../support/repository.ts";
import { pythonClients, pythonPath } from "../support/tools.ts";

// Tests librdkafka (through confluent-kafka) and aiokafka as idempotent producers.

let folder = "";

function program(name: string): (args: readonly string[]) => ExchangeClient {
  const path = join(repositoryRoot(), "test", "interop", "python", name);
  return (args) => ExchangeClient.start("python3", [path, ...args], pythonPath(folder));
}

testClients(async () => {
  folder = await pythonClients();
}, [
  {
    name: "librdkafka",
    codecs: ["none", "gzip", "snappy", "lz4", "zstd"],
    transacts: true,
    start: program("exchange_librdkafka.py"),
  },
  {
    name: "librdkafka-consumer-protocol",
    codecs: [],
    start: (args) => program("exchange_librdkafka.py")(args[0] === "group" ? [...args, "consumer"] : args),
  },
  { name: "aiokafka", codecs: ["none", "gzip", "snappy", "lz4", "zstd"], start: program("exchange_aiokafka.py") },
]);

test("librdkafka: an idempotent producer continues after its topic is deleted and recreated", async () => {
  folder = await pythonClients();
  const cluster = await startCluster({ brokers: 1 });
  try {
    const producer = program("recreated_librdkafka.py")([cluster.bootstrapServers, "again"]);
    await producer.ended;
    assert.deepEqual(producer.complaints, []);
  } finally {
    await cluster.stop();
  }
});
