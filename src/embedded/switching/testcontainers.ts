// `holdfast/testcontainers`: the classes of Testcontainers for Kafka, without a container.
export {
  KafkaContainer,
  RedpandaContainer,
  type SaslSslListenerOptions,
  StartedKafkaContainer,
  StartedRedpandaContainer,
} from "./broker-containers.ts";
export { Network, StartedNetwork } from "./network.ts";
export { GenericContainer, SchemaRegistryContainer, StartedSchemaRegistryContainer } from "./registry-container.ts";
export type { StartedStandIn as StartedTestContainer } from "./stand-in.ts";
