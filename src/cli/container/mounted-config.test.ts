import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { type TestContext, test } from "node:test";
import { describeIgnoredVariables } from "./ignored-variables.ts";
import { applyMountedConfig } from "./mounted-config.ts";
import { findUnusedFiles } from "./unused-files.ts";

const BITNAMI = "/bitnami/kafka/config/server.properties";
const APACHE = "/mnt/shared/config/server.properties";
const DEFAULTS = "/etc/kafka/docker/server.properties";

function mount(t: TestContext, files: Record<string, string | Buffer>): string {
  const root = mkdtempSync(join(tmpdir(), "holdfast-mounts-"));
  t.after(() => rmSync(root, { recursive: true }));
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(root + path), { recursive: true });
    writeFileSync(root + path, text);
  }
  return root;
}

test("variables override Apache's file, and Bitnami's file replaces all but Holdfast's own", (t) => {
  for (const [path, expected] of [
    [APACHE, "9"],
    ["/opt/bitnami/kafka/config/server.properties", "9"],
    [BITNAMI, undefined],
  ] as const) {
    const root = mount(t, { [path]: "num.partitions=3" });
    const environment = { KAFKA_NUM_PARTITIONS: "9", KAFKA_CFG_NUM_PARTITIONS: "9", KAFKA_HOLDFAST_ACK_AFTER: "fsync" };
    assert.equal(applyMountedConfig(root, environment).config, root + path);
    const { KAFKA_NUM_PARTITIONS, KAFKA_CFG_NUM_PARTITIONS, KAFKA_HOLDFAST_ACK_AFTER } = environment;
    assert.deepEqual(
      [KAFKA_NUM_PARTITIONS, KAFKA_CFG_NUM_PARTITIONS, KAFKA_HOLDFAST_ACK_AFTER],
      [expected, expected, "fsync"],
    );
  }
});

test("a setting for access or retention that would have no effect stops the start", (t) => {
  const cases: [Record<string, string>, NodeJS.ProcessEnv, RegExp][] = [
    [{ [BITNAMI]: "" }, { KAFKA_CFG_LOG_RETENTION_HOURS: "1" }, /log.retention.hours in KAFKA_CFG_LOG_RETENTION_HOURS/],
    [{ [BITNAMI]: "" }, { KAFKA_CFG_LISTENER_NAME_A_SSL_CLIENT_AUTH: "required" }, /listener.name.a.ssl.client.auth/],
    [{ [APACHE]: "", [BITNAMI]: "super.users=User:a" }, {}, /mnt.*super.users in .*bitnami/],
    [{ [DEFAULTS]: "log.retention.ms=-1" }, { KAFKA_NODE_ID: "1" }, /the environment.*log.retention.ms/],
    [{ [`${BITNAMI}/file`]: "" }, {}, /server.properties: the file cannot be read/],
    [{}, { KAFKA_EXTRA_FLAGS: "--daemon" }, /KAFKA_EXTRA_FLAGS/],
  ];
  for (const [files, environment, message] of cases)
    assert.throws(() => applyMountedConfig(mount(t, files), environment), { message, exitCode: 2 });
});

test("a variable may repeat the file's value, whatever the file's encoding", (t) => {
  const text = "\ufefflog.retention.hours = -1 \r\n";
  for (const content of [text, Buffer.from(text, "utf16le")]) {
    const root = mount(t, { [BITNAMI]: content });
    assert.equal(applyMountedConfig(root, { KAFKA_CFG_LOG_RETENTION_HOURS: "-1" }).config, root + BITNAMI);
  }
});

test("Apache's default file applies without variables, and Bitnami's flags override everything", (t) => {
  const root = mount(t, { [DEFAULTS]: "log.retention.ms=-1" });
  const environment = { KAFKA_BROKERS: "localhost:9092", KAFKA_EXTRA_FLAGS: "--override a=1 --override=b=2" };
  assert.deepEqual(applyMountedConfig(root, environment), { config: root + DEFAULTS, set: ["a=1", "b=2"] });
});

