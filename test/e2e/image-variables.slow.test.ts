import assert from "node:assert/strict";
import { cpSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { KEY_STORES } from "../../src/runtime/network/key-stores/examples.test.support.ts";
import { engine, until } from "../support/cluster.ts";
import { CommandLine } from "../support/command-line.ts";
import { freePorts } from "../support/node-group.ts";

// Starts a secured node from the variables of Kafka's Docker images, and logs in to it.

const skip = engine === "kafka" && "Apache Kafka's images have their own start scripts";
const PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required";
let shell: CommandLine;

function file(name: string, content: string | Buffer): string {
  writeFileSync(join(shell.scratch, name), content);
  return join(shell.scratch, name);
}

before(async () => {
  shell = await CommandLine.open();
  for (const name of ["kafka.keystore.jks", "kafka.truststore.jks"]) file(name, Buffer.from(KEY_STORES.jks, "base64"));
});
after(() => shell.close());

async function nodeVariables(prefix: string): Promise<{ address: string; variables: Record<string, string> }> {
  const {
    brokers: [port],
    controllers: [controller],
  } = await freePorts(1);
  const own = {
    NODE_ID: "1",
    PROCESS_ROLES: "broker,controller",
    LOG_DIRS: join(shell.scratch, `data-${port}`),
    LISTENERS: `SASL_SSL://127.0.0.1:${port},CONTROLLER://127.0.0.1:${controller}`,
    LISTENER_SECURITY_PROTOCOL_MAP: "SASL_SSL:SASL_SSL,CONTROLLER:SASL_PLAINTEXT",
    CONTROLLER_LISTENER_NAMES: "CONTROLLER",
    CONTROLLER_QUORUM_VOTERS: `1@127.0.0.1:${controller}`,
    INTER_BROKER_LISTENER_NAME: "SASL_SSL",
    SASL_MECHANISM_INTER_BROKER_PROTOCOL: "PLAIN",
    SASL_MECHANISM_CONTROLLER_PROTOCOL: "PLAIN",
  };
  return {
    address: `127.0.0.1:${port}`,
    variables: Object.fromEntries(Object.entries(own).map(([name, value]) => [prefix + name, value])),
  };
}

/** Starts the node, and creates a topic with a client file in librdkafka's form. */
async function assertLogsIn(
  address: string,
  variables: Record<string, string>,
  mechanism: string,
  flags: string[] = [],
): Promise<void> {
  const store = join(shell.scratch, "kafka.keystore.jks").replaceAll("\\", "/");
  const login = `security.protocol=SASL_SSL\nsasl.mechanisms=${mechanism}\nsasl.username=shop\nsasl.password=secret`;
  const client = file(
    "client.properties",
    `${login}\nssl.truststore.location=${store}\nssl.keystore.location=${store}\nssl.keystore.password=canary`,
  );
  const node = shell.start(["serve", ...flags], "", variables);
  let log = "";
  node.child.stderr?.on("data", (chunk: Buffer) => {
    log += chunk.toString();
  });
  try {
    await until(
      "the node is ready or has exited",
      60_000,
      async () => /is ready/.test(log) || node.child.exitCode !== null,
    );
    assert.match(log, /is ready/);
    assert.doesNotMatch(log, /unknown config|canary|secret/);
    await shell.out("topic", "create", "orders", "--bootstrap-server", address, "--command-config", client);
  } finally {
    node.child.kill();
    await node.ended;
  }
}

test("a node starts with the key store variables and the JAAS file of apache/kafka and confluentinc/cp-kafka", {
  skip,
}, async () => {
  const { address, variables } = await nodeVariables("KAFKA_");
  const jaas = file("jaas.conf", `KafkaServer { ${PLAIN} username=b password=b user_b=b user_shop=secret; };`);
  const secured = {
    ...variables,
    CLUSTER_ID: "images",
    KAFKA_SASL_ENABLED_MECHANISMS: "PLAIN",
    KAFKA_OPTS: `-Djava.security.auth.login.config="${jaas}"`,
    KAFKA_SSL_KEYSTORE_FILENAME: join(shell.scratch, "kafka.keystore.jks"),
    KAFKA_SSL_KEYSTORE_CREDENTIALS: file("credentials", "canary\n"),
  };
  await assertLogsIn(address, secured, "PLAIN");
  const { code, stderr } = await shell.run(["serve"], "", { ...secured, KAFKA_SSL_KEYSTORE_CREDENTIALS: jaas });
  assert.equal(code, 2);
  assert.match(stderr, /KAFKA_SSL_KEYSTORE_CREDENTIALS: ssl\.keystore\.password: it is not the password of/);
});

test("a node starts with the users and certificates of bitnami/kafka, and creates the SCRAM users", {
  skip,
}, async () => {
  const { address, variables } = await nodeVariables("KAFKA_CFG_");
  const secured = {
    ...variables,
    KAFKA_KRAFT_CLUSTER_ID: "images",
    KAFKA_CLIENT_USERS: "shop",
    KAFKA_CLIENT_PASSWORDS: "secret",
    KAFKA_INTER_BROKER_USER: "b",
    KAFKA_INTER_BROKER_PASSWORD: "b",
    KAFKA_CONTROLLER_USER: "c",
    KAFKA_CONTROLLER_PASSWORD: "c",
    KAFKA_CERTS_DIR: shell.scratch,
    KAFKA_CERTIFICATE_PASSWORD: "canary",
  };
  await assertLogsIn(address, secured, "SCRAM-SHA-512");
});

test("the image reads the properties, JAAS file and certificates that are mounted for bitnami/kafka", {
  skip,
}, async () => {
  const { address, variables } = await nodeVariables("");
  const folder = "root/bitnami/kafka/config";
  mkdirSync(join(shell.scratch, folder), { recursive: true });
  cpSync(join(shell.scratch, "kafka.keystore.jks"), join(shell.scratch, folder, "certs/kafka.keystore.jks"));
  const lines = Object.entries({
    ...variables,
    SASL_ENABLED_MECHANISMS: "PLAIN",
    SSL_KEYSTORE_LOCATION: "/opt/bitnami/kafka/config/certs/kafka.keystore.jks",
    SSL_KEYSTORE_PASSWORD: "canary",
  }).map(([name, value]) => `${name.toLowerCase().replaceAll("_", ".")}=${value.replaceAll("\\", "/")}`);
  file(`${folder}/server.properties`, lines.join("\n"));
  file(`${folder}/kafka_jaas.conf`, `KafkaServer { ${PLAIN} username=b password=b user_b=b user_shop=secret; };`);
  await assertLogsIn(address, { HOLDFAST_IMAGE_ROOT: join(shell.scratch, "root") }, "PLAIN", ["--container"]);
});

test("the image starts with ZooKeeper's authorizer, and with Bitnami's initial controllers", { skip }, async () => {
  for (const isDynamic of [false, true]) {
    const { address, variables } = await nodeVariables("KAFKA_");
    const { KAFKA_CONTROLLER_QUORUM_VOTERS: voter, ...others } = variables;
    const dynamic = {
      KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS: voter.slice(2),
      KAFKA_INITIAL_CONTROLLERS: `${voter}:c2FtcGxlLWRpcmVjdG9yeQ`,
    };
    const withZooKeeper = {
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: "SASL_SSL:SASL_SSL",
      KAFKA_AUTHORIZER_CLASS_NAME: "kafka.security.authorizer.AclAuthorizer",
      KAFKA_SUPER_USERS: "User:shop",
    };
    const jaas = file("jaas.conf", `KafkaServer { ${PLAIN} username=b password=b user_b=b user_shop=secret; };`);
    const secured = {
      KAFKA_SASL_ENABLED_MECHANISMS: "PLAIN",
      EXTRA_ARGS: `-Djava.security.auth.login.config="${jaas}"`,
      KAFKA_SSL_KEYSTORE_LOCATION: join(shell.scratch, "kafka.keystore.jks"),
      KAFKA_SSL_KEYSTORE_PASSWORD: "canary",
    };
    await assertLogsIn(address, { ...others, ...secured, ...(isDynamic ? dynamic : withZooKeeper) }, "PLAIN", [
      "--container",
    ]);
  }
});

test("`up` names the cause if the authorizer variables would lock out its own brokers", async () => {
  const variables = {
    KAFKA_AUTHORIZER_CLASS_NAME: "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    KAFKA_SUPER_USERS: "User:admin",
  };
  const { code, stderr } = await shell.run(["up", "--any-port"], "", variables);
  assert.equal(code, 2);
  assert.match(stderr, /super\.users=User:admin, the brokers would deny each other.*add User:ANONYMOUS/s);
});
