import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../../src/core/base/random.ts";
import { Apis } from "../../../src/core/protocol/apis.ts";
import { ErrorCode } from "../../../src/core/protocol/errors.ts";
import { START_WALL_MS } from "../../../src/sim/kernel/simulation.ts";
import { type ReadRecord, readRecords } from "../../../src/sim/workload/records.ts";
import type { StoryCluster } from "../story/cluster.ts";
import { WITH_TIERS } from "../story/options.ts";
import { TIERED, untilOffloaded } from "../story/tiers.ts";
import {
  compact,
  coordinatedCluster,
  EAGER_COMPACTION,
  moveTo,
  TRANSACTIONS,
  tryWriteKeyed,
  valuesOf,
  writeKeyed,
} from "./coordinators.ts";
import { StoryProducer } from "./story-producer.ts";

/** Lets three producers commit and abort overlapping transactions. Returns the committed values in the log's order. */
function interleave(cluster: StoryCluster, count: number, valueAt: (index: number) => string): string[] {
  const random = new SeededRandom(count);
  const writers = ["a", "b", "c"].map((id) => ({
    producer: new StoryProducer(cluster, id, { isV2: id === "c" }),
    open: [] as number[],
  }));
  const committed: number[] = [];
  const end = ({ producer, open }: (typeof writers)[number]): void => {
    const isCommit = random.chance(0.5);
    producer.end(isCommit);
    if (isCommit) committed.push(...open);
    open.length = 0;
  };
  for (let index = 0; index < count; index += 2) {
    const writer = random.pick(writers);
    writer.producer.send(valueAt(index), valueAt(index + 1));
    writer.open.push(index, index + 1);
    if (random.chance(0.3)) end(writer);
  }
  for (const writer of writers) if (writer.open.length > 0) end(writer);
  return committed.sort((a, b) => a - b).map(valueAt);
}

function tableOf(values: readonly string[]): Map<string, string> {
  return new Map(values.filter((value) => value !== "filler").map((value) => [value.split("=")[0], value]));
}

/** Asserts that a reader gets the rest of `all` from every offset on, in small fetches and in large ones. */
function assertReadableFromAnywhere(cluster: StoryCluster, all: readonly ReadRecord[]): void {
  for (let from = cluster.log().logStartOffset; from < cluster.log().logEndOffset; from++) {
    const expected = all.filter(({ offset }) => offset >= from);
    assert.deepEqual(
      cluster.readCommitted(from, { partitionMaxBytes: from % 7 === 0 ? 1 : 1_000_000 }),
      expected,
      `from offset ${from}`,
    );
  }
}

test("cleanings that end within a segment keep each outcome, even if keys look like markers (KAFKA-13727, KAFKA-14055)", () => {
  const cluster = coordinatedCluster({
    "log.cleaner.dedupe.buffer.size": "2000000",
    "log.cleaner.io.buffer.load.factor": "0.0001",
    "log.cleaner.io.max.bytes.per.second": "100000",
  });
  cluster.createTopic("t", [1, 2], {
    ...EAGER_COMPACTION,
    "internal.segment.bytes": "2000",
    "delete.retention.ms": "0",
  });
  const expected = tableOf(interleave(cluster, 160, (index) => `\0\0\0${String.fromCharCode(index % 37)}=${index}`));
  const end = cluster.log().logEndOffset;
  cluster.run(1100);
  writeKeyed(cluster, ["filler"]);
  const cleanedOffsets = new Set<number>();
  const check = (): void => assert.deepEqual(tableOf(valuesOf(cluster.readCommitted())), expected);
  cluster.until(
    () => {
      const { cleanedOffset } = cluster.log().offsets;
      if (!cleanedOffsets.has(cleanedOffset)) check();
      cleanedOffsets.add(cleanedOffset);
      return cleanedOffset >= end;
    },
    30_000,
    "the log is compacted",
  );
  assert.ok(cleanedOffsets.size > 8, `the cleanings end at ${[...cleanedOffsets]}`);
  for (let round = 0; round < 3; round++) compact(cluster, "t", () => writeKeyed(cluster, ["filler"]));
  for (const replicas of [
    [1, 2],
    [3, 2],
    [2, 3],
  ]) {
    moveTo(cluster, replicas);
    check();
    assertReadableFromAnywhere(cluster, cluster.readCommitted());
  }
});

