import assert from "node:assert/strict";
import { test } from "node:test";
import { TestPorts } from "../testing/ports.ts";
import type { JobKind } from "./job-kind.ts";
import { JobQueue, type QueuedJob } from "./job-queue.ts";

const ANY: JobKind<never, never> = { name: "check batches", run: () => assert.fail("runs elsewhere") };

function openQueue() {
  const ports = new TestPorts();
  const queue = new JobQueue(ports);
  const done: string[] = [];
  const add = (owner: object, name: string, load: number) =>
    queue.add(ANY, { bytes: [], settings: [] } as never, load, owner, { onJobDone: () => done.push(name) });
  return { ports, queue, done, add };
}

test("a small job does not wait for another owner's queue of large jobs, and every job runs eventually", () => {
  const { ports, done, add } = openQueue();
  const [greedy, modest, late] = [{}, {}, {}];
  for (let i = 1; i <= 5; i++) add(greedy, `large ${i}`, 50);
  for (let i = 1; i <= 3; i++) add(modest, `small ${i}`, 20);
  ports.worker.runOne();
  add(late, "late", 2);
  ports.settle();
  assert.deepEqual(done, [
    "large 1",
    "small 1",
    "late",
    "small 2",
    "large 2",
    "small 3",
    "large 3",
    "large 4",
    "large 5",
  ]);
});

test("a cancelled job never reports a result, and never starts if it is still queued", () => {
  const { ports, done, add } = openQueue();
  const jobs = ["a", "b", "c"].map((name) => add({}, name, 1));
  jobs[0].cancel();
  jobs[1].cancel();
  ports.settle();
  assert.deepEqual(done, ["c"]);
  assert.equal(ports.worker.kinds.length, 2);
});

test("cancelling a large job stops it even if it has started", () => {
  for (const load of [2, 20]) {
    const { ports, done, add } = openQueue();
    const job = add({}, "gone", load);
    add({}, "next", 1);
    job.cancel();
    assert.equal(ports.worker.waiting[0].isCancelled, load === 20);
    ports.settle();
    assert.deepEqual(done, ["next"]);
    assert.deepEqual(ports.logger.lines, []);
  }
});

test("some jobs still complete when clients keep leaving just before the oldest job would finish", () => {
  const { ports, done, add } = openQueue();
  // Each job takes one step. A client arrives every half step and waits fewer than four steps.
  const clients: QueuedJob[] = [];
  for (let step = 0; step < 40; step++) {
    clients.push(add({}, `${step}a`, 20), add({}, `${step}b`, 20));
    while (clients.length > 6) clients.shift()?.cancel();
    ports.worker.runOne();
  }
  assert.ok(done.length >= 20, `only ${done.join(", ")} completed`);
});

test("repeatedly cancelling running jobs does not starve an older job", () => {
  const { ports, done, add } = openQueue();
  const first = add({}, "first", 20);
  add({}, "patient", 20);
  const second = add({}, "second", 20);
  first.cancel();
  ports.worker.runOne();
  assert.equal(second.hasStarted, true);
  add({}, "third", 20);
  second.cancel();
  ports.settle();
  assert.deepEqual(done, ["patient", "third"]);
});

test("small jobs run on the main thread, up to a limit per turn", () => {
  const { ports, queue } = openQueue();
  assert.deepEqual(
    [0.4, 0.4, 0.4, 0.1].map((load) => queue.mustQueue(load)),
    [false, false, true, false],
  );
  ports.settle();
  assert.equal(queue.mustQueue(0.4), false);
  assert.equal(queue.mustQueue(1.1), true);
});
