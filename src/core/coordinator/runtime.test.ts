import assert from "node:assert/strict";
import { test } from "node:test";
import { readInt32, writeInt32 } from "../base/bytes.ts";
import { testUuid } from "../metadata/controller.test.support.ts";
import { MetadataDelta } from "../metadata/delta.ts";
import { emptyImage } from "../metadata/image.ts";
import { ErrorCode } from "../protocol/errors.ts";
import { ProtocolError } from "../protocol/protocol-error.ts";
import { buildBatch } from "../protocol/records/builder.ts";
import { buildEndTransactionMarker } from "../protocol/records/control.ts";
import { type CoordinatorRecord, type CoordinatorResult, EMPTY_RESULT, resultOf } from "./coordinator-result.ts";
import { CoordinatorRuntime } from "./runtime.ts";
import type { CoordinatorShard, ReplayedRecord, ShardContext } from "./shard.ts";
import { TestCoordinatorLogs } from "./testing/coordinator-logs.ts";

/** A shard whose state is a list of the numbers in its log. */
class Ledger implements CoordinatorShard {
  readonly context: ShardContext;
  readonly entries: number[] = [];
  readonly offsets: number[] = [];
  readonly ended: string[] = [];
  /** Names of the created topics that `onMetadata` reported. */
  readonly created: string[] = [];
  isUnloaded = false;

  constructor(context: ShardContext) {
    this.context = context;
  }

  replay(record: ReplayedRecord): void {
    if (record.value === null || record.value.length < 4) throw new ProtocolError("not a number");
    this.entries.push(readInt32(record.value, 0));
    this.offsets.push(record.offset);
  }

  replayEndTransaction(producerId: number, producerEpoch: number, committed: boolean): void {
    this.ended.push(`${producerId}/${producerEpoch} ${committed ? "commit" : "abort"}`);
  }

  onLoaded(): void {}

  onMetadata(delta: MetadataDelta): void {
    this.created.push(...Array.from(delta.topics.changed.values(), ({ name }) => name));
  }

  onUnloaded(): void {
    this.isUnloaded = true;
  }
}

function entry(value: number, padding = 0): CoordinatorRecord {
  const bytes = new Uint8Array(4 + padding);
  writeInt32(bytes, 0, value);
  return { key: new Uint8Array(2), value: bytes };
}

class Lab {
  readonly logs = new TestCoordinatorLogs("__ledger");
  runtime: CoordinatorRuntime<Ledger>;
  epoch = 0;

  constructor() {
    this.runtime = this.start();
    this.lead();
  }

  start(newShard = (context: ShardContext) => new Ledger(context)): CoordinatorRuntime<Ledger> {
    const runtime = new CoordinatorRuntime(this.logs.ports, this.logs, {
      topic: "__ledger",
      newShard,
      commitTimeoutMs: 5_000,
      codec: 0,
    });
    runtime.start(emptyImage());
    return runtime;
  }

  lead(): void {
    this.logs.lead(0, ++this.epoch);
  }

  restart(): void {
    this.logs.resign(0);
    this.runtime = this.start();
    this.lead();
  }

  get shard(): Ledger {
    const shard = this.runtime.shard(0);
    assert.ok(shard);
    return shard;
  }

  /**
   * Writes `result`. Returns a list that receives the outcome once it is known: "committed" or the
   * error. Does not end the turn of the event loop.
   */
  write(result: CoordinatorResult, partition = 0): (string | number)[] {
    const outcome: (string | number)[] = [];
    this.runtime.write(partition, {
      decide: () => result,
      onCommitted: () => outcome.push("committed"),
      onFailed: (error) => outcome.push(error),
    });
    return outcome;
  }
}

test("writes in one event loop turn share a batch and see the effects of earlier writes", () => {
  const lab = new Lab();
  const outcomes = [1, 2, 3].map((value) => lab.write(resultOf([entry(value)])));
  assert.deepEqual(lab.shard.entries, [1, 2, 3]);
  assert.deepEqual(outcomes, [[], [], []], "nothing is committed yet");
  lab.logs.settle();
  assert.deepEqual(outcomes, [["committed"], ["committed"], ["committed"]]);
  assert.equal(lab.logs.batches.length, 1);
});

test("a write above the topic's batch size limit is split, or rejected if it is atomic", () => {
  const lab = new Lab();
  lab.logs.maxMessageBytes = 1_000;
  const outcomes = [1, 2, 3, 4].map((value) => lab.write(resultOf([entry(value, 300)])));
  const many = [5, 6, 7, 8].map((value) => entry(value, 300));
  const whole = lab.write(resultOf(many));
  const split = lab.write(resultOf(many, false));
  lab.logs.settle();
  assert.deepEqual(outcomes.flat(), ["committed", "committed", "committed", "committed"]);
  assert.deepEqual(whole, [ErrorCode.UNKNOWN_SERVER_ERROR]);
  assert.deepEqual(split, ["committed"]);
  assert.deepEqual(lab.shard.entries, [1, 2, 3, 4, 5, 6, 7, 8]);
  assert.ok(lab.logs.batches.every((bytes) => bytes <= 1_000));
  assert.deepEqual(lab.write(resultOf([entry(9, 2_000)])), [ErrorCode.UNKNOWN_SERVER_ERROR]);
});

