// biome-ignore-all lint/suspicious/noTemplateCurlyInString: this is the syntax of config providers

import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../base/random.ts";
import type { NodeConfig } from "../node-config.ts";
import { nodeConfigFrom } from "../node-config-from.ts";
import { parseProperties } from "../properties.ts";
import { formatJaas, parseJaas, parseJaasFile } from "./jaas.ts";
import { listenerMechanisms, peerLogin } from "./login-settings.ts";
import { PLAIN as PLAIN_MECHANISM, plainUsers } from "./mechanisms/passwords.ts";

const PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required";
const NODE = `
process.roles=broker,controller
node.id=1
controller.quorum.voters=1@localhost:9093
controller.listener.names=CONTROLLER
inter.broker.listener.name=INNER
listeners=APPS://:9092,CONTROLLER://:9093,INNER://:9094
`;

function load(
  protocol: string,
  lines: string,
  environment: Record<string, string> = {},
  files: Record<string, string> = {},
) {
  const map = `listener.security.protocol.map=APPS:${protocol},INNER:${protocol},CONTROLLER:PLAINTEXT\n`;
  const read = (path: string) => (path in files ? { text: files[path] } : { problem: "the file does not exist" });
  const properties = parseProperties(NODE + map + lines);
  const result = nodeConfigFrom({ properties, environment, files: { read, environment }, workingDirectory: "/" });
  const messages = [...result.problems, ...result.warnings].map(({ message }) => message).join("\n");
  return { ...result, config: result.config as NodeConfig, messages };
}

const usersOf = (config: NodeConfig, listener: string) =>
  Object.fromEntries(plainUsers(listenerMechanisms(config, listener)[0]));
const USES_PLAIN = "sasl.enabled.mechanisms=PLAIN\nsasl.mechanism.inter.broker.protocol=PLAIN\n";

test("a JAAS file provides the logins of listeners that have no JAAS line", () => {
  const environment = { KAFKA_OPTS: '-Xmx1g -Dsecret=s3 -Djava.security.auth.login.config="/etc/my kafka/jaas.conf"' };
  const files = {
    "/etc/my kafka/jaas.conf": `KafkaServer { ${PLAIN} username=b password="$\{secret}" user_b="$\{secret}"; };`,
  };
  const own = `listener.name.apps.plain.sasl.jaas.config=${PLAIN} user_shop="own";`;
  const { config, messages } = load("SASL_PLAINTEXT", USES_PLAIN + own, environment, files);
  assert.equal(messages, "");
  assert.deepEqual([usersOf(config, "APPS"), usersOf(config, "INNER")], [{ shop: "own" }, { b: "s3" }]);
  assert.equal(peerLogin(config, "INNER", PLAIN_MECHANISM)?.options.get("password"), "s3");
  assert.equal(
    load("SASL_PLAINTEXT", USES_PLAIN, environment).messages,
    "The JAAS file /etc/my kafka/jaas.conf in KAFKA_OPTS: the file does not exist.",
  );
  assert.equal(load("PLAINTEXT", "", environment).messages, "", "without SASL, the file is not read");
});

test("the variables of apache/kafka and confluentinc/cp-kafka name files in /etc/kafka/secrets", () => {
  const environment = { KAFKA_SSL_KEYSTORE_FILENAME: "broker.jks", KAFKA_SSL_KEYSTORE_CREDENTIALS: "creds" };
  const { config, messages, origins } = load("SSL", "", environment, { "/etc/kafka/secrets/creds": "canary\r\n" });
  assert.equal(messages, "");
  assert.equal(config.properties.get("ssl.keystore.location"), "/etc/kafka/secrets/broker.jks");
  assert.equal(config.properties.get("ssl.keystore.password"), "canary");
  assert.equal(origins.get("ssl.keystore.location"), "KAFKA_SSL_KEYSTORE_FILENAME");
  assert.equal(
    load("SSL", "", environment).messages,
    "KAFKA_SSL_KEYSTORE_CREDENTIALS: /etc/kafka/secrets/creds: the file does not exist.",
  );
});

