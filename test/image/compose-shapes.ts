// Ways in which public compose files run the images of Apache, Confluent and Bitnami. Each case has the
// listeners, variables, health check, volume and init container of one file, with our own names.

export interface Shape {
  readonly name: string;
  /** Variables without their prefix. "#" is the node's number. */
  readonly variables: Readonly<Record<string, string | number>>;
  readonly prefix?: "KAFKA_CFG_";
  /** Variables with their full names. */
  readonly others?: Readonly<Record<string, string>>;
  /** The nodes' numbers, if there are several. Their services are kafka-#; a single one is kafka. */
  readonly nodes?: readonly number[];
  /** An array is run directly, and a string by the shell. Without either, the image's own check applies. */
  readonly health?: string | readonly string[];
  readonly volumes?: readonly string[];
  /** Contents of mounted files, by path. */
  readonly files?: Readonly<Record<string, string>>;
  readonly service?: object;
  readonly init?: Init;
  /** The address for programs on the host, and the port in the container that it is published for. */
  readonly published?: readonly [address: string, port: number];
  /** The address for commands in the first broker's container, unless it is the published one or port 9092. */
  readonly internal?: string;
  readonly clientProperties?: string;
  /** What the node says instead of starting. */
  readonly refusal?: RegExp;
}

interface Init {
  readonly entrypoint?: readonly string[];
  readonly command?: readonly string[];
  /** Whether it starts together with the brokers, instead of when they are healthy. */
  readonly isEarly?: boolean;
  /** A command whose output shows that it has worked. By default, the topic orders must exist. */
  readonly check?: readonly [command: string, output: RegExp];
}

const APACHE = "/opt/kafka/bin";
const DATA = "/var/lib/kafka/data";
const CLUSTER_ID = "MkU3OEVBNTcwNTJENDM2Qk";
const ZOOKEEPER = { ZOOKEEPER_CONNECT: "zookeeper:2181", BROKER_ID: 1 };
const ONE_OFFSETS = { OFFSETS_TOPIC_REPLICATION_FACTOR: 1 };
const ONE = { ...ONE_OFFSETS, TRANSACTION_STATE_LOG_REPLICATION_FACTOR: 1, TRANSACTION_STATE_LOG_MIN_ISR: 1 };
const THREE = { DEFAULT_REPLICATION_FACTOR: 3, MIN_INSYNC_REPLICAS: 2, OFFSETS_TOPIC_REPLICATION_FACTOR: 3 };
const MANUAL_TOPICS = { AUTO_CREATE_TOPICS_ENABLE: "false" };
const JMX = { JMX_PORT: 9101, JMX_HOSTNAME: "kafka", JMX_OPTS: "-Dcom.sun.management.jmxremote=true" };
const PLAINTEXT_ALLOWED = { ALLOW_PLAINTEXT_LISTENER: "yes" };
const SAME_PORT = ["localhost:9092", 9092] as const;
const SECOND_PORT = ["localhost:29092", 29092] as const;
const PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required";

const kraft = (voters = "1@kafka:9093", id: string | number = 1) => ({
  NODE_ID: id,
  PROCESS_ROLES: "broker,controller",
  CONTROLLER_LISTENER_NAMES: "CONTROLLER",
  CONTROLLER_QUORUM_VOTERS: voters,
});
const quorumOf = (ids: readonly number[]) => kraft(ids.map((id) => `${id}@kafka-${id}:9093`).join(), "#");

