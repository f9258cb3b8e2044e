import assert from "node:assert/strict";
import { test } from "node:test";
import { writeInt16, writeInt32 } from "../base/bytes.ts";
import { SeededRandom } from "../base/random.ts";
import { Apis, apiByKey } from "./apis.ts";
import { decode, encode, ProtocolError } from "./codec.ts";
import { ErrorCode, errorMessage, errorName, isRetriable } from "./errors.ts";
import { decodeRequestHeader, decodeResponse, encodeRequest, encodeResponse, FrameReader } from "./frames.ts";

function frameOf(chunks: readonly Uint8Array[]): Uint8Array {
  const reader = new FrameReader(1 << 20);
  for (const chunk of chunks) reader.push(chunk);
  const frame = reader.next();
  assert.ok(frame !== null);
  assert.equal(reader.next(), null);
  assert.equal(reader.bufferedBytes, 0);
  return frame;
}

test("a request round-trips with each header version", () => {
  for (const version of [8, 9, 13]) {
    const records = new Uint8Array([1, 2, 3]);
    const place = version === 13 ? { topicId: "8aNN1LkPQkqxGVjk4m1bXw" } : { name: "orders" };
    const body = { acks: -1, timeoutMs: 1, topicData: [{ ...place, partitionData: [{ index: 4, records }] }] };
    const frame = frameOf(encodeRequest(Apis.Produce, version, 77, "client-ä", body));
    const header = decodeRequestHeader(frame);
    assert.deepEqual(
      { ...header, bodyAt: 0 },
      { apiKey: 0, apiVersion: version, correlationId: 77, clientId: "client-ä", bodyAt: 0 },
    );
    const decoded = decode(Apis.Produce.request, version, frame, header.bodyAt);
    assert.deepEqual(decoded.topicData[0].partitionData, [{ index: 4, records }]);
  }
});

test("a missing client id is encoded as null", () => {
  assert.equal(decodeRequestHeader(frameOf(encodeRequest(Apis.ListGroups, 4, 1, null, {}))).clientId, null);
});

test("a response round-trips through encoding and decoding", () => {
  for (const version of [0, 12]) {
    const frame = frameOf(encodeResponse(Apis.Metadata, version, -5, { brokers: [{ nodeId: 1, host: "h", port: 9 }] }));
    const { correlationId, body } = decodeResponse(Apis.Metadata, version, frame);
    assert.equal(correlationId, -5);
    assert.equal(body.brokers[0].host, "h");
  }
});

test("an ApiVersions response uses header version 0, and an UNSUPPORTED_VERSION body is decoded as version 0", () => {
  assert.equal(Apis.ApiVersions.responseHeaderVersion(4), 0);
  const body = { errorCode: ErrorCode.UNSUPPORTED_VERSION, apiKeys: [{ apiKey: 18, minVersion: 0, maxVersion: 3 }] };
  const rejected = frameOf(encodeResponse(Apis.ApiVersions, 0, 9, body));
  assert.equal(decodeResponse(Apis.ApiVersions, 4, rejected).body.apiKeys[0].maxVersion, 3);
  const accepted = frameOf(encodeResponse(Apis.ApiVersions, 4, 9, { ...body, errorCode: 0 }));
  assert.equal(decodeResponse(Apis.ApiVersions, 4, accepted).body.apiKeys[0].maxVersion, 3);
});

test("the header of a request with an unsupported version is decoded up to its correlation id", () => {
  const bytes = new Uint8Array(12);
  writeInt16(bytes, 0, 18);
  writeInt16(bytes, 2, 99);
  writeInt32(bytes, 4, 1234);
  const { apiKey, apiVersion, correlationId } = decodeRequestHeader(bytes);
  assert.deepEqual([apiKey, apiVersion, correlationId], [18, 99, 1234]);
});

test("decoding a truncated request or an unknown API key throws ProtocolError", () => {
  assert.throws(() => decodeRequestHeader(new Uint8Array(7)), ProtocolError);
  for (const key of [4, 999, -1]) {
    const bytes = new Uint8Array(20);
    writeInt16(bytes, 0, key);
    assert.throws(() => decodeRequestHeader(bytes), ProtocolError);
  }
});

