import { type ChaosFramework, FRAMEWORK_TITLES } from "../options.ts";
import type { Library } from "../traffic/libraries.ts";

type Advice = { readonly any: string } & { readonly [L in Library]?: string };

/** What to change for each mistake: in general, and in the client libraries that have their own way. */
const ADVICE = {
  "commit-late": {
    any: "Commit an offset only after the record's output is acknowledged.",
    Java: "set enable.auto.commit=false, and call get() on each send before commitSync(); in a Spring listener, call get() or join() on the send before returning",
    librdkafka: "set enable.auto.commit=false, and call flush() before you commit",
    kafkajs: "await producer.send() inside eachMessage or eachBatch",
    sarama: "call MarkMessage after the send has succeeded",
    "kafka-go": "use FetchMessage and CommitMessages instead of ReadMessage, and a Writer that is not Async",
    "franz-go": "use DisableAutoCommit, and commit after ProduceSync",
    "kafka-python": "set enable_auto_commit=False, and call get() on each send before commit()",
    aiokafka: "set enable_auto_commit=False, and use send_and_wait() before commit()",
  },
  "store-first": {
    any: "Commit an offset only after the record's output is stored and flushed.",
    Java: "finish each record before the next poll() or commit",
    librdkafka:
      "set enable.auto.commit=false and commit afterwards, or set enable.auto.offset.store=false and store the offset afterwards",
    kafkajs: "await the write inside eachMessage or eachBatch",
    sarama: "call MarkMessage after the write has succeeded",
    "kafka-go": "use FetchMessage and CommitMessages instead of ReadMessage",
  },
  "check-sends": {
    any: "Check the result of every send. After a failure, retry, rewind or exit, but do not commit.",
    Java: "call get() on the Future of each send; flush() does not report failures",
    "Kafka Streams": "do not return CONTINUE from the production exception handler",
    librdkafka: "check the error in the delivery callback; flush() does not report failures",
    kafkajs:
      "let the error of producer.send() escape from eachMessage, and exit on a CRASH event whose `restart` is false",
    sarama: "check the error of SendMessage, or read the Errors() channel",
    "kafka-go": "check the error of WriteMessages, with a Writer that is not Async",
    "franz-go": "check ProduceSync(…).FirstErr()",
    "kafka-python": "call get() on the future of each send; flush() does not report failures",
    aiokafka: "use send_and_wait()",
  },
  "outlast-outage": {
    any: "If a wait for a send times out, keep waiting, rewind or exit, but do not commit.",
    librdkafka: "check that flush(timeout) has left no message in the queue",
  },
  "finish-on-revoke": {
    any: "When partitions are revoked, discard only their records, and commit only what is finished. The partitions that an instance keeps are not read again.",
  },
  "check-calls": { any: "Check the status of every call. After a failure, retry, rewind or exit, but do not commit." },
  "check-writes": {
    any: "After a failed write, retry until it succeeds, seek back, exit, or use a dead-letter topic. Leaving out one commit is not enough, because the next one covers the record too.",
  },
  "mark-last": {
    any: "Handle a record again after any of its requests has failed. Mark it as handled in the same transaction as its output, or make the output idempotent.",
  },
  reconnect: {
    any: "Open a new connection after a failure, for example with a pool, or exit so that the program is restarted.",
  },
  "respond-late": {
    any: "Respond with 2xx only after the send is acknowledged, and with 5xx if it fails. With an outbox, mark an event as sent only after its send is acknowledged.",
  },
  outbox: {
    any: "Use an outbox: insert the event in the same transaction as the row, send it from there, and mark it as sent only after the send is acknowledged without an error.",
    Java: "call get() on the Future of each send; flush() does not report failures",
    librdkafka: "check the error in the delivery callback; flush() does not report failures",
  },
  "check-relay": {
    any: "Mark an event as sent only if its own send has succeeded.",
    Java: "call get() on the Future of each send; flush() does not report failures",
    librdkafka: "check the error in the delivery callback; flush() does not report failures",
  },
  "no-cursor": { any: "Delete or flag each event that is sent, and select the others, instead of keeping a cursor." },
  "finish-on-stop": {
    any: "On SIGTERM, stop taking records, wait for the writes that have begun, and commit only the records that are finished.",
    kafkajs:
      "set eachBatchAutoResolve: false if eachBatch can return early, and call resolveOffset() after each record",
  },
  "poll-interval": {
    any: "Take fewer records in each poll, or raise max.poll.interval.ms above the time that a full batch takes.",
    Java: "lower max.poll.records",
  },
  rejoin: { any: "After a rejected commit, keep polling so that the consumer joins its group again, or exit." },
  "idempotent-aggregate": {
    any: "Store each record's id or offset in the same transaction as the totals, skip records that are already counted, and commit only afterwards.",
  },
  "hash-keys": { any: "Choose the partition by the key's hash." },
  "confirm-sent": {
    any: "Check the result of every send, and print an id to standard output only if its send has succeeded.",
  },
  "confirm-late": { any: "Confirm a record only after its send is acknowledged." },
  acks: {
    any: "Set acks=all.",
    kafkajs: "pass acks: -1 to send()",
    sarama: "set Producer.RequiredAcks = sarama.WaitForAll",
    "kafka-go": "set RequiredAcks: kafka.RequireAll on the Writer",
    "franz-go": "use RequiredAcks(AllISRAcks())",
  },
  idempotence: {
    any: "Enable idempotence, or allow only one request in flight.",
    Java: "set enable.idempotence=true and acks=all",
    librdkafka: "set enable.idempotence=true",
    kafkajs: "await each send() before the next one for the same key",
    sarama: "set Producer.Idempotent = true and Net.MaxOpenRequests = 1",
    "kafka-python": "set enable_idempotence=True",
  },
  sequence: {
    any: "Handle the records of one key one after another.",
    kafkajs: "await each send before the next one, and do not use Promise.all",
  },
  "retry-in-place": { any: "After a failure, send the failed record and all later ones of its key again, in order." },
  "fixed-group": {
    any: 'Use a fixed group id, commit its offsets, and start at "earliest" if there are none.',
    kafkajs: "subscribe with fromBeginning: true",
    sarama: "set Consumer.Offsets.Initial = sarama.OffsetOldest",
  },
  "next-offset": { any: "Commit the offset of the next record to read: the last handled offset plus one." },
  "commit-on-stop": { any: "Commit the offsets of handled records regularly, and on SIGTERM." },
  "offsets-in-transaction": {
    any: "Commit the offsets within the transaction that writes the output.",
    Java: "use sendOffsetsToTransaction() with enable.auto.commit=false; in Spring, give the listener container a KafkaTransactionManager",
    "Kafka Streams": "set processing.guarantee=exactly_once_v2",
    librdkafka: "use send_offsets_to_transaction() with enable.auto.commit=false",
    kafkajs: "use transaction.sendOffsets() with autoCommit: false",
    sarama: "use AddMessageToTxn",
    "franz-go": "use a GroupTransactSession",
  },
  "idempotent-output": { any: "Make the output idempotent, for example with a unique key on the record's id." },
  fencing: {
    any: "Pass the consumer's group metadata with the transaction's offsets, or use one transactional id per input partition.",
    Java: "pass consumer.groupMetadata() to sendOffsetsToTransaction()",
    librdkafka: "call consumer_group_metadata() right after the poll that returned the records",
    kafkajs: "only the transactional id can fence, because kafkajs sends no generation",
  },
  rewind: { any: "After an aborted transaction, seek back to the committed offsets, or exit." },
  "read-committed": {
    any: "Set isolation.level=read_committed.",
    kafkajs: "remove readUncommitted: true",
    sarama: "set Consumer.IsolationLevel = sarama.ReadCommitted",
    "franz-go": "use FetchIsolationLevel(ReadCommitted())",
    "kafka-go": "ReadCommitted may not be enough, because some versions return aborted records anyway",
  },
  poison: {
    any: "Parse each record by itself. Skip only those that are invalid or have no value, or send them to a dead-letter topic.",
    Java: "catch RecordDeserializationException and seek past the record; in Spring, use an ErrorHandlingDeserializer",
    "Kafka Streams": "set deserialization.exception.handler, and filter out null values",
  },
  "exit-on-failure": {
    any: "Exit when the consumer stops, so that the program is restarted, or restart the consumer.",
    "Kafka Streams":
      "return REPLACE_THREAD from the handler of setUncaughtExceptionHandler(), or exit in the state ERROR",
    "Kafka Connect": "watch for tasks in the state FAILED, and restart them or the worker",
    kafkajs: "exit on the consumer's CRASH event if its `restart` is false",
  },
  "accept-late": {
    any: "Accept a record only after its output is acknowledged or stored.",
    Java: "call get() on each send before acknowledge(); with implicit acknowledgement, before the next poll() or commitSync()",
    librdkafka: "call flush() before acknowledge(); with implicit acknowledgement, before the next poll() or commit",
  },
  "release-failed": {
    any: "Check the result of every write. After a failure, release the record or exit, but do not accept or reject it.",
    Java: "call get() on the Future of each send, and use share.acknowledgement.mode=explicit with AcknowledgeType.RELEASE",
    librdkafka: "check the error in the delivery callback; flush() does not report failures",
  },
  "accept-handled": {
    any: "Use a fixed group id, and accept each handled record before its lock ends, and on SIGTERM.",
  },
  "reject-invalid": { any: "Reject records that cannot be parsed or have no value, and only those." },
  "share-read-committed": {
    any: "Set share.isolation.level=read_committed on the group: with `holdfast group alter`, and for this run under `groups` in a seed file.",
  },
} satisfies Record<string, Advice>;