/** All listeners are plain text, unless their name says otherwise. */
function listeners(bound: string | null, advertised: string, interBroker?: string): Record<string, string> {
  const names = new Set(`${bound ?? ""},${advertised}`.match(/\w+(?=:\/\/)/g));
  return {
    ...(bound === null ? {} : { LISTENERS: bound }),
    ADVERTISED_LISTENERS: advertised,
    LISTENER_SECURITY_PROTOCOL_MAP: [...names]
      .map((name) => `${name}:${name.includes("SASL") ? "SASL_" : ""}PLAINTEXT`)
      .join(),
    ...(interBroker === undefined ? {} : { INTER_BROKER_LISTENER_NAME: interBroker }),
  };
}
const LOCAL = listeners("PLAINTEXT://:9092,CONTROLLER://:9093", "PLAINTEXT://localhost:9092");
const HOST_ON_29092 = "PLAINTEXT://kafka:9092,PLAINTEXT_HOST://localhost:29092";
const HOST_ON_9092 = "PLAINTEXT://kafka:29092,PLAINTEXT_HOST://localhost:9092";
const HOST_AND_INTERNAL = listeners(
  "HOST://:9092,INTERNAL://:19092,CONTROLLER://:9093",
  "HOST://localhost:9092,INTERNAL://kafka:19092",
  "INTERNAL",
);

const list = (tool: string, at = "localhost:9092") => `${tool} --bootstrap-server ${at} --list`;
const versions = (tool: string, at = "localhost:9092") => `${tool} --bootstrap-server ${at}`;
const create = (tool: string, at: string, flags = "--if-not-exists --partitions 1 --replication-factor 1") =>
  `${tool} --bootstrap-server ${at} --create --topic orders ${flags}`;
const [TOPICS_SH, VERSIONS_SH] = [`${APACHE}/kafka-topics.sh`, `${APACHE}/kafka-broker-api-versions.sh`];

const KRAFT_FILE = "/opt/kafka/config/kraft/server.properties";