test("frames are returned complete and in order, however the stream is split", () => {
  const random = new SeededRandom(5);
  for (let round = 0; round < 50; round++) {
    const frames = Array.from({ length: 8 }, () => new Uint8Array(random.below(random.chance(0.2) ? 5000 : 40)));
    for (const frame of frames) random.fill(frame);
    const stream = Buffer.concat(
      frames.flatMap((frame) => {
        const length = Buffer.alloc(4);
        length.writeInt32BE(frame.length);
        return [length, frame];
      }),
    );
    const reader = new FrameReader(5000);
    const read: Buffer[] = [];
    for (let at = 0; at < stream.length;) {
      const end = Math.min(stream.length, at + 1 + random.below(random.chance(0.5) ? 3 : 300));
      reader.push(Uint8Array.prototype.slice.call(stream, at, end));
      at = end;
      for (let frame = reader.next(); frame !== null; frame = reader.next()) read.push(Buffer.from(frame));
    }
    assert.deepEqual(
      read,
      frames.map((frame) => Buffer.from(frame)),
    );
    assert.equal(reader.bufferedBytes, 0);
  }
});

test("a frame length that is negative or above the limit is rejected as soon as it is read", () => {
  for (const length of [101, 0x7fffffff, -1]) {
    const reader = new FrameReader(100);
    const bytes = new Uint8Array(4);
    writeInt32(bytes, 0, length);
    reader.push(bytes);
    assert.throws(() => reader.next(), ProtocolError);
  }
});

test("encoding a message does not change previously encoded messages", () => {
  const first = encodeResponse(Apis.Heartbeat, 4, 1, { errorCode: 27 });
  const copy = Buffer.concat(first);
  for (let i = 0; i < 5000; i++) encodeResponse(Apis.Heartbeat, 4, 2, { errorCode: 3 });
  assert.deepEqual(Buffer.concat(first), copy);
  const long = { topics: [{ name: "x".repeat(30_000) }, { name: "y".repeat(30_000) }, { name: "z".repeat(30_000) }] };
  const chunks = encodeResponse(Apis.Metadata, 9, 3, long);
  assert.deepEqual(Buffer.concat(chunks).subarray(9), Buffer.from(encode(Apis.Metadata.response, 9, long)));
});

test("a message that cannot be encoded does not affect the next message", () => {
  assert.throws(
    () => encodeRequest(Apis.Metadata, 12, 1, "c", { topics: [{ name: "a".repeat(40_000) }] }),
    ProtocolError,
  );
  const header = decodeRequestHeader(frameOf(encodeRequest(Apis.Metadata, 12, 2, "c", { topics: [{ name: "b" }] })));
  assert.equal(header.correlationId, 2);
});

test("Produce is advertised from version 0, and other APIs from their lowest supported version", () => {
  for (const api of Object.values(Apis)) {
    assert.equal(api.minVersionAdvertised, api.key === 0 ? 0 : api.minVersion);
    assert.equal(apiByKey(api.key), api);
  }
  assert.equal(Apis.InitProducerId.maxVersion, 5);
});

test("every error code, even an unknown one, has a name and a message", () => {
  for (const [name, code] of Object.entries(ErrorCode)) {
    assert.equal(errorName(code), name);
    assert.match(errorMessage(code), /^[A-Za-z].*\.$/);
  }
  assert.equal(errorName(999), "UNKNOWN_CODE_999");
  assert.match(errorMessage(999), /999/);
  assert.equal(isRetriable(ErrorCode.NOT_LEADER_OR_FOLLOWER), true);
  assert.equal(isRetriable(ErrorCode.UNSUPPORTED_VERSION), false);
});

test("a frame received in several reads into the same buffer is returned as a view of that buffer", () => {
  const buffer = new Uint8Array(1000);
  buffer[3] = 200;
  buffer[103] = 7;
  const reader = new FrameReader(1000);
  for (const [from, to] of [
    [0, 2],
    [2, 104],
    [104, 204],
  ]) {
    assert.equal(reader.next(), null);
    reader.push(buffer.subarray(from, to));
  }
  const frame = reader.next();
  assert.equal(frame?.buffer, buffer.buffer);
  assert.equal(frame?.length, 200);
  assert.equal(frame?.[99], 7);
});

test("`gather` does not change the frames, however the bytes are split", () => {
  const random = new SeededRandom(5);
  for (let round = 0; round < 200; round++) {
    const frames = Array.from({ length: 5 }, () => new Uint8Array(random.below(300)).map(() => random.below(256)));
    const bytes: number[] = [];
    for (const frame of frames) bytes.push(0, 0, frame.length >>> 8, frame.length & 255, ...frame);
    const reader = new FrameReader(1000);
    const read: Uint8Array[] = [];
    for (let at = 0; at < bytes.length;) {
      const size = 1 + random.below(200);
      const piece = Uint8Array.from(bytes.slice(at, at + size));
      reader.push(piece);
      at += size;
      for (let frame = reader.next(); frame !== null; frame = reader.next()) read.push(frame.slice());
      if (reader.unfinishedBytes > 0 && random.below(2) === 0) reader.gather();
      if (reader.bufferedBytes === 0) piece.fill(99);
    }
    assert.deepEqual(read, frames);
  }
});
