import type { Library } from "../traffic/libraries.js";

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
  "check-calls": { any: "Check the status of every call. After a failure, retry, rewind or exit, but do not commit." },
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
    any: "Skip records that cannot be parsed or have no value, or send them to a dead-letter topic.",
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
  rewind: "release-failed",
  "fixed-group": "accept-handled",
  "commit-on-stop": "accept-handled",
  "read-committed": "share-read-committed",
  poison: "reject-invalid",
};

export function adviceFor(remedy: Remedy, library: Library | null, isShareConsumer: boolean): string {
  const advice: Advice = ADVICE[(isShareConsumer && FOR_SHARE_CONSUMERS[remedy]) || remedy];
  const specific = library && advice[library];
  return specific ? `${advice.any} With ${library}, ${specific}.` : advice.any;
}
