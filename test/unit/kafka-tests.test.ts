import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { parseReasons, problemsOf, type Result, resolveSelection } from "../kafka-tests/results.js";
import { repositoryRoot } from "../support/repository.js";

const reasons = parseReasons(
  "# comment\njava: reads a metric\n  a.T#all\n  a.T#second[2]\n\ndifference: order\n  a.U#x\n",
);

function problems(selection: string, outcomes: Record<string, Result["outcome"]>): string[] {
  const results = Object.entries(outcomes).map(([name, outcome]) => ({ name, outcome, detail: "", logs: [] }));
  return problemsOf([selection], results, reasons);
}

const AS_LISTED = { "a.T#all[1]": "failed", "a.T#second[1]": "passed", "a.T#second[2]": "failed" } as const;

test("a run of Kafka's tests passes if exactly the listed tests fail", () => {
  assert.deepEqual(problems("a.T", { ...AS_LISTED, "a.T#other": "passed", "a.T#off": "skipped" }), []);
  assert.deepEqual(problems("a.T#other", { "a.T#other": "passed" }), []);
});

test("an unlisted failure fails a run of Kafka's tests, also in a class's setup", () => {
  assert.match(problems("a.T", { ...AS_LISTED, "a.T#second[1]": "failed" }).join(), /^a.T#second\[1\] failed/);
  assert.match(problems("a.V", { "a.V": "failed" }).join(), /^a.V failed/);
});

test("a listed test that passes or does not exist fails a run of Kafka's tests", () => {
  assert.match(problems("a.T", { ...AS_LISTED, "a.T#all[2]": "passed" }).join(), /^a.T#all\[2\] passed. Remove/);
  assert.match(problems("a.U", { "a.U#y": "passed" }).join(), /^a.U#x is in reasons.txt, but there is no such test/);
});

test("a selection without tests fails a run of Kafka's tests", () => {
  assert.deepEqual(problems("a.T#typo", {}), ["a.T#typo has no tests."]);
});

test("every test in reasons.txt needs one reason of a known kind", () => {
  parseReasons(readFileSync(join(repositoryRoot(), "test", "kafka-tests", "reasons.txt"), "utf8"));
  for (const text of ["  a.T#x", "flaky: sometimes\n  a.T#x", "java: a\n\n  a.T#x", "java: a\n  a.T#x\n  a.T#x"])
    assert.throws(() => parseReasons(text), /^Error: reasons.txt:\d: expected/, text);
});

test("a class of Kafka's tests is found by its short name, unless that is ambiguous", () => {
  const classes = ["a.FetchTest", "a.LogTest", "b.LogTest"];
  assert.equal(resolveSelection("FetchTest#one", classes), "a.FetchTest#one");
  assert.equal(resolveSelection("b.LogTest", classes), "b.LogTest");
  assert.throws(() => resolveSelection("LogTest", classes), /Use one of: a.LogTest, b.LogTest/);
  assert.throws(() => resolveSelection("Test", classes), /no test class Test/);
  assert.throws(() => resolveSelection("FetchTest#", classes), /Invalid selection/);
});
