import assert from "node:assert/strict";
import { test } from "node:test";
import { create, toBinary } from "@bufbuild/protobuf";
import { Edition, FileDescriptorProtoSchema } from "@bufbuild/protobuf/wkt";
import { createCodec } from "../codec.ts";
import { toDescriptor } from "./descriptor-writer.ts";
import { printProto } from "./proto-printer.ts";
import { ProtoSchema } from "./proto-schema.ts";

const parse = (text: string): ProtoSchema => new ProtoSchema(text, [], "strict");
const stored = (text: string): string => printProto(parse(text).file);
const shown = (text: string, ...bytes: number[]): string =>
  JSON.stringify(createCodec("PROTOBUF", stored(text)).decode(Uint8Array.from(bytes)).value);
const sent = (text: string, json: string, message?: string): number[] => [
  ...createCodec("PROTOBUF", stored(text)).encode(json, message),
];

test("a file is read the same with any line ends and a byte order mark", () => {
  const lines = ["// Tickets", 'syntax = "proto3"; // new', "message Ticket {", "  int32 seat = 1;", "}", ""];
  for (const mark of ["", "\ufeff"])
    for (const end of ["\n", "\r\n", "\r"]) {
      assert.equal(stored(mark + lines.join(end)), 'syntax = "proto3";\n\nmessage Ticket {\n  int32 seat = 1;\n}\n');
      assert.throws(() => parse(mark + lines.join(end).replace("= 1", "= x")), /line 4, column 16/);
    }
});

test("a construct that is not implemented, or not allowed where it is, is rejected by name", () => {
  const descriptor = (file: object): string =>
    Buffer.from(toBinary(FileDescriptorProtoSchema, create(FileDescriptorProtoSchema, file))).toString("base64");
  const edition = (text: string): string => `edition = "2023"; ${text}`;
  const cases: [string, RegExp][] = [
    ["// Nothing else.", /expected a declaration/],
    ["message M {} /* open", /a comment that ends/],
    ['edition = "2031";', /the edition "2031" is not supported; expected 2023 or 2024/],
    [descriptor({ syntax: "editions", edition: Edition.EDITION_UNSTABLE }), /the edition "UNSTABLE"/],
    [descriptor({ syntax: "proto4" }), /the syntax "proto4"/],
    ['syntax = "proto3"; option features.enum_type = CLOSED;', /features.enum_type needs an edition/],
    ['syntax = "proto3"; message M { group G = 1 {} }', /G is a group/],
    [edition("option features.compression = ON;"), /features.compression is not supported/],
    [edition("option features.field_presence = MAYBE;"), /field_presence is MAYBE/],
    [edition("message M { option features.field_presence = IMPLICIT; }"), /cannot be set for a message/],
    [edition("message M { optional int32 a = 1; }"), /features.field_presence instead of this label/],
    [edition("message M { repeated int32 a = 1 [packed = false]; }"), /M.a has the option packed/],
    [edition("export message M {}"), /found export/],
  ];
  for (const [text, reason] of cases) assert.throws(() => parse(text), reason);
  for (const [body, reason] of [
    ["optional int32 a = 1; optional bool b = 1;", /M has two fields with the number 1/],
    ["option message_set_wire_format = true;", /message_set_wire_format, which is not supported/],
  ] as const) {
    assert.throws(() => shown(`message M { ${body} }`, 0), reason);
    assert.throws(() => sent(`message M { ${body} }`, "{}"), reason);
  }
});

test("an option without a declaration survives the conversion to a descriptor", () => {
  const text = 'option (a.b).c = { d: [1, 2] }; option (e) = -1.5; option (f) = "g"; option h = I; option (j) = -3;';
  assert.equal(stored(toDescriptor(parse(text))), stored(text));
});

test("a nested message has the index that protoc gives it, wherever the maps are", () => {
  const [map, opened, closed] = [
    "map<string, string> tags = 1;",
    "message Opened { int32 by = 1; }",
    "message Closed { int32 at = 1; }",
  ];
  for (const parts of [
    [map, opened, closed],
    [opened, map, closed],
    [opened, closed, map],
  ]) {
    const text = `syntax = "proto3"; message Door { ${parts.join(" ")} }`;
    for (const [part, name, json] of [
      [opened, "Door.Opened", '{"by":7}'],
      [closed, "Door.Closed", '{"at":7}'],
    ]) {
      const bytes = [4, 0, 2 * parts.indexOf(part), 8, 7];
      assert.deepEqual([shown(text, ...bytes), sent(text, json, name)], [json, bytes]);
    }
  }
});