const APACHE_SHAPES: Shape[] = [
  {
    name: "a host listener and an internal one",
    variables: { ...kraft(), ...HOST_AND_INTERNAL, ...ONE, ...MANUAL_TOPICS, LOG_DIRS: DATA },
    others: { CLUSTER_ID },
    health: list(TOPICS_SH, "kafka:19092").split(" "),
    volumes: [DATA],
    published: SAME_PORT,
  },
  {
    name: "logs in /tmp",
    variables: { ...kraft(), ...LOCAL, ...ONE, LOG_DIRS: "/tmp/kraft-combined-logs" },
    others: { CLUSTER_ID },
    health: `${list(TOPICS_SH)} || exit 1`,
    published: SAME_PORT,
  },
  {
    name: "no capabilities, and a loop that creates topics with configs",
    variables: {
      ...kraft(),
      ...HOST_AND_INTERNAL,
      ...ONE,
      ...MANUAL_TOPICS,
      LOG_ROLL_MS: 60_000,
      HEAP_OPTS: "-Xmx512m",
    },
    others: { CLUSTER_ID },
    health: `${versions(VERSIONS_SH, "localhost:19092")} >/dev/null 2>&1`,
    volumes: [DATA, "/mnt/shared/config", "/etc/kafka/secrets"],
    service: { cap_drop: ["ALL"], security_opt: ["no-new-privileges"] },
    init: {
      entrypoint: ["/bin/bash", "-ec"],
      command: [
        `for topic in orders invoices; do ${TOPICS_SH} --bootstrap-server kafka:19092 --create --if-not-exists --topic "$$topic" --partitions 1 --replication-factor 1 --config cleanup.policy=delete --config segment.ms=60000; done`,
      ],
      check: ["holdfast config describe topic/invoices", /segment.ms +60000/],
    },
    published: SAME_PORT,
  },
  {
    name: "a cluster id that is not a UUID",
    variables: { ...kraft("1@localhost:9093"), ...LOCAL, ...ONE },
    others: { CLUSTER_ID: "shop-dev-cluster-01" },
    health: list(TOPICS_SH),
    published: SAME_PORT,
  },
  {
    name: "no cluster id, and localhost between brokers",
    variables: {
      ...{ ...kraft("1@localhost:9093"), ...ONE, ...MANUAL_TOPICS },
      ...listeners(
        "PLAINTEXT://0.0.0.0:9092,INTERNAL://0.0.0.0:29092,CONTROLLER://0.0.0.0:9093",
        "PLAINTEXT://localhost:9092,INTERNAL://kafka:29092",
        "PLAINTEXT",
      ),
    },
    health: list(TOPICS_SH),
    published: SAME_PORT,
  },
  {
    name: "three nodes whose published ports differ from their own",
    nodes: [1, 2, 3],
    variables: {
      ...{ ...quorumOf([1, 2, 3]), ...THREE, ...MANUAL_TOPICS, LOG_DIRS: DATA },
      ...listeners(
        "PLAINTEXT://:9092,EXTERNAL://:29092,CONTROLLER://:9093",
        "PLAINTEXT://kafka-#:9092,EXTERNAL://localhost:3909#",
        "PLAINTEXT",
      ),
    },
    others: { CLUSTER_ID: "4L6g3nShT-eMCtK--X86sw" },
    health: `KAFKA_HEAP_OPTS=-Xmx64m ${versions(VERSIONS_SH)} > /dev/null 2>&1`,
    volumes: [DATA],
    init: {
      entrypoint: ["/bin/bash", "-c"],
      command: [
        `set -e; ${create(TOPICS_SH, "kafka-1:9092,kafka-2:9092", "--partitions 6 --replication-factor 3 --config min.insync.replicas=2")}`,
      ],
    },
    published: ["localhost:3909#", 29092],
  },
  {
    name: "the internal listener on 9094",
    variables: {
      ...{ ...kraft(), ...ONE, ...MANUAL_TOPICS },
      ...listeners(
        "PLAINTEXT://:9094,CONTROLLER://:9093,EXTERNAL://:9092",
        "PLAINTEXT://kafka:9094,EXTERNAL://localhost:9092",
        "PLAINTEXT",
      ),
    },
    health: `${versions(VERSIONS_SH, "localhost:9094")} >/dev/null 2>&1`,
    published: SAME_PORT,
  },
  {
    name: "a container name as the address, and an init container that polls",
    variables: {
      ...{ ...kraft("1@shared-kafka:9093"), ...ONE },
      ...listeners(
        "INTERNAL://:9092,EXTERNAL://:29092,CONTROLLER://:9093",
        "INTERNAL://shared-kafka:9092,EXTERNAL://localhost:9094",
        "INTERNAL",
      ),
    },
    others: { CLUSTER_ID },
    volumes: [DATA],
    service: { container_name: "shared-kafka" },
    init: {
      entrypoint: ["/bin/sh", "-c"],
      command: [
        `until ${versions(VERSIONS_SH, "shared-kafka:9092")}; do sleep 2; done; ${create(TOPICS_SH, "shared-kafka:9092")}`,
      ],
      isEarly: true,
    },
    internal: "shared-kafka:9092",
  },
  {
    name: "a JAAS file, SCRAM users from an init container, and no replication factors",
    variables: {
      ...{ ...kraft("0@kafka:9093", 0), ...MANUAL_TOPICS, LOG_DIRS: DATA },
      ...listeners(
        "PLAINTEXT://:9092,CONTROLLER://kafka:9093,SASL://0.0.0.0:19092",
        "PLAINTEXT://kafka:9092,SASL://127.0.0.1:19092",
      ),
      SASL_ENABLED_MECHANISMS: "SCRAM-SHA-512,PLAIN",
      SASL_MECHANISM_INTER_BROKER_PROTOCOL: "SCRAM-SHA-512",
      SASL_MECHANISM_CONTROLLER_PROTOCOL: "PLAIN",
      OPTS: "-Djava.security.auth.login.config=/etc/kafka/secrets/jaas.conf",
    },
    files: {
      "/etc/kafka/secrets/jaas.conf": `KafkaServer { org.apache.kafka.common.security.scram.ScramLoginModule required; ${PLAIN} user_admin="a"; };`,
    },
    health: `${list(TOPICS_SH)} || exit 1`,
    volumes: [DATA],
    init: {
      entrypoint: ["/bin/sh", "-c"],
      command: [
        `${APACHE}/kafka-configs.sh --bootstrap-server kafka:9092 --alter --add-config 'SCRAM-SHA-512=[password=secret]' --entity-type users --entity-name shop`,
      ],
      check: ["holdfast user list", /shop/],
    },
    internal: "127.0.0.1:19092",
    clientProperties:
      "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-512\nsasl.username=shop\nsasl.password=secret",
  },
  {
    name: "three nodes, and a script that describes a topic before it creates it",
    nodes: [1, 2, 3],
    variables: {
      ...{ ...quorumOf([1, 2, 3]), ...THREE, ...MANUAL_TOPICS, UNCLEAN_LEADER_ELECTION_ENABLE: "false" },
      ...listeners("BROKER://:9092,CONTROLLER://:9093", "BROKER://kafka-#:9092", "BROKER"),
    },
    others: { CLUSTER_ID: "4L6g3nShT-eMCtK--X86sw" },
    health: `${versions(VERSIONS_SH)} > /dev/null 2>&1`,
    volumes: [DATA],
    files: {
      "/scripts/init.sh": `set -e
        if ! ${TOPICS_SH} --describe --topic orders --bootstrap-server kafka-1:9092 > /dev/null 2>&1; then
          ${create(TOPICS_SH, "kafka-1:9092", "--if-not-exists --partitions 3 --replication-factor 3")}
        fi`,
    },
    init: { entrypoint: ["/bin/bash", "/scripts/init.sh"] },
  },
];

