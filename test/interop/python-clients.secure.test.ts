import assert from "node:assert/strict";
import { join } from "node:path";
import { after, before, test } from "node:test";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { type ClusterSecurity, clientSettings } from "../../src/cluster/security/cluster-security.ts";
import { makeTopic, startCluster } from "../support/cluster.ts";
import { ExchangeClient } from "../support/exchange-client.ts";
import { assertExactlyOnceInOrder } from "../support/history.ts";
import { repositoryRoot } from "../support/repository.ts";
import { pythonClients, pythonPath } from "../support/tools.ts";

const COUNT = 300;
let cluster: LocalCluster;

before(async () => {
  cluster = await startCluster({ secure: true });
});
after(() => cluster.stop());

test("librdkafka: a client produces and consumes with the settings from `holdfast up --secure`", async () => {
  const topic = await makeTopic(cluster, "secured:1:3");
  const { librdkafka } = clientSettings(cluster.plan.security as ClusterSecurity);
  const environment = { ...pythonPath(await pythonClients()), CLIENT_SETTINGS: JSON.stringify(librdkafka) };
  const program = join(repositoryRoot(), "test", "interop", "python", "exchange_librdkafka.py");
  const run = async (...args: string[]): Promise<ExchangeClient> => {
    const client = ExchangeClient.start("python3", [program, ...args], environment);
    await client.ended;
    assert.deepEqual(client.complaints, []);
    return client;
  };
  const common = [cluster.bootstrapServers, topic, "1", String(COUNT)];
  const { acknowledged } = await run("produce", ...common, "50", "none", "0");
  const { read } = await run("read", ...common);
  assertExactlyOnceInOrder(acknowledged, read, COUNT, 1);
});
