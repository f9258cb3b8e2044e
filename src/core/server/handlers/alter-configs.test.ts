import assert from "node:assert/strict";
import { test } from "node:test";
import type { BrokerEvent } from "../../base/events.ts";
import { ConfigResource } from "../../metadata/image.ts";
import { Apis, type RequestOf } from "../../protocol/apis.ts";
import { FrontBench } from "../front/front.test.support.ts";

const { topic, broker, brokerLogger } = ConfigResource;

function withTopic() {
  const bench = new FrontBench();
  bench.cluster.join(1);
  bench.cluster.createTopicWithReplicas("a", [1]);
  return { bench, client: bench.connect() };
}

function set(resourceType: number, resourceName: string, name: string, value: string | null) {
  return { resourceType, resourceName, configs: [{ name, value, configOperation: 0 }] };
}

test("IncrementalAlterConfigs merges the broker's and the controller's results in request order", () => {
  const { bench, client } = withTopic();
  client.send(Apis.IncrementalAlterConfigs, 1, {
    resources: [
      set(broker, "2", "log.retention.ms", "1"),
      set(topic, "a", "retention.ms", "5000"),
      set(brokerLogger, "1", "root", "DEBUG"),
      set(topic, "nobody", "retention.ms", "5000"),
      set(77, "x", "y", "z"),
    ],
  });
  bench.forwardCalls();
  const { responses } = client.receive(Apis.IncrementalAlterConfigs, 1);
  assert.deepEqual(
    responses.map(({ resourceName, errorCode }) => [resourceName, errorCode]),
    [
      ["2", 42],
      ["a", 0],
      ["1", 0],
      ["nobody", 3],
      ["x", 42],
    ],
  );
  assert.equal(bench.cluster.image.configs.of(topic, "a").get("retention.ms"), "5000");
});

test("only a broker's own directories can be cordoned", () => {
  const { bench, client } = withTopic();
  const code = (name: string, value: string) => {
    client.send(Apis.IncrementalAlterConfigs, 1, { resources: [set(broker, "1", name, value)], validateOnly: true });
    bench.forwardCalls();
    return client.receive(Apis.IncrementalAlterConfigs, 1).responses[0].errorCode;
  };
  assert.equal(code("cordoned.log.dirs", "/nowhere"), 42);
  assert.equal(code("cordoned.log.dirs", "*"), 0);
});

test("a request sent directly to the controller can only uncordon directories", () => {
  const { bench, client } = withTopic();
  const change = (value: string) => ({ resources: [set(broker, "1", "cordoned.log.dirs", value)] });
  const direct = (value: string, api: typeof Apis.AlterConfigs | typeof Apis.IncrementalAlterConfigs) =>
    bench.connect("controller").call(api, 1, change(value)).responses[0].errorCode;
  const cordoned = () => bench.cluster.image.configs.of(broker, "1").get("cordoned.log.dirs");
  assert.deepEqual([direct("/nowhere", Apis.IncrementalAlterConfigs), direct("*", Apis.AlterConfigs)], [40, 40]);
  assert.equal(cordoned(), undefined);
  client.send(Apis.IncrementalAlterConfigs, 1, change("*"));
  bench.forwardCalls();
  assert.equal(cordoned(), "*");
  assert.deepEqual([direct("*", Apis.IncrementalAlterConfigs), direct("", Apis.IncrementalAlterConfigs)], [0, 0]);
  assert.equal(cordoned(), "");
});

test("one request can at most halve or double a thread count", () => {
  const { bench, client } = withTopic();
  const alter = (resource: string, name: string, value: string) => {
    client.send(Apis.IncrementalAlterConfigs, 1, { resources: [set(broker, resource, name, value)] });
    bench.forwardCalls();
    return client.receive(Apis.IncrementalAlterConfigs, 1).responses[0];
  };
  for (const resource of ["", "1"]) {
    for (const value of ["3", "17"]) assert.equal(alter(resource, "num.io.threads", value).errorCode, 42, value);
  }
  assert.equal(alter("", "log.cleaner.threads", "0").errorCode, 42);
  assert.equal(
    alter("", "num.io.threads", "17").errorMessage,
    "Invalid value 17 for configuration num.io.threads: it must be from 4 to 16, half to double the current value 8.",
  );
  assert.equal(alter("", "num.io.threads", "16").errorCode, 0);
  assert.equal(alter("", "num.io.threads", "32").errorCode, 0, "double the current value");
  assert.equal(alter("1", "num.io.threads", "15").errorCode, 42);
  client.send(Apis.AlterConfigs, 2, { resources: [{ resourceType: broker, resourceName: "", configs: [] }] });
  assert.equal(
    client.receive(Apis.AlterConfigs, 2).responses[0].errorCode,
    42,
    "resetting to the default of 8 is too large a step",
  );
});