const CONFLUENT_SHAPES: Shape[] = [
  {
    name: "KRaft with JMX",
    variables: {
      ...{ ...kraft(), ...ONE, ...JMX },
      ...listeners("PLAINTEXT://0.0.0.0:9092,CONTROLLER://0.0.0.0:9093,PLAINTEXT_HOST://0.0.0.0:29092", HOST_ON_29092),
    },
    others: { CLUSTER_ID },
    health: `${list("kafka-topics")} >/dev/null 2>&1`,
    volumes: [DATA],
    published: SECOND_PORT,
  },
  {
    name: "ZooKeeper, only advertised listeners, and an unknown config",
    variables: {
      ...ZOOKEEPER,
      ...listeners(null, HOST_ON_29092, "PLAINTEXT"),
      ...ONE_OFFSETS,
      SCHEMA_REGISTRY_URL: "registry:8081",
    },
    health: list("kafka-topics", "kafka:9092"),
    published: SECOND_PORT,
  },
  {
    name: "three brokers that find each other through ZooKeeper",
    nodes: [1, 2, 3],
    variables: {
      ...{ ...ZOOKEEPER, BROKER_ID: "#", ...THREE },
      ...listeners(
        "INTERNAL://0.0.0.0:29092,EXTERNAL://0.0.0.0:909#",
        "INTERNAL://kafka-#:29092,EXTERNAL://localhost:909#",
        "INTERNAL",
      ),
    },
    refusal:
      /does not use ZooKeeper.* too small for .*offsets.topic.replication.factor=3[\s\S]*KAFKA_CONTROLLER_QUORUM_VOTERS/,
  },
  {
    name: "both ZooKeeper and KRaft, and Confluent's own configs",
    variables: {
      ...{ ...ZOOKEEPER, ...kraft("1@kafka:29093"), ...ONE, CONFLUENT_LICENSE_TOPIC_REPLICATION_FACTOR: 1 },
      ...listeners(
        "PLAINTEXT://0.0.0.0:9092,CONTROLLER://kafka:29093,PLAINTEXT_HOST://kafka:29092",
        "PLAINTEXT://kafka:9092,PLAINTEXT_HOST://kafka:29092",
      ),
    },
    health: versions("kafka-broker-api-versions").split(" "),
  },
  {
    name: "ZooKeeper, and a chain of commands that create topics",
    variables: {
      ...ZOOKEEPER,
      ...ONE,
      ...listeners("PLAINTEXT://0.0.0.0:29092,PLAINTEXT_HOST://0.0.0.0:9092", HOST_ON_9092),
    },
    health: versions("kafka-broker-api-versions").split(" "),
    volumes: [DATA],
    init: {
      entrypoint: [
        "/bin/sh",
        "-c",
        `${create("kafka-topics", "kafka:29092")} --config retention.ms=86400000 && ${list("kafka-topics", "kafka:29092")}`,
      ],
    },
    published: SAME_PORT,
  },
  {
    name: "netcat as the health check",
    variables: { ...ZOOKEEPER, ...listeners(null, HOST_ON_29092, "PLAINTEXT"), ...ONE_OFFSETS },
    health: "nc -z localhost 9092 || exit -1",
    init: {
      entrypoint: ["/bin/sh", "-c"],
      command: [
        `${list("kafka-topics", "kafka:9092")}\necho -e 'Creating'\n${create("kafka-topics", "kafka:9092")}\necho >> /tmp/healthy`,
      ],
    },
    published: SECOND_PORT,
  },
  {
    name: "netcat on the internal port, and a script that creates a topic twice",
    variables: {
      ...{ ...ZOOKEEPER, ...ONE_OFFSETS },
      ...listeners(
        "INTERNAL://0.0.0.0:29092,EXTERNAL://0.0.0.0:9092",
        "INTERNAL://kafka:29092,EXTERNAL://localhost:9092",
        "INTERNAL",
      ),
    },
    health: "nc -z localhost 29092",
    files: {
      "/usr/local/bin/create.sh": `set -e
        until ${list("/usr/bin/kafka-topics", "kafka:29092")} > /dev/null 2>&1; do sleep 2; done
        for round in 1 2; do ${create("/usr/bin/kafka-topics", "kafka:29092")}; done`,
    },
    init: { entrypoint: ["/bin/bash", "/usr/local/bin/create.sh"], isEarly: true },
    published: SAME_PORT,
  },
  {
    name: "KRaft with the host on 9092",
    variables: {
      ...{ ...kraft(), ...ONE, ...MANUAL_TOPICS, LOG_DIRS: "/tmp/kraft-combined-logs" },
      ...listeners("PLAINTEXT://0.0.0.0:29092,CONTROLLER://0.0.0.0:9093,PLAINTEXT_HOST://0.0.0.0:9092", HOST_ON_9092),
    },
    others: { CLUSTER_ID },
    health: `${versions("kafka-broker-api-versions")} || exit 1`,
    published: SAME_PORT,
  },
  {
    name: "ZooKeeper with JMX and retention",
    variables: {
      ...ZOOKEEPER,
      ...listeners(null, HOST_ON_9092),
      ...ONE,
      ...JMX,
      NUM_PARTITIONS: 3,
      LOG_RETENTION_HOURS: 168,
    },
    health: versions("kafka-broker-api-versions", "localhost:29092").split(" "),
    volumes: [DATA],
    published: SAME_PORT,
  },
  {
    name: "a command that edits the start scripts, and an init container with cub and a producer",
    variables: {
      ...{ BROKER_ID: 1, ...kraft("1@kafka:29093"), ...ONE, LOG_DIRS: "/tmp/kraft-combined-logs" },
      ...listeners("PLAINTEXT://kafka:29092,CONTROLLER://kafka:29093,PLAINTEXT_HOST://0.0.0.0:9092", HOST_ON_9092),
    },
    files: {
      "/tmp/update.sh": `#!/bin/sh -e
        sed -i '/KAFKA_ZOOKEEPER_CONNECT/d' /etc/confluent/docker/configure
        sed -i 's/cub zk-ready/echo/' /etc/confluent/docker/ensure
        echo "kafka-storage format --ignore-formatted -t $(kafka-storage random-uuid) -c /etc/kafka/kafka.properties" >> /etc/confluent/docker/ensure`,
      "/data/order.json": '{"id":1}\n',
    },
    service: { command: ["bash", "-c", "/tmp/update.sh && /etc/confluent/docker/run"] },
    init: {
      command: [
        ...["bash", "-c"],
        `cub kafka-ready -b kafka:29092 1 120 && ${create("kafka-topics", "kafka:29092")} && kafka-console-producer --bootstrap-server kafka:29092 -topic orders < /data/order.json`,
      ],
      isEarly: true,
      check: ["holdfast consume orders --from-beginning", /^\{"id":1\}$/m],
    },
    published: SAME_PORT,
  },
];

