import assert from "node:assert/strict";
import { after, before, type TestContext, test } from "node:test";
import { gzipSync } from "node:zlib";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { Apis, type RequestOf, type ResponseOf } from "../../src/core/protocol/apis.ts";
import { errorName } from "../../src/core/protocol/errors.ts";
import { encodeMetrics } from "../../src/core/server/telemetry/otlp.test.support.ts";
import { subscribeToMetrics, untilExposed } from "../support/client-metrics.ts";
import { engine, makeTopic, startCluster } from "../support/cluster.ts";
import { HostClient } from "../support/host-client.ts";
import { javaClient } from "../support/java.ts";
import { unlessAllVariants } from "../support/variants.ts";

// Apache Kafka serves both APIs even without the plugin that makes it advertise them.

type Subscription = ResponseOf<typeof Apis.GetTelemetrySubscriptions>;
type Push = RequestOf<typeof Apis.PushTelemetry>;

const MAX_BYTES = 100_000;
const needsPlugin = engine === "kafka" && "Apache Kafka needs a plugin to receive metrics";
let cluster: LocalCluster;

before(async () => {
  cluster = await startCluster({ brokers: 1, properties: { "telemetry.max.bytes": String(MAX_BYTES) } });
});
after(() => cluster.stop());

/** Connects a client whose id is "tester". */
async function connect(context: TestContext, clientSoftwareName: string) {
  const client = await HostClient.open(cluster.brokers[0].plan.port, "127.0.0.1");
  context.after(() => client.close());
  await client.call(Apis.ApiVersions, 3, { clientSoftwareName, clientSoftwareVersion: "1.2" });
  const subscribe = async (known: Pick<Push, "clientInstanceId"> = {}) =>
    (await client.call(Apis.GetTelemetrySubscriptions, 0, known)) as Subscription;
  const push = async (subscription: Push, request: Push = {}): Promise<string> =>
    errorName(((await client.call(Apis.PushTelemetry, 0, { ...subscription, ...request })) as Subscription).errorCode);
  return { subscribe, push };
}

test("a client is asked for the metrics of all subscriptions that match it, at their shortest interval", async (context) => {
  const requested = async (software: string) => {
    const { requestedMetrics, pushIntervalMs } = await (await connect(context, software)).subscribe();
    return [...requestedMetrics.sort(), pushIntervalMs];
  };
  const match = "client_software_name=a.*,client_id=tester,client_source_address=127.0.0.1,client_software_version=1.2";
  await subscribeToMetrics(cluster, "a", { metrics: "x.,y.", "interval.ms": "200000", match });
  await subscribeToMetrics(cluster, "ab", {
    metrics: "y.,z.",
    "interval.ms": "100000",
    match: "client_software_name=ab",
  });
  await subscribeToMetrics(cluster, "ac", { metrics: "*", match: "client_software_name=ac" });
  await subscribeToMetrics(cluster, "slow", {
    metrics: "s.",
    "interval.ms": "600000",
    match: "client_software_name=s",
  });
  assert.deepEqual(await Promise.all(["a", "ab", "abc", "ac", "s", "ba"].map(requested)), [
    ["x.", "y.", 200_000],
    ["x.", "y.", "z.", 100_000],
    ["x.", "y.", 200_000],
    ["*", 200_000],
    ["s.", 300_000],
    [300_000],
  ]);
});

test("a client may subscribe and push once in an interval, and once more when it terminates", async (context) => {
  const { subscribe, push } = await connect(context, "eager");
  const subscription = await subscribe();
  assert.deepEqual([subscription.acceptedCompressionTypes, subscription.telemetryMaxBytes], [[4, 3, 1, 2], MAX_BYTES]);
  const results = [errorName((await subscribe(subscription)).errorCode)];
  for (const terminating of [false, false, true, true]) results.push(await push(subscription, { terminating }));
  const throttled = "THROTTLING_QUOTA_EXCEEDED";
  assert.deepEqual(results, [throttled, "NONE", throttled, "NONE", "INVALID_REQUEST"]);
});

test("after its subscription has changed, a client's push fails and it can subscribe again at once", async (context) => {
  const { subscribe, push } = await connect(context, "changed");
  const old = await subscribe();
  await subscribeToMetrics(cluster, "changed", { metrics: "new.", match: "client_software_name=changed" });
  assert.equal(await push(old), "UNKNOWN_SUBSCRIPTION_ID");
  const renewed = await subscribe(old);
  assert.deepEqual([renewed.clientInstanceId, renewed.requestedMetrics], [old.clientInstanceId, ["new."]]);
});

test("a push fails without an instance id, with an unknown codec, or above the size limit", async (context) => {
  const { subscribe, push } = await connect(context, "faulty");
  assert.equal(await push({}), "INVALID_REQUEST");
  assert.equal(await push(await subscribe(), { compressionType: 9 }), "UNSUPPORTED_COMPRESSION_TYPE");
  const metrics = new Uint8Array(MAX_BYTES + 1);
  assert.equal(await push(await subscribe(), { metrics }), "TELEMETRY_TOO_LARGE");
  assert.equal(await push(await subscribe(), { metrics: gzipSync(metrics), compressionType: 1 }), "INVALID_RECORD");
});

test("/metrics has a client's values, whatever their labels contain", { skip: needsPlugin }, async (context) => {
  await subscribeToMetrics(cluster, "odd", { metrics: "*", match: "client_software_name=odd" });
  const { subscribe, push } = await connect(context, "odd");
  const subscription = await subscribe();
  const metrics = encodeMetrics([{ name: "sent", value: 7n, sum: "cumulative", attributes: { topic: 'a"} 1\nup' } }]);
  assert.equal(await push(subscription, { metrics }), "NONE");
  const text = await untilExposed(cluster.brokers[0].plan.httpPort, /^# TYPE kafka_client_sent counter$/m);
  const labels = `client_id="tester",client_instance_id="${subscription.clientInstanceId}",topic="a\\"} 1\\nup"`;
  assert.ok(text.includes(`\nkafka_client_sent{${labels}} 7\n`), text);
});

test("Java: a consumer pushes its totals", { skip: needsPlugin || unlessAllVariants }, async (context) => {
  const configs = { metrics: "org.apache.kafka.consumer.", "interval.ms": "200" };
  await subscribeToMetrics(cluster, "java", { ...configs, match: "client_software_name=apache-kafka-java" });
  const topic = await makeTopic(cluster, "orders:1:1");
  const member = await javaClient(["group", cluster.bootstrapServers, topic, "billing"]);
  context.after(() => member.stop());
  await (await javaClient(["produce", cluster.bootstrapServers, topic, "1", "25", "10", "none", "10"])).ended;
  const consumed = /^kafka_client_consumer_fetch_manager_records_consumed_total\{.*group_id="billing".*\} 25$/m;
  await untilExposed(cluster.brokers[0].plan.httpPort, consumed);
  await member.leave();
  assert.deepEqual(member.complaints, []);
});