test("one request can at most halve or double a listener's thread count", () => {
  const { bench, client } = withTopic();
  const code = (listener: string, value: string) => {
    const name = `listener.name.${listener}.num.network.threads`;
    client.send(Apis.IncrementalAlterConfigs, 1, { resources: [set(broker, "1", name, value)] });
    bench.forwardCalls();
    return client.receive(Apis.IncrementalAlterConfigs, 1).responses[0].errorCode;
  };
  assert.equal(code("plaintext", "7"), 42, "the broker has 3");
  assert.equal(code("plaintext", "6"), 0);
  assert.equal(code("plaintext", "12"), 0);
  assert.equal(code("plaintext", "5"), 42);
  assert.equal(code("unknown", "70"), 0);
});

test("the event feed names the client that requested a config change, before the change takes effect", () => {
  const { bench, client } = withTopic();
  const received: BrokerEvent[] = [];
  bench.events.subscribe({ onEvent: (event) => received.push(event) });
  const resources = [set(topic, "a", "retention.ms", "5000"), set(brokerLogger, "1", "root", "DEBUG")];
  client.send(Apis.IncrementalAlterConfigs, 1, { resources, validateOnly: true });
  bench.forwardCalls();
  assert.deepEqual(received, []);
  client.send(Apis.IncrementalAlterConfigs, 1, { resources });
  assert.equal(received.length, 1);
  const [event] = received as BrokerEvent[];
  const { kind, topic: about, cause, detail } = event;
  assert.deepEqual([kind, about, detail?.names, detail?.proposed], ["config", "a", "retention.ms", true]);
  assert.match(cause ?? "", /^client .*, User:ANONYMOUS at 10\.0\.0\.9, requested it$/);
});

test("IncrementalAlterConfigs rejects duplicate resources, duplicate keys and missing values", () => {
  const { bench, client } = withTopic();
  const errors = (body: RequestOf<typeof Apis.IncrementalAlterConfigs>) =>
    client.call(Apis.IncrementalAlterConfigs, 1, body).responses.map(({ errorMessage }) => errorMessage);
  const one = set(topic, "a", "retention.ms", "1");
  assert.deepEqual(errors({ resources: [one, one] }), new Array(2).fill("Each resource must appear at most once."));
  const twice = { ...one, configs: [...one.configs, ...one.configs] };
  assert.deepEqual(errors({ resources: [twice] }), ["Error due to duplicate config keys"]);
  assert.deepEqual(errors({ resources: [set(topic, "a", "k", null)] }), ["Null value not supported for : k"]);
  assert.equal(bench.calls.length, 0);
});

test("AlterConfigs replaces all overrides and does not support log levels", () => {
  const { bench, client } = withTopic();
  bench.cluster.setConfig(topic, "a", "segment.bytes", "1048576");
  client.send(Apis.AlterConfigs, 2, {
    resources: [
      { resourceType: topic, resourceName: "a", configs: [{ name: "retention.ms", value: "5000" }] },
      { resourceType: brokerLogger, resourceName: "1", configs: [{ name: "root", value: "DEBUG" }] },
    ],
  });
  bench.forwardCalls();
  const { responses } = client.receive(Apis.AlterConfigs, 2);
  assert.deepEqual(
    responses.map(({ errorCode }) => errorCode),
    [0, 42],
  );
  assert.deepEqual([...bench.cluster.image.configs.of(topic, "a")], [["retention.ms", "5000"]]);
});

test("a controller can change its own log levels and the configs of any broker", () => {
  const { bench } = withTopic();
  bench.cluster.join(2);
  const controller = bench.connect("controller");
  const { responses } = controller.call(Apis.IncrementalAlterConfigs, 1, {
    resources: [set(broker, "2", "log.retention.bytes", "9"), set(brokerLogger, "1", "root", "WARN")],
  });
  assert.deepEqual(
    responses.map(({ resourceName, errorCode }) => [resourceName, errorCode]),
    [
      ["2", 0],
      ["1", 0],
    ],
  );
  assert.equal(bench.cluster.image.configs.of(broker, "2").get("log.retention.bytes"), "9");
});

test("IncrementalAlterConfigs returns the broker's own results even if no controller responds", () => {
  const { bench, client } = withTopic();
  client.send(Apis.IncrementalAlterConfigs, 1, {
    resources: [set(brokerLogger, "1", "root", "DEBUG"), set(topic, "a", "retention.ms", "5000")],
  });
  bench.lastCall().fail("timeout");
  const { responses } = client.receive(Apis.IncrementalAlterConfigs, 1);
  assert.deepEqual(
    responses.map(({ errorCode }) => errorCode),
    [0, 7],
  );
});
