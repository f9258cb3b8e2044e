import assert from "node:assert/strict";
import { test } from "node:test";
import { createCodec } from "../codec.ts";

/**
 * The .proto files that are built into Confluent's deserializers and define messages, each paired
 * with one of its messages. No registry stores these files.
 */
const MESSAGES: readonly (readonly [file: string, type: string])[] = [
  ["google/protobuf/any.proto", "google.protobuf.Any"],
  ["google/protobuf/api.proto", "google.protobuf.Api"],
  ["google/protobuf/descriptor.proto", "google.protobuf.FileDescriptorProto"],
  ["google/protobuf/duration.proto", "google.protobuf.Duration"],
  ["google/protobuf/empty.proto", "google.protobuf.Empty"],
  ["google/protobuf/field_mask.proto", "google.protobuf.FieldMask"],
  ["google/protobuf/source_context.proto", "google.protobuf.SourceContext"],
  ["google/protobuf/struct.proto", "google.protobuf.Struct"],
  ["google/protobuf/timestamp.proto", "google.protobuf.Timestamp"],
  ["google/protobuf/type.proto", "google.protobuf.Type"],
  ["google/protobuf/wrappers.proto", "google.protobuf.BoolValue"],
  ["google/type/color.proto", "google.type.Color"],
  ["google/type/date.proto", "google.type.Date"],
  ["google/type/datetime.proto", "google.type.DateTime"],
  ["google/type/decimal.proto", "google.type.Decimal"],
  ["google/type/expr.proto", "google.type.Expr"],
  ["google/type/fraction.proto", "google.type.Fraction"],
  ["google/type/interval.proto", "google.type.Interval"],
  ["google/type/latlng.proto", "google.type.LatLng"],
  ["google/type/money.proto", "google.type.Money"],
  ["google/type/phone_number.proto", "google.type.PhoneNumber"],
  ["google/type/postal_address.proto", "google.type.PostalAddress"],
  ["google/type/quaternion.proto", "google.type.Quaternion"],
  ["google/type/timeofday.proto", "google.type.TimeOfDay"],
  ["confluent/meta.proto", "confluent.Meta"],
  ["confluent/type/decimal.proto", "confluent.type.Decimal"],
  ["confluent/type/variant.proto", "confluent.type.Variant"],
];
const ENUMS = [
  ["google/type/calendar_period.proto", "google.type.CalendarPeriod", "DAY"],
  ["google/type/dayofweek.proto", "google.type.DayOfWeek", "MONDAY"],
  ["google/type/month.proto", "google.type.Month", "JANUARY"],
] as const;

function decoded(schema: string, bytes: readonly number[]): unknown {
  return JSON.parse(JSON.stringify(createCodec("PROTOBUF", schema, []).decode(Uint8Array.from([0, ...bytes])).value));
}

test("a schema can use every file built into Confluent's deserializers", () => {
  for (const [file, type] of MESSAGES) {
    const schema = `syntax = "proto3"; package acme; import "${file}"; message M { ${type} its = 1; }`;
    assert.deepEqual(Object.keys(decoded(schema, [0x0a, 0x00]) as object), ["its"], file);
  }
  for (const [file, type, symbol] of ENUMS) {
    const schema = `syntax = "proto3"; package acme; import "${file}"; message M { ${type} its = 1; }`;
    assert.deepEqual(decoded(schema, [0x08, 0x01]), { its: symbol }, file);
  }
});

test("a decoded schema descriptor omits unset optional fields and shows extensions by number", () => {
  const schema = `syntax = "proto3"; import "google/protobuf/descriptor.proto";
    extend google.protobuf.FieldOptions { string unit = 50001; }
    message Change { google.protobuf.FieldDescriptorProto field = 1; }`;
  // An encoded descriptor of: optional int32 size = 3, with the value "kg" for option 50001.
  const options = [0x42, 0x06, 0x8a, 0xb5, 0x18, 0x02, 0x6b, 0x67];
  const field = [0x0a, 0x04, 0x73, 0x69, 0x7a, 0x65, 0x18, 0x03, 0x20, 0x01, 0x28, 0x05, ...options];
  assert.deepEqual(decoded(schema, [0x0a, field.length, ...field]), {
    field: {
      name: "size",
      number: 3,
      label: "LABEL_OPTIONAL",
      type: "TYPE_INT32",
      options: { targets: [], edition_defaults: [], uninterpreted_option: [], 50001: "0x6b67" },
    },
  });
});

test("a schema with nested option blocks and a field named after its type is parsed", () => {
  const schema = `syntax = "proto2"; message M {
    extensions 100 to 200 [declaration = { number: 100, full_name: ".a.b" }, verification = DECLARATION];
    enum State { NEW = 1; } optional State State = 1; optional group Part = 2 { optional bool on = 1; } }`;
  assert.deepEqual(decoded(schema, [0x08, 0x01, 0x13, 0x08, 0x01, 0x14]), { State: "NEW", part: { on: true } });
});
