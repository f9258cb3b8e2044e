import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { isSelected, parseReasons, problemsOf, type Result, summaryOf } from "../kafka-tests/results.ts";
import { parseTests, resolveSelection, sampleOf, shardOf } from "../kafka-tests/selection.ts";
import { Store } from "../kafka-tests/store.ts";
import { repositoryRoot } from "../support/repository.ts";

const reasons = parseReasons(
  "# comment\njava: reads a metric\nfails: Error\n  a.T#all\n  a.T#second[2]\n\ndifference: order\nfails: Error\n  a.U#x\n",
);

function results(outcomes: Record<string, Result["outcome"]>, logs: string[] = []): Result[] {
  return Object.entries(outcomes).map(([name, outcome]) => ({ name, outcome, detail: "Error", logs, ms: 0 }));
}

function problems(selection: string, outcomes: Record<string, Result["outcome"]>): string[] {
  return problemsOf([selection], results(outcomes), reasons);
}

function read(name: string): string {
  return readFileSync(join(repositoryRoot(), "test", "kafka-tests", name), "utf8");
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

test("a listed test of Kafka must fail in the listed way, and not only in its teardown", () => {
  const [failed] = results({ "a.T#x": "failed" });
  for (const kind of ["java", "difference", "flaky"]) {
    const listed = parseReasons(`${kind}: a\nfails: Other\n  a.U#x\nfails: NeedsJava … roll( | Late\n  a.T#x\n`);
    const judge = (detail: string) => problemsOf(["a.T"], [{ ...failed, detail }], listed);
    for (const detail of ["NeedsJava\n\tat Log.roll(Log.java:1)", "Wrapper\n\tSuppressed: Other\nCaused by: Late"])
      assert.deepEqual(judge(detail), [], detail);
    for (const detail of ["Other", "NeedsJava\n\tat Log.read(", "Lost\n\tSuppressed: Other\n\tCaused by: Late"])
      assert.deepEqual(judge(detail), ["a.T#x failed, and reasons.txt lists another failure."], detail);
  }
});

test("after a timeout, the place where a test of Kafka was interrupted counts, but its teardown does not", () => {
  const [failed] = results({ "a.T#x": "failed" });
  const detail = "x() timed out after 60 seconds\n\tSuppressed: Interrupted\n\t\tat T.wait(\n\tSuppressed: Teardown";
  const judge = (text: string) =>
    problemsOf(["a.T"], [{ ...failed, detail }], parseReasons(`java: a\nfails: ${text}\n  a.T#x\n`));
  assert.deepEqual(judge("T.wait("), []);
  assert.deepEqual(judge("Teardown"), ["a.T#x failed, and reasons.txt lists another failure."]);
});

test("a selection without tests fails a run of Kafka's tests", () => {
  assert.deepEqual(problems("a.T#typo", {}), ["a.T#typo has no tests."]);
});

test("every test in reasons.txt needs one reason of a known kind, and a failure", () => {
  parseReasons(read("reasons.txt"));
  for (const text of [
    "  a.T#x",
    "slow: sometimes\n  a.T#x",
    "wording: a\n  a.T#x",
    "java: a\n  a.T#x",
    "java: a\nfails: \n  a.T#x",
    "java: a\nfails: b\nflaky: c\n  a.T#x",
    "java: a\nfails: b\n  a.T#x 7",
    "java: a\nfails: b\n\n  a.T#x",
    "java: a\nfails: b\n  a.T#x\n  a.T#x",
  ])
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

test("the shards of Kafka's tests contain each class once", () => {
  const classes = ["a", "b", "c", "d", "e"];
  assert.deepEqual(["1/3", "2/3", "3/3"].flatMap((shard) => shardOf(classes, shard)).sort(), classes);
  for (const shard of ["0/2", "3/2", "1", "x/y"]) assert.throws(() => shardOf(classes, shard), /Invalid shard/);
});

test("the gate's sample depends only on its seed, and comes from tests that pass", () => {
  assert.deepEqual(parseTests("# comment\na.T one\n  two\n\na.U\n"), ["a.T#one", "a.T#two", "a.U"]);
  const tests = parseTests(read("sample.txt"));
  assert.deepEqual(sampleOf(tests, "1", 5), sampleOf([...tests].reverse(), "1", 5));
  assert.notDeepEqual(sampleOf(tests, "1", 5), sampleOf(tests, "2", 5));
  const listed = [...parseReasons(read("reasons.txt")).keys()].map((name) => name.split("[")[0]);
  for (const name of tests) assert.ok(!listed.some((each) => isSelected(each, name) || isSelected(name, each)), name);
});

test("a continued run of Kafka's tests repeats only unfinished methods and unexpected results", (context) => {
  const folder = mkdtempSync(join(tmpdir(), "holdfast-kafka-results-"));
  context.after(() => rmSync(folder, { recursive: true, force: true }));
  const store = new Store(folder);
  const settled = () => new Store(folder).settled("a.T", reasons).map(({ name }) => name);
  store.save("a.T", results(AS_LISTED), false);
  assert.equal(store.isFinished("a.T", reasons), false);
  assert.deepEqual(settled(), ["a.T#all[1]"]);
  store.save("a.T", results({ ...AS_LISTED, "a.T#x[1]": "passed", "a.T#x[2]": "failed" }), true);
  assert.equal(store.isFinished("a.T", reasons), false);
  assert.deepEqual(settled(), Object.keys(AS_LISTED));
  store.save("a.T#x", results({ "a.T#x[1]": "passed" }), false);
  assert.equal(store.isFinished("a.T", reasons), false);
  store.save("a.T#x", results({ "a.T#x[1]": "passed", "a.T#x[2]": "passed" }), true);
  assert.equal(store.isFinished("a.T", reasons), true);
  assert.equal(store.resultsOf("a.T").length, 5);
  store.save("a.U#y", results({ "a.U#y": "passed" }), true);
  assert.equal(store.isFinished("a.U", reasons), false);
});

test("a test of Kafka that compares wording must run to its end, and fail only in the listed lines", () => {
  const listed = parseReasons("wording: other words\n  a.T#x 10 20\n");
  const [failed] = results({ "a.T#x": "failed" });
  assert.deepEqual(problemsOf(["a.T"], [{ ...failed, lines: [10, 20] }], listed), []);
  for (const result of [failed, { ...failed, lines: [10] }, { ...failed, lines: [10, 20, 30] }])
    assert.match(problemsOf(["a.T"], [result], listed).join(), /^a.T#x failed/);
});

test("a flaky test of Kafka may pass or fail", () => {
  const listed = parseReasons("flaky: Kafka marks it\nfails: Error\n  a.T#x\n");
  assert.deepEqual(problemsOf(["a.T"], results({ "a.T#x[1]": "failed", "a.T#x[2]": "passed" }), listed), []);
});

test("Kafka's tests that start no node are not counted as passed", () => {
  const all = [...results(AS_LISTED, ["node-1.log"]), ...results({ "a.T#unit": "passed" })];
  assert.equal(summaryOf(all, reasons), "2 failed as listed (java), 1 passed, 1 passed without a cluster");
});