test("aborted records stay hidden where the remote store meets the disk, also on a new replica (Redpanda 7819)", () => {
  const cluster = coordinatedCluster(WITH_TIERS);
  cluster.createTopic("t", [1, 2], { ...TIERED, "local.retention.bytes": "12000" });
  const long = new StoryProducer(cluster, "long");
  long.send("aborted many segments later");
  const expected = interleave(cluster, 100, (index) => `k=${index}`.padEnd(500));
  long.end(false);
  untilOffloaded(cluster, 50);
  const all = cluster.readCommitted();
  assert.deepEqual(valuesOf(all), expected);
  assertReadableFromAnywhere(cluster, all);
  moveTo(cluster, [3, 2]);
  assertReadableFromAnywhere(cluster, all);
  cluster.kill(3, true);
  cluster.restart(3);
  moveTo(cluster, [3, 2]);
  assertReadableFromAnywhere(cluster, all);
});

for (const isCommit of [true, false])
  test(`a transaction ${isCommit ? "commits" : "aborts"} on a new replica whose log starts within its batch (KAFKA-6975)`, () => {
    const cluster = coordinatedCluster();
    cluster.createTopic("t", [1, 2]);
    const [producer, deleted] = ["x", "y"].map((id) => new StoryProducer(cluster, id));
    deleted.send("deleted");
    producer.send("a", "b", "c");
    writeKeyed(cluster, ["plain"]);
    cluster.deleteRecords(2);
    const onEachReplica = (expected: string[]): void => {
      for (const replicas of [
        [3, 2],
        [2, 3],
      ]) {
        moveTo(cluster, replicas);
        assert.deepEqual(valuesOf(cluster.readCommitted(2)), expected);
        cluster.kill(replicas[0], true);
        cluster.restart(replicas[0]);
        moveTo(cluster, replicas);
        assert.deepEqual(valuesOf(cluster.readCommitted(2)), expected);
      }
    };
    onEachReplica([]);
    deleted.end(false);
    producer.end(isCommit);
    onEachReplica(isCommit ? ["b", "c", "plain"] : ["plain"]);
  });

for (const isV2 of [false, true])
  test(`a transaction ${isV2 ? "with" : "without"} KIP-890 that races its timeout or a failover is all or nothing (Jepsen: Bufstream; Redpanda 6018)`, () => {
    const cluster = coordinatedCluster({ "transaction.abort.timed.out.transaction.cleanup.interval.ms": "1" });
    for (const topic of ["t", "u"]) cluster.createTopic(topic, [2, 3, 1]);
    const pauses = Array.from({ length: 30 }, (_, index) => () => cluster.run(285 + index));
    const failovers = [0, 200, 0].map((ms, index) => () => {
      moveTo(cluster, index % 2 === 0 ? [2, 3, 1] : [1, 2, 3], TRANSACTIONS);
      cluster.run(ms);
    });
    const committed: string[] = [];
    for (const [index, interrupt] of [...pauses, ...failovers].entries()) {
      const producer = new StoryProducer(cluster, "x", { isV2, transactionTimeoutMs: 300 });
      producer.send(`${index}`);
      interrupt();
      const isSent = producer.trySend([`${index}`], "u") === 0;
      if (producer.tryEnd(isSent) === 0 && isSent) committed.push(`${index}`);
      else assert.notEqual(producer.tryEnd(true), 0);
    }
    assert.ok(committed.length > 5 && committed.length < 28, `both outcomes occur: ${committed}`);
    for (const topic of ["t", "u"])
      assert.deepEqual(valuesOf(cluster.readCommitted(0, { partitionMaxBytes: 1, topic })), committed);
  });

