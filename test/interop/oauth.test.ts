import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { after } from "node:test";
import kafkajs from "kafkajs";
import { pause } from "../../src/admin/readiness.ts";
import { ALLOWED_URLS } from "../../src/cluster/security/oauth-clients.ts";
import { formatProperties } from "../../src/core/config/properties.ts";
import { KafkaTools } from "../support/java.ts";
import { testOAuthClients } from "../support/oauth-tests.ts";

let tools: KafkaTools | undefined;
after(() => tools?.stop());

testOAuthClients(
  [
    {
      name: "Java",
      rejection: /invalid_token/,
      ownRejections: { "unsigned-token": /Malformed JWT provided/ },
      async produce({ bootstrapServers, java }, topic, count, pauseMs) {
        const settings = { ...java, "bootstrap.servers": bootstrapServers, "enable.metrics.push": "false" };
        const file = join(dirname(java["ssl.truststore.location"]), "java.properties");
        await writeFile(file, formatProperties(settings));
        const output = await (tools as KafkaTools).run("org.apache.kafka.tools.ProducerPerformance", [
          ...["--topic", topic, "--num-records", String(count), "--record-size", "1"],
          ...["--throughput", String(pauseMs === 0 ? -1 : 1000 / pauseMs), "--command-config", file],
        ]);
        assert.ok(new RegExp(`^${count} records sent`, "m").test(output) && !output.includes("Exception"), output);
      },
    },
    {
      name: "kafkajs",
      // kafkajs takes the broker's error for success, and then sends a request that is not allowed yet.
      rejection: /not valid given the current SASL state/,
      async produce({ bootstrapServers, kafkajs: login }, topic, count, pauseMs) {
        const producer = new kafkajs.Kafka({
          ...{
            brokers: [bootstrapServers],
            ...login,
            logLevel: kafkajs.logLevel.NOTHING,
            reauthenticationThreshold: 2000,
          },
          ...{ connectionTimeout: 30_000, retry: { retries: pauseMs === 0 ? 0 : 5 } },
        }).producer();
        try {
          await producer.connect();
          for (let sent = 0; sent < count; sent++, await pause(pauseMs))
            await producer.send({ topic, messages: [{ value: "tea" }] });
        } finally {
          await producer.disconnect();
        }
      },
    },
  ],
  async (tokenUrls) => {
    tools = await KafkaTools.start([`-D${ALLOWED_URLS}=${tokenUrls.join()}`]);
  },
);
