// The headers that frameworks add to a dead letter. The console's pages use this file too.

import { ExitCode, Failure } from "../../runtime/failure.ts";

/** What a header can say. The first four describe the record that failed. */
export const HEADER_ROLES = [
  "topic",
  "partition",
  "offset",
  "timestamp",
  "consumer",
  "exception",
  "message",
  "stacktrace",
  "other",
] as const;
export type HeaderRole = (typeof HEADER_ROLES)[number] | "wrapper" | "causeException" | "causeMessage";

/** Header names by role. Of several names, the first that a record has counts. */
export type HeaderNames = { readonly [role in HeaderRole]?: readonly string[] };

export interface Format extends HeaderNames {
  readonly framework: string;
  /** Pattern of the further headers that the framework adds. */
  readonly added?: RegExp;
  /** Header that identifies the format, if ordinary records may have a header named like `topic`. */
  readonly marker?: string;
  /** Header that shows that the record passed retry topics, each of which may have added an origin. */
  readonly retried?: string;
  /** Set if a new failure's headers precede the existing ones. */
  readonly prepends?: true;
  /** Headers that a failure may omit, so that those of an earlier one must not be taken for its own. */
  readonly optional?: readonly string[];
  /** The headers of the key's error, which a record can have besides that of its value. */
  readonly keyError?: HeaderNames;
  /** Set if the framework copies bytes. Others may serialize the application's objects again. */
  readonly copiesBytes?: true;
  /** Set if the framework, or some release of it, does not copy the record's headers. */
  readonly omitsHeaders?: true;
  /** Header with the key, if the framework gives the dead letter another one. It is empty if there was no key. */
  readonly keyHeader?: string;
}

function origin(prefix: string): HeaderNames {
  return { topic: [`${prefix}topic`], partition: [`${prefix}partition`], offset: [`${prefix}offset`] };
}

function spring(framework: string, prefix: string): Format {
  const error = (start: string): HeaderNames => ({
    exception: [`${start}exception-cause-fqcn`, `${start}exception-fqcn`],
    wrapper: [`${start}exception-fqcn`],
    message: [`${start}exception-message`],
    stacktrace: [`${start}exception-stacktrace`],
  });
  return {
    framework,
    added: /^(kafka_(dlt-|original-|(key-)?exception-)|retry_topic-|springDeserializerException)/,
    retried: "retry_topic-attempts",
    ...origin(`${prefix}original-`),
    timestamp: [`${prefix}original-timestamp`],
    consumer: ["kafka_dlt-original-consumer-group"],
    ...error(prefix),
    keyError: error(`${prefix}key-`),
    other: [`${prefix}original-timestamp-type`],
  };
}

function quarkus(prefix: string): Format {
  return {
    framework: "Quarkus",
    added: /^(dead-letter|delayed-retry|deserialization-failure)-/,
    retried: "delayed-retry-count",
    prepends: true,
    optional: [`${prefix}cause-class-name`, `${prefix}cause`],
    ...origin(prefix),
    timestamp: [`${prefix}original-timestamp`],
    exception: [`${prefix}exception-class-name`],
    message: [`${prefix}reason`],
    causeException: [`${prefix}cause-class-name`],
    causeMessage: [`${prefix}cause`, "deserialization-failure-reason"],
  };
}

function karafka(prefix: string, marker: string): Format {
  const other = [`${prefix}attempts`, `${prefix}trace_id`, `${prefix}key`];
  return { framework: "Karafka", marker, ...origin(prefix), consumer: [`${prefix}consumer_group`], other };
}

export const FORMATS: readonly Format[] = [
  spring("Spring Kafka", "kafka_dlt-"),
  // Spring's retry topics use these names.
  spring("Spring Kafka", "kafka_"),
  spring("Spring Cloud Stream", "x-"),
  quarkus("dead-letter-"),
  quarkus("delayed-retry-"),
  {
    framework: "Micronaut",
    added: /^micronaut-kafka-(original|exception|retry)-/,
    ...origin("micronaut-kafka-original-"),
    exception: ["micronaut-kafka-exception-class"],
    message: ["micronaut-kafka-exception-message"],
  },
  {
    framework: "Kafka Connect",
    added: /^__connect\.errors\./,
    copiesBytes: true,
    ...origin("__connect.errors."),
    consumer: ["__connect.errors.connector.name"],
    exception: ["__connect.errors.exception.class.name"],
    message: ["__connect.errors.exception.message"],
    stacktrace: ["__connect.errors.exception.stacktrace"],
  },
  {
    framework: "Kafka Streams",
    added: /^__streams\.errors\./,
    copiesBytes: true,
    omitsHeaders: true,
    ...origin("__streams.errors."),
    exception: ["__streams.errors.exception"],
    message: ["__streams.errors.message"],
    stacktrace: ["__streams.errors.stacktrace"],
  },
  {
    framework: "share group",
    added: /^__dlq\.errors\./,
    copiesBytes: true,
    omitsHeaders: true,
    ...origin("__dlq.errors."),
    consumer: ["__dlq.errors.group"],
    message: ["__dlq.errors.message"],
  },
  {
    framework: "Silverback",
    marker: "x-failure-reason",
    ...origin("x-source-"),
    consumer: ["x-source-consumer-group-id"],
    message: ["x-failure-reason"],
    other: ["x-source-timestamp", "x-failed-attempts"],
  },
  {
    framework: "Wolverine",
    marker: "exception-type",
    ...origin("original-"),
    topic: ["original-destination"],
    exception: ["exception-type"],
    message: ["exception-message"],
    stacktrace: ["exception-stack"],
    other: ["failed-at", "failure-group", "failure-title"],
  },
  {
    framework: "Brighter",
    marker: "RejectionTimestamp",
    topic: ["OriginalTopic"],
    exception: ["RejectionReason"],
    message: ["RejectionMessage"],
    other: ["RejectionTimestamp", "OriginalType"],
  },
  {
    framework: "Watermill",
    topic: ["topic_poisoned"],
    consumer: ["handler_poisoned"],
    message: ["reason_poisoned"],
    other: ["subscriber_poisoned"],
  },
  karafka("source_", "source_attempts"),
  { ...karafka("original_", "original_consumer_group"), keyHeader: "original_key" },
];

/** Parses a user's own header names, each as ROLE=NAME. Throws a `Failure` if one is invalid. */
export function parseHeaderNames(pairs: readonly string[]): HeaderNames {
  const names: { [role in HeaderRole]?: string[] } = {};
  for (const pair of pairs) {
    const role = HEADER_ROLES.find((each) => pair.startsWith(`${each}=`) && pair !== `${each}=`);
    if (role === undefined) {
      const advice = `Use ROLE=NAME with one of the roles ${HEADER_ROLES.join(", ")}.`;
      throw new Failure(`Invalid --dlq-header: ${JSON.stringify(pair)}.`, advice, ExitCode.usage);
    }
    names[role] = [...(names[role] ?? []), pair.slice(role.length + 1)];
  }
  return names;
}
