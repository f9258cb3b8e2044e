import assert from "node:assert/strict";
import { test } from "node:test";
import type { ControllerConfigs } from "../metadata/controller/options.ts";
import { ConfigResource } from "../metadata/image.ts";
import { ErrorCode } from "../protocol/errors.ts";
import { ConfigRules } from "./config-rules.ts";
import { nodeConfigOf } from "./node-config-from.ts";

const { topic, broker, group, clientMetrics } = ConfigResource;

function createRules(properties: Record<string, string> = {}): ControllerConfigs {
  return new ConfigRules(
    nodeConfigOf({
      "process.roles": "controller",
      "node.id": "1",
      listeners: "CONTROLLER://a:9093",
      "controller.listener.names": "CONTROLLER",
      "controller.quorum.bootstrap.servers": "a:9093",
      ...properties,
    }),
  );
}

function rejectionReason(type: number, name: string, overrides: Record<string, string>): string | null {
  return createRules().validate(type, name, new Map(Object.entries(overrides)))?.message ?? null;
}

test("an invalid topic config is rejected with an error that states the reason", () => {
  assert.equal(
    rejectionReason(topic, "t", { "retention.ms": "-1", "cleanup.policy": "compact", "flush.ms": "0" }),
    null,
  );
  assert.equal(
    rejectionReason(topic, "t", { "retention.ms": "-2" }),
    "Invalid value -2 for configuration retention.ms: Value must be at least -1",
  );
  assert.equal(rejectionReason(topic, "t", { "retention.mss": "1" }), "Unknown topic config name: retention.mss");
  assert.match(
    rejectionReason(topic, "t", { "cleanup.policy": "purge" })!,
    /Invalid value purge .* one of: compact, delete/,
  );
  assert.match(
    rejectionReason(topic, "t", { "min.compaction.lag.ms": "9", "max.compaction.lag.ms": "8" })!,
    /\(9\).*\(8\)/,
  );
  assert.match(
    rejectionReason(topic, "t", { "remote.storage.enable": "true" })!,
    /requires remote.log.storage.system.enable=true/,
  );
  assert.equal(rejectionReason(topic, "t", { "leader.replication.throttled.replicas": "0:1,1:2" }), null);
  assert.equal(rejectionReason(topic, "t", { "leader.replication.throttled.replicas": "*" }), null);
  assert.match(
    rejectionReason(topic, "t", { "leader.replication.throttled.replicas": "*,0:1" })!,
    /the literal '\*' or a list/,
  );
});

test("altering a broker config requires a suitable update mode and a valid value", () => {
  assert.equal(rejectionReason(broker, "", { "log.retention.ms": "5", "min.insync.replicas": "2" }), null);
  assert.equal(rejectionReason(broker, "1", { "leader.replication.throttled.rate": "5", "somebodys.own": "x" }), null);
  assert.match(rejectionReason(broker, "", { "log.roll.ms": "0" })!, /Invalid value 0 for configuration log\.roll\.ms/);
  assert.match(
    rejectionReason(broker, "1", { "log.retention.ms": "0" })!,
    /at least 1, or -1 to keep records for ever/,
  );
  assert.equal(rejectionReason(broker, "", { "log.flush.interval.ms": "-1" }), null);
  assert.equal(rejectionReason(broker, "", { "max.connections.per.ip.overrides": "10.0.0.7:3, ::1:5" }), null);
  assert.match(
    rejectionReason(broker, "", { "max.connections.per.ip.overrides": "foo" })!,
    /each part must be HOST:COUNT/,
  );
  assert.match(
    rejectionReason(broker, "", {
      "log.cleaner.max.compaction.lag.ms": "1",
      "log.cleaner.min.compaction.lag.ms": "2",
    })!,
    /\(2\).*\(1\)/,
  );
  assert.equal(rejectionReason(broker, "", { "holdfast.ack.after": "fsync" }), null);
  assert.match(
    rejectionReason(broker, "1", { "holdfast.ack.after": "fsync" })!,
    /only be updated for the whole cluster/,
  );
  assert.equal(rejectionReason(broker, "", { "holdfast.undo.window.ms": "0" }), null);
  assert.match(
    rejectionReason(broker, "1", { "holdfast.undo.window.ms": "0" })!,
    /only be updated for the whole cluster/,
  );
  assert.match(rejectionReason(broker, "1", { "node.id": "2" })!, /Cannot update these configs dynamically.*node\.id/);
  assert.match(
    rejectionReason(broker, "1", { "log.retention.ms": "long" })!,
    /Invalid value long for configuration log\.retention\.ms/,
  );
  assert.match(rejectionReason(broker, "", { listeners: "PLAINTEXT://:1" })!, /broker id must be specified.*listeners/);
  assert.match(
    rejectionReason(broker, "1", { listeners: "PLAINTEXT://:1" })!,
    /cannot change this config while it runs: listeners/,
  );
  assert.match(rejectionReason(broker, "1", { "ssl.keystore.location": "/x" })!, /using the listener prefix/);
});

