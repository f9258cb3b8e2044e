import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { SeededRandom } from "../../src/core/base/random.ts";
import { type Api, Apis } from "../../src/core/protocol/apis.ts";
import { decodeExact, encode } from "../../src/core/protocol/codec.ts";
import { ErrorCode, isRetriable } from "../../src/core/protocol/errors.ts";
import { type Fields, hasVersion, type Schema } from "../../src/core/protocol/schema.ts";
import { randomBytes, randomValue } from "../../src/core/protocol/testing/random-value.ts";
import { SCHEMAS_BY_JAR, versionsOf } from "../../src/core/protocol/testing/schemas.ts";
import { readText, textBytes } from "../../src/core/protocol/text.ts";
import { KafkaClasses } from "./kafka-classes.ts";
import { skipReason } from "./kafka-jars.ts";
import { fromKafkaJson, toKafkaJson } from "./kafka-json.ts";
import { type FieldJson, fieldName, fieldsOf, type MessageJson, messagesInJar } from "./message-json.ts";
import { withoutOwnFields } from "./own-fields.ts";

const skip = await skipReason({ java: true });
const VALUES = 16;

let kafka: KafkaClasses | null = null;
before(() => {
  if (skip === false) kafka = new KafkaClasses("Messages.java");
});
after(() => kafka?.close());

for (const { artifact, folder, javaPackage, schemas } of SCHEMAS_BY_JAR) {
  test(`Apache Kafka's classes and Holdfast encode and decode the messages of ${artifact} identically`, {
    skip,
  }, async () => {
    const messages = messagesInJar(artifact, folder);
    const random = new SeededRandom(7);
    const checks: Promise<void>[] = [];
    for (const schema of schemas.map(withoutOwnFields)) {
      const json = messages.get(schema.name)!;
      const isWire = ["request", "response", "header"].includes(json.type);
      const className = `${javaPackage}.${schema.name}${isWire ? "Data" : ""}`;
      for (const version of versionsOf(schema)) {
        for (let i = 0; i < VALUES; i++) {
          const value = withDistinctKeys(json, json.fields, randomValue(random, schema, version));
          checks.push(check(className, schema, version, value));
        }
      }
    }
    await Promise.all(checks);
  });
}

test("Apache Kafka's controllers ignore Holdfast's own tagged fields in heartbeats", { skip }, async () => {
  const { request: schema, maxVersion } = Apis.BrokerHeartbeat;
  for (let version = 0; version <= maxVersion; version++) {
    const value = { brokerId: 1, brokerEpoch: 7, currentMetadataOffset: 9, silentBrokers: [2, 300] };
    const hex = Buffer.from(encode(schema, version, value)).toString("hex");
    const json = toKafkaJson(
      withoutOwnFields(schema).fields,
      version,
      decodeExact(schema, version, Buffer.from(hex, "hex")),
    );
    const className = "org.apache.kafka.common.message.BrokerHeartbeatRequestData";
    const [, fromBytes, asJson] = await kafka!.request("message", className, String(version), hex, json);
    assert.equal(fromBytes, hex, "Kafka keeps the unknown tagged field");
    assert.equal(JSON.parse(asJson).brokerId, 1);
  }
});

async function check(
  className: string,
  schema: Schema,
  version: number,
  value: Record<string, unknown>,
): Promise<void> {
  const bytes = encode(schema, version, value);
  const hex = Buffer.from(bytes).toString("hex");
  const json = toKafkaJson(schema.fields, version, value);
  const what = `${schema.name} v${version}: ${json}`;
  const [fromJson, fromBytes, asJson] = await kafka!.request("message", className, String(version), hex, json);
  assert.equal(fromJson, hex, what);
  assert.equal(fromBytes, hex, what);
  const decoded = decodeExact(schema, version, bytes) as Record<string, unknown>;
  assert.deepEqual(fromKafkaJson(schema.fields, JSON.parse(asJson)), withoutRecords(schema.fields, decoded), what);
}

/**
 * Removes list elements whose key has already occurred, because Kafka stores some lists as maps.
 */
function withDistinctKeys(
  message: MessageJson,
  fields: readonly FieldJson[],
  value: Record<string, unknown>,
): Record<string, unknown> {
  const result = { ...value };
  for (const field of fields) {
    const inner = fieldsOf(message, field);
    const original = value[fieldName(field)];
    if (inner === null || original === null) continue;
    const keys = inner.filter((each) => each.mapKey === true).map(fieldName);
    const seen = new Set<string>();
    const keep = (element: Record<string, unknown>) => {
      const key = JSON.stringify(keys.map((name) => element[name]));
      if (keys.length > 0 && seen.has(key)) return false;
      seen.add(key);
      return true;
    };
    result[fieldName(field)] = Array.isArray(original)
      ? original.filter(keep).map((element) => withDistinctKeys(message, inner, element))
      : withDistinctKeys(message, inner, original as Record<string, unknown>);
  }
  return result;
}

/** Replaces records with empty ones, because Kafka's JSON converter does not write them. */
function withoutRecords(fields: Fields, value: Record<string, unknown>): Record<string, unknown> {
  const result: Record<string, unknown> = {};
  for (const [name, field] of Object.entries(fields)) {
    const original = value[name];
    if (field.type === "records" && original !== null) result[name] = new Uint8Array(0);
    else if (field.fields === null || original === null) result[name] = original;
    else if (Array.isArray(original)) result[name] = original.map((element) => withoutRecords(field.fields!, element));
    else result[name] = withoutRecords(field.fields, original as Record<string, unknown>);
  }
  return result;
}

test("invalid UTF-8 is decoded to the same string as in Java", { skip }, async () => {
  const random = new SeededRandom(8);
  const starts = [0xc1, 0xc2, 0xe0, 0xe4, 0xed, 0xef, 0xf0, 0xf1, 0xf4, 0xf5, 0xff, 0x41];
  const others = [0x80, 0x8f, 0x90, 0x9f, 0xa0, 0xbf, 0x41];
  const checks: Promise<void>[] = [];
  for (let i = 0; i < 3000; i++) {
    const bytes = randomBytes(random, 9).map(() => random.pick(random.chance(0.4) ? starts : others));
    const hex = Buffer.from(bytes).toString("hex");
    checks.push(
      kafka!.request("text", hex).then(([theirs]) => {
        const ours = textBytes(readText(bytes, 0, bytes.length));
        assert.equal(Buffer.from(ours).toString("hex"), theirs, hex);
      }),
    );
  }
  await Promise.all(checks);
});

test("error codes, error names and retriability match Kafka's", { skip }, async () => {
  const ours = Object.entries(ErrorCode).map(([name, code]) => `${code} ${name} ${isRetriable(code)}`);
  assert.deepEqual(ours.sort(), (await kafka!.request("errors")).sort());
});

test("API keys, names, versions and header versions match Kafka's", { skip }, async () => {
  const ours = Object.values(Apis).map((api: Api) => {
    const headers: string[] = [];
    for (let v = api.minVersion; v <= api.maxVersion; v++) {
      headers.push(`${api.requestHeaderVersion(v)}:${api.responseHeaderVersion(v)}`);
      assert.equal(v >= api.flexibleFrom, hasVersion(api.request.flexible, v));
    }
    return `${api.key} ${api.name} ${api.minVersion} ${api.maxVersion} ${headers.join(" ")}`;
  });
  assert.deepEqual(ours.sort(), (await kafka!.request("apis")).sort());
});
