// `holdfast/testcontainers`: the classes of Testcontainers for Kafka, without a container.
export { KafkaContainer, type SaslSslListenerOptions, StartedKafkaContainer } from "./broker-containers.js";
