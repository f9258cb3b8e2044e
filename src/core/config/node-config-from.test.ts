import assert from "node:assert/strict";
import { test } from "node:test";
import { defaultReplicationFactor } from "./defaults.ts";
import type { NodeConfig } from "./node-config.ts";
import { type ConfigSources, nodeConfigFrom, nodeConfigOf } from "./node-config-from.ts";
import { parseProperties } from "./properties.ts";

const COMBINED = `
process.roles=broker,controller
node.id=1
controller.quorum.bootstrap.servers=localhost:9093
listeners=PLAINTEXT://:9092,CONTROLLER://:9093
inter.broker.listener.name=PLAINTEXT
advertised.listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL
num.network.threads=3
log.dirs=/tmp/kraft-combined-logs
num.partitions=1
offsets.topic.replication.factor=1
log.retention.hours=168
`;
const BROKER = `
process.roles=broker
node.id=2
controller.quorum.bootstrap.servers=localhost:9093
listeners=PLAINTEXT://localhost:9092
controller.listener.names=CONTROLLER
log.dirs=data/a, /b
`;
const CONTROLLER = `
process.roles=controller
node.id=1
controller.quorum.voters=1@localhost:9093,2@other:9093
listeners=CONTROLLER://:9093
controller.listener.names=CONTROLLER
log.dirs=/c
`;

function read(text: string, more: Partial<ConfigSources> = {}) {
  return nodeConfigFrom({ properties: parseProperties(text), workingDirectory: "/srv/k", hostName: "me", ...more });
}

function readValid(text: string, more: Partial<ConfigSources> = {}): NodeConfig {
  const { config, problems } = read(text, more);
  assert.deepEqual(problems, []);
  return config!;
}

function problemMessages(text: string, more: Partial<ConfigSources> = {}): string[] {
  return read(text, more).problems.map((problem) => problem.message);
}

const plaintext = (name: string, host: string, port: number) => ({ name, host, port, securityProtocol: 0 as const });

test("Apache Kafka's example file for a combined node is accepted", () => {
  const config = readValid(COMBINED);
  assert.deepEqual([config.nodeId, config.isBroker, config.isController], [1, true, true]);
  assert.deepEqual(config.listeners, [plaintext("PLAINTEXT", "", 9092), plaintext("CONTROLLER", "", 9093)]);
  assert.deepEqual(config.advertisedListeners, [
    plaintext("PLAINTEXT", "localhost", 9092),
    plaintext("CONTROLLER", "localhost", 9093),
  ]);
  assert.deepEqual(config.quorumBootstrapServers, [{ host: "localhost", port: 9093 }]);
  assert.equal(config.metadataLogDir, "/tmp/kraft-combined-logs");
  assert.equal(config.interBrokerListenerName, "PLAINTEXT");
  assert.equal(config.number("offsets.topic.replication.factor"), 1);
  assert.equal(config.number("replica.lag.time.max.ms"), 30000);
  assert.equal(config.ackAfter, "fsync");
  assert.equal(config.http, null);
});

test("a broker's file can have relative directories and listeners without a host", () => {
  const config = readValid(BROKER.replace("PLAINTEXT://localhost:9092", "PLAINTEXT://:9092"));
  assert.deepEqual([config.isBroker, config.isController], [true, false]);
  assert.deepEqual(config.logDirs, ["/srv/k/data/a", "/b"]);
  assert.equal(config.metadataLogDir, "/srv/k/data/a");
  assert.deepEqual(config.advertisedListeners, [plaintext("PLAINTEXT", "me", 9092)]);
});

test("a controller in a static quorum advertises its address from controller.quorum.voters", () => {
  const config = readValid(CONTROLLER);
  assert.deepEqual(config.quorumVoters, [
    { id: 1, host: "localhost", port: 9093 },
    { id: 2, host: "other", port: 9093 },
  ]);
  assert.deepEqual(config.advertisedListeners, [plaintext("CONTROLLER", "localhost", 9093)]);
});

test("--set overrides the environment, which overrides the file", () => {
  const config = readValid(COMBINED, {
    environment: { KAFKA_NUM_PARTITIONS: "7", KAFKA_BROKER_RACK: "r1", KAFKA_LOG_RETENTION_HOURS: "1" },
    overrides: new Map([["num.partitions", "9"]]),
  });
  assert.equal(config.number("num.partitions"), 9);
  assert.equal(config.number("log.retention.hours"), 1);
  assert.equal(config.rack, "r1");
});