test("a read waits until earlier writes are committed", () => {
  const lab = new Lab();
  lab.logs.autoCommits = false;
  assert.deepEqual(lab.write(EMPTY_RESULT), ["committed"]);
  lab.write(resultOf([entry(1)]));
  const read = lab.write(EMPTY_RESULT);
  lab.logs.settle();
  assert.deepEqual(read, []);
  lab.logs.commit();
  assert.deepEqual(read, ["committed"]);
});

test("loading a shard from the log in several slices restores its state", () => {
  const lab = new Lab();
  for (let turn = 0; turn < 40; turn++) {
    for (let i = 0; i < 50; i++) lab.write(resultOf([entry(turn * 50 + i, 400)]));
    lab.logs.settle();
  }
  const before = { entries: lab.shard.entries, offsets: lab.shard.offsets };
  const old = lab.shard;
  lab.logs.resign(0);
  assert.ok(old.isUnloaded);
  lab.runtime = lab.start();
  lab.lead();
  assert.equal(lab.runtime.shard(0), null, "800 kB exceed a slice");
  assert.deepEqual(lab.write(EMPTY_RESULT), [ErrorCode.COORDINATOR_LOAD_IN_PROGRESS]);
  lab.logs.advance(1_000);
  assert.deepEqual({ entries: lab.shard.entries, offsets: lab.shard.offsets }, before);
});

test("a batch with many records is replayed over several event loop turns, each record once", () => {
  const lab = new Lab();
  const { ports } = lab.logs;
  const values = Array.from({ length: 2000 }, (_, value) => value);
  const batch = buildBatch(
    { timestamp: 1 },
    values.map((value) => entry(value)),
    ports,
  );
  lab.logs.logOf(0).appendAsLeader(batch, lab.epoch, "coordinator");
  lab.logs.settle();
  lab.logs.resign(0);
  let replayed = 0;
  const slow = class extends Ledger {
    override replay(record: ReplayedRecord): void {
      super.replay(record);
      if (++replayed % 100 === 0) ports.clock.moveTo(ports.clock.monotonic + 5);
    }
  };
  lab.runtime = lab.start((context) => new slow(context));
  lab.logs.lead(0, ++lab.epoch);
  for (let before = 0; lab.runtime.shard(0) === null; before = replayed) {
    ports.timers.fireOne();
    ports.settle();
    assert.ok(replayed - before < 600, `${replayed - before} records were replayed at once`);
  }
  assert.deepEqual(lab.shard.entries, values);
});

test("concurrently loading shards share one time budget per event loop turn", () => {
  const lab = new Lab();
  const { ports } = lab.logs;
  const partitions = [0, 1, 2, 3];
  for (const partition of partitions) {
    for (const value of [1, 2, 3]) {
      const batch = buildBatch({ timestamp: 1 }, [entry(value)], ports);
      lab.logs.logOf(partition).appendAsLeader(batch, lab.epoch, "coordinator");
    }
  }
  lab.logs.settle();
  lab.logs.resign(0);
  const slow = class extends Ledger {
    static replayed = 0;
    override replay(record: ReplayedRecord): void {
      super.replay(record);
      slow.replayed++;
      ports.clock.moveTo(ports.clock.monotonic + 5);
    }
  };
  lab.runtime = lab.start((context) => new slow(context));
  lab.epoch++;
  for (const partition of partitions) lab.logs.lead(partition, lab.epoch);
  let before = slow.replayed;
  while (slow.replayed < 12) {
    ports.timers.fireOne();
    ports.settle();
    assert.ok(slow.replayed - before <= 2, "no turn takes much longer than 8 ms");
    before = slow.replayed;
  }
  ports.advance(1);
  for (const partition of partitions) assert.deepEqual(lab.runtime.shard(partition)?.entries, [1, 2, 3]);
});

test("an unreadable record is skipped with a warning", () => {
  const lab = new Lab();
  const bad = { key: new Uint8Array(2), value: new Uint8Array(1) };
  const batch = buildBatch({ timestamp: 1 }, [entry(1), bad, entry(2)], lab.logs.ports);
  lab.logs.append("__ledger", 0, lab.epoch, batch);
  lab.restart();
  assert.deepEqual(lab.shard.entries, [1, 2]);
  assert.ok(lab.logs.ports.logger.lines.some(({ level, fields }) => level === "warn" && fields.offset === 1));
});