test("the variables of bitnami/kafka provide users and stores, but no default passwords", () => {
  const environment = {
    KAFKA_CFG_SASL_MECHANISM_INTER_BROKER_PROTOCOL: "PLAIN",
    KAFKA_CLIENT_USERS: "shop,billing",
    KAFKA_CLIENT_PASSWORDS: 'a"1,b',
    KAFKA_INTER_BROKER_USER: "broker",
    KAFKA_INTER_BROKER_PASSWORD_FILE: "/run/secret",
    KAFKA_CERTIFICATE_PASSWORD: "canary",
    KAFKA_TLS_APPS_CLIENT_AUTH: "requested",
  };
  const files = { "/run/secret": "c\n", "/bitnami/kafka/config/certs/kafka.keystore.jks": "" };
  const { config, messages, scramUsers } = load("SASL_SSL", "", environment, files);
  assert.equal(messages, "");
  assert.deepEqual(usersOf(config, "APPS"), { shop: 'a"1', billing: "b" });
  assert.equal(peerLogin(config, "INNER", PLAIN_MECHANISM)?.options.get("password"), "c");
  assert.equal(scramUsers.length, 6);
  const names = [
    "ssl.keystore.location",
    "listener.name.apps.ssl.client.auth",
    "listener.name.inner.ssl.client.auth",
    "ssl.client.auth",
  ];
  assert.deepEqual(
    names.map((name) => config.properties.get(name)),
    ["/bitnami/kafka/config/certs/kafka.keystore.jks", "requested", undefined, "required"],
  );
  const messagesWith = (more: Record<string, string>) =>
    load("SASL_SSL", "", { ...environment, ...more }, files).messages;
  assert.match(
    messagesWith({ KAFKA_CLIENT_PASSWORDS: "" }),
    /^KAFKA_CLIENT_USERS has 2 and KAFKA_CLIENT_PASSWORDS has 0: each user needs one password/,
  );
  assert.match(messagesWith({ KAFKA_TLS_CLIENT_AUTH: "always" }), /^KAFKA_TLS_CLIENT_AUTH=always: it must be required/);
});

test("Bitnami's stores require client certificates, even if configs name them", () => {
  const store = "/opt/bitnami/kafka/config/certs/kafka.keystore.jks";
  const clientAuth = (variable: string, path: string) =>
    load("SSL", "", { [variable]: path }, { [path]: "" }).config.text("ssl.client.auth");
  assert.equal(clientAuth("KAFKA_CFG_SSL_KEYSTORE_LOCATION", store), "required");
  assert.equal(clientAuth("KAFKA_SSL_KEYSTORE_LOCATION", store), "none");
  assert.equal(clientAuth("KAFKA_CFG_SSL_KEYSTORE_LOCATION", "/own.jks"), "none");
});

test("a reference that a config provider cannot resolve is an error, and resolved values stay out of messages", () => {
  const providers = ["file", "env"].map(
    (alias, index) =>
      `config.providers.${alias}.class=org.apache.kafka.common.config.provider.${["File", "EnvVar"][index]}ConfigProvider\n`,
  );
  const resolve = (line: string) =>
    load(
      "PLAINTEXT",
      `config.providers=file,env\n${providers.join("")}${line}`,
      { COUNT: "4" },
      { "C:/a.properties": "n=5\nx=canary" },
    );
  assert.equal(resolve("num.partitions=${env:COUNT}${file:C:/a.properties:n}").config.number("num.partitions"), 45);
  for (const [line, message] of [
    ["num.partitions=${env:NONE}", /cannot resolve \$\{env:NONE\}: the environment variable is not set/],
    ["num.partitions=${file:C:/a.properties:y}", /the file has no property y/],
    ["num.partitions=${file:C:/a.properties:x}", /^num.partitions=\[hidden\]/],
    ["num.partitions=${env:COUNT}\nconfig.providers.env.param.allowlist.pattern=KAFKA_.*", /allowlist/],
    ["num.partitions=${file:C:/a.properties:n}\nconfig.providers.file.param.allowed.paths=C:/a", /allowed.paths/],
    ["config.providers.file.class=org.example.Vault", /^config.providers.file.class.*it must be FileConfigProvider or/],
  ] as const) {
    assert.match(resolve(line).messages, message);
    assert.doesNotMatch(resolve(line).messages, /canary/);
  }
});

