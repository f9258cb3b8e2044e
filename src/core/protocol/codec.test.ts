import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { before, test } from "node:test";
import { AssertionError } from "../base/assert.ts";
import { concatBytes } from "../base/bytes.ts";
import { SeededRandom } from "../base/random.ts";
import { Apis } from "./apis.ts";
import { decode, decodeExact, encode, encodeChunks, encodeElements, ProtocolError } from "./codec.ts";
import { compileDecode } from "./compile-decode.ts";
import { compileEncode } from "./compile-encode.ts";
import { interpretDecode, interpretEncode } from "./interpreter.ts";
import { FetchResponse } from "./messages/01-fetch.ts";
import {
  array,
  elementSchema,
  INT64_MAX,
  int16,
  int32,
  int64,
  message,
  type Schema,
  string,
  uint16,
} from "./schema.ts";
import { randomBytes, randomValue } from "./testing/random-value.ts";
import { ALL_SCHEMAS, versionsOf } from "./testing/schemas.ts";
import { Writer } from "./wire.ts";

const VALUES = 6;

/** Makes `encode` and `decode` use compiled code from their first message on. */
function compileAtOnce(schema: Schema): void {
  for (const [at, version] of versionsOf(schema).entries())
    schema.codecs[at] = { decode: compileDecode(schema, version), encode: compileEncode(schema, version) };
}

before(() => [...ALL_SCHEMAS, Sample].forEach(compileAtOnce));

function interpretedBytes(schema: Schema, version: number, value: unknown): Uint8Array {
  const w = new Writer(1);
  interpretEncode(schema, version)(value, w);
  return w.bytes.slice(0, w.at);
}

test("every message round-trips in every version, with both the compiled and the interpreted codec", () => {
  const random = new SeededRandom(1);
  for (const schema of ALL_SCHEMAS) {
    for (const version of versionsOf(schema)) {
      for (let i = 0; i < VALUES; i++) {
        const value = randomValue(random, schema, version);
        const bytes = encode(schema, version, value);
        assert.deepEqual(bytes, interpretedBytes(schema, version, value), `${schema.name} v${version}`);
        assert.deepEqual(decodeExact(schema, version, bytes), value);
        assert.deepEqual(interpretDecode(schema, version)(bytes, 0, bytes.length), value);
      }
    }
  }
});

test("a message is decoded correctly at any position in a buffer", () => {
  const random = new SeededRandom(2);
  for (const schema of ALL_SCHEMAS) {
    const version = schema.maxVersion;
    const value = randomValue(random, schema, version);
    const bytes = encode(schema, version, value);
    const around = randomBytes(random, 50);
    const buffer = new Uint8Array([...around, ...bytes, ...around]);
    assert.deepEqual(decode(schema, version, buffer, around.length, around.length + bytes.length), value);
  }
});

test("omitted fields take their default values", () => {
  for (const schema of ALL_SCHEMAS) {
    for (const version of versionsOf(schema)) {
      if (hasRequiredField(schema, version)) continue;
      const bytes = encode(schema, version, {});
      assert.deepEqual(encode(schema, version, decodeExact(schema, version, bytes)), bytes);
      assert.deepEqual(interpretedBytes(schema, version, {}), bytes);
    }
  }
});

/**
 * Returns whether the message has a field that defaults to null but is not nullable in this
 * version. Such a field must be set explicitly.
 */
function hasRequiredField(schema: Schema, version: number): boolean {
  try {
    encode(schema, version, {});
    return false;
  } catch (error) {
    return error instanceof ProtocolError && error.message.includes("null");
  }
}

test("the concatenated chunks from `encodeChunks` equal the message from `encode`", () => {
  const random = new SeededRandom(3);
  for (const api of [Apis.Produce, Apis.Fetch, Apis.ShareFetch, Apis.FetchSnapshot]) {
    for (const schema of [api.request, api.response]) {
      for (let i = 0; i < 20; i++) {
        const version = random.between(schema.minVersion, schema.maxVersion);
        const value = randomValue(random, schema, version);
        const chunks = encodeChunks(schema as Schema, version, value);
        assert.deepEqual(Buffer.concat(chunks), Buffer.from(encode(schema as Schema, version, value)));
      }
    }
  }
});

