// `holdfast/testcontainers`: the classes of Testcontainers for Kafka, without a container.
export {
  KafkaContainer,
  RedpandaContainer,
  type SaslSslListenerOptions,
  StartedKafkaContainer,
  StartedRedpandaContainer,
} from "./broker-containers.js";
export { Network, StartedNetwork } from "./network.js";
export { GenericContainer, SchemaRegistryContainer, StartedSchemaRegistryContainer } from "./registry-container.js";
export type { StartedStandIn as StartedTestContainer } from "./stand-in.js";