test("the file of kafka-server-start replaces the other files and the variables", (t) => {
  const root = mount(t, { "/own.properties": "num.partitions=3", [APACHE]: "log.retention.ms=1" });
  const [own, environment] = [`${root}/own.properties`, { KAFKA_NUM_PARTITIONS: "9" }];
  assert.equal(applyMountedConfig(root, environment, own).config, own);
  assert.equal(environment.KAFKA_NUM_PARTITIONS, undefined);
  assert.throws(() => applyMountedConfig(root, { KAFKA_SUPER_USERS: "User:a" }, own), /super.users/);
});

test("a guarded variable is named if the other image has ignored it", () => {
  const named = (environment: NodeJS.ProcessEnv, directory = "/data") =>
    describeIgnoredVariables(environment, directory).map((text) => text.match(/KAFKA_\w+/g)?.join(" "));
  const bitnami = { KAFKA_CFG_PROCESS_ROLES: "broker", KAFKA_CFG_SUPER_USERS: "User:a", KAFKA_CFG_LISTENERS: "A://:1" };
  const harmless = { KAFKA_SUPER_USERS: "User:a", KAFKA_LISTENERS: "B://:2", KAFKA_MAX_CONNECTIONS: "9" };
  assert.deepEqual(named({ ...bitnami, ...harmless }), []);
  assert.deepEqual(named({ ...bitnami, KAFKA_SUPER_USERS: "User:b", KAFKA_SSL_CLIENT_AUTH: "none" }), [
    "KAFKA_SSL_CLIENT_AUTH KAFKA_CFG_SSL_CLIENT_AUTH",
    "KAFKA_SUPER_USERS KAFKA_CFG_SUPER_USERS",
  ]);
  const differing = {
    KAFKA_LISTENER_NAME_SASL_SSL_PLAIN_SASL_JAAS_CONFIG: "left over",
    KAFKA_SSL_PRINCIPAL_MAPPING_RULES: "RULE:^CN=(.*)\\\\.example$/$1/",
  };
  assert.deepEqual(named(differing).sort(), Object.keys(differing));
  assert.deepEqual(named({ KAFKA_LISTENER_NAME_SASL__SSL_PLAIN_SASL_JAAS_CONFIG: "in use" }), []);
  const withJaas = (name: string) =>
    named({ ...bitnami, KAFKA_CLIENT_USERS: "app", KAFKA_OPTS: `-Djava.security.auth.login.config=/config/${name}` });
  assert.deepEqual([withJaas("kafka_jaas.conf"), withJaas("own.conf")], [[], ["KAFKA_CLIENT_USERS"]]);
  const mixed = { KAFKA_PROCESS_ROLES: "broker", KAFKA_LOG_RETENTION_MS: "1", KAFKA_CFG_SUPER_USERS: "User:a" };
  assert.deepEqual(named(mixed), ["KAFKA_CFG_SUPER_USERS KAFKA_SUPER_USERS"]);
  assert.deepEqual(named(mixed, "/bitnami/kafka/data"), ["KAFKA_LOG_RETENTION_MS KAFKA_CFG_LOG_RETENTION_MS"]);
});