export type Remedy = keyof typeof ADVICE;

/** The remedies that differ for a share consumer, which has no offsets to commit. */
const FOR_SHARE_CONSUMERS: { readonly [R in Remedy]?: Remedy } = {
  "commit-late": "accept-late",
  "store-first": "accept-late",
  "check-sends": "release-failed",
  "check-calls": "release-failed",
  "check-writes": "release-failed",
  rewind: "release-failed",
  "fixed-group": "accept-handled",
  "commit-on-stop": "accept-handled",
  "read-committed": "share-read-committed",
  poison: "reject-invalid",
};

type FrameworkAdvice = { readonly [R in Remedy]?: string };

const SPRING_JOIN = "call join() on the result of KafkaTemplate.send() before the @KafkaListener method returns";
const FASTSTREAM_NACK =
  "pass ack_policy=AckPolicy.NACK_ON_ERROR to the subscriber, because the default, ACK_FIRST, commits a record whether or not its handler finishes";
const NEST_AWAIT =
  "await lastValueFrom(client.emit(…)) in the handler, because emit() returns before the record is sent";
const WATERMILL_ACK =
  "return the messages or the error from the handler and let the Router acknowledge; remove the InstantAck middleware and any early msg.Ack()";
const KAFKA_GO_FETCH =
  "use FetchMessage, and call CommitMessages after the write has succeeded, because ReadMessage commits before it returns";