test("an invalid value is reported with its name, line and allowed values", () => {
  assert.deepEqual(problemMessages(`${COMBINED}num.io.threads=many\ndelete.topic.enable=perhaps\n`), [
    "num.io.threads=many (line 15): it must be a whole number from -2147483648 to 2147483647.",
    "delete.topic.enable=perhaps (line 16): it must be true or false.",
  ]);
  assert.deepEqual(problemMessages(COMBINED, { overrides: new Map([["num.partitions", "0"]]) }), [
    "num.partitions=0: it must be at least 1.",
  ]);
});

test("missing required configs are reported", () => {
  assert.deepEqual(problemMessages(""), [
    "process.roles (not set): it is required.",
    "node.id (not set): it is required.",
    "controller.listener.names (not set): it is required.",
  ]);
  assert.deepEqual(problemMessages(BROKER.replace(/controller.quorum.bootstrap.*/, "")), [
    "controller.quorum.voters (not set): set it or controller.quorum.bootstrap.servers to the controllers.",
  ]);
});

test("unknown config names cause warnings, not errors", () => {
  const { problems, warnings } = read(
    `${COMBINED}num.partition=3\nzookeeper.connect=z:1\nlistener.name.a.ssl.keystore.type=PEM\n`,
  );
  assert.deepEqual(problems, []);
  assert.deepEqual(
    warnings.map((warning) => warning.message),
    [
      "num.partition=[hidden] (line 15): unknown config; did you mean num.partitions? It is ignored.",
      "zookeeper.connect=[hidden] (line 16): Apache Kafka removed it; it is ignored.",
      "listener.name.a.ssl.keystore.type=PEM (line 17): no listener has the lower-case name a; the config is ignored.",
    ],
  );
});

test("the warning about a renamed config gives its new name", () => {
  const { warnings } = read(`${COMBINED}holdfast.unread.answers.max.bytes=3000000\n`);
  assert.match(warnings[0].message, /its name is now holdfast\.buffered\.responses\.max\.bytes; it is ignored/);
});

test("the names that other images derive from their store variables cause no warning", () => {
  assert.deepEqual(read(`${COMBINED}ssl.keystore.filename=a.jks\nssl.key.credentials=key\n`).warnings, []);
});

test("thousands of unknown config names are summarized in a few warnings", () => {
  const text = Array.from({ length: 100_000 }, (_, index) => `some.name.${index}=1\n`).join("");
  const { problems, warnings } = read(COMBINED + text);
  assert.deepEqual(problems, []);
  assert.equal(warnings.length, 21);
  assert.match(
    warnings[20].message,
    /^some\.name\.20=\[hidden\] \(line 35\): unknown config, and so are 99979 more; all are ignored/,
  );
});

test("a warning about an unknown config hides its value, whatever its name", () => {
  const { warnings } = read(COMBINED, { environment: { KAFKA_SASL_PASSWORD: "s3cret", KAFKA_TOPIC: "orders" } });
  assert.deepEqual(
    warnings.map(({ message }) => message.split(":")[0]),
    ["sasl.password=[hidden]", "topic=[hidden]"],
  );
});

test("an invalid escape, such as an unescaped backslash in a path, is an error", () => {
  assert.deepEqual(problemMessages(`${COMBINED}metadata.log.dir=C:\\users\\me\n`), [
    "metadata.log.dir=C:usersme (line 15): invalid escape \\users: write \\u and four hexadecimal digits, or \\\\ for a backslash.",
  ]);
});

test("broker.id must equal node.id", () => {
  assert.equal(readValid(COMBINED.replace("node.id", "broker.id")).nodeId, 1);
  assert.deepEqual(problemMessages(`${COMBINED}broker.id=2`), [
    "broker.id=2 (line 15): it must be the same as node.id, 1.",
  ]);
});

