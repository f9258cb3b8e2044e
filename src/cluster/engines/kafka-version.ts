/** The release of Apache Kafka that `--engine kafka` runs, unless KAFKA_HOME has another. */
export const KAFKA_VERSION = "4.4.0";