test("configs that have no effect in Holdfast can be altered, as in Apache Kafka", () => {
  const accepted: Record<string, string> = {
    "sasl.kerberos.min.time.before.relogin": "100",
    "ssl.keymanager.algorithm": "PKIX",
    "listener.name.plaintext.ssl.trustmanager.algorithm": "SunX509",
    "principal.builder.class": "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder",
    "config.providers": "",
  };
  for (const [name, value] of Object.entries(accepted))
    assert.equal(rejectionReason(broker, "1", { [name]: value }), null, name);
  for (const name of ["sasl.enabled.mechanisms", "ssl.client.auth", "listener.name.external.ssl.client.auth"]) {
    assert.match(rejectionReason(broker, "1", { [name]: "none" })!, /cannot change this config while it runs/, name);
  }
  assert.match(rejectionReason(broker, "1", { "principal.builder.class": "my.Builder" })!, /cannot change this config/);
  assert.match(rejectionReason(broker, "1", { "config.providers": "vault" })!, /cannot change this config/);
  assert.match(
    rejectionReason(broker, "1", { "sasl.login.refresh.buffer.seconds": "5" })!,
    /cannot change this config/,
  );
});

test("a listener's keystore and truststore can be altered per broker", () => {
  assert.equal(rejectionReason(broker, "1", { "listener.name.external.ssl.keystore.location": "/x" }), null);
  assert.equal(rejectionReason(broker, "1", { "listener.name.external.ssl.key.password": "x" }), null);
  assert.match(
    rejectionReason(broker, "", { "listener.name.external.ssl.keystore.location": "/x" })!,
    /broker id must be specified/,
  );
});

test("values that would break a running broker are rejected", () => {
  assert.match(rejectionReason(broker, "", { "log.cleaner.dedupe.buffer.size": "100" })!, /more than 1 MiB per thread/);
  assert.match(rejectionReason(broker, "", { "max.connections": "0" })!, /at least 1/);
  assert.match(rejectionReason(broker, "", { "max.connection.creation.rate": "0" })!, /at least 1/);
  for (const limit of ["max.connections", "max.connection.creation.rate"])
    assert.equal(rejectionReason(broker, "1", { [`listener.name.plaintext.${limit}`]: "5" }), null);
  assert.match(
    rejectionReason(broker, "1", { "max.connections.per.ip": "0" })!,
    /0 only with max\.connections\.per\.ip\.overrides/,
  );
});

test("group configs outside the broker's limits are rejected", () => {
  assert.equal(rejectionReason(group, "g", { "consumer.session.timeout.ms": "50000" }), null);
  assert.match(
    rejectionReason(group, "g", { "consumer.session.timeout.ms": "1000" })!,
    /in the range 45000 to 60000 inclusive.*group\.consumer\.min\.session\.timeout\.ms/,
  );
  assert.match(
    rejectionReason(group, "g", { "streams.num.standby.replicas": "3" })!,
    /less than or equal to 2.*group\.streams\.max\.standby\.replicas/,
  );
  assert.match(rejectionReason(group, "g", { "share.auto.offset.reset": "never" })!, /latest, earliest or by_duration/);
  assert.equal(rejectionReason(group, "g", { "share.auto.offset.reset": "by_duration:P1DT2H" }), null);
});

