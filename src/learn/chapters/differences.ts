// Differences from Apache Kafka that several chapters touch. docs/differences.md lists them all.

export const FAILOVER = "Holdfast replaces a dead or silent leader within 2 seconds. Apache Kafka waits about 9.";

export const SILENT_FOLLOWER =
  "Holdfast takes a dead or silent follower out of the ISR within 2 seconds. Apache Kafka takes 9 to 30.";

export const UNCLEAN_ELECTION =
  "After an unclean election, Holdfast sets the truncated messages aside for an operator. Apache Kafka deletes them.";

export const EMPTY_DISK =
  "These brokers format an empty disk themselves. An Apache Kafka broker does not start until you format it.";