test("a transaction marker in the log is replayed after a restart", () => {
  const lab = new Lab();
  const { ports } = lab.logs;
  const batch = buildBatch(
    { timestamp: 1, producerId: 7, producerEpoch: 2, baseSequence: 0, isTransactional: true },
    [entry(1)],
    ports,
  );
  lab.logs.append("__ledger", 0, lab.epoch, batch);
  const marker = { timestamp: 1, producerId: 7, producerEpoch: 2, coordinatorEpoch: 1, commit: true };
  lab.logs.append("__ledger", 0, lab.epoch, buildEndTransactionMarker(marker, ports));
  lab.restart();
  assert.deepEqual(lab.shard.ended, ["7/2 commit"]);
  lab.write(resultOf([entry(2)]));
  lab.logs.settle();
  assert.deepEqual(lab.shard.offsets, [0, 2]);
});

test("new and pending requests fail if the broker does not lead the partition", () => {
  const lab = new Lab();
  assert.deepEqual(lab.write(resultOf([entry(1)]), 3), [ErrorCode.NOT_COORDINATOR]);
  lab.logs.autoCommits = false;
  const waiting = lab.write(resultOf([entry(1)]));
  lab.logs.settle();
  lab.logs.resign(0);
  assert.deepEqual(waiting, [ErrorCode.NOT_COORDINATOR]);
});

test("a leader with a stale epoch appends nothing", () => {
  const lab = new Lab();
  const { logs } = lab;
  const end = logs.logOf(0).appendEndOffset;
  // Another broker was elected, but this broker has not been notified yet.
  logs.leaderEpoch = () => -1;
  logs.appendError = () => ErrorCode.NOT_LEADER_OR_FOLLOWER;
  assert.deepEqual(lab.write(resultOf([entry(1)])), [ErrorCode.NOT_COORDINATOR]);
  assert.deepEqual(lab.shard.entries, []);
  assert.equal(logs.logOf(0).appendEndOffset, end);
});

test("a shard is reloaded if another broker may have led the partition in the meantime", () => {
  const lab = new Lab();
  lab.write(resultOf([entry(1)]));
  lab.logs.settle();
  const first = lab.shard;
  lab.lead();
  assert.equal(lab.shard, first, "no other leader in between");
  lab.epoch++;
  lab.lead();
  assert.notEqual(lab.shard, first);
  assert.deepEqual(lab.shard.entries, [1]);
});

test("a rescheduled timer fires at the new time, even if that is earlier", () => {
  const lab = new Lab();
  const rung: string[] = [];
  const { timers } = lab.shard.context;
  const ring = (name: string) => () => {
    rung.push(name);
    return resultOf([entry(rung.length)]);
  };
  timers.schedule("a", 1_000, ring("late"));
  timers.schedule("a", 500, ring("early"));
  timers.schedule("b", 500, ring("never"));
  timers.schedule("b", 1_500, ring("moved"));
  timers.schedule("c", 500, ring("cancelled"));
  timers.cancel("c");
  lab.logs.advance(600);
  assert.deepEqual(rung, ["early"]);
  lab.logs.advance(1_000);
  assert.deepEqual(rung, ["early", "moved"]);
  assert.deepEqual(lab.shard.entries, [1, 2]);
});

test("a loaded shard is notified of metadata changes and sees the latest metadata", () => {
  const lab = new Lab();
  const publish = (name: string) => {
    const delta = new MetadataDelta(lab.runtime.image);
    delta.topics.create(testUuid("topic", name.length), name);
    lab.runtime.onMetadata(delta, delta.apply(lab.runtime.image.offset + 1, 1));
  };
  publish("a");
  lab.logs.resign(0);
  publish("bb");
  lab.lead();
  publish("ccc");
  assert.deepEqual(lab.shard.created, ["ccc"]);
  assert.deepEqual([...lab.shard.context.image.topics.byName.keys()].sort(), ["a", "bb", "ccc"]);
});

test("a shard that survives a leader epoch bump gets the new epoch", () => {
  const lab = new Lab();
  const { shard } = lab;
  assert.equal(shard.context.leaderEpoch, 1);
  lab.lead();
  assert.equal(lab.shard, shard);
  assert.equal(shard.context.leaderEpoch, 2);
});

test("a long task runs in slices between requests until its shard is unloaded", () => {
  const lab = new Lab();
  const { shard } = lab;
  function* count(): Generator<CoordinatorResult, void> {
    for (let i = 0; i < 3; i++) yield resultOf([entry(shard.entries.length)]);
  }
  shard.context.commitInSlices(count());
  assert.deepEqual(shard.entries, [], "not in the turn that starts it");
  lab.logs.ports.timers.fireOne();
  lab.write(resultOf([entry(100)]));
  lab.logs.advance(100);
  assert.deepEqual(shard.entries, [0, 100, 2, 3]);
  shard.context.commitInSlices(count());
  lab.logs.resign(0);
  lab.logs.advance(100);
  assert.deepEqual(shard.entries, [0, 100, 2, 3]);
});
