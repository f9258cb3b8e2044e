import assert from "node:assert/strict";
import { test } from "node:test";
import { ConfigResource } from "../../metadata/image.ts";
import { Apis } from "../../protocol/apis.ts";
import { FrontBench } from "../front/front.test.support.ts";

const { topic, broker, brokerLogger, clientMetrics, group } = ConfigResource;

function benchWithTopic() {
  const bench = new FrontBench({ "log.retention.ms": "1000" });
  bench.cluster.join(1);
  bench.cluster.createTopicWithReplicas("a", [1]);
  const client = bench.connect();
  const describe = (resourceType: number, resourceName: string, ...configurationKeys: string[]) =>
    client.call(Apis.DescribeConfigs, 4, {
      resources: [{ resourceType, resourceName, configurationKeys }],
      includeSynonyms: true,
      includeDocumentation: true,
    }).results[0];
  return { bench, describe, client };
}

test("a topic config overrides the static broker config, and both are listed as synonyms", () => {
  const { bench, describe } = benchWithTopic();
  bench.cluster.setConfig(topic, "a", "retention.ms", "2000");
  const [retention] = describe(topic, "a", "retention.ms").configs;
  assert.deepEqual([retention.value, retention.configSource, retention.readOnly], ["2000", 1, false]);
  assert.deepEqual(
    retention.synonyms.slice(0, 2).map(({ name, value, source }) => [name, value, source]),
    [
      ["retention.ms", "2000", 1],
      ["log.retention.ms", "1000", 4],
    ],
  );
  assert.ok((retention.documentation ?? "").length > 10);
  assert.ok(describe(topic, "a").configs.length > 20, "all configs if no keys are given");
});

test("a broker describes its own configs and the cluster's, but not another broker's", () => {
  const { bench, describe } = benchWithTopic();
  bench.cluster.setConfig(broker, "", "log.retention.bytes", "77");
  const [bytes] = describe(broker, "1", "log.retention.bytes").configs;
  assert.deepEqual([bytes.value, bytes.configSource], ["77", 3]);
  assert.deepEqual(
    describe(broker, "")
      .configs.filter(({ name }) => name === "log.retention.bytes")
      .map(({ value }) => value),
    ["77"],
  );
  for (const [name, message] of [
    ["2", /expected 1, but received 2/],
    ["one", /must be an integer/],
  ] as const) {
    const { errorCode, errorMessage } = describe(broker, name);
    assert.equal(errorCode, 42);
    assert.match(errorMessage ?? "", message);
  }
});

test("DescribeConfigs returns configs for any non-empty group or client metrics name", () => {
  const { describe } = benchWithTopic();
  assert.ok(describe(group, "g").configs.length > 0);
  assert.equal(describe(group, "").errorCode, 42);
  assert.ok(describe(clientMetrics, "m").configs.length > 0);
  assert.equal(describe(clientMetrics, "").errorCode, 42);
});

test("DescribeConfigs returns errors for unknown and invalid topics", () => {
  const { describe } = benchWithTopic();
  assert.equal(describe(topic, "b").errorCode, 3);
  assert.equal(describe(topic, "not good").errorCode, 17);
});

test("an unknown resource type fails the whole request", () => {
  const { client } = benchWithTopic();
  const resources = [
    { resourceType: 99, resourceName: "x", configurationKeys: null },
    { resourceType: topic, resourceName: "a", configurationKeys: null },
  ];
  const { results } = client.call(Apis.DescribeConfigs, 4, { resources });
  assert.deepEqual(
    results.map(({ errorCode }) => errorCode),
    [42, 42],
  );
});

test("ListConfigResources filters by resource type, and lists only client metrics in version 0", () => {
  const { bench, client } = benchWithTopic();
  bench.cluster.setConfig(group, "g", "consumer.session.timeout.ms", "50000");
  bench.cluster.setConfig(clientMetrics, "m", "interval.ms", "5000");
  const list = (version: number, ...resourceTypes: number[]) =>
    client
      .call(Apis.ListConfigResources, version, version === 0 ? {} : { resourceTypes })
      .configResources.map(({ resourceName, resourceType }) => `${resourceType}:${resourceName}`);
  assert.deepEqual(list(0), ["16:m"]);
  assert.deepEqual(list(1), ["32:g", "16:m", "8:1", "4:1", "2:a"]);
  assert.deepEqual(list(1, topic), ["2:a"]);
  assert.equal(client.call(Apis.ListConfigResources, 1, { resourceTypes: [77] }).errorCode, 35);
});

test("a request applies either all of its log level changes or none", () => {
  const { bench, describe, client } = benchWithTopic();
  const logger = bench.services.loggers.wrap(bench.testPorts.logger).child({ component: "replica" });
  const change = (name: string, value: string | null, configOperation = 0, more: object[] = []) =>
    client.call(Apis.IncrementalAlterConfigs, 1, {
      resources: [
        {
          resourceType: brokerLogger,
          resourceName: "1",
          configs: [{ name, value, configOperation }, ...more] as never,
        },
      ],
    }).responses[0].errorCode;
  const level = () => describe(brokerLogger, "1", "replica").configs[0].value;
  assert.equal(level(), "INFO");
  logger.debug("unheard");
  assert.equal(change("replica", "DEBUG"), 0);
  assert.equal(level(), "DEBUG");
  logger.debug("heard");
  assert.deepEqual(
    bench.testPorts.logger.lines.map(({ message }) => message),
    ["heard"],
  );
  assert.equal(change("replica", "LOUD"), 40);
  assert.equal(change("nothing", "INFO"), 40);
  assert.equal(change("replica", "ERROR", 0, [{ name: "nothing", value: "INFO", configOperation: 0 }]), 40);
  assert.equal(level(), "DEBUG");
  assert.equal(change("replica", null, 1), 0);
  assert.equal(change("root", "WARN"), 0);
  assert.equal(level(), "WARN", "it inherits the root's level");
  assert.equal(change("root", null, 1), 42);
  assert.equal(describe(brokerLogger, "2").errorCode, 42);
  assert.equal(bench.calls.length, 0, "the controller is not involved");
});

test("describing many topics takes several turns and gives the same results as separate requests", () => {
  const { bench, client } = benchWithTopic();
  const names = Array.from({ length: 120 }, (_, i) => `t${i}`);
  for (const [i, name] of names.entries()) {
    bench.cluster.createTopicWithReplicas(name, [1]);
    if (i % 10 > 0) bench.cluster.setConfig(topic, name, "retention.ms", String(i));
  }
  const request = (...resources: string[]) => ({
    resources: resources.map((resourceName) => ({ resourceType: topic, resourceName, configurationKeys: null })),
    includeSynonyms: true,
    includeDocumentation: false,
  });
  client.send(Apis.DescribeConfigs, 4, request(...names, "missing"));
  let turns = 1;
  while (bench.testPorts.timers.nextDue() === bench.testPorts.clock.monotonic) {
    bench.testPorts.timers.fireOne();
    turns++;
  }
  const { results } = client.receive(Apis.DescribeConfigs, 4);
  assert.equal(turns, 3);
  assert.deepEqual(
    results,
    [...names, "missing"].map((name) => client.call(Apis.DescribeConfigs, 4, request(name)).results[0]),
  );
  assert.equal(results.at(-1)?.errorCode, 3);
});
