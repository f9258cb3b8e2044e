import assert from "node:assert/strict";
import { test } from "node:test";
import { type Contents, type FoundPosition, type FoundRecord, judgeContents } from "./judge.ts";
import { type Request, Told } from "./told.ts";

const LOG = { topic: "orders", topicId: "A", partition: 0 };

/** The requests of clients, of which the first is sent at time 0, the next at 10, and so on. Each takes 5. */
class Story {
  nowMs = 0;
  readonly told = new Told(() => this.nowMs);
  private end = 0;

  constructor(isCompacted = false) {
    this.ask({ kind: "create", ...LOG, isCompacted });
  }

  ask(request: Request, isAcknowledged = true): this {
    const fact = this.told.send(request);
    this.nowMs += 5;
    if (isAcknowledged) this.told.acknowledge(fact);
    this.nowMs += 5;
    return this;
  }

  /** Writes records such as `key=value`, or `key` for a tombstone. */
  write(records: string, transaction = 0, isAcknowledged = true): this {
    for (const [key, value = null] of records.split(" ").map((each) => each.split("="))) {
      const offset = this.end++;
      this.ask(
        { kind: "record", ...LOG, key, value, offset: isAcknowledged ? offset : -1, transaction },
        isAcknowledged,
      );
    }
    return this;
  }

  commit(tag: string, transaction = 0, isAcknowledged = true): this {
    return this.ask({ kind: "position", ...LOG, group: "g", tag, offset: 7, transaction }, isAcknowledged);
  }

  /** Returns the objection to a moment, or "". Its window is now, unless one is given. */
  judge(found: Contents, fromMs = this.nowMs, toMs = this.nowMs, isComplete = true): string {
    return judgeContents(this.told.facts, found, { fromMs, toMs }, isComplete) ?? "";
  }
}

/** Reads records such as `0:key=value:aborted`. */
function moment(records = "", tag = "", offset = 7): Contents {
  const recordOf = (text: string): FoundRecord => {
    const [at, pair, state = "plain"] = text.split(":");
    const [key, value = null] = pair.split("=");
    return { offset: Number(at), key, value, state: state as FoundRecord["state"] };
  };
  const positions: FoundPosition[] = tag === "" ? [] : [{ group: "g", offset, tag }];
  return { logs: [{ ...LOG, records: records.split(" ").filter(Boolean).map(recordOf) }], positions };
}

test("a moment has each record that was acknowledged before it, and none that was sent after it", () => {
  const story = new Story().write("a=1 a=2 a=3");
  assert.equal(story.judge(moment("0:a=1"), 15, 25), "");
  assert.equal(story.judge(moment("0:a=1 1:a=2"), 15, 25), "");
  assert.match(story.judge(moment("1:a=2"), 15, 25), /lacks a=1 at offset 0 of orders-0/);
  assert.match(story.judge(moment("0:a=1 1:a=2 2:a=3"), 15, 25), /has a=3 .* the cluster did not have/);
});

test("a record that is invented, repeated, moved or out of order is rejected, even in an incomplete moment", () => {
  const story = new Story().write("a=1 a=2").write("a=3", 0, false);
  const judge = (records: string): string => story.judge(moment(records), story.nowMs, story.nowMs, false);
  assert.equal(judge("1:a=2 5:a=3"), "");
  for (const records of ["0:a=9", "2:a=3 3:a=3", "1:a=1", "1:a=2 0:a=1"]) assert.match(judge(records), /did not have/);
});