test("listeners and voters must match the node's roles", () => {
  assert.match(
    problemMessages(CONTROLLER.replace("node.id=1", "node.id=5"))[0],
    /the voters must include this controller, node 5/,
  );
  assert.match(
    problemMessages(BROKER.replace(/controller.quorum.bootstrap.*/, "controller.quorum.voters=2@a:1"))[0],
    /the voters must not include node/,
  );
  assert.match(
    problemMessages(CONTROLLER.replace("CONTROLLER://:9093", "CONTROLLER://:9093,X://:1"))[0],
    /no security protocol for the listener X/,
  );
  assert.match(
    problemMessages(CONTROLLER.replace("CONTROLLER://:9093", "CONTROLLER://:9093,PLAINTEXT://:1"))[0],
    /a controller can only have listeners from controller\.listener\.names, not PLAINTEXT/,
  );
  assert.match(
    problemMessages(BROKER.replace("PLAINTEXT://localhost:9092", "PLAINTEXT://a:9092,CONTROLLER://a:9093"))[0],
    /a node that is only a broker must not have a controller listener: CONTROLLER/,
  );
  assert.match(
    problemMessages(BROKER.replace("listeners=PLAINTEXT://localhost:9092", "listeners=PLAINTEXT://0.0.0.0:9092"))[0],
    /clients cannot connect to 0\.0\.0\.0/,
  );
  assert.match(problemMessages(`${BROKER}inter.broker.listener.name=OTHER`)[0], /no security protocol for OTHER/);
  assert.match(problemMessages(`${BROKER}advertised.listeners=SSL://a:1`)[0], /listeners must include SSL/);
  assert.match(
    problemMessages(COMBINED.replace(/^listeners.*/m, "listeners=PLAINTEXT://:9092,CONTROLLER://:9092"))[0],
    /ports must be unique/,
  );
  assert.match(
    problemMessages(COMBINED.replace(/^listeners.*/m, "listeners=9092"))[0],
    /"9092" is not of the form NAME:\/\/HOST:PORT/,
  );
});

test("an IPv4 and an IPv6 listener may share a port", () => {
  const map = "listener.security.protocol.map=A:PLAINTEXT,B:PLAINTEXT,CONTROLLER:PLAINTEXT";
  const listeners = "listeners=A://127.0.0.1:9092,B://[::1]:9092";
  const text = BROKER.replace(/^listeners.*/m, `${listeners}\n${map}\ninter.broker.listener.name=A`);
  assert.deepEqual(readValid(text).listeners[1], plaintext("B", "::1", 9092));
});

test("a config that requires an unsupported feature is rejected with an explanation", () => {
  assert.match(
    problemMessages(`${COMBINED}authorizer.class.name=com.example.Mine`)[0],
    /com\.example\.Mine cannot be loaded; only Kafka's default, .*\.StandardAuthorizer, is built in/,
  );
  assert.match(
    problemMessages(`${COMBINED}remote.log.storage.system.enable=true`)[0],
    /rsm.config.dir.*a directory that all brokers share/,
  );
});

const SASL = COMBINED.replace(/^listeners.*/m, "listeners=PLAINTEXT://:9092,SASL_SSL://:9094,CONTROLLER://:9093");
const PLAIN_JAAS = "listener.name.sasl_ssl.plain.sasl.jaas.config";

test("a SASL listener requires supported mechanisms and valid JAAS lines", () => {
  const problemsOf = (...lines: string[]): string[] => problemMessages(`${SASL}${lines.join("\n")}\n`);
  assert.match(problemsOf()[0], /sasl\.enabled\.mechanisms \(not set\): GSSAPI is not supported.*PLAIN, SCRAM-SHA-256/);
  const plain = "sasl.enabled.mechanisms=PLAIN";
  assert.match(
    problemsOf(plain)[0],
    /^listener\.name\.sasl_ssl\.plain\.sasl\.jaas\.config \(not set\): PLAIN needs it/,
  );
  const [malformed] = problemsOf(plain, `${PLAIN_JAAS}=PlainLoginModule required user_a="canary";`);
  assert.match(malformed, /=\[hidden\] \(line \d+\): the login module must be one of org\.apache/);
  assert.doesNotMatch(malformed, /canary/);
  const line = 'org.apache.kafka.common.security.plain.PlainLoginModule required user_a="b";';
  assert.deepEqual(problemsOf(plain, `${PLAIN_JAAS}=${line}`), []);
  assert.deepEqual(problemsOf("sasl.enabled.mechanisms=SCRAM-SHA-512"), []);
});

