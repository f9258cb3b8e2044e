import assert from "node:assert/strict";
import { test } from "node:test";
import { type Task, TaskRunner, wait } from "./tasks.ts";

function setUp() {
  const events: unknown[] = [];
  const resumes: ((value: string) => void)[] = [];
  const runner = new TaskRunner(RangeError);
  function* task(afterFirst = () => {}): Task<string> {
    try {
      events.push(yield* wait<string>((resume) => resumes.push(resume)));
      afterFirst();
      return yield* wait<string>((resume) => resumes.push(resume));
    } finally {
      events.push("finally");
    }
  }
  const run = (afterFirst?: () => void) => runner.run(task(afterFirst), (result) => events.push({ result }));
  return { events, resumes, runner, run };
}

test("only the first call resumes a wait", () => {
  const { events, resumes, run } = setUp();
  run();
  resumes[0]("first");
  resumes[0]("again");
  resumes[1]("second");
  assert.deepEqual(events, ["first", "finally", { result: "second" }]);
});

test("a stop runs the finally blocks of waiting tasks, and nothing else", () => {
  const { events, resumes, runner, run } = setUp();
  run();
  runner.stop();
  resumes[0]("late");
  run();
  assert.deepEqual(events, ["finally"]);
});

test("a task that stops its own runner ends at its next wait", () => {
  const { events, resumes, runner, run } = setUp();
  run(() => runner.stop());
  resumes[0]("first");
  assert.deepEqual([events, resumes.length], [["first", "finally"], 1]);
});

test("an expected error is the task's result, and any other is thrown", () => {
  const { events, resumes, run } = setUp();
  const [expected, bug] = [new RangeError(), new TypeError()];
  for (const error of [expected, bug]) {
    run(() => {
      throw error;
    });
  }
  resumes[0]("first");
  assert.deepEqual(events.at(-1), { result: expected });
  assert.throws(() => resumes[1]("first"), bug);
});
