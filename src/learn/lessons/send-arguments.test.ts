import assert from "node:assert/strict";
import { test } from "node:test";
import { readSendArguments } from "./send-arguments.ts";

const read = (...given: unknown[]) => readSendArguments(given, "mine");

test("send(topic, message) sends the same as kafkajs's form", () => {
  const hello = { topic: "mine", acks: -1, messages: [{ key: null, value: "hello" }] };
  assert.deepEqual(read("mine", "hello"), hello);
  assert.deepEqual(read({ topic: "mine", messages: [{ value: "hello" }] }), hello);
  assert.deepEqual(read("mine", "hello", { acks: 0 }), { ...hello, acks: 0 });
});

test("wrong arguments of send are rejected with their value and what is allowed", () => {
  for (const [given, error] of [
    [[], /needs a topic and a message, as in producer\.send\("mine", "hello"\)/],
    [["hello"], /got only "hello"\. Write producer\.send\("mine", "hello"\)/],
    [[7, "hello"], /topic must be a name in quotes, but it is 7\./],
    [["mine", 42], /must be a string.* it is 42\. Convert it with String/],
    [["mine", { order: 7 }], /it is the object \{ order \}\. Convert it with JSON\.stringify/],
    [["mine", undefined], /such as "hello", but it is undefined\.$/],
    [["mine", "a", "b"], /can only be \{ acks: -1 \}.* but it is "b"/],
    [["mine", "a", { key: "b" }], /but it is the object \{ key \}/],
    [["mine", "a", { acks: "all" }], /acks must be -1, 0 or 1, but it is "all"/],
    [["mine", "a", {}, "b"], /got 4 arguments/],
    [[{ topic: "mine" }, "hello"], /no second argument/],
    [[{ topic: "mine", messages: ["hello"] }], /a list like \[\{ value: "hello" \}\]/],
    [[{ messages: [] }], /needs a topic/],
  ] as const)
    assert.match(String(read(...given)), error);
});