test("super.users must list typed principals, including those of dedicated controllers", () => {
  const authorizer = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer\n";
  assert.deepEqual(problemMessages(`${COMBINED}${authorizer}`), []);
  assert.match(problemMessages(`${CONTROLLER}${authorizer}`)[0], /^super\.users.* must contain the controllers' users/);
  assert.deepEqual(problemMessages(`${CONTROLLER}${authorizer}super.users=User:CN=a,O=b; User:admin;`), []);
  assert.match(
    problemMessages(`${COMBINED}${authorizer}super.users=User:admin;bob`)[0],
    /bob must have the form TYPE:NAME/,
  );
  assert.match(read(`${COMBINED}super.users=User:admin`).warnings[0].message, /no effect without authorizer\.class/);
});

test("invalid rules in ssl.principal.mapping.rules are errors", () => {
  const tls = COMBINED.replace(/^listeners.*/m, "listeners=PLAINTEXT://:9092,SSL://:9094,CONTROLLER://:9093");
  assert.deepEqual(problemMessages(`${tls}ssl.principal.mapping.rules=RULE:^CN=(.*?),.*$/$1/L,DEFAULT`), []);
  assert.match(
    problemMessages(`${tls}ssl.principal.mapping.rules=CN`)[0],
    /^ssl\.principal\.mapping\.rules=CN .*RULE:PATTERN/,
  );
});

test("contradictory properties are errors", () => {
  assert.match(problemMessages(`${COMBINED}log.retention.ms=0`)[0], /^log\.retention\.ms=0 .*at least 1, or -1/);
  assert.match(
    problemMessages(`${COMBINED}replica.lag.time.max.ms=100`)[0],
    /^replica\.fetch\.wait\.max\.ms \(not set\)/,
  );
  assert.match(
    problemMessages(`${COMBINED}group.consumer.session.timeout.ms=10`)[0],
    /at least group\.consumer\.min\.session/,
  );
  assert.match(problemMessages(`${COMBINED}cordoned.log.dirs=/x`)[0], /must be one of the log directories/);
});

test("http.listeners sets the address of the HTTP server", () => {
  assert.deepEqual(readValid(`${COMBINED}http.listeners=http://127.0.0.1:8080`).http, {
    host: "127.0.0.1",
    port: 8080,
  });
  assert.deepEqual(readValid(`${COMBINED}http.listeners=:8080`).http, { host: "", port: 8080 });
  assert.match(problemMessages(`${COMBINED}http.listeners=8080`)[0], /HOST:PORT/);
});

test("replication defaults to at most three replicas, with a majority required to be in sync", () => {
  const config = readValid(COMBINED);
  assert.deepEqual(
    [0, 1, 2, 3, 9].map((brokers) => defaultReplicationFactor(config, brokers)),
    [1, 1, 2, 3, 3],
  );
  assert.equal(config.number("min.insync.replicas"), 2);
  assert.equal(readValid(`${COMBINED}default.replication.factor=5`).number("min.insync.replicas"), 3);
  assert.equal(readValid(`${COMBINED}min.insync.replicas=1`).number("min.insync.replicas"), 1);
});

test("reading an unknown config, or reading a config as the wrong type, fails an assertion", () => {
  const config = nodeConfigOf(
    Object.fromEntries([...parseProperties(CONTROLLER)].map(([name, { value }]) => [name, value])),
  );
  // @ts-expect-error: no config has this name.
  assert.throws(() => config.number("no.such.config"), /no config is named no\.such\.config/);
  // @ts-expect-error: the config is a number.
  assert.throws(() => config.boolean("num.partitions"), /not a boolean/);
  assert.throws(() => nodeConfigOf({}), /process\.roles/);
});

test("a misspelt config of the remote store gets a warning", () => {
  const { warnings } = read(`${COMBINED}remote.log.storage.system.enable=true\nrsm.config.dir=/a\nrsm.config.dirs=/b`);
  assert.match(warnings.map(({ message }) => message).join(), /rsm.config.dirs.*did you mean rsm.config.dir\?/);
});

test("a Java class that would validate certificates stops the start", () => {
  assert.match(
    read(`${COMBINED}ssl.engine.factory.class=com.example.Pinned`).problems[0].message,
    /would not validate/,
  );
});