test("an invalid client metrics config fails with INVALID_REQUEST or INVALID_CONFIG, depending on the problem", () => {
  const code = (name: string, value: string) =>
    createRules().validate(clientMetrics, "m", new Map([[name, value]]))?.code;
  assert.equal(code("interval.ms", "5"), ErrorCode.INVALID_REQUEST);
  assert.equal(code("interval", "5000"), ErrorCode.INVALID_REQUEST);
  assert.equal(code("interval.ms", "often"), ErrorCode.INVALID_CONFIG);
  assert.equal(code("match", "client=a"), ErrorCode.INVALID_CONFIG);
});

test("client metrics configs are validated", () => {
  assert.equal(rejectionReason(clientMetrics, "m", { "interval.ms": "100", match: "client_id=a.*" }), null);
  assert.match(rejectionReason(clientMetrics, "m", { "interval.ms": "99" })!, /from 100 to 3600000/);
  assert.match(
    rejectionReason(clientMetrics, "m", { match: "client=a" })!,
    /Illegal client matching pattern: client=a/,
  );
  assert.match(rejectionReason(clientMetrics, "m", { match: "client_id=(" })!, /Illegal client matching pattern/);
});

test("the rules report a config's default and whether it is an appendable list", () => {
  assert.equal(createRules().isList(topic, "cleanup.policy"), true);
  assert.equal(createRules().isList(topic, "retention.ms"), false);
  assert.equal(createRules().isList(topic, "unknown"), false);
  assert.equal(createRules().isList(clientMetrics, "metrics"), false);
  assert.equal(createRules().defaultValue(topic, "cleanup.policy"), "delete");
  assert.equal(createRules().defaultValue(topic, "unknown"), null);
});

test("topics inherit values from the node's properties file", () => {
  assert.equal(createRules().staticTopicValue("min.insync.replicas"), "2");
  assert.equal(createRules({ "default.replication.factor": "1" }).staticTopicValue("min.insync.replicas"), "1");
  assert.equal(createRules({ "log.retention.minutes": "1" }).staticTopicValue("retention.ms"), "60000");
});

test("`effectiveTopicConfigs` returns the configs of a new topic with their sources", () => {
  const configs = createRules({ "log.roll.hours": "2" }).effectiveTopicConfigs(
    new Map([["retention.ms", "5"]]),
    new Map([["min.insync.replicas", "1"]]),
    new Map([["log.cleaner.delete.retention.ms", "34"]]),
  );
  const of = (name: string) => configs.find((config) => config.name === name);
  assert.deepEqual(of("retention.ms"), {
    name: "retention.ms",
    value: "5",
    readOnly: false,
    source: 1,
    isSensitive: false,
  });
  assert.deepEqual([of("min.insync.replicas")?.value, of("min.insync.replicas")?.source], ["1", 3]);
  assert.deepEqual([of("delete.retention.ms")?.value, of("delete.retention.ms")?.source], ["34", 2]);
  assert.deepEqual([of("segment.ms")?.value, of("segment.ms")?.source], ["7200000", 4]);
  assert.deepEqual([of("segment.bytes")?.value, of("segment.bytes")?.source], ["1073741824", 5]);
});

test("configs that Apache Kafka 3 has stored block no other change, but cannot be set", () => {
  const stored = { "message.format.version": "2.8", "segment.bytes": "4096" };
  const previous = new Map(Object.entries(stored));
  assert.equal(createRules().validate(topic, "t", new Map([...previous, ["retention.ms", "-1"]]), previous), null);
  for (const [name, value] of previous) assert.ok(rejectionReason(topic, "t", { [name]: value })?.includes(name));
});

test("a dynamic config cannot refer to a config provider", () => {
  const provider = "org.apache.kafka.common.config.provider.EnvVarConfigProvider";
  const rules = createRules({ "config.providers": "env", "config.providers.env.class": provider });
  const error = rules.validate(broker, "1", new Map([["log.retention.ms", `\${env:LIMIT}`]]));
  assert.match(error?.message ?? "", /only in the broker's file.*log.retention.ms/);
});