test("records are encoded as views instead of being copied", () => {
  const records = [new Uint8Array([1, 2]), new Uint8Array([3])];
  const value = { responses: [{ topic: "t", partitions: [{ records }] }] };
  const chunks = encodeChunks(FetchResponse, 12, value);
  assert.equal(chunks[1], records[0]);
  assert.equal(chunks[2], records[1]);
  const decoded = decode(FetchResponse, 12, Buffer.concat(chunks));
  assert.deepEqual(Buffer.from(decoded.responses[0].partitions[0].records!), Buffer.from([1, 2, 3]));
});

test("the compiled and interpreted decoders agree on any input, including invalid input", () => {
  const random = new SeededRandom(4);
  for (const schema of ALL_SCHEMAS) {
    for (const version of versionsOf(schema)) {
      const decoders = [compileDecode(schema, version), interpretDecode(schema, version)];
      for (let i = 0; i < 12; i++) {
        const bytes = damage(random, encode(schema, version, randomValue(random, schema, version)));
        const end = random.chance(0.3) ? random.below(bytes.length + 1) : bytes.length;
        const [compiled, interpreted] = decoders.map((decoder) => outcome(() => decoder(bytes, 0, end)));
        assert.deepEqual(compiled, interpreted, `${schema.name} v${version}`);
      }
    }
  }
});

function damage(random: SeededRandom, bytes: Uint8Array): Uint8Array {
  if (random.chance(0.1)) return randomBytes(random, 60);
  const copy = bytes.slice();
  for (let left = random.below(4); left > 0 && copy.length > 0; left--) {
    copy[random.below(copy.length)] = random.pick([0, 1, 0x7f, 0x80, 0xff, random.below(256)]);
  }
  return copy;
}

function outcome(run: () => unknown): unknown {
  try {
    return run();
  } catch (error) {
    if (!(error instanceof ProtocolError)) throw error;
    return "ProtocolError";
  }
}

test("an element count too large for the message is rejected without allocating memory", () => {
  const schema = message("Many", "0-1", "1+", { numbers: array("0+").of("int32"), names: array("0+").of("string") });
  const before = process.memoryUsage().arrayBuffers;
  for (const [version, bytes] of [
    [0, [0x7f, 0xff, 0xff, 0xff]],
    [0, [0, 0, 0, 2, 0, 0, 0, 1, 0, 0, 0]],
    [1, [0xff, 0xff, 0xff, 0xff, 0x0f]],
    [1, [0xff, 0xff, 0xff, 0xff, 0xff, 1]],
  ] as const) {
    for (const decoder of [compileDecode(schema, version), interpretDecode(schema, version)])
      assert.throws(() => decoder(Uint8Array.from(bytes), 0, bytes.length), ProtocolError);
  }
  assert.ok(process.memoryUsage().arrayBuffers - before < 1 << 20);
});

test("a process interprets its first messages, and then compiles each codec once", () => {
  const script = `
    import assert from "node:assert/strict";
    const { Apis } = await import(${JSON.stringify(new URL("./apis.ts", import.meta.url).href)});
    const { decode, encode } = await import(${JSON.stringify(new URL("./codec.ts", import.meta.url).href)});
    let count = 0;
    globalThis.Function = new Proxy(Function, { construct: (target, words) => (count++, new target(...words)) });
    const { request } = Apis.Heartbeat;
    for (let generationId = 1; generationId <= 20_000; generationId++) {
      assert.equal(decode(request, 4, encode(request, 4, { generationId })).generationId, generationId);
      if (generationId === 1000 || generationId === 20_000) console.log(count);
    }`;
  const { stdout, stderr } = spawnSync(process.execPath, ["--input-type=module", "-e", script], { encoding: "utf8" });
  assert.equal(stdout, "0\n2\n", stderr);
});

const Sample = message("Sample", "0-3", "2+", {
  always: int16("0+"),
  port: uint16("0+"),
  later: int32("1+", { default: 7 }),
  hint: int32("1+", { ignorable: true }),
  name: string("0+", { nullable: "2+" }),
  big: int64("0+"),
  tagged: string("2+", { tag: 3, default: "none" }),
});

test("a value that the version cannot represent is an error, unless its field is ignorable", () => {
  assert.throws(() => encode(Sample, 0, { later: 8 }), ProtocolError);
  assert.throws(() => encode(Sample, 1, { tagged: "x" }), ProtocolError);
  assert.throws(() => encode(Sample, 1, { name: null }), ProtocolError);
  assert.throws(() => encode(Sample, 3, { name: "x".repeat(0x8000) }), ProtocolError);
  assert.throws(() => encode(Sample, 4, {}), ProtocolError);
  assert.throws(() => decode(Sample, -1, new Uint8Array(100)), ProtocolError);
  assert.doesNotThrow(() => encode(Sample, 0, { later: 7, hint: 9, tagged: "none" }));
});