test("a retry is acknowledged only once its original is committed, and with its true offset (Jepsen: Redpanda, Bufstream)", () => {
  for (const isReplicated of [false, true]) {
    const cluster = coordinatedCluster();
    cluster.createTopic("t", [3, 1, 2]);
    const producer = { producerId: 7, producerEpoch: 0 };
    writeKeyed(cluster, ["first"], { ...producer, baseSequence: 0 });
    cluster.run(50);
    const attempt = () => tryWriteKeyed(cluster, ["retried"], { ...producer, baseSequence: 1 });
    const heals = [1, 2].map((id) => (isReplicated ? cluster.cut(id, 3) : cluster.cut(3, id)));
    for (let i = 0; i < 2; i++) assert.equal(attempt().errorCode, ErrorCode.REQUEST_TIMED_OUT);
    cluster.until(() => cluster.leaderOf("t") === 1, 20_000, "node 1 leads");
    cluster.run(200);
    writeKeyed(cluster, ["between"]);
    for (const heal of heals) heal();
    moveTo(cluster, [3, 1, 2]);
    const { errorCode, baseOffset } = attempt();
    const expected = isReplicated ? ["first", "retried", "between"] : ["first", "between", "retried"];
    assert.deepEqual(
      [errorCode, baseOffset, valuesOf(cluster.readCommitted())],
      [0, expected.indexOf("retried"), expected],
    );
  }
});

test("a retry is recognized even if its timestamp is older than producer.id.expiration.ms", () => {
  const cluster = coordinatedCluster({ "producer.id.expiration.check.interval.ms": "1000" });
  cluster.createTopic("t", [1, 2, 3]);
  cluster.until(() => cluster.log().context.isClockTrusted, 5000, "the leader lets producers expire");
  for (let attempt = 0; attempt < 2; attempt++) {
    for (const hours of [23, 25]) {
      const timestamp = START_WALL_MS - hours * 3_600_000;
      writeKeyed(cluster, [`${hours} h`], { producerId: hours, producerEpoch: 0, baseSequence: 0, timestamp });
    }
    cluster.run(1100);
  }
  assert.deepEqual(valuesOf(cluster.readCommitted()), ["23 h", "25 h"]);
});

test("a fetch session skips no record, whatever its size limits leave out (Jepsen: Bufstream)", () => {
  const cluster = coordinatedCluster(WITH_TIERS);
  const random = new SeededRandom(1);
  const names = ["t", "u", "v"];
  const written = names.map((topic) => {
    cluster.createTopic(topic, [1, 2], topic === "t" ? TIERED : { "internal.segment.bytes": "10000" });
    const values = Array.from({ length: 40 }, (_, index) => `k=${index}`.padEnd(random.pick([5, 300, 3000])));
    for (let at = 0; at < values.length; at += 2) writeKeyed(cluster, values.slice(at, at + 2), { topic });
    return values;
  });
  untilOffloaded(cluster, 20);
  const limits = [0, 1, 100, 700, 3200, 7000, 100_000];
  for (const maxBytes of limits)
    for (const partitionMaxBytes of limits) {
      const read = names.map((): ReadRecord[] => []);
      let moved = names;
      for (let sessionId = 0, sessionEpoch = 0; moved.length > 0; sessionEpoch++) {
        const topics = moved.map((topic) => ({
          topic,
          partitions: [{ partition: 0, fetchOffset: read[names.indexOf(topic)].length, partitionMaxBytes }],
        }));
        const response = cluster.request(1, Apis.Fetch, 12, {
          sessionId,
          sessionEpoch,
          maxBytes,
          minBytes: 1,
          maxWaitMs: 100,
          topics,
        });
        sessionId = response.sessionId;
        moved = response.responses.flatMap(({ topic, partitions: [{ records }] }) => {
          const found = readRecords(records ?? new Uint8Array(0), []);
          read[names.indexOf(topic)].push(...found);
          return found.length > 0 ? [topic] : [];
        });
      }
      assert.deepEqual(read.map(valuesOf), written, `with ${maxBytes} bytes, and ${partitionMaxBytes} for a partition`);
    }
});
