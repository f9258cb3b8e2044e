import assert from "node:assert/strict";
import { test } from "node:test";
import {
  errorText,
  findLineInStack,
  findSyntaxError,
  guessLoopLine,
  missingDefinitions,
  withKafkajsSetup,
} from "./code-lines.ts";
import { READ, SEND, SEND_MANY } from "./code-steps.ts";

const AsyncFunction = (async () => undefined).constructor as new (...words: string[]) => unknown;

function errorOf(code: string): string | null {
  try {
    new AsyncFunction("kafka", code);
    return null;
  } catch (error) {
    return (error as Error).message;
  }
}

test("a syntax error is traced to its line", () => {
  const lines = SEND.split("\n");
  const with_ = (line: number, text: string): string => lines.with(line - 1, text).join("\n");
  for (const [code, line] of [
    [SEND, null],
    [SEND_MANY, null],
    [`${SEND}\n${READ}`, null],
    [with_(1, "const producer = = kafka.producer();"), 1],
    [with_(2, "await producer.connect(;"), 2],
    [with_(4, `  topic: "mine,`), 4],
    [with_(8, `console.log("yes" yes);`), 8],
    [`${SEND}\n}`, 10],
    [`for (let n = 0; n < 3; n++) {\n${SEND}`, 10],
  ] as const)
    assert.equal(findSyntaxError(code, errorOf)?.line ?? null, line, code);
});

test("an endless loop is traced to its line", () => {
  const code = "const a = 1;\nfor (const b of [1]) a;\nconsole.log(a);\n// while it runs\nwhile (true) {\n  a;\n}";
  assert.equal(guessLoopLine(code, 1), 2);
  assert.equal(guessLoopLine(code, 3), 5);
  assert.equal(guessLoopLine(code, 6), 5);
  assert.equal(guessLoopLine("forever();", 1), 1);
});

test("a thrown error is traced to its line in the stack formats of different JavaScript engines", () => {
  assert.equal(findLineInStack("Error: x\n    at f (worker.js:9:1)\n    at eval (your-lines.js:5:7)", 2), 3);
  assert.equal(findLineInStack("anonymous@your-lines.js:3:9\n@worker.js:1:1", 2), 1);
  assert.equal(findLineInStack("Error: x", 2), null);
  assert.equal(findLineInStack(undefined, 2), null);
});

test("if producer.send fails because `await` is missing, the error message suggests adding it", () => {
  const line = 'const [yes] = producer.send({ topic: "mine" });';
  assert.match(errorText("producer.send is not a function or its return value is not iterable", line), /“await”/);
  assert.equal(errorText("x is not defined", "x();"), "x is not defined.");
});

test("the copied code contains the learner's code and the lines that create the Kafka client", () => {
  const copied = withKafkajsSetup(SEND, "127.0.0.1:9092,127.0.0.1:9093", "mine");
  assert.ok(copied.includes('brokers: ["127.0.0.1:9092", "127.0.0.1:9093"]'));
  assert.ok(copied.endsWith(`] });\n${SEND}\n`));
});

test("text without quotes in producer.send gets a hint", () => {
  assert.match(errorText("hello is not defined", 'producer.send("mine", hello);'), /put it in quotes: "hello"/);
});

test("only the names that the code uses without declaring them are defined for it", () => {
  const line = "producer.send(topic, message)";
  for (const [code, names] of [
    [line, ["producer", "topic", "message"]],
    [`// const producer = kafka.producer();\nconst topic = "a", message = "b";\n${line}`, ["producer"]],
    [`const { topic, message } = order;\nconst producer = kafka.producer();\n${line}`, []],
    [SEND, []],
    [READ, []],
  ] as const) {
    const defined = missingDefinitions(code, "mine").map((each) => each.split(" ")[1]);
    assert.deepEqual(defined, names, code);
  }
});
