// What the Kafka modules of Testcontainers do to a container: their variables, and the steps of the
// script that they copy into it.

export interface KafkaModule {
  readonly name: string;
  readonly variables: Readonly<Record<string, string>>;
  readonly steps: readonly string[];
  /** Port of the listener for clients. */
  readonly port: number;
  /** The log line that the module waits for, or the ports. */
  readonly waitsFor: string | readonly number[];
  /** A SCRAM user that the steps create. */
  readonly user?: string;
}

const SCRIPTS = "/etc/confluent/docker";
const CLUSTER_ID = "MkU3OEVBNTcwNTJENDM2Qk";
const RUNNING = "Transitioning from RECOVERY to RUNNING";
const STARTED = "[KafkaServer id=1] started";

const COMMON = {
  KAFKA_LISTENERS: "PLAINTEXT://0.0.0.0:9093,BROKER://0.0.0.0:9092",
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: "BROKER:PLAINTEXT,PLAINTEXT:PLAINTEXT",
  KAFKA_INTER_BROKER_LISTENER_NAME: "BROKER",
  KAFKA_BROKER_ID: "1",
  KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: "1",
  KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS: "1",
  KAFKA_LOG_FLUSH_INTERVAL_MESSAGES: "9223372036854775807",
  KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: "0",
};
const ZOOKEEPER = { ...COMMON, KAFKA_ZOOKEEPER_CONNECT: "localhost:2181" };
const KRAFT = {
  ...COMMON,
  KAFKA_LISTENERS: `${COMMON.KAFKA_LISTENERS},CONTROLLER://0.0.0.0:9094`,
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: `${COMMON.KAFKA_LISTENER_SECURITY_PROTOCOL_MAP},CONTROLLER:PLAINTEXT`,
  KAFKA_NODE_ID: "1",
  KAFKA_PROCESS_ROLES: "broker,controller",
  KAFKA_CONTROLLER_LISTENER_NAMES: "CONTROLLER",
  KAFKA_CONTROLLER_QUORUM_VOTERS: "1@localhost:9094",
};

const advertise = (port: number, internal: string): string =>
  `export KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:${port},BROKER://${internal}`;
const format = (id: string, more = ""): string[] => [
  `sed -i /KAFKA_ZOOKEEPER_CONNECT/d ${SCRIPTS}/configure`,
  `echo 'kafka-storage format --ignore-formatted -t "${id}" -c /etc/kafka/kafka.properties ${more}' >> ${SCRIPTS}/configure`,
];
const START_ZOOKEEPER = [
  "echo clientPort=2181 > zookeeper.properties",
  "zookeeper-server-start zookeeper.properties &",
];
const LAUNCH = [`. ${SCRIPTS}/bash-config`, `${SCRIPTS}/configure`, `${SCRIPTS}/launch`];
const RUN = [`echo > ${SCRIPTS}/ensure`, `${SCRIPTS}/run`];

export const KAFKA_MODULES: readonly KafkaModule[] = [
  {
    name: "Go",
    variables: { ...KRAFT, KAFKA_REST_BOOTSTRAP_SERVERS: KRAFT.KAFKA_LISTENERS },
    steps: [advertise(9093, "kafka:9092"), ...format("$(kafka-storage random-uuid)"), ...LAUNCH],
    port: 9093,
    waitsFor: RUNNING,
  },
  {
    name: "Node",
    variables: { ...ZOOKEEPER, KAFKA_CONFLUENT_SUPPORT_METRICS_ENABLE: "false" },
    steps: [advertise(9093, "kafka:9092"), ...START_ZOOKEEPER, ...RUN],
    port: 9093,
    waitsFor: [9093, 2181],
  },
  {
    name: "Node, with KRaft and a user",
    variables: { ...KRAFT, CLUSTER_ID },
    steps: [
      advertise(9093, "kafka:9092"),
      ...format(CLUSTER_ID, '--add-scram "SCRAM-SHA-512=[name=shop,password=secret]"'),
      ...RUN,
    ],
    port: 9093,
    waitsFor: [9093],
    user: "shop",
  },
  {
    name: "Java",
    variables: { ...KRAFT, CLUSTER_ID, KAFKA_LISTENERS: "PLAINTEXT://:9092,BROKER://:9093,CONTROLLER://:9094" },
    steps: [advertise(9092, "kafka:9093"), "/etc/kafka/docker/run"],
    port: 9092,
    waitsFor: RUNNING,
  },
  {
    name: "Python",
    variables: ZOOKEEPER,
    steps: [...START_ZOOKEEPER, advertise(9093, "$(hostname -i):9092"), ...LAUNCH],
    port: 9093,
    waitsFor: STARTED,
  },
  {
    name: "Python, with KRaft",
    variables: { ...KRAFT, CLUSTER_ID },
    steps: [...format(CLUSTER_ID), advertise(9093, "$(hostname -i | cut -d' ' -f1):9092"), ...LAUNCH],
    port: 9093,
    waitsFor: "Kafka Server started",
  },
  {
    name: ".NET",
    variables: { ...ZOOKEEPER, KAFKA_LISTENERS: "PLAINTEXT://0.0.0.0:9092,BROKER://0.0.0.0:9093" },
    steps: [...START_ZOOKEEPER, advertise(9092, "127.0.0.10:9093"), ...RUN],
    port: 9092,
    waitsFor: STARTED,
  },
];
