// The words for a client that needs what Apache Kafka 4.0 has removed (KIP-724 and KIP-896).

/** The message of the log line. Programs that run brokers show the line's field `report` to their user. */
export const OUTDATED_CLIENT_MESSAGE = "A client is too old.";

export const OUTDATED_CLIENT_ADVICE =
  "Upgrade the client, or set its protocol version to Kafka 2.1 or later. For its commits, an older sarama also needs Consumer.Offsets.Retention. If none of this is possible, it needs Apache Kafka 3.";

/** `request` names what the client sends, such as "version 1 of Produce". */
export function describeOutdatedClient(who: string, request: string): string {
  return `${who} sends ${request}, which Apache Kafka 4 has removed and Holdfast does not support.`;
}
