import { type DescField, type DescMessage, type JsonObject, type JsonValue, ScalarType } from "@bufbuild/protobuf";
import { FeatureSet_FieldPresence } from "@bufbuild/protobuf/wkt";
import type { SeededRandom } from "../../src/core/base/random.ts";

const WELL_KNOWN: Readonly<Record<string, JsonValue[]>> = {
  Timestamp: ["1970-01-01T00:00:00Z", "0001-01-01T00:00:00.000000001Z", "2026-01-31T13:00:00.5+01:00"],
  Duration: ["0s", "-1.5s", "0.000001s"],
  BytesValue: ["", "+/8="],
  Int64Value: [0, "-9007199254740993"],
  FieldMask: ["", "user.displayName,photo"],
  Struct: [{}, { a: [1, null, "b", { c: true }] }],
  Any: [{}, { "@type": "type.googleapis.com/google.protobuf.Duration", value: "2s" }],
};

/** Returns a random message in Protobuf's standard JSON, in any of the forms that parsers must accept. */
export function randomProtoJson(random: SeededRandom, type: DescMessage, depth = 2): JsonValue {
  if (type.typeName.startsWith("google.protobuf.")) return random.pick(WELL_KNOWN[type.name]);
  const object: JsonObject = {};
  for (const member of type.members) {
    const field = member.kind === "oneof" ? random.pick(member.fields) : member;
    const isRequired = field.presence === FeatureSet_FieldPresence.LEGACY_REQUIRED;
    if (!isRequired && (random.chance(0.2) || (field.message !== undefined && depth <= 0))) continue;
    object[random.pick([field.name, field.jsonName])] = fieldValue(random, field, depth);
  }
  return object;
}

function fieldValue(random: SeededRandom, field: DescField, depth: number): JsonValue {
  const item = (): JsonValue => {
    if (field.message !== undefined) return randomProtoJson(random, field.message, depth - 1);
    if (field.enum === undefined) return scalarValue(random, field.scalar as ScalarType);
    const { name, number } = random.pick(field.enum.values);
    return random.pick<JsonValue>([name, number]);
  };
  if (field.fieldKind === "list") return Array.from({ length: random.below(3) }, item);
  return field.fieldKind === "map" ? { [String(scalarValue(random, field.mapKey))]: item() } : item();
}

function scalarValue(random: SeededRandom, type: ScalarType): JsonValue {
  const name = ScalarType[type];
  if (name === "BOOL") return random.chance(0.5);
  if (name === "STRING") return random.pick(["", "é😀", "0x01"]);
  if (name === "BYTES") return random.pick(["", "aGVsbG8=", "aGVsbG8", "fn5+Pz8/", "fn5-Pz8_"]);
  if (name === "FLOAT" || name === "DOUBLE") return random.pick([0, 0.1, "1.5", 1e30, "NaN", "-Infinity"]);
  const large = name.endsWith("64") ? "9007199254740993" : 2 ** 31 - 1;
  return random.pick([0, 7, "300", large, /^[UF]/.test(name) ? 1 : -1]);
}
