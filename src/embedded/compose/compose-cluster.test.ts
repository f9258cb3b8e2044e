import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { Failure } from "../../runtime/failure.ts";
import { type ComposeCluster, type ComposeClusters, readComposeClusters } from "./compose-cluster.ts";
import { interpolate } from "./interpolation.ts";

function clusterIn(...files: Parameters<typeof clustersIn>): ComposeCluster & Pick<ComposeClusters, "notes"> {
  const { clusters, notes } = clustersIn(...files);
  assert.equal(clusters.length, 1);
  return { ...clusters[0], notes };
}

function clustersIn(compose: string | Buffer, others: Record<string, string> = {}, environment = {}): ComposeClusters {
  const folder = mkdtempSync(join(tmpdir(), "holdfast-compose-"));
  try {
    for (const [name, text] of Object.entries({ ...others, "compose.yaml": compose }))
      writeFileSync(join(folder, name), text);
    return readComposeClusters([join(folder, "compose.yaml")], environment, false);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

const CONFLUENT = `services:
  zookeeper: { image: confluentinc/cp-zookeeper }
  kafka:
    image: confluentinc/cp-kafka:7.5.0
    ports: ["9092:9092", "127.0.0.1:\${PORT:-29092}:29092"]
    environment:
      KAFKA_ZOOKEEPER_CONNECT: zookeeper:2181
      KAFKA_ADVERTISED_LISTENERS: INSIDE://kafka:9092,HOST://localhost:\${PORT:-29092}
      KAFKA_LOG_RETENTION_BYTES: 9223372036854775807
      KAFKA_CREATE_TOPICS: prices:2:1:compact
  registry: { image: confluentinc/cp-schema-registry, ports: [{ published: 8085, target: 8081 }] }
  init: { image: confluentinc/cp-kafka, command: bash /scripts/init.sh, volumes: [".:/scripts"] }
`;

test("a ZooKeeper setup gives the host's port, a generated id, the registry and the topics of its script", () => {
  const script = `# kafka-topics --create --topic old
for topic in orders "invoices"; do\r
  kafka-topics --create --topic "$topic" \\\r
    --partitions=3 --config retention.ms=5
done
kafka-topics --create --topic $OTHER`;
  const cluster = clusterIn(CONFLUENT, { ".env": "PORT=19092\r\n", "init.sh": script });
  assert.deepEqual([cluster.brokerIds, cluster.brokerPorts, cluster.registry?.port], [[1001], [19092], 8085]);
  assert.equal(cluster.properties["log.retention.bytes"], "9223372036854775807");
  assert.deepEqual(
    cluster.setup.topics.map(({ name, partitions, configs }) => `${name} ${partitions} ${Object.entries(configs)}`),
    ["prices 2 cleanup.policy,compact", "orders 3 retention.ms,5", "invoices 3 retention.ms,5"],
  );
  assert.deepEqual(cluster.notes, [
    "Not started: zookeeper, init.",
    "init: not run: `kafka-topics --create --topic $OTHER`, because only a shell can tell what $OTHER is.",
  ]);
});

test("a file in UTF-16 with CRLF is read", () => {
  assert.deepEqual(
    clusterIn(Buffer.from(`\ufeff${CONFLUENT.replaceAll("\n", "\r\n")}`, "utf16le")).brokerPorts,
    [29092],
  );
});

test("anchors and env files count, but controllers and inactive profiles do not", () => {
  const compose = `x-kafka: &kafka { image: bitnami/kafka, env_file: kafka.env }
services:
  a: { <<: *kafka, ports: ["9192:9092"], environment: [KAFKA_CFG_NODE_ID=0] }
  b: { <<: *kafka, ports: ["9292-9293:9092-9093"], environment: [KAFKA_CFG_NODE_ID=5, KAFKA_CFG_BROKER_RACK=b] }
  c: { <<: *kafka, environment: [KAFKA_CFG_PROCESS_ROLES=controller] }
  d: { <<: *kafka, profiles: [large] }`;
  const { brokerIds, brokerPorts, brokers, properties, notes } = clusterIn(compose, {
    "kafka.env": "KAFKA_CFG_NUM_PARTITIONS=6",
  });
  assert.equal(`${brokerIds} ${brokerPorts} ${properties["num.partitions"]}`, "0,5 9192,9292 6");
  assert.deepEqual(notes, ["b: these ports stay closed: 9293.", "Not started: c, d."]);
  assert.deepEqual(
    brokers.map((each) => each.properties["broker.rack"]),
    [undefined, "b"],
  );
});

test("Redpanda's options give the ports", () => {
  const { brokerIds, brokerPorts, registry } = clusterIn(`services:
  panda:
    image: redpandadata/redpanda:v24.1.2
    command: [redpanda, start, "--advertise-kafka-addr in://panda:9092,out://localhost:19092", "--schema-registry-addr 0.0.0.0:18081"]
    ports: ["18081:18081", "19092:19092"]`);
  assert.deepEqual([brokerIds, brokerPorts, registry?.port], [[0], [19092], 18081]);
});

test("settings and files without an effect are named", () => {
  const { notes, properties } = clusterIn(
    `services:
  kafka:
    image: apache/kafka
    environment: { KAFKA_NUM_PARTITION: 3, KAFKA_LOG_RETENTION_MS: 5, KAFKA_HEAP_OPTS: -Xmx1g, RACK_COMMAND: hostname }
    volumes: [".:/mnt/shared/config", "./server.properties:/etc/other.properties"]`,
    { "server.properties": "log.retention.ms=6\nmessage.max.bytes=7\nconfluent.balancer.enable=true" },
  );
  assert.deepEqual([properties["log.retention.ms"], properties["message.max.bytes"]], ["5", "7"]);
  assert.deepEqual(notes, [
    "kafka: these settings have no effect: KAFKA_NUM_PARTITION, confluent.balancer.enable, RACK_COMMAND.",
    "kafka: these files are not read: /etc/other.properties.",
  ]);
});

test("Redpanda's settings are translated or named", () => {
  const command = "redpanda start --smp 1 --set redpanda.default_topic_partitions=4 --set redpanda.enable_wasm=true";
  const { notes, properties } = clusterIn(`services: { panda: { image: redpandadata/redpanda, command: ${command} } }`);
  assert.equal(properties["num.partitions"], "4");
  assert.deepEqual(notes, ["panda: these settings have no effect: redpanda.enable_wasm."]);
});

test("a Dockerfile gives the image, its variables and its scripts", () => {
  const { notes, setup } = clusterIn("services: { kafka: { image: apache/kafka }, init: { build: . } }", {
    Dockerfile:
      'ARG TAG=4\nFROM apache/kafka:$TAG\nENV NAME=orders\nWORKDIR /app\nCOPY init .\nRUN make\nCMD ["./init"]',
    init: "#!/bin/sh\nkafka-topics.sh --create --topic $NAME",
  });
  assert.deepEqual([setup.topics[0].name, notes], ["orders", ["Not started: init.", "init: not run: `RUN make`."]]);
});

test("brokers form a cluster if they share a controller, a seed or a path in ZooKeeper", () => {
  const voters = (list: string) => ({ image: "apache/kafka", environment: { KAFKA_CONTROLLER_QUORUM_VOTERS: list } });
  const zooKeeper = (path: string) => ({
    image: "bitnami/kafka",
    environment: { KAFKA_CFG_ZOOKEEPER_CONNECT: `zk:2181${path}` },
  });
  const panda = (options: string) => ({ image: "redpandadata/redpanda", command: `redpanda start ${options}` });
  for (const brokers of [
    [voters("1@localhost:9093"), voters("1@localhost:9093"), voters("1@host-a:9093")],
    [zooKeeper(""), zooKeeper("/other"), zooKeeper("/")],
    [panda(""), panda(""), panda("--seeds a:33145")],
  ]) {
    const named = [..."abc"].map((name, at) => [
      name,
      { ...brokers[at], hostname: `host-${name}`, ports: [`${9001 + at}:9092`] },
    ]);
    const create = (host: string) => `kafka-topics --bootstrap-server ${host}:9092 --create --topic on-${host}`;
    const init = { command: ["sh", "-c", [..."bcd"].map(create).join(";")] };
    const { clusters, notes } = clustersIn(JSON.stringify({ services: { ...Object.fromEntries(named), init } }));
    assert.deepEqual(
      clusters.map(({ names, setup }) => `${names} ${setup.topics.map(({ name }) => name)}`),
      ["a,c on-c", "b on-b"],
    );
    assert.match(notes.join(), /on-d`, because its cluster is not clear/);
  }
});

test("services that only share a broker's variables are not brokers", () => {
  const compose = `services:
  kafka: { image: wurstmeister/kafka, env_file: .env, ports: ["9092:9092"] }
  init: { image: wurstmeister/kafka, env_file: .env, command: sleep 5 }
  db: { image: postgres, env_file: .env, ports: ["5432:5432"] }`;
  assert.deepEqual(clusterIn(compose, { ".env": "KAFKA_LISTENERS=PLAINTEXT://:9092" }).names, ["kafka"]);
});

test("a further listener whose key store is missing stays closed, with a note", () => {
  const environment = { KAFKA_LISTENERS: "SSL://:9093,PLAINTEXT://:9092", KAFKA_SSL_KEYSTORE_FILENAME: "a.jks" };
  const { brokers, notes } = clusterIn(JSON.stringify({ services: { kafka: { image: "apache/kafka", environment } } }));
  assert.deepEqual(brokers[0].listeners, [{ name: "PLAINTEXT", protocol: "PLAINTEXT", port: 9092 }]);
  assert.match(notes.join(), /SSL on port 9093 does not carry over: .*secrets\/a.jks, but no mount/);
});

test("a cluster with Kerberos is left out, and the others keep their logins", () => {
  const broker = (mechanisms: string) => ({
    image: "bitnami/kafka",
    ports: ["9092"],
    environment: {
      KAFKA_CFG_LISTENERS: "SASL_PLAINTEXT://:9092",
      KAFKA_CFG_SASL_ENABLED_MECHANISMS: mechanisms,
      KAFKA_OTHER: 1,
    },
  });
  const jaas = "KafkaServer {\\norg.apache.kafka.common.security.plain.PlainLoginModule required user_shop=example; };";
  const command = [
    "sh",
    "-c",
    `echo -e '${jaas}' > /opt/bitnami/kafka/config/kafka_jaas.conf; exec /entrypoint.sh /run.sh`,
  ];
  const { brokers, notes, setup } = clusterIn(
    JSON.stringify({ services: { a: broker("GSSAPI"), b: { ...broker("PLAIN,SCRAM-SHA-256,OAUTHBEARER"), command } } }),
  );
  assert.match(JSON.stringify(brokers[0].properties), /UnsecuredValidator.*user_shop/);
  assert.equal(setup.users.size, 0);
  assert.match(notes.join("\n"), /^a: .*GSSAPI.* Its cluster is not started\.$[\s\S]*^a, b: .*KAFKA_OTHER\.$/m);
});

test("a script in place of Redpanda's entry point turns on logins and adds ACLs", () => {
  const { brokers, setup, notes } = clusterIn(
    'services: { a: { image: redpandadata/redpanda, volumes: ["./run:/entrypoint.sh"] } }',
    {
      run: "rpk redpanda start &\nrpk cluster config set enable_sasl true\nrpk acl create --allow-principal a --operation read,write --topic b -X pass=c",
    },
  );
  assert.deepEqual([brokers[0].listeners[0].protocol, notes], ["SASL_PLAINTEXT", []]);
  assert.equal(
    setup.tools[0].words.join(" "),
    "kafka-acls --add --allow-principal User:a --operation read --operation write --topic b",
  );
});

test("KAFKA_CREATE_TOPICS may have several lines and further configs", () => {
  const environment = {
    KAFKA_CREATE_TOPICS: "a:1:1\nb:1:1:compact --config=retention.ms=5",
    KAFKA_CREATE_TOPICS_SEPARATOR: "$$'\n'",
  };
  const { setup } = clusterIn(JSON.stringify({ services: { a: { image: "wurstmeister/kafka", environment } } }));
  assert.deepEqual(
    setup.topics.map(({ configs }) => configs),
    [{}, { "cleanup.policy": "compact", "retention.ms": "5" }],
  );
});

test("a file that cannot be used is refused with the reason", () => {
  for (const [text, reason] of [
    ["", /compose.yaml: The file has 0 brokers/],
    ["services: [", /Invalid YAML/],
    ["services: { a: { extends: b } }", /names the service b, which .* does not have/],
    ["services: { a: { extends: a } }", /extends itself/],
    ["include: [compose.yaml]", /includes or extends itself/],
    ["services: &a { a: *a }", /100 levels/],
    ["services: { a: { image: kafka }, b: { image: kafka } }", /Two brokers have the port 9092/],
    ["services: { a: { image: kafka, environment: [KAFKA_NODE_ID=one] } }", /id is "one"/],
    [
      "services: { a: { environment: ['KAFKA_LISTENERS=SASL_SSL://:9092'] } }",
      /a: the listener with SASL_SSL on port 9092 does not carry over/,
    ],
  ] as const)
    assert.throws(() => clusterIn(text), reason);
});

test("variables follow the rules of Compose", () => {
  const text = `$A \${B-x} \${B:-\${C:-y}} \${A:+z} \${C+z} $$A`;
  assert.equal(interpolate(text, { A: "$B", B: "" }), "$B  y z  $A");
  assert.throws(() => interpolate(`\${A:?}`, {}), /A is required/);
});

test("every short text survives escaping, and is either interpolated or refused", () => {
  let texts = [""];
  for (let length = 0; length < 6; length++) texts = texts.flatMap((text) => [..."$}{A:-"].map((next) => text + next));
  for (const text of texts) {
    assert.equal(interpolate(text.split("$").join("$$"), {}), text);
    try {
      assert.ok(interpolate(text, {}).length <= text.length);
    } catch (error) {
      assert.ok(error instanceof Failure, text);
    }
  }
});

test("hooks apply in their order, with their own variables, folder and image", () => {
  const { setup, notes } = clusterIn(
    `services:
  kafka:
    image: apache/kafka
    ports: ["9092:9092"]
    environment: [TOPIC=inherited]
    volumes: [".:/own"]
    pre_start: [{ image: busybox, command: ./make-certificates }]
    post_start: [{ command: sh create.sh, working_dir: /own, environment: [TOPIC=after] }]
  app:
    image: shop
    entrypoint: [serve-shop]
    environment: { TOPIC: inherited }
    volumes: [".:/own"]
    pre_start:
      - { image: apache/kafka, command: sh /own/create.sh }
      - { image: redpandadata/redpanda, command: topic create from-rpk }
      - { command: [sh, /own/create.sh], environment: { TOPIC: before } }
      - { command: ./migrate }`,
    { "create.sh": "kafka-topics.sh --create --topic $TOPIC" },
  );
  assert.deepEqual(
    setup.topics.map(({ name }) => name),
    ["after", "inherited", "from-rpk", "before"],
  );
  assert.deepEqual(notes, ["Not started: app.", "kafka: not run: `./make-certificates`."]);
});

// Docker Compose 5.5.1 gave these answers.
test("the project's name and `.env` follow Compose's variables", () => {
  const compose = `name: Shop-\${N:-x}
services: { kafka: { image: apache/kafka, environment: { KAFKA_CREATE_TOPICS: $COMPOSE_PROJECT_NAME } } }`;
  const nameWith = (environment: object, more = {}): string =>
    clusterIn(compose, { ".env": "N=Other.X", ...more }, environment).setup.topics[0].name;
  assert.equal(nameWith({}), "shop-otherx");
  assert.equal(nameWith({ COMPOSE_PROJECT_NAME: "" }), "shop-otherx");
  assert.equal(nameWith({ COMPOSE_PROJECT_NAME: "shell" }), "shell");
  assert.equal(nameWith({}, { ".env": "COMPOSE_PROJECT_NAME=dot" }), "dot");
  assert.equal(nameWith({}, { "compose.override.yaml": "name: _second" }), "second");
  assert.equal(nameWith({ COMPOSE_DISABLE_ENV_FILE: "true" }), "shop-x");
  assert.equal(nameWith({ COMPOSE_DISABLE_ENV_FILE: "0" }), "shop-otherx");
  assert.throws(() => nameWith({ COMPOSE_DISABLE_ENV_FILE: "yes" }), /COMPOSE_DISABLE_ENV_FILE is "yes"/);
});
