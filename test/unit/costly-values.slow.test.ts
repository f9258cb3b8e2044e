import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { recordPorts } from "../../src/admin/client/record-ports.ts";
import { corrected } from "../../src/admin/dead-letters/correction.ts";
import { recordSchemas } from "../../src/admin/registry/record-encoder.ts";
import { SchemaRegistry } from "../../src/admin/registry/schema-registry.ts";
import { LimitedMatcher } from "../../src/admin/search/limited-matcher.ts";
import { parseFilter } from "../../src/admin/search/record-filter.ts";
import { mockService, ok } from "../../src/console/server/mock-service.test.support.ts";
import { encodeField } from "../../src/console/server/records/produced-records.ts";
import { toMessages } from "../../src/console/server/records/records.ts";
import { requestedReaders } from "../../src/console/server/records/requested-formats.ts";
import { indentJson } from "../../src/schemas/json-text.ts";
import { prependSchemaId } from "../../src/schemas/schema-id.ts";

// Without their limits, these tests take from minutes to years.

const TOO_SLOW = /takes more than \d+ ms/;
const NAMES = "^(\\w+[.-]?)+$";
const SLOW_NAME = `${"name".repeat(15)}?`;
const CHOICE = { subject: "s-value", version: "latest" } as const;
const PLACE = { topic: "s", partition: 0 };

/** Starts a registry that responds to every request with this schema. */
async function registryWith(t: TestContext, schemaType: string, schema: unknown): Promise<URL> {
  const { url, close } = await mockService(() => ok({ id: 1, schemaType, schema: JSON.stringify(schema) }));
  t.after(close);
  return url;
}

function recordWith(value: Uint8Array) {
  return { ...PLACE, offset: 7, timestamp: 0, exactTimestamp: null, key: null, value, headers: [] };
}

function avroRecord(name: string, fields: number, type: unknown): object {
  return { type: "record", name, fields: Array.from({ length: fields }, (_, at) => ({ name: `f${at}`, type })) };
}

test("a value that is slow to match fails in the console, in produce and in a dead letter's correction", async (t) => {
  const url = await registryWith(t, "JSON", { type: "string", pattern: NAMES });
  const [registry, json] = [new SchemaRegistry(url), JSON.stringify(SLOW_NAME)];
  await assert.rejects(encodeField("value", json, CHOICE, registry), TOO_SLOW);

  const failed = { key: null, value: prependSchemaId(1, Buffer.from('"a"')) };
  const correction = { value: Buffer.from(json), hasSchemaId: false, registry };
  await assert.rejects(corrected(failed, "s", correction, assert.fail), TOO_SLOW);

  const { encode } = await recordSchemas({ urls: [url] }, { schema: CHOICE.subject });
  assert.throws(() => encode({ key: null, value: Buffer.from(json) }, "line 1"), TOO_SLOW);
  assert.deepEqual(encode({ key: null, value: Buffer.from('"a"') }, "line 2").value, failed.value);
});

test("a column's name that is slow to match, and references that multiply, do not hang produce", async (t) => {
  const levels = Array.from({ length: 60 }, (_, at) => [
    at,
    { allOf: [0, 1].map(() => ({ $ref: `#/$defs/${at + 1}` })) },
  ]);
  const $defs = { ...Object.fromEntries(levels), 60: {} };
  const schema = { patternProperties: { [NAMES]: {} }, properties: { deep: { $ref: "#/$defs/0" } }, $defs };
  const schemas = await recordSchemas({ urls: [await registryWith(t, "JSON", schema)] }, { schema: CHOICE.subject });
  assert.ok(schemas.outline()?.otherField?.(SLOW_NAME));
  assert.throws(() => schemas.encode({ key: null, value: Buffer.from('{"deep":1}') }, "line 1"), TOO_SLOW);
});

test("a long value does not hang produce with a pattern that is fast for short ones", async (t) => {
  const url = await registryWith(t, "JSON", { pattern: "^.*,.*,.*,.*;$" });
  const { encode } = await recordSchemas({ urls: [url] }, { schema: CHOICE.subject });
  assert.throws(() => encode({ key: null, value: Buffer.from(`"${",".repeat(5000)}"`) }, "line 1"), TOO_SLOW);
});

test("the console gives up on an Avro value whose omitted fields multiply", async (t) => {
  const url = await registryWith(t, "AVRO", { type: "array", items: avroRecord("Wide", 5000, "null") });
  await assert.rejects(encodeField("value", `[${"{},".repeat(200_000)}{}]`, CHOICE, new SchemaRegistry(url)), TOO_SLOW);
});

test("the console reports a record that is slow to decode, and lets other work run before the next", async (t) => {
  const branches = Array.from({ length: 3000 }, (_, at) => ({ type: "enum", name: `E${at}`, symbols: ["A"] }));
  const registry = new SchemaRegistry(await registryWith(t, "AVRO", { type: "array", items: branches }));
  await registry.load([{ id: 1, subject: CHOICE.subject }]);
  // A block of 2^17 items, and an empty list.
  const bodies = [Buffer.concat([Uint8Array.of(0x80, 0x80, 0x10), new Uint8Array(2 ** 18 + 1)]), Uint8Array.of(0)];
  const records = bodies.map((each) => recordWith(prependSchemaId(1, each)));
  const options = { ports: await recordPorts(), registry, shownBytes: 100 };
  let hasOtherWorkRun = false;
  setTimeout(() => {
    hasOtherWorkRun = true;
  });
  const [slow, plain] = await toMessages(records, PLACE, options);
  assert.match(slow.value?.decoded?.problem ?? "", TOO_SLOW);
  assert.deepEqual([plain.value?.decoded?.json, hasOtherWorkRun], ["[]", true]);
});

test("the console gives up on a schema file that is slow to parse", async () => {
  const files = [{ name: "a.avsc", text: "/* ".repeat(200_000) }];
  await assert.rejects(requestedReaders({ formats: { value: { files } } }), TOO_SLOW);
});

test("a search gives up on a filter that is slow for a record, and refuses a huge one", () => {
  const where = Array(4).fill(Array.from({ length: 800 }, (_, at) => `!value.includes("${at}")`).join("&&"));
  const { matches } = new LimitedMatcher(parseFilter({ where }));
  assert.equal(matches(recordWith(Buffer.from("plain"))), true);
  assert.throws(() => matches(recordWith(Buffer.from("\\n".repeat(100_000)))), /record at 0@7 takes more than/);
  assert.throws(() => parseFilter({ where: [...where, ...where] }), /at most 100000 are allowed/);
});

test("deeply nested JSON is indented within a multiple of its length", () => {
  const text = "[".repeat(3000) + "]".repeat(3000);
  assert.ok((indentJson(text)?.length ?? 0) < 200 * text.length);
});
