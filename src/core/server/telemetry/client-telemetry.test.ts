import assert from "node:assert/strict";
import { test } from "node:test";
import { ConfigResource } from "../../metadata/image.ts";
import { Apis } from "../../protocol/apis.ts";
import { errorName } from "../../protocol/errors.ts";
import { FrontBench } from "../front/front.test.support.ts";
import { encodeMetrics, type TestMetric } from "./otlp.test.support.ts";

// test/interop/telemetry.test.ts has the rules that are the same as Apache Kafka's.

const INTERVAL_MS = 30_000;

function subscribed(properties: Readonly<Record<string, string>> = {}): FrontBench {
  const bench = new FrontBench(properties);
  bench.cluster.setConfig(ConfigResource.clientMetrics, "all", "metrics", "app.");
  bench.cluster.setConfig(ConfigResource.clientMetrics, "all", "interval.ms", String(INTERVAL_MS));
  return bench;
}

function pusher(bench: FrontBench) {
  const client = bench.connect();
  const { clientInstanceId, subscriptionId } = client.call(Apis.GetTelemetrySubscriptions, 0, {});
  const push = (metrics: readonly TestMetric[] | Uint8Array): string => {
    const bytes = metrics instanceof Uint8Array ? metrics : encodeMetrics(metrics, { "group.id": "billing" });
    return errorName(
      client.call(Apis.PushTelemetry, 0, { clientInstanceId, subscriptionId, metrics: bytes }).errorCode,
    );
  };
  return { client, push };
}

const kept = (bench: FrontBench) => bench.services.telemetry.clients().map(({ series }) => [...series.values()]);
const many = (length: number): TestMetric[] => Array.from({ length }, (_, at) => ({ name: `app.${at}`, value: at }));

test("the telemetry APIs are advertised only while a subscription exists", () => {
  const advertised = (bench: FrontBench) =>
    bench
      .connect()
      .call(Apis.ApiVersions, 0, {})
      .apiKeys.filter(({ apiKey }) => apiKey === 71 || apiKey === 72).length;
  assert.deepEqual([advertised(new FrontBench()), advertised(subscribed())], [0, 2]);
});

test("only requested metrics with a value are kept, with names and labels that Prometheus accepts", () => {
  const bench = subscribed();
  const attributes = { "node-id": 1, __name__: "up", client_id: "other", instance: "x", empty: "", "9": "x" };
  pusher(bench).push([
    { name: 'app.a{"}\n', value: 1, attributes },
    { name: "app.idle", value: Number.NaN },
    { name: "other", value: 2 },
  ]);
  const labels = { group_id: "billing", name__: "up", node_id: "1" };
  assert.deepEqual(kept(bench), [[{ name: "app_a____", labels, isCounter: false, value: 1 }]]);
});

test("a push replaces the previous values, but changes are added to them", () => {
  const bench = subscribed();
  const { push } = pusher(bench);
  const sums = (["cumulative", "delta"] as const).map((sum) => ({ name: `app.${sum}`, value: 5n, sum }));
  push([...sums, { name: "app.gone", value: 1 }]);
  bench.testPorts.advance(INTERVAL_MS);
  push(sums);
  assert.deepEqual(
    kept(bench)[0].map(({ value }) => value),
    [5, 10],
  );
});

test("series beyond the limits are dropped and counted, and clients that expire make room", () => {
  const bench = subscribed({ "holdfast.telemetry.max.series": "1010" });
  const { telemetry } = bench.services;
  const [first, second] = [pusher(bench), pusher(bench)];
  assert.equal(first.push(many(1001)), "NONE");
  second.push([{ name: "app.long", value: 1, attributes: { topic: "x".repeat(500) } }, ...many(20)]);
  assert.deepEqual([kept(bench).map(({ length }) => length), telemetry.truncatedPushes], [[1000, 10], 2]);
  first.client.close();
  bench.testPorts.advance(60_001);
  second.push(many(20));
  assert.deepEqual([telemetry.seriesCount, telemetry.truncatedPushes], [20, 2]);
  bench.testPorts.advance(3 * INTERVAL_MS);
  assert.equal(kept(bench).length, 1);
  bench.testPorts.advance(1);
  assert.deepEqual([kept(bench), telemetry.seriesCount], [[], 0]);
});

test("a malformed push fails and leaves the previous values", () => {
  const bench = subscribed();
  const { push } = pusher(bench);
  push(many(2));
  bench.testPorts.advance(INTERVAL_MS);
  assert.equal(push(Uint8Array.of(0x0a, 0x7f)), "INVALID_RECORD");
  assert.equal(kept(bench)[0].length, 2);
});

test("a change of other configs keeps a client's subscription and values", () => {
  const bench = subscribed();
  const { push } = pusher(bench);
  push(many(2));
  bench.cluster.setConfig(ConfigResource.clientMetrics, "others", "match", "client_id=nobody");
  assert.equal(push(many(3)), "THROTTLING_QUOTA_EXCEEDED");
  assert.deepEqual([kept(bench)[0].length, bench.services.telemetry.seriesCount], [2, 2]);
});
