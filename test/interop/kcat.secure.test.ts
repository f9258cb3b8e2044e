import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { banner } from "../../src/cli/launch/banner.ts";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { Holdfast } from "../../src/index.ts";
import { makeTopic, startCluster } from "../support/cluster.ts";
import { kcat } from "../support/kcat.ts";
import { printedSettings } from "../support/printed-settings.ts";

// Tests librdkafka with the settings that `holdfast up --secure` prints.

// Use PLAIN, because the installed kcat may have an old librdkafka that cannot log in with SCRAM,
// even to Apache Kafka.
const PLAIN = "sasl.mechanism=PLAIN";
const LINES = ["one", "two", "three"];
let cluster: LocalCluster;
/** The printed settings, one name and value per line. */
let settings: string[];

before(async () => {
  cluster = await startCluster({ secure: true });
  settings = printedSettings(banner(cluster, null, 0))
    .librdkafka.trim()
    .split("\n");
});
after(() => cluster.stop());

/** Returns the kcat options for the printed settings, with `changes` applied as overrides. */
function loginWith(...changes: string[]): string[] {
  return [...settings, PLAIN, ...changes].flatMap((setting) => ["-X", setting]);
}

test("librdkafka: a client with the printed password produces and consumes with PLAIN", async () => {
  const topic = await makeTopic(cluster, "librdkafka:1:3");
  const common = ["-q", "-b", cluster.bootstrapServers, "-t", topic, "-p", "0", ...loginWith()];
  await kcat(["-P", ...common], LINES);
  assert.deepEqual(await kcat(["-C", "-o", "beginning", "-e", ...common]), LINES);
});

test("a client cannot connect with a wrong password, with an unknown CA or without TLS", async () => {
  const attempt = (change: string) => kcat(["-L", "-m", "3", "-b", cluster.bootstrapServers, ...loginWith(change)]);
  await assert.rejects(attempt("sasl.password=wrong"), /Authentication failed|authentication/i);
  await assert.rejects(attempt("ssl.ca.location=/etc/ssl/certs/ca-certificates.crt"), /certificate verify failed/);
  await assert.rejects(attempt("security.protocol=PLAINTEXT"), /Failed to acquire metadata/);
});

test("librdkafka logs in with SCRAM to a stand-in for Kafka 3, whatever its version", async (context) => {
  const kafkaConfig = { listeners: "SASL_PLAINTEXT://:9092", "sasl.enabled.mechanisms": "SCRAM-SHA-256" };
  const container = { image: "confluentinc/cp-kafka:7.9.0", users: { shop: "example" } };
  const standIn = await Holdfast.start({ brokers: 1, kafkaConfig, container });
  context.after(() => standIn.stop());
  const login = ["security.protocol=SASL_PLAINTEXT", "sasl.mechanism=SCRAM-SHA-256", "sasl.username=shop"];
  const options = [...login, "sasl.password=example"].flatMap((setting) => ["-X", setting]);
  assert.match((await kcat(["-L", "-m", "30", "-b", standIn.bootstrapServers, ...options])).join(), /1 brokers/);
});
