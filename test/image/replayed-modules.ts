// The variables and start scripts of the Testcontainers modules that testcontainers.long.test.ts does
// not run: .NET's, and Node's with a SASL listener.

export interface KafkaModule {
  readonly name: string;
  readonly variables: Readonly<Record<string, string>>;
  readonly steps: readonly string[];
  /** Port of the listener for clients. */
  readonly port: number;
  /** The log line that the module waits for. */
  readonly waitsFor: string;
  /** A SCRAM user that the steps create. */
  readonly user?: string;
}

const SCRIPTS = "/etc/confluent/docker";
const CLUSTER_ID = "MkU3OEVBNTcwNTJENDM2Qk";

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
const RUN = [`echo > ${SCRIPTS}/ensure`, `${SCRIPTS}/run`];

export const REPLAYED_MODULES: readonly KafkaModule[] = [
  {
    name: "Node, with KRaft and a user",
    variables: { ...KRAFT, CLUSTER_ID },
    steps: [
      advertise(9093, "kafka:9092"),
      ...format(CLUSTER_ID, '--add-scram "SCRAM-SHA-512=[name=shop,password=secret]"'),
      ...RUN,
    ],
    port: 9093,
    waitsFor: "Kafka Server started",
    user: "shop",
  },
  {
    name: ".NET",
    variables: { ...ZOOKEEPER, KAFKA_LISTENERS: "PLAINTEXT://0.0.0.0:9092,BROKER://0.0.0.0:9093" },
    steps: [...START_ZOOKEEPER, advertise(9092, "kafka:9093"), ...RUN],
    port: 9092,
    waitsFor: "[KafkaServer id=1] started",
  },
];
