// The headers come from real frameworks, and test/interop/dead-letters.test.ts records them.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import {
  deadLetterContext,
  errorGroup,
  type Header,
  mentionsError,
  ownHeaders,
  textHeaders,
} from "../../src/admin/dead-letters/context.ts";
import { ledgerTopic } from "../../src/admin/dead-letters/ledger-names.ts";
import { repositoryRoot } from "../support/repository.ts";

function recorded(name: string): Header[] {
  const text = readFileSync(join(repositoryRoot(), "test", "interop", "dead-letters", `${name}-headers.txt`), "utf8");
  return text
    .trim()
    .split("\n")
    .map((line) => {
      const [key, value] = JSON.parse(line);
      return {
        key: Buffer.from(key),
        value: typeof value === "string" ? Buffer.from(value) : Buffer.from(value.base64, "base64"),
      };
    });
}

const NO_CUSTOMER = "IllegalStateException: No customer #";

for (const [topic, consumer, error] of [
  ["spring", "billing", NO_CUSTOMER],
  ["retried", "shipping", NO_CUSTOMER],
  ["connect", "archive", "SerializationException: Size of data received by IntegerDeserializer is not #"],
  ["streams", "", NO_CUSTOMER],
]) {
  test(`the recorded dead letter "${topic}" yields its origin, its cause and the record's own headers`, () => {
    const headers = recorded(topic);
    const context = deadLetterContext(textHeaders(headers));
    assert.deepEqual(
      [context?.origin, context?.consumer, errorGroup(context)],
      [{ topic, partition: 1, offset: 3 }, consumer, error],
    );
    assert.deepEqual(textHeaders(ownHeaders(headers, context)), [{ name: "trace", text: "t7" }]);
  });
}

test("an error is found in any cause, but a full class name is not found in a message", () => {
  const context = deadLetterContext([
    { name: "kafka_dlt-original-topic", text: "orders" },
    {
      name: "kafka_dlt-exception-stacktrace",
      text: "a.b.PayException\nCaused by: a.b.SlowException\nCaused by: a.b.NoteException: a.b.QuotedException",
    },
  ]);
  const texts = ["a.b.PayException", "slow", "a.b.SlowException", "quoted", "a.b.QuotedException"];
  assert.deepEqual(
    texts.filter((text) => !mentionsError(context, text)),
    ["a.b.QuotedException"],
  );
});

test("an error is found in later lines of a cause and in .NET's inner exceptions, but not in a frame", () => {
  const found = (text: string) => {
    const context = deadLetterContext([
      { name: "kafka_dlt-original-topic", text: "orders" },
      { name: "kafka_dlt-exception-stacktrace", text },
    ]);
    return ["not present", "a.b.SqlException", "checkout"].map((each) => mentionsError(context, each));
  };
  for (const trace of [
    'a.b.SqlException: no\n at [Source: (byte[])"not present"; line: 1] (through chain)\n\tat app//Shop.checkout(S.java:1)',
    "a.b.SqlException: no\n  at least one is not present\n    at async checkout (/app/shop.js:1:2)",
    "a.b.PayException\n\tat Shop.checkout(S.java:1)\nCaused by: a.b.SqlException: no\n  Detail: key is not present\n",
    "System.Exception: failed\r\n ---> a.b.SqlException: key is not present\r\n   at Shop.Checkout()",
  ])
    assert.deepEqual(found(trace), [true, true, false], trace);
});

test("a record that has failed in two frameworks goes back to the second", () => {
  const headers = [...recorded("spring"), ...recorded("connect")];
  assert.equal(deadLetterContext(textHeaders(headers))?.origin.topic, "connect");
});

