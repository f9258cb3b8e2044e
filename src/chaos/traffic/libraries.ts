import type { Request } from "../../core/server/front/request.ts";

export type Library =
  | "Java"
  | "Kafka Streams"
  | "Kafka Connect"
  | "librdkafka"
  | "kafkajs"
  | "sarama"
  | "kafka-go"
  | "franz-go"
  | "kafka-python"
  | "aiokafka";

/** Patterns for the software's name (KIP-511), or for the default client id of a library that sends none. */
const SIGNATURES: readonly (readonly [RegExp, Library])[] = [
  [/apache-kafka-java.*-StreamThread-/, "Kafka Streams"],
  [/apache-kafka-java.*(connector-(producer|consumer)-|replication-consumer)/, "Kafka Connect"],
  [/apache-kafka-java/, "Java"],
  [/rdkafka|confluent-kafka/, "librdkafka"],
  [/kafkajs/, "kafkajs"],
  [/sarama/, "sarama"],
  [/kafka-go/, "kafka-go"],
  [/\bkgo\b/, "franz-go"],
  [/aiokafka/, "aiokafka"],
  [/kafka-python/, "kafka-python"],
];

/** Returns the client library that sent a request. Of the `known` ones, only Java is replaced, by its frameworks. */
export function libraryOf({ connection, clientId, body }: Request, known: Library | null): Library | null {
  if (known !== null && known !== "Java") return known;
  // kafkajs sends no software name, but its assignor has a name of its own.
  if ((body as { protocols?: readonly { name: string }[] }).protocols?.[0]?.name === "RoundRobinAssigner")
    return "kafkajs";
  const text = `${connection.clientSoftwareName} ${clientId}`;
  return SIGNATURES.find(([pattern]) => pattern.test(text))?.[1] ?? known;
}
