import assert from "node:assert/strict";
import { test } from "node:test";
import { ErrorCode } from "../../protocol/errors.ts";
import type { FetchRequest } from "../../protocol/messages/01-fetch.ts";
import { TestPorts } from "../../storage/testing/ports.ts";
import { FetchSessions } from "./fetch-session.ts";

const TOPIC_ID = "JZH3TQyVTOCWWpLhbxpxjQ";
const VERSION = 17;

function request(
  sessionId: number,
  sessionEpoch: number,
  partitions: number[] = [],
  forgotten: number[] = [],
): FetchRequest {
  return {
    clusterId: null,
    isRepair: false,
    isLowOnSpace: false,
    withoutRoom: [],
    voterReport: null,
    voterView: null,
    wantsEmptyBatches: false,
    replicaId: -1,
    replicaState: { replicaId: -1, replicaEpoch: -1 },
    maxWaitMs: 0,
    minBytes: 1,
    maxBytes: 1000,
    isolationLevel: 0,
    sessionId,
    sessionEpoch,
    topics: [
      {
        topic: "",
        topicId: TOPIC_ID,
        partitions: partitions.map((partition) => ({
          partition,
          currentLeaderEpoch: 0,
          fetchOffset: 10 + partition,
          lastFetchedEpoch: -1,
          logStartOffset: -1,
          partitionMaxBytes: 1000,
          cleaning: null,
          durableOffset: 0,
          replicaDirectoryId: TOPIC_ID,
          highWatermark: 0,
        })),
      },
    ],
    forgottenTopicsData: [{ topic: "", topicId: TOPIC_ID, partitions: forgotten }],
    rackId: "",
  };
}

test("a fetch session keeps its partitions between requests, and lets the client add and remove them", () => {
  const sessions = new FetchSessions(new TestPorts(), 10, 64 << 20);
  const id = sessions.contextFor(request(0, 0, [0, 1]), VERSION, false).sessionId;
  assert.notEqual(id, 0);
  const next = sessions.contextFor(request(id, 1, [2], [0]), VERSION, false);
  assert.equal(next.errorCode, ErrorCode.NONE);
  assert.equal(next.isIncremental, true);
  assert.deepEqual(
    next.parts.map((part) => [part.index, part.fetchOffset]),
    [
      [1, 11],
      [2, 12],
    ],
  );
});

test("a fetch is rejected if its session is unknown, its session epoch is wrong or it switches from topic ids to names", () => {
  const sessions = new FetchSessions(new TestPorts(), 10, 64 << 20);
  const id = sessions.contextFor(request(0, 0, [0]), VERSION, false).sessionId;
  assert.equal(sessions.contextFor(request(id, 7), VERSION, false).errorCode, ErrorCode.INVALID_FETCH_SESSION_EPOCH);
  assert.equal(sessions.contextFor(request(id + 1, 1), VERSION, false).errorCode, ErrorCode.FETCH_SESSION_ID_NOT_FOUND);
  assert.equal(sessions.contextFor(request(id, 1), 12, false).errorCode, ErrorCode.FETCH_SESSION_TOPIC_ID_ERROR);
});

test("a fetch without a session reads all requested partitions, and a closed session cannot be reused", () => {
  const sessions = new FetchSessions(new TestPorts(), 10, 64 << 20);
  const id = sessions.contextFor(request(0, 0, [0]), VERSION, false).sessionId;
  const last = sessions.contextFor(request(id, -1, [3]), VERSION, false);
  assert.equal(last.sessionId, 0);
  assert.deepEqual(
    last.parts.map((part) => part.index),
    [3],
  );
  assert.equal(sessions.size, 0);
});

test("a second concurrent request closes the fetch session", () => {
  const sessions = new FetchSessions(new TestPorts(), 10, 64 << 20);
  const context = sessions.contextFor(request(0, 0, [0]), VERSION, false);
  const id = context.sessionId;
  assert.ok(context.session !== null);
  context.session.isBusy = true;
  assert.equal(sessions.contextFor(request(id, 1), VERSION, false).errorCode, ErrorCode.FETCH_SESSION_ID_NOT_FOUND);
});

test("when the session cache is full, a follower's session evicts a consumer's session", () => {
  const sessions = new FetchSessions(new TestPorts(), 1, 64 << 20);
  const first = sessions.contextFor(request(0, 0, [0]), VERSION, false).sessionId;
  assert.equal(sessions.contextFor(request(0, 0, [0]), VERSION, false).sessionId, 0);
  assert.notEqual(sessions.contextFor(request(0, 0, [0]), VERSION, true).sessionId, 0);
  assert.equal(sessions.size, 1);
  assert.equal(sessions.contextFor(request(first, 1), VERSION, false).errorCode, ErrorCode.FETCH_SESSION_ID_NOT_FOUND);
});

test("consumers' sessions share a limited amount of memory", () => {
  const sessions = new FetchSessions(new TestPorts(), 1000, 64 << 20);
  const withLongNames = (id: number, epoch: number, first: number): FetchRequest => {
    const plain = request(id, epoch, [0]);
    const topics = Array.from({ length: 400 }, (_, i) => ({
      ...plain.topics[0],
      topic: `${first + i}`.padEnd(32_000),
    }));
    return { ...plain, topics };
  };
  const open = (): number => sessions.contextFor(withLongNames(0, 0, 0), 12, false).sessionId;
  const [first, second, third] = [open(), open(), open()];
  assert.deepEqual([first > 0, second > 0, third], [true, true, 0], "the third consumer gets no session");
  const grown = sessions.contextFor(withLongNames(first, 1, 400), 12, false);
  assert.equal(grown.errorCode, ErrorCode.FETCH_SESSION_ID_NOT_FOUND);
  assert.ok(open() > 0, "the removed session has made room");
});