test("a value that is out of range or of the wrong type fails an assertion", () => {
  for (const value of [
    { always: 0x8000 },
    { port: -1 },
    { big: Number.NaN },
    { big: 0.5 },
    { always: "1" },
    { name: 5 },
    { big: null },
  ]) {
    assert.throws(() => compileEncode(Sample, 2)(value, new Writer(1)), AssertionError);
    assert.throws(() => interpretEncode(Sample, 2)(value, new Writer(1)), AssertionError);
  }
});

test("an int64 beyond 2^53 is rounded, and a number beyond 2^63 saturates", () => {
  const bytes = encode(Sample, 0, { big: INT64_MAX });
  assert.equal(decode(Sample, 0, bytes).big, INT64_MAX);
  for (const big of [Number.MAX_SAFE_INTEGER, Number.MIN_SAFE_INTEGER, -1, 2 ** 32, -(2 ** 32) - 1]) {
    assert.equal(decode(Sample, 0, encode(Sample, 0, { big })).big, big);
  }
  bytes[bytes.length - 1] = 0xfe;
  assert.equal(decode(Sample, 0, bytes).big, INT64_MAX - 1024, "only the maximum means no limit");
  const sent = [2 ** 53, -(2 ** 60), 2 ** 64, -(2 ** 64)].map((big) => encode(Sample, 0, { big }));
  assert.deepEqual(
    sent.map((each) => decode(Sample, 0, each).big),
    [2 ** 53, -(2 ** 60), INT64_MAX, -INT64_MAX],
  );
});

test("a string that is not UTF-8 is decoded only if it can be encoded again", () => {
  const latin1 = (length: number) =>
    encode(Sample, 2, { name: "~".repeat(length) }).map((byte) => (byte === 0x7e ? 0xe9 : byte));
  assert.equal(decode(Sample, 2, latin1(10_922)).name, "\ufffd".repeat(10_922));
  const bytes = latin1(10_923);
  assert.throws(() => decode(Sample, 2, bytes), /name: the string is not UTF-8/);
  assert.throws(() => interpretDecode(Sample, 2)(bytes, 0, bytes.length), /name: the string is not UTF-8/);
});

test("tagged fields with default values are omitted, and unknown tags are skipped", () => {
  const plain = encode(Sample, 2, { name: "" });
  assert.equal(plain[plain.length - 1], 0);
  const bytes = encode(Sample, 2, { name: "", tagged: "ab" });
  assert.deepEqual([...bytes.slice(plain.length - 1)], [1, 3, 3, 3, 97, 98]);
  const strange = Uint8Array.from([...plain.slice(0, -1), 3, 1, 0, 3, 2, 2, 97, 90, 2, 8, 8]);
  assert.equal(decodeExact(Sample, 2, strange).tagged, "a");
  const long = { tagged: "x".repeat(20_000) };
  assert.equal(decode(Sample, 3, encode(Sample, 3, long)).tagged, long.tagged);
});

test("both codecs accept an array of pre-encoded elements in every version", () => {
  const random = new SeededRandom(7);
  const schema = Apis.Metadata.response;
  const element = elementSchema(schema, "topics");
  for (const version of versionsOf(schema)) {
    const value = randomValue(random, schema, version) as { topics: object[] };
    const encoded = { ...value, topics: encodeElements(element, version, value.topics) };
    const bytes = encode(schema, version, value);
    assert.deepEqual(encode(schema, version, encoded), bytes, `version ${version}`);
    assert.deepEqual(concatBytes(encodeChunks(schema, version, encoded)), bytes);
    assert.deepEqual(interpretedBytes(schema, version, encoded), bytes);
  }
});

test("an error message that is too long loses its middle", () => {
  const { response } = Apis.FindCoordinator;
  for (const version of [1, 3]) {
    const bytes = encode(response, version, { errorMessage: `The key ${"x".repeat(32_767)} is invalid.` });
    assert.match(decode(response, version, bytes).errorMessage ?? "", /^The key x+…x+ is invalid\.$/);
  }
});
