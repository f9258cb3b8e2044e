import assert from "node:assert/strict";
import { test } from "node:test";
import { DEFAULT_LOG_CONFIG } from "../storage/log-config.ts";
import { ListenerValues } from "./listener-values.ts";
import { nodeConfigOf } from "./node-config-from.ts";
import {
  brokerSettings,
  groupSettings,
  NO_BROKER_OVERRIDES,
  NO_OVERRIDES,
  topicSettings,
  usableTopicConfigs,
} from "./settings.ts";

function node(properties: Record<string, string> = {}) {
  return nodeConfigOf({
    "process.roles": "broker,controller",
    "node.id": "1",
    listeners: "PLAINTEXT://a:9092,CONTROLLER://a:9093",
    "controller.listener.names": "CONTROLLER",
    "controller.quorum.bootstrap.servers": "a:9093",
    ...properties,
  });
}

function topic(properties: Record<string, string>, overrides: Record<string, string> = {}) {
  return topicSettings(new Map(Object.entries(overrides)), NO_BROKER_OVERRIDES, node(properties));
}

test("a topic has the default values if neither the topic nor the broker sets any config", () => {
  assert.deepEqual(topic({}).log, DEFAULT_LOG_CONFIG);
  assert.equal(topic({}).minInsyncReplicas, 2);
  assert.equal(topic({}).uncleanLeaderElection, false);
});

test("if a broker config is set in several units, the finest unit applies", () => {
  assert.equal(topic({ "log.retention.hours": "2" }).log.retentionMs, 7200000);
  assert.equal(topic({ "log.retention.hours": "2", "log.retention.minutes": "3" }).log.retentionMs, 180000);
  assert.equal(topic({ "log.retention.minutes": "3", "log.retention.ms": "4" }).log.retentionMs, 4);
  assert.equal(topic({ "log.retention.hours": "-1" }).log.retentionMs, -1);
  assert.equal(topic({ "log.roll.hours": "1", "log.roll.jitter.hours": "2" }).log.segmentMs, 3600000);
  assert.equal(topic({ "log.roll.jitter.hours": "2" }).log.segmentJitterMs, 7200000);
  assert.equal(topic({ "log.flush.scheduler.interval.ms": "9" }).log.flushMs, 9);
});

test("a topic's configs take precedence over the broker's", () => {
  const { log } = topic(
    { "log.segment.bytes": "2000000", "log.cleanup.policy": "delete", "message.max.bytes": "10" },
    {
      "segment.bytes": "3000000",
      "cleanup.policy": "compact,delete",
      "compression.type": "zstd",
      "compression.zstd.level": "7",
    },
  );
  assert.equal(log.segmentBytes, 3000000);
  assert.equal(log.maxMessageBytes, 10);
  assert.deepEqual([log.compact, log.delete], [true, true]);
  assert.deepEqual([log.compressionType, log.compressionLevel], ["zstd", 7]);
});

test("per-broker dynamic configs override cluster-wide ones, which override the file", () => {
  const config = node({ "log.retention.hours": "5", "log.segment.bytes": "2000000" });
  const cluster = new Map([
    ["log.retention.ms", "100"],
    ["log.segment.bytes", "3000000"],
  ]);
  const both = { cluster, broker: new Map([["log.segment.bytes", "4000000"]]) };
  assert.equal(topicSettings(NO_OVERRIDES, both, config).log.retentionMs, 100);
  assert.equal(topicSettings(NO_OVERRIDES, both, config).log.segmentBytes, 4000000);
  assert.equal(topicSettings(NO_OVERRIDES, { cluster, broker: NO_OVERRIDES }, config).log.segmentBytes, 3000000);
  assert.equal(brokerSettings(both, config).number("log.segment.bytes"), 4000000);
  assert.equal(brokerSettings(NO_BROKER_OVERRIDES, config).number("log.segment.bytes"), 2000000);
});

test("an invalid value in the metadata image is ignored", () => {
  const cluster = new Map([["log.segment.bytes", "tiny"]]);
  assert.equal(brokerSettings({ cluster, broker: NO_OVERRIDES }, node()).number("log.segment.bytes"), 1073741824);
  assert.equal(topic({}, { "segment.bytes": "large" }).log.segmentBytes, 1073741824);
});

test("cached settings are not reused for different overrides or a different node", () => {
  const [one, other] = [node(), node({ "log.segment.bytes": "2000000" })];
  const overrides = { cluster: new Map([["log.segment.bytes", "3000000"]]), broker: NO_OVERRIDES };
  const size = (of: typeof one, by = NO_BROKER_OVERRIDES) => topicSettings(NO_OVERRIDES, by, of).log.segmentBytes;
  assert.deepEqual(
    [size(one), size(one, overrides), size(other), size(one), size(other, overrides), size(one)],
    [1073741824, 3000000, 2000000, 1073741824, 3000000, 1073741824],
  );
});

test("a group's configs override the broker's", () => {
  const config = node({ "group.consumer.session.timeout.ms": "50000" });
  const group = new Map([["consumer.heartbeat.interval.ms", "6000"]]);
  const settings = groupSettings(group, NO_BROKER_OVERRIDES, config);
  assert.equal(settings.number("consumer.session.timeout.ms"), 50000);
  assert.equal(settings.number("consumer.heartbeat.interval.ms"), 6000);
  assert.equal(settings.text("share.auto.offset.reset"), "latest");
});

test("a misspelled name, or a name from another scope, does not compile", () => {
  const config = node();
  const reads = [
    // @ts-expect-error: the name is num.partitions.
    () => brokerSettings(NO_BROKER_OVERRIDES, config).number("num.partition"),
    // @ts-expect-error: this is a topic config.
    () => config.optionalNumber("retention.ms"),
    // @ts-expect-error: this is a broker config.
    () => topic({}).list("log.cleanup.policy"),
    // @ts-expect-error: the name ends with .ms.
    () => groupSettings(NO_OVERRIDES, NO_BROKER_OVERRIDES, config).number("consumer.session.timeout"),
    // @ts-expect-error: the name is ssl.client.auth.
    () => new ListenerValues(config, "PLAINTEXT").text("ssl.clients.auth"),
  ];
  for (const read of reads) assert.throws(read, /no config is named/);
});

test("a segment size of Apache Kafka 3 below the minimum gives the minimum, also in a restored topic", () => {
  const stored = { "segment.bytes": "4096", "message.format.version": "2.8" };
  assert.equal(topic({}, stored).log.segmentBytes, 1048576);
  assert.deepEqual(usableTopicConfigs(stored), [{ name: "segment.bytes", value: "1048576" }]);
});