test("the headers in the sources of other frameworks yield an origin and an error, and all are removed", () => {
  for (const [framework, text, cause] of [
    ["Micronaut", "micronaut-kafka-original-topic=t micronaut-kafka-exception-message=no", "no"],
    ["Silverback", "x-source-topic=t x-source-offset=3 x-failure-reason=no x-failed-attempts=1", "no"],
    ["Wolverine", "exception-type=E exception-message=no failed-at=1 original-destination=kafka://topic/t", "E: no"],
    ["Brighter", "OriginalTopic=t RejectionTimestamp=1 RejectionReason=DeliveryError", "DeliveryError"],
    ["Watermill", "reason_poisoned=no topic_poisoned=t handler_poisoned=h subscriber_poisoned=s", "no"],
    ["Karafka", "source_topic=t source_partition=1 source_attempts=2", ""],
    ["Karafka", "original_topic=t original_consumer_group=g", ""],
  ]) {
    const headers = text.split(" ").map((each) => ({ name: each.split("=")[0], text: each.split("=")[1] }));
    const context = deadLetterContext(headers);
    assert.deepEqual(
      [context?.framework, context?.origin.topic, context?.cause, context?.addedHeaders.length],
      [framework, "t", cause, headers.length],
    );
  }
  assert.equal(deadLetterContext([{ name: "source_topic", text: "an ordinary header" }]), null);
});

test("errors are grouped without their ids, but not across statuses and codes", () => {
  const group = (text: string): string => errorGroup(deadLetterContext([{ name: "why", text }], { message: ["why"] }));
  for (const text of [
    "status 503",
    'statusCode":400',
    "HTTP 429",
    "503 Service Unavailable",
    "404 Not Found",
    "FeignException: [502] during GET",
    "shop returned 500",
    "SQLState: 23505",
    "SQLSTATE 40P01",
    "ORA-00001",
    "E11000 duplicate key",
  ])
    assert.equal(group(`${text} for order 417`), `${text} for order #`);
  for (const text of ["Order 404 not found", "timeout after 500 ms", "barcode 4006381333931"])
    assert.equal(group(text), text.replace(/\d+/, "#"));
});

test("a ledger's name keeps a team's prefix, lacks the words of dead-letter topics, and never changes", () => {
  const topics = [
    "shop.orders.DLT",
    "shop.orders.dlq",
    "shop.DeadLetters",
    "shop.error.mail",
    "shop.rejects",
    `shop.${"x".repeat(244)}`,
  ];
  const names = topics.map((each) => ledgerTopic(each));
  assert.equal(new Set(names).size, topics.length);
  for (const name of names) assert.match(name, /^(?!.*(dl[qt]|dead|error))shop\..{1,244}$/i);
  assert.equal(ledgerTopic("a"), `a.holdfast-resent-${0xaf63dc4c8601ec8cn}`);
});

const contextOf = (prefix: string, lines: string[]) =>
  deadLetterContext(lines.map((line) => line.split("=")).map(([name, text]) => ({ name: prefix + name, text })));

test("a key's error is found alone, and beside the value's", () => {
  const key = ["original-topic=t", "key-exception-fqcn=a.b.KeyException", "key-exception-stacktrace=Caused by: short"];
  const both = contextOf("kafka_dlt-", [...key, "exception-fqcn=a.b.ValueException"]);
  assert.deepEqual([contextOf("kafka_dlt-", key), both].map(errorGroup), ["short", "ValueException"]);
  for (const text of ["a.b.KeyException", "short", "a.b.ValueException"]) assert.ok(mentionsError(both, text), text);
});

test("the last failure does not inherit the cause of an earlier one", () => {
  const invalid = ["exception-class-name=Invalid", "reason=card", "topic=t"];
  const late = ["exception-class-name=Failed", "reason=call", "cause-class-name=Timeout", "cause=late", "topic=t"];
  assert.equal(errorGroup(contextOf("delayed-retry-", [...invalid, ...late])), "Invalid: card");
  assert.equal(errorGroup(contextOf("delayed-retry-", [...late, ...invalid])), "Timeout: late");
});

test("the exception in which Spring wraps a listener's is found without a stack trace", () => {
  const names = ["original-topic=t", "exception-fqcn=a.b.ListenerException", "exception-cause-fqcn=a.b.SqlException"];
  const context = contextOf("kafka_dlt-", names);
  assert.equal(errorGroup(context), "SqlException");
  assert.deepEqual(
    ["a.b.ListenerException", "a.b.SqlException", "a.b.OtherException"].map((text) => mentionsError(context, text)),
    [true, true, false],
  );
});
