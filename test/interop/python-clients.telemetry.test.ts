import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { reportClientMetrics, reportClients } from "../../src/admin/clients/connected-clients.ts";
import { subscribeToMetrics, untilExposed } from "../support/client-metrics.ts";
import { engine, makeTopic, startCluster, until, withAdmin } from "../support/cluster.ts";
import { ExchangeClient } from "../support/exchange-client.ts";
import { repositoryRoot } from "../support/repository.ts";
import { pythonClients, pythonPath } from "../support/tools.ts";

const PROGRAM = join(repositoryRoot(), "test", "interop", "python", "exchange_librdkafka.py");
const skip = engine === "kafka" && "Apache Kafka needs a plugin to receive metrics";

test("librdkafka: a consumer's metrics appear in /metrics and in the list of clients", { skip }, async (context) => {
  const cluster = await startCluster({ brokers: 1 });
  context.after(() => cluster.stop());
  await subscribeToMetrics(cluster, "consumers", { metrics: "org.apache.kafka.consumer.", "interval.ms": "200" });
  const args = [PROGRAM, "group", cluster.bootstrapServers, await makeTopic(cluster, "orders:3:1"), "billing"];
  const member = ExchangeClient.start("python3", args, pythonPath(await pythonClients()));
  context.after(() => member.stop());

  const assigned = /^kafka_client_consumer_coordinator_assigned_partitions\{.*group_id="billing".*\} 3$/m;
  await untilExposed(cluster.brokers[0].plan.httpPort, assigned);
  await withAdmin(cluster, (admin) =>
    until("the list of clients has the metric", 60_000, async () => {
      const [client] = (await reportClients(admin)).clients;
      const metrics = await reportClientMetrics(admin, client);
      const found = metrics.find(({ name }) => name === "consumer_coordinator_assigned_partitions");
      return client.metricCount === metrics.length && found?.value === 3;
    }),
  );
  await member.leave();
  assert.deepEqual(member.complaints, []);
});