const BITNAMI_SHAPES: Shape[] = [
  {
    name: "one voter without replication factors",
    variables: { ...kraft(), ...LOCAL, ...MANUAL_TOPICS },
    others: { ...PLAINTEXT_ALLOWED, KAFKA_ENABLE_KRAFT: "yes" },
    health: `${list("kafka-topics.sh")} >/dev/null 2>&1`,
    volumes: ["/bitnami/kafka"],
    published: SAME_PORT,
  },
  {
    name: "three nodes from 0, with two replicas",
    nodes: [0, 1, 2],
    variables: {
      ...{ ...quorumOf([0, 1, 2]), BROKER_ID: "#", OFFSETS_TOPIC_REPLICATION_FACTOR: 2 },
      ...{ TRANSACTION_STATE_LOG_REPLICATION_FACTOR: 2, TRANSACTION_STATE_LOG_MIN_ISR: 2 },
      ...listeners(
        "PLAINTEXT://:9092,CONTROLLER://:9093,EXTERNAL://:10000",
        "PLAINTEXT://kafka-#:9092,EXTERNAL://localhost:1000#",
      ),
    },
    others: { ...PLAINTEXT_ALLOWED, KAFKA_ENABLE_KRAFT: "yes", KAFKA_KRAFT_CLUSTER_ID: "q1Sh-9_ISia_zwGINzRvyQ" },
    health: list("kafka-topics.sh").split(" "),
    volumes: ["/bitnami/kafka"],
    published: ["localhost:1000#", 10000],
  },
  {
    name: "one voter with replication factors",
    variables: { ...kraft(), ...LOCAL, ...ONE },
    others: PLAINTEXT_ALLOWED,
    health: `${list("kafka-topics.sh")} || exit 1`,
    volumes: ["/bitnami/kafka"],
    published: SAME_PORT,
  },
  {
    name: "a topic with three replicas on one broker, which Bitnami's image ignores",
    variables: { LISTENER_SECURITY_PROTOCOL_MAP: "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT" },
    others: {
      KAFKA_ZOOKEEPER_CONNECT: "zookeeper:2181",
      KAFKA_ADVERTISED_LISTENERS: "PLAINTEXT://localhost:9092",
      KAFKA_CREATE_TOPICS: "orders:1:3",
    },
    refusal: /Could not create topic orders.*KAFKA_CREATE_TOPICS .* could not be applied/,
  },
  {
    name: "three nodes, and an init container that does not wait",
    nodes: [0, 1, 2],
    variables: {
      ...quorumOf([0, 1, 2]),
      ...listeners(
        "PLAINTEXT://:9092,CONTROLLER://:9093,EXTERNAL://:9094",
        "PLAINTEXT://kafka-#:9092,EXTERNAL://127.0.0.1:919#",
      ),
    },
    others: { KAFKA_KRAFT_CLUSTER_ID: "abcdefghijklmnopqrstuv", KAFKA_LOG4J_LOGGERS: "kafka.controller=ERROR" },
    volumes: ["/bitnami/kafka"],
    init: {
      entrypoint: ["/bin/sh", "-c"],
      command: [
        `${create("kafka-topics.sh", "kafka-0:9092", "--partitions 3 --replication-factor 3 --config min.insync.replicas=2")} || true`,
      ],
      isEarly: true,
    },
    published: ["127.0.0.1:919#", 9094],
  },
  {
    name: "ZooKeeper without a broker id, and a script that does not wait",
    variables: {
      ZOOKEEPER_CONNECT: "zookeeper:2181",
      ...listeners("CLIENT://:9092,EXTERNAL://:9093", "CLIENT://kafka:9092,EXTERNAL://localhost:9093", "CLIENT"),
    },
    others: { ...PLAINTEXT_ALLOWED, KAFKA_ZOOKEEPER_TLS_VERIFY_HOSTNAME: "false" },
    files: {
      "/create.sh": `#!/bin/bash\n${create("/opt/bitnami/kafka/bin/kafka-topics.sh", "kafka:9092", "--partitions 1 --replication-factor 1")}`,
    },
    init: { command: ["/bin/bash", "-c", "/create.sh"], isEarly: true },
    published: ["localhost:9093", 9093],
  },
  {
    name: "SASL with only the clients' users",
    variables: {
      ...kraft("0@kafka:9093", 0),
      ...listeners("SASL_PLAINTEXT://:9092,CONTROLLER://:9093", "SASL_PLAINTEXT://kafka:9092", "SASL_PLAINTEXT"),
      SASL_ENABLED_MECHANISMS: "PLAIN",
      SASL_MECHANISM_INTER_BROKER_PROTOCOL: "PLAIN",
    },
    others: { KAFKA_CLIENT_USERS: "shop,admin", KAFKA_CLIENT_PASSWORDS: "secret,other" },
    volumes: ["/opt/bitnami/kafka/data"],
    clientProperties: `security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config=${PLAIN} username="shop" password="secret";`,
  },
  {
    name: "ZooKeeper, with variables of both prefixes",
    variables: {
      ...{ ZOOKEEPER_CONNECT: "zookeeper:2181", ...ONE, ...MANUAL_TOPICS },
      ...listeners("CLIENT://:19092,EXTERNAL://:9092", "CLIENT://kafka:19092,EXTERNAL://localhost:9092"),
    },
    others: { KAFKA_BROKER_ID: "1", KAFKA_INTER_BROKER_LISTENER_NAME: "CLIENT", KAFKA_HEAP_OPTS: "-Xmx512m" },
    volumes: ["/bitnami/kafka"],
    published: SAME_PORT,
  },
  {
    name: "ZooKeeper and a Java agent",
    variables: {
      ZOOKEEPER_CONNECT: "zookeeper:2181",
      ...listeners("PLAINTEXT://:9092", "PLAINTEXT://kafka:9092"),
      ...ONE_OFFSETS,
    },
    others: { KAFKA_BROKER_ID: "1", JMX_PORT: "9999", KAFKA_OPTS: "-javaagent:/opt/exporter.jar=7071:/opt/kafka.yml" },
  },
  {
    name: "no voters, and a volume above the data",
    variables: { NODE_ID: 0, PROCESS_ROLES: "controller,broker", CONTROLLER_LISTENER_NAMES: "CONTROLLER", ...LOCAL },
    volumes: ["/bitnami"],
    published: SAME_PORT,
  },
];

