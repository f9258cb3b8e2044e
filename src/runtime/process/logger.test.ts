import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { closeSync, constants, mkdtempSync, openSync, readFileSync, rmSync, writeSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { LogSink } from "./log-sink.ts";
import { type LogFormat, type LogLevel, NodeLogger } from "./logger.ts";

const root = mkdtempSync(join(tmpdir(), "holdfast-log-"));
after(() => rmSync(root, { recursive: true, force: true }));
let count = 0;

function logger(format: LogFormat, level: LogLevel): { log: NodeLogger; lines: (last: string) => Promise<string[]> } {
  const path = join(root, `log-${++count}`);
  const fd = openSync(path, "a");
  const sink = new LogSink(fd);
  after(() => closeSync(fd));
  // A write in progress may be repeated by a flush, so read the file until it contains the last
  // line.
  const lines = async (last: string): Promise<string[]> => {
    for (;;) {
      const all = readFileSync(path, "utf8").trimEnd().split("\n");
      if (all.at(-1)?.includes(last)) return all;
      await new Promise((resolve) => setImmediate(resolve));
    }
  };
  return { log: new NodeLogger(sink, format, level), lines };
}

test("without a terminal, each line is a JSON object with the fields of all parent loggers", async () => {
  const { log, lines } = logger("json", "info");
  log.debug("not at this level");
  log
    .child({ broker: 1 })
    .child({ component: "raft" })
    .warn("A vote\nwas lost.", { topic: 'a"b', partition: 3, epoch: undefined });
  const [line, ...rest] = await lines("A vote");
  assert.deepEqual(rest, []);
  const { time, ...fields } = JSON.parse(line);
  assert.match(time, /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$/);
  assert.deepEqual(fields, {
    level: "warn",
    broker: 1,
    component: "raft",
    topic: 'a"b',
    partition: 3,
    message: "A vote\nwas lost.",
  });
});

test("on a terminal, lines are human-readable", async () => {
  const { log, lines } = logger("text", "debug");
  log.debug("Here.", { topic: "orders", why: "two words", none: null });
  assert.match((await lines("Here."))[0], /Here\..* topic=orders why="two words" none=null/);
});

test("when the buffer is full, the log stays in order and reports the number of dropped lines", async () => {
  const { log, lines } = logger("json", "info");
  for (let i = 0; i < 40_000; i++) log.info("line", { i });
  log.error("the end");
  const all = (await lines("Lines were dropped")).map((line) => JSON.parse(line));
  const numbers = all.filter(({ message }) => message === "line").map(({ i }) => i as number);
  assert.ok(numbers.length > 5000);
  assert.deepEqual(
    numbers,
    numbers.map((_, i) => i),
  );
  assert.equal(all.at(-2).message, "the end");
  assert.equal(all.at(-1).lines, 40_000 - numbers.length);
});

test("logging to a closed pipe does not fail", { skip: process.platform === "win32" && "needs a FIFO" }, async () => {
  const path = join(root, `fifo-${++count}`);
  assert.equal(spawnSync("mkfifo", [path]).status, 0);
  const reader = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
  const fd = openSync(path, constants.O_WRONLY);
  closeSync(reader);
  assert.throws(() => writeSync(fd, "x"), { code: "EPIPE" });
  const sink = new LogSink(fd);
  sink.write("into nothing\n", true);
  // This time limit is longer than the test's, so a sink that keeps retrying fails the test.
  await new Promise<void>((resolve) => sink.drain(3_600_000, resolve));
  sink.write("again\n", true);
  sink.flushSync();
  closeSync(fd);
});

test("no line is lost when the process exits", () => {
  const path = join(root, `log-${++count}`);
  const fd = openSync(path, "a");
  const sink = new LogSink(fd);
  for (let i = 0; i < 100; i++) sink.write(`line ${i}\n`, false);
  sink.flushSync();
  const text = readFileSync(path, "utf8");
  for (let i = 0; i < 100; i++) assert.ok(text.includes(`line ${i}\n`), `line ${i}`);
  closeSync(fd);
});

test("a process exits even if nothing reads its log", { skip: process.platform === "win32" && "needs a FIFO" }, () => {
  const path = join(root, `fifo-${++count}`);
  assert.equal(spawnSync("mkfifo", [path]).status, 0);
  const fd = openSync(path, constants.O_RDWR | constants.O_NONBLOCK);
  const sink = new LogSink(fd);
  // This line is larger than a pipe's buffer.
  sink.write(`${"x".repeat(2 ** 21)}\n`, true);
  sink.flushSync();
  closeSync(fd);
});