test("an index that skips map entries, as Java's and JavaScript's do, selects the message that fits", () => {
  const text = `syntax = "proto3"; message Door { map<string, string> tags = 1;
    message Opened { int32 by = 1; } message Closed { string at = 1; } message Locked { bool twice = 2; } }`;
  assert.equal(shown(text, 4, 0, 0, 8, 7), '{"by":7}');
  assert.equal(shown(text, 4, 0, 2, 10, 1, 120), '{"at":"x"}');
  assert.equal(shown(text, 4, 0, 4, 16, 1), '{"twice":true}');
});

test("a record that fits the messages of two numberings names both", () => {
  const text = `syntax = "proto3"; message Door { map<string, string> tags = 1;
    message Opened { int32 by = 1; } message Closed { int32 at = 1; } }`;
  const doubtOf = (...bytes: number[]) => createCodec("PROTOBUF", text).decode(Uint8Array.from(bytes)).doubt;
  assert.match(doubtOf(4, 0, 2, 8, 7) ?? "", /shown as Door\.Opened, but is Door\.Closed if/);
  assert.equal(doubtOf(4, 0, 4, 8, 7), undefined);
  const mapLast = text.replace(/(map<.*;)(\s.*) }$/, "$2 $1 }");
  const { name, doubt } = createCodec("PROTOBUF", mapLast).decode(Uint8Array.of(4, 0, 2, 8, 7));
  assert.deepEqual([name, doubt], ["Door.Closed", undefined]);
});

test("no value is lost from a repeated unknown field or a list that resembles a map", () => {
  const text = `syntax = "proto3"; message M { repeated HeaderEntry all = 1; message HeaderEntry { int32 key = 1; int32 value = 2; } }`;
  const pair = (value: number): number[] => [10, 4, 8, 1, 16, value];
  assert.equal(
    shown(text, 0, ...pair(2), ...pair(3), 40, 1, 40, 2),
    '{"5":[1,2],"all":[{"key":1,"value":2},{"key":1,"value":3}]}',
  );
  assert.deepEqual(sent(text, '{"all":{"1":2}}'), [0, ...pair(2)]);
});

test("Protobuf's JSON for bytes, extensions, NullValue and Empty is accepted, and hex keeps its meaning", () => {
  const text = `package p; message M { optional bytes b = 1; repeated google.protobuf.NullValue n = 2;
    optional google.protobuf.Any a = 3; extensions 9; } extend M { optional int32 more = 9; }`;
  for (const bytes of ["0xfbff", "+/8=", "-_8"]) assert.deepEqual(sent(text, `{"b":"${bytes}"}`), [0, 10, 2, 251, 255]);
  for (const bytes of ["0x0ff", "a", "ab=", "a b!"])
    assert.throws(() => sent(text, `{"b":"${bytes}"}`), /b is .*; expected bytes like 0x00ff, or base64/);
  assert.deepEqual(sent(text, '{"n":[null],"[p.more]":5}'), [0, 16, 0, 72, 5]);
  const empty = '"@type":"t/google.protobuf.Empty"';
  assert.deepEqual(sent(text, `{"a":{${empty},"value":{}}}`), sent(text, `{"a":{${empty}}}`));
});

test("a Timestamp may be written like Avro's, with a space or an offset without a colon", () => {
  const text = 'syntax = "proto3"; message M { google.protobuf.Timestamp at = 1; }';
  for (const time of ["1969-12-31 23:59:58.25Z", "1970-01-01T00:59:58.25+0100"])
    assert.equal(shown(text, ...sent(text, `{"at":"${time}"}`)), '{"at":"1969-12-31T23:59:58.250000000Z"}');
  assert.throws(() => sent(text, '{"at":"2026-01-31 12:00:00"}'), /expected a time like/);
});
