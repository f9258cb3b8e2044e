import assert from "node:assert/strict";
import { test } from "node:test";
import { nodeConfigFrom } from "../node-config-from.ts";
import { parseProperties } from "../properties.ts";

const NODE = `
process.roles=broker,controller
node.id=1
controller.quorum.voters=1@localhost:9093
controller.listener.names=CONTROLLER
listeners=INTERNAL://:9092,CONTROLLER://:9093
inter.broker.listener.name=INTERNAL
listener.security.protocol.map=INTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT
log.dirs=/data
`;
const TLS = "listener.security.protocol.map=INTERNAL:SSL,CONTROLLER:PLAINTEXT";
const S3 = `remote.log.storage.system.enable=true
remote.log.storage.manager.class.name=io.aiven.kafka.tieredstorage.RemoteStorageManager
rsm.config.storage.s3.bucket.name=tiers
rsm.config.storage.s3.region=us-east-1
rsm.config.storage.aws.access.key.id=a
rsm.config.storage.aws.secret.access.key=b`;

function read(...lines: string[]): { errors: string[]; warnings: string[] } {
  const properties = parseProperties(NODE + lines.join("\n"));
  const { problems, warnings } = nodeConfigFrom({ properties, workingDirectory: "/" });
  return { errors: problems.map(({ message }) => message), warnings: warnings.map(({ message }) => message) };
}

const UNSAFE: readonly (readonly [line: string, meant: string, context?: string])[] = [
  ["retention.ms=-1", "log.retention.ms"],
  ["log.retention.hour=720", "log.retention.hours"],
  ["log.retention.hour=-1", "log.retention.hours", "log.retention.hours=168"],
  ["log.retension.ms=7200000", "log.retention.ms", "log.retention.hours=1"],
  ["log.retention.days=30", "log.retention.ms"],
  ["log.retention=30d", "log.retention.ms"],
  ["retention.hours=169", "log.retention.ms"],
  ["LOG_RETENTION_MS=-1", "log.retention.ms"],
  ["kafka.log.retention.ms=-1", "log.retention.ms"],
  ["retention.bytes=-1", "log.retention.bytes", "log.retention.bytes=1000000"],
  ["cleanup.policy=compact", "log.cleanup.policy"],
  ["offsets.retention.ms=2592000000", "offsets.retention.minutes"],
  ["min.in.sync.replicas=3", "min.insync.replicas"],
  ["default.replication.factors=5", "default.replication.factor"],
  ["delete.topics.enable=false", "delete.topic.enable"],
  ["log.dris=/disk", "log.dirs"],
  ["metadata.log.dirs=/disk", "metadata.log.dir"],
  ["holdfast.acks.after=fsync", "holdfast.ack.after", "holdfast.sync=false"],
  ["flush.messages=1", "log.flush.interval.messages", "holdfast.ack.after=write"],
  ["holdfast.retention.holds=true", "holdfast.retention.hold"],
  ["holdfast.undo.window.hours=72", "holdfast.undo.window.ms"],
  ["max.compaction.lag.ms=86400000", "log.cleaner.max.compaction.lag.ms"],
  ["listener=INTERNAL://127.0.0.1:9092", "listeners"],
  ["authoriser.class.name=x", "authorizer.class.name"],
  ["ssl.enabled.protocol=TLSv1.3", "ssl.enabled.protocols", TLS],
  ["listener.name.internal.ssl.clientauth=required", "listener.name.internal.ssl.client.auth", TLS],
  ["listener.name.INTERNAL.ssl.client.auth=required", "listener.name.internal.ssl.client.auth", TLS],
  ["listener.name.intenal.ssl.client.auth=required", "listener.name.internal.ssl.client.auth", TLS],
  ["listeners.name.internal.ssl.client.auth=required", "listener.name.internal.ssl.client.auth", TLS],
  [
    "listener.name.internal.oauthbearer.sasl.oauthbearer.expected.audiance=kafka",
    "listener.name.internal.oauthbearer.sasl.oauthbearer.expected.audience",
    TLS,
  ],
  ["rsm.config.storage.s3.endpoint.uri=https://store.example", "rsm.config.storage.s3.endpoint.url", S3],
  ["rsm.config.encryption.enable=true", "rsm.config.encryption.enabled", S3],
];

for (const [line, meant, context = ""] of UNSAFE) {
  test(`${line} stops the start, and the error names ${meant}`, () => {
    const { errors, warnings } = read(context, line);
    const name = line.split("=")[0];
    assert.equal(errors.length, 1, errors.join("\n"));
    assert.ok(errors[0].startsWith(`${name}=`) && errors[0].includes(`; use ${meant} instead`), errors[0]);
    assert.ok(!warnings.some((warning) => warning.startsWith(`${name}=`)), "it is not also reported as ignored");
  });
}

test("a misspelling only causes a warning if the node is at least as safe without it", () => {
  for (const line of [
    "retention.ms=60000",
    "retention.ms=",
    "listener=INTERNAL://:29092",
    "log.id=7",
    "log.retention.hour=168",
    "log.retention.days=7",
    "retention.bytes=1000000",
    "cleanup.policy=delete",
    "delete.topics.enable=true",
    "log.cleaner.enabled=true",
    "min.in.sync.replicas=1",
    "offset.topic.replication.factor=1",
    "unclean.leader.election.enabled=true",
    "flush.messages=1",
    "sasl.enabled.mechanism=PLAIN",
    "num.partition=3",
  ]) {
    const { errors, warnings } = read(line);
    assert.deepEqual([errors, warnings.length], [[], 1], line);
  }
  assert.deepEqual(read("log.retention.ms=-1", "retention.ms=-1").errors, []);
});

test("the configs of other Kafkas, of other programs and of removed listeners do not stop the start", () => {
  const { errors } = read(
    TLS,
    "confluent.metadata.server.ssl.client.auth=required",
    "confluent.license.topic.replication.factor=5",
    "confluent.tier.local.hotset.ms=1",
    "zookeeper.ssl.truststore.location=/trust",
    "schema.registry.url=http://registry",
    "log.cleanup.interval.mins=1",
    "log.retention.check.interval.m=1",
    "replication.factor=5",
    "logs.dir=/var/log/kafka",
    "log4j.dir=/var/log/kafka",
    "dir=/opt/kafka",
    "port=tcp://10.0.0.1:9092",
    "listener.name.external.ssl.client.auth=required",
    "listener.name.internal.ssl.client.auth=required",
  );
  assert.deepEqual(errors, []);
});