test("unused configs and scripts are found at any mounted path", (t) => {
  const mounts = ["/", "/etc/resolv.conf", "/my\\040files", "/kafka_config", "/volume", "/key.jks"];
  const root = mount(t, {
    "/proc/self/mountinfo": mounts.map((path) => `1 1 0:1 / ${path} rw\n`).join(""),
    "/docker-entrypoint-initdb.d/acls.sh": "kafka_server_conf_set authorizer.class.name A\n# ssl.client.auth=none",
    "/etc/kafka/kafka.env": "export KAFKA_SSL_CLIENT_AUTH=required",
    "/etc/resolv.conf": "",
    "/kafka_config": Buffer.from("\ufefflog.retention.ms=-1\r\nsuper.users=User:a\r\n", "utf16le"),
    "/key.jks": "",
    "/my files/client.properties": "sasl.mechanism=PLAIN",
    "/my files/deep/env": "export KAFKA_CFG_SSL_CLIENT_AUTH=required",
    "/my files/deep/logins.conf": "KafkaServer {};",
    "/my files/secrets.properties": "",
    "/my files/start.sh": "",
    "/opt/kafka/config/kraft/broker.properties": "node.id=1",
    "/volume/data/meta.properties": "node.id=1",
    [APACHE]: "node.id=1",
  });
  const given = { "super.users": "User:a", "ssl.key.password": `\${file:${root}/my files/secrets.properties:key}` };
  const unused = findUnusedFiles(root, root + APACHE, new Map(Object.entries(given)));
  assert.deepEqual(
    unused.map(({ path, kind, lost }) => [path.slice(root.length), kind, ...lost]),
    [
      ["/docker-entrypoint-initdb.d/acls.sh", "init script", "authorizer.class.name"],
      ["/etc/kafka/kafka.env", "script", "ssl.client.auth"],
      ["/kafka_config", "broker config", "log.retention.ms"],
      ["/my files/client.properties", "other config"],
      ["/my files/deep/env", "script", "ssl.client.auth"],
      ["/my files/deep/logins.conf", "JAAS file"],
      ["/my files/start.sh", "script"],
      ["/opt/kafka/config/kraft/broker.properties", "broker config"],
    ],
  );
});

test("a file's setting for access or retention is lost unless the node has that very value", (t) => {
  const given = new Map([
    ["ssl.client.auth", "none"],
    ["listener.name.public.ssl.enabled.protocols", "TLSv1.2"],
    ["ssl.enabled.protocols", "TLSv1.3"],
    ["log.retention.hours", "24"],
  ]);
  for (const [name, text, ...lost] of [
    ["a.sh", "sed -i 's/ssl.client.auth=none/ssl.client.auth=required/' $1", "ssl.client.auth"],
    ["a.sh", "sed -i '/^ssl\\.client\\.auth/s/none/required/' $1", "ssl.client.auth"],
    [
      "a.sh",
      "export KAFKA_CFG_LOG_RETENTION_HOURS=240 KAFKA_SSL_CIPHER_SUITES=A",
      "log.retention.hours",
      "ssl.cipher.suites",
    ],
    ["a.sh", "export KAFKA_SSL_CLIENT_AUTH=$MODE", "ssl.client.auth"],
    ["a.sh", 'export KAFKA_LOG_RETENTION_HOURS="24"\necho ssl.enabled.protocols=TLSv1.3 >> $1'],
    ["a.sh", "kafka-topics.sh --create --config retention.ms=1 --command-config <(echo ssl.truststore.type=PEM)"],
    ["b.properties", "node.id=1\nssl.enabled.protocols=TLSv1.3", "listener.name.public.ssl.enabled.protocols"],
    ["java.security", "jdk.tls.disabledAlgorithms=SSLv3, \\\n  TLSv1.2", "jdk.tls.disabledAlgorithms"],
  ]) {
    const root = mount(t, { [`/etc/kafka/${name}`]: text });
    assert.deepEqual(findUnusedFiles(root, undefined, given)[0].lost, lost, text);
  }
});

test("Bitnami's image reads underscores in its own way, and has other names for the users", () => {
  const ignored = (variable: string) =>
    describeIgnoredVariables({ KAFKA_CFG_PROCESS_ROLES: "broker", [variable]: "none" }, "/data").join();
  assert.equal(ignored("KAFKA_CFG_LISTENER_NAME_SASL_SSL_SSL_CLIENT_AUTH"), "");
  for (const name of ["SASL__SSL_SSL_CLIENT_AUTH", "MY__NET_SSL_CLIENT_AUTH", "A_SCRAM___SHA___256_SASL_JAAS_CONFIG"])
    assert.match(ignored(`KAFKA_CFG_LISTENER_NAME_${name}`), /^The former image ignores /, name);
  assert.match(ignored("KAFKA_BROKER_USER"), /Name it KAFKA_CLIENT_USERS/);
});