test("a transaction is committed or aborted as a whole, with its position", () => {
  const story = new Story().write("a=1 b=1", 9).commit("first", 9);
  const [committed, aborted] = [
    moment("0:a=1:committed 1:b=1:committed", "first"),
    moment("0:a=1:aborted 1:b=1:aborted"),
  ];
  assert.match(story.judge(committed), /transaction 9, which was not committed/);
  assert.match(story.judge(moment("0:a=1:open")), /is open instead of aborted/);
  const beforeMs = story.nowMs;
  story.ask({ kind: "commit", transaction: 9 });
  for (const whole of [committed, aborted]) assert.equal(story.judge(whole, beforeMs), "");
  assert.match(story.judge(aborted), /is aborted instead of committed/);
  assert.match(story.judge(moment("0:a=1:committed 1:b=1:aborted", "first"), beforeMs), /b=1 .* instead of committed/);
  assert.match(story.judge(moment("0:a=1:committed", "first"), beforeMs), /lacks b=1/);
  assert.match(story.judge({ ...committed, positions: [] }, beforeMs), /lacks the position of g/);
  assert.match(story.judge({ ...aborted, positions: committed.positions }, beforeMs), /instead of committed/);
});

test("a group is at its last acknowledged position, or at one whose commit got no response", () => {
  const story = new Story().commit("old").commit("unsure", 0, false).commit("new");
  for (const tag of ["unsure", "new"]) assert.equal(story.judge(moment("", tag)), "");
  assert.match(story.judge(moment("", "old")), /g is at its commit old, but had committed new/);
  assert.match(story.judge(moment()), /lacks the position of g/);
  assert.match(story.judge(moment("", "new", 6)), /at offset 6 instead of 7/);
  assert.match(story.judge(moment("", "other")), /did not have/);
});

test("compaction excuses a record only if its key has a later one, or is erased as a whole", () => {
  const story = new Story(true).write("a=1 a=2 b=1 b");
  for (const records of ["1:a=2", "1:a=2 3:b", "0:a=1 1:a=2 2:b=1 3:b"]) assert.equal(story.judge(moment(records)), "");
  assert.match(story.judge(moment("0:a=1")), /lacks a=2/);
  assert.match(story.judge(moment("1:a=2 2:b=1")), /lacks the tombstone of b/);
  assert.match(story.write("a=3", 9).judge(moment("4:a=3:aborted")), /lacks a=1/);
  assert.match(new Story().write("a=1 a=2").judge(moment("1:a=2")), /lacks a=1/);
});

test("a deletion excuses only what it names, and applies once it is acknowledged", () => {
  const story = new Story().write("a=1 a=2").ask({ kind: "delete-records", ...LOG, offset: 1 });
  assert.equal(story.judge(moment("1:a=2")), "");
  assert.match(story.judge(moment()), /lacks a=2/);
  assert.match(story.judge(moment("0:a=1 1:a=2")), /has a=1 .* was deleted/);
  const nothing = { logs: [], positions: [] };
  assert.match(story.judge(nothing), /lacks orders-0/);
  assert.match(story.judge({ logs: [{ ...LOG, topicId: "B", records: [] }], positions: [] }), /did not have/);
  story.ask({ kind: "delete-topic", topicId: LOG.topicId });
  assert.equal(story.judge(nothing), "");
  assert.match(story.judge(moment("1:a=2")), /has the deleted topic orders/);
});

test("after a rollback, a moment has what the copy had, and never a mixture", () => {
  const story = new Story().write("a=1");
  const copiedMs = story.nowMs - 1;
  story.write("a=2").ask({ kind: "delete-records", ...LOG, offset: 1 });
  const beforeMs = story.nowMs - 1;
  story.told.undoSince(copiedMs);
  story.ask({ kind: "record", ...LOG, key: "a", value: "3", offset: 1, transaction: 0 });
  assert.equal(story.judge(moment("0:a=1 1:a=3")), "");
  assert.match(story.judge(moment("1:a=3")), /lacks a=1/);
  assert.match(story.judge(moment("1:a=2")), /did not have/);
  for (const records of ["1:a=2", "0:a=1", "0:a=1 1:a=3"]) assert.equal(story.judge(moment(records), beforeMs), "");
  for (const records of ["1:a=3", "0:a=1 1:a=2"]) assert.notEqual(story.judge(moment(records), beforeMs), "");
});