export const SHAPES: readonly Shape[] = [
  ...APACHE_SHAPES.map((shape) => ({ ...shape, name: `apache/kafka, ${shape.name}` })),
  ...CONFLUENT_SHAPES.map((shape) => ({ ...shape, name: `cp-kafka, ${shape.name}` })),
  ...BITNAMI_SHAPES.map((shape): Shape => ({ ...shape, name: `Bitnami, ${shape.name}`, prefix: "KAFKA_CFG_" })),
  {
    name: "any image, its own command on a mounted file, and a check of the controller",
    variables: {},
    files: {
      [KRAFT_FILE]: Object.entries({ ...kraft(), ...LOCAL, ...ONE, LOG_DIRS: DATA })
        .map(([name, value]) => `${name.toLowerCase().replaceAll("_", ".")}=${value}\n`)
        .join(""),
    },
    service: {
      command: [
        "sh",
        "-c",
        `${APACHE}/kafka-storage.sh format -g -t ${CLUSTER_ID} -c ${KRAFT_FILE} && exec ${APACHE}/kafka-server-start.sh ${KRAFT_FILE} --override num.partitions=1`,
      ],
    },
    health: `${APACHE}/kafka-metadata-quorum.sh --bootstrap-controller :9093 describe --status && ${list(TOPICS_SH, ":9092")}`,
    volumes: [DATA],
    published: SAME_PORT,
  },
];