test("the value of an unknown config is never shown, and a misspelt guard is an error", () => {
  const stray = load("PLAINTEXT", 'user_alice="canary";');
  assert.match(stray.messages, /^user_alice=\[hidden\]/);
  for (const name of ["authoriser.class.name", "ssl.client.Auth", "listener.name.apps.ssl.clientauth"])
    assert.match(load("PLAINTEXT", `${name}=x`).problems[0].message, /could expose data/);
});

test("a Java class that would validate logins is an error, because the node would not ask it", () => {
  const messagesWith = (name: string) =>
    load("PLAINTEXT", `listener.name.apps.plain.sasl.server.callback.handler.class=${name}`).messages;
  assert.match(messagesWith("org.example.Ldap"), /=org.example.Ldap \(line \d+\): Java classes are not supported/);
  assert.equal(messagesWith("org.apache.kafka.common.security.plain.internals.PlainServerCallbackHandler"), "");
});

test("an authorizer with a plain-text controller listener causes a warning unless anonymous users have rights", () => {
  const authorizer = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer\n";
  assert.match(load("PLAINTEXT", `${authorizer}super.users=User:admin`).messages, /CONTROLLER .* User:ANONYMOUS/);
  assert.equal(load("PLAINTEXT", `${authorizer}super.users=User:ANONYMOUS`).messages, "");
});

test("any options survive formatting as a JAAS line, and no text makes the JAAS parsers throw", () => {
  const random = new SeededRandom(1);
  const pieces = [
    "KafkaServer",
    "{",
    "}",
    ";",
    PLAIN,
    "a",
    "=",
    '"',
    "'",
    "\\",
    "/*",
    "*/",
    "//",
    "\n",
    " ",
    "$",
    "ä",
    "1",
    "\r",
  ];
  const text = (count: number): string =>
    Array.from({ length: random.below(count) }, () => random.pick(pieces)).join("");
  for (let round = 0; round < 1000; round++) {
    const entry = { module: "plain", options: new Map([[text(4), text(8)]]) } as const;
    assert.deepEqual(parseJaas(formatJaas(entry)), entry);
    const file = `KafkaServer { ${formatJaas(entry)} };`;
    const at = random.below(file.length);
    const result = parseJaasFile(file.slice(0, at) + text(4) + file.slice(at + random.below(3)), () => undefined);
    assert.ok(result instanceof Map || result.length > 0);
  }
  assert.equal(typeof parseJaasFile(`${" /**/ // a\n".repeat(200)}#`, () => undefined), "string", "no backtracking");
});

test("Bitnami's variables stand in only for the JAAS file that its image would generate", () => {
  const path = "/opt/bitnami/kafka/config/kafka_jaas.conf";
  const naming = (file: string) => ({
    ...{ KAFKA_CLIENT_USERS: "shop", KAFKA_CLIENT_PASSWORDS: "s" },
    ...{ KAFKA_INTER_BROKER_USER: "b", KAFKA_INTER_BROKER_PASSWORD: "p" },
    KAFKA_OPTS: `-Djava.security.auth.login.config=${file}`,
  });
  assert.deepEqual(usersOf(load("SASL_PLAINTEXT", USES_PLAIN, naming(path)).config, "APPS"), { shop: "s" });
  const files = { [path]: `KafkaServer { ${PLAIN} username=b password=p user_b=p; };` };
  assert.deepEqual(usersOf(load("SASL_PLAINTEXT", USES_PLAIN, naming(path), files).config, "APPS"), { b: "p" });
  assert.match(load("SASL_PLAINTEXT", USES_PLAIN, naming("/etc/jaas.conf")).messages, /does not exist/);
});