/** What to change in a framework's own terms. Each entry has a faulty and a corrected sample in test/chaos/. */
export const FRAMEWORK_ADVICE: Readonly<Record<ChaosFramework, FrameworkAdvice>> = {
  "spring-kafka": {
    "commit-late": SPRING_JOIN,
    "check-sends": SPRING_JOIN,
    "check-writes":
      "define a DefaultErrorHandler bean with new FixedBackOff(1000, FixedBackOff.UNLIMITED_ATTEMPTS), because the default handler logs and skips a record after ten attempts; pass the exceptions of invalid records to its addNotRetryableExceptions()",
    poison: "use an ErrorHandlingDeserializer as the value deserializer",
    "poll-interval": "lower spring.kafka.consumer.max-poll-records",
  },
  faststream: {
    "store-first": FASTSTREAM_NACK,
    "check-writes": FASTSTREAM_NACK,
    poison: "parse the body inside the handler and return if it is invalid, because NACK_ON_ERROR repeats it forever",
  },
  nestjs: { "commit-late": NEST_AWAIT, "check-sends": NEST_AWAIT, "respond-late": NEST_AWAIT },
  "quix-streams": {
    "check-writes": "do not return True from on_processing_error for a failed write, because that commits the record",
    poison: "return True from on_consumer_error for a SerializationError, and filter out values that are None",
  },
  watermill: {
    "commit-late": WATERMILL_ACK,
    acks: "set Producer.RequiredAcks = sarama.WaitForAll on DefaultSaramaSyncPublisherConfig(), and pass it as OverwriteSaramaConfig",
    poison:
      "return no error for an invalid message, because the Router repeats a message for as long as its handler fails",
    "hash-keys": "publish with NewWithPartitioningMarshaler, because DefaultMarshaler writes no key",
  },
  "kafka-go": {
    "commit-late": KAFKA_GO_FETCH,
    acks: "set RequiredAcks: kafka.RequireAll on the Writer, whose default is RequireNone",
    "finish-on-stop": "pass the signal's context only to FetchMessage, and never commit after WriteMessages has failed",
    "hash-keys": "set Balancer: &kafka.Hash{} on the Writer, whose default is round robin",
  },
};

/** Frameworks that hide their library's calls, so that only the library's settings are of use. */
const HIDES_LIBRARY: readonly ChaosFramework[] = ["faststream", "nestjs", "quix-streams", "watermill"];
const SETTINGS: readonly Remedy[] = ["acks", "idempotence", "read-committed", "fixed-group"];

/** What is known about the program. */
export interface Audience {
  readonly framework: ChaosFramework | null;
  readonly traffic: { readonly library: Library | null; readonly isShareConsumer: boolean };
}

export function adviceFor(general: Remedy, { framework, traffic: { library, isShareConsumer } }: Audience): string {
  const remedy = (isShareConsumer && FOR_SHARE_CONSUMERS[general]) || general;
  const advice: Advice = ADVICE[remedy];
  const own = framework && FRAMEWORK_ADVICE[framework][remedy];
  if (own) return `${advice.any} With ${FRAMEWORK_TITLES[framework]}, ${own}.`;
  const isHidden = framework !== null && HIDES_LIBRARY.includes(framework) && !SETTINGS.includes(remedy);
  const specific = library && !isHidden && advice[library];
  return specific ? `${advice.any} With ${library}, ${specific}.` : advice.any;
}
