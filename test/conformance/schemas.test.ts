import assert from "node:assert/strict";
import { test } from "node:test";
import { type Api, Apis } from "../../src/core/protocol/apis.ts";
import { defaultValue } from "../../src/core/protocol/layout.ts";
import { type Field, type Fields, INT64_MAX, type Schema } from "../../src/core/protocol/schema.ts";
import { SCHEMAS_BY_JAR } from "../../src/core/protocol/testing/schemas.ts";
import { skipReason } from "./kafka-jars.ts";
import { type FieldJson, fieldName, fieldsOf, type MessageJson, messagesInJar } from "./message-json.ts";
import { withoutOwnFields } from "./own-fields.ts";

const skip = await skipReason({ java: false });

for (const { artifact, folder, schemas } of SCHEMAS_BY_JAR) {
  test(`the schemas of ${artifact} exactly match those in Apache Kafka's jar`, { skip }, () => {
    const messages = messagesInJar(artifact, folder);
    assert.deepEqual(schemas.map((schema) => schema.name).sort(), [...messages.keys()].sort());
    for (const schema of schemas) {
      assert.deepEqual(ownSchema(withoutOwnFields(schema)), kafkaSchema(messages.get(schema.name)!));
    }
  });
}

test("the API registry has the same keys, listeners and released versions as the jar", { skip }, () => {
  const messages = messagesInJar("kafka-clients", "common/message/");
  const requests = [...messages.values()].filter((message) => message.type === "request");
  assert.equal(Object.keys(Apis).length, requests.length);
  for (const json of requests) {
    const name = json.name.replace(/Request$/, "");
    const api: Api | undefined = Object.values(Apis).find((each) => each.key === json.apiKey);
    assert.ok(api !== undefined, `missing API ${json.apiKey}`);
    assert.equal(api.name, name);
    assert.equal((Apis as Record<string, Api>)[name], api);
    assert.deepEqual([...api.listeners].sort(), [...(json.listeners ?? [])].sort(), name);
    assert.equal(api.request.name, json.name);
    assert.equal(api.response.name, `${name}Response`);
    assert.equal(api.maxVersion, api.request.maxVersion - (json.latestVersionUnstable === true ? 1 : 0), name);
  }
});

/** A normalized message schema, used to compare Holdfast's schemas with Kafka's. */
interface ComparableSchema {
  readonly name: string;
  readonly versions: string;
  readonly flexible: string;
  readonly fields: readonly ComparableField[];
}

interface ComparableField {
  readonly name: string;
  readonly type: string;
  readonly versions: string;
  readonly nullable: string;
  readonly tag: number;
  readonly ignorable: boolean;
  readonly flexible: boolean;
  readonly default: unknown;
  readonly fields: readonly ComparableField[] | null;
}

function ownSchema(schema: Schema): ComparableSchema {
  return {
    name: schema.name,
    versions: schema.versions,
    flexible: schema.flexible,
    fields: ownFields(schema.fields),
  };
}

function ownFields(fields: Fields): ComparableField[] {
  return Object.entries(fields).map(([name, field]) => ({
    name,
    type: field.type === "array" ? `[]${field.element ?? "struct"}` : kafkaType(field.type),
    versions: field.versions,
    nullable: field.nullable,
    tag: field.tag,
    ignorable: field.ignorable,
    flexible: field.flexible,
    default: field.type === "struct" && field.default === undefined ? "of its fields" : kafkaDefault(field as Field),
    fields: field.fields === null ? null : ownFields(field.fields),
  }));
}

/**
 * Returns Kafka's name for a type. Kafka's message generator has no type for hashes, so `hash64` is
 * `int64` there.
 */
function kafkaType(type: Field["type"]): string {
  return type === "hash64" ? "int64" : type;
}

function kafkaDefault(field: Field): unknown {
  return field.type === "hash64" ? Number(`0x${field.default}`) : defaultValue(field);
}

function kafkaSchema(json: MessageJson): ComparableSchema {
  return {
    name: json.name,
    versions: json.validVersions,
    flexible: json.flexibleVersions,
    fields: kafkaFields(json, json.fields),
  };
}

function kafkaFields(message: MessageJson, fields: readonly FieldJson[]): ComparableField[] {
  return fields.map((json) => {
    const inner = fieldsOf(message, json);
    const type = inner === null ? json.type : json.type.startsWith("[]") ? "[]struct" : "struct";
    // No field is tagged in only some of its versions, in our schemas or in Kafka's.
    if (json.taggedVersions !== undefined) assert.equal(json.taggedVersions, json.versions ?? json.taggedVersions);
    return {
      name: fieldName(json),
      type,
      versions: json.versions ?? json.taggedVersions!,
      nullable: json.nullableVersions ?? "none",
      tag: json.tag ?? -1,
      ignorable: json.ignorable ?? false,
      flexible: json.flexibleVersions === undefined,
      default: kafkaJsonDefault(type, json.default),
      fields: inner === null ? null : kafkaFields(message, inner),
    };
  });
}

/**
 * Interprets "default" as Kafka's generator does: the string "null" means null, whereas a missing
 * value or a JSON null means the type's default.
 */
function kafkaJsonDefault(type: string, given: unknown): unknown {
  const text = given === undefined || given === null ? "" : String(given);
  if (text === "null") return null;
  if (type.startsWith("[]")) return [];
  switch (type) {
    case "struct":
      return "of its fields";
    case "string":
      return text;
    case "bytes":
    case "records":
      return new Uint8Array(0);
    case "uuid":
      return text === "" ? "AAAAAAAAAAAAAAAAAAAAAA" : text;
    case "bool":
      return text === "true";
    default:
      return text === "9223372036854775807" ? INT64_MAX : Number(text);
  }
}
