import assert from "node:assert/strict";
import { test } from "node:test";
import { createFileRegistry, type DescMessage, fromBinary, fromJson, toBinary } from "@bufbuild/protobuf";
import { reflect } from "@bufbuild/protobuf/reflect";
import { FileDescriptorProtoSchema } from "@bufbuild/protobuf/wkt";
import { SeededRandom } from "../../src/core/base/random.ts";
import { createCodec } from "../../src/schemas/codec.ts";
import { toDescriptor } from "../../src/schemas/protobuf/descriptor-writer.ts";
import { protoConflicts } from "../../src/schemas/protobuf/proto-compatibility.ts";
import { ProtoSchema } from "../../src/schemas/protobuf/proto-schema.ts";
import { randomProtoJson } from "../support/proto-values.ts";

const SEEDS = 4 * Number(process.env.HOLDFAST_SCHEMA_SEEDS ?? 100);
const TYPES = "int32 int64 bool sint32 fixed32 sfixed32 float double string bytes Inner Kind".split(" ");
const SHAPES = "plain plain optional required repeated expanded map delimited left left right right".split(" ");
const HEADS = ['syntax = "proto2";', 'syntax = "proto3";', 'edition = "2023";'];

/** A field's type, and its label or oneof; null if its number is unused. */
type Slot = { readonly type: string; readonly shape: string } | null;

function randomSlot(random: SeededRandom): Slot {
  return random.chance(0.2) ? null : { type: random.pick(TYPES), shape: random.pick(SHAPES) };
}

function fieldText(head: string, { type, shape }: NonNullable<Slot>, number: number): string {
  const [isProto2, isProto3, hasEdition] = HEADS.map((each) => each === head);
  const field = (label: string, option = ""): string =>
    `${label} ${type} f${number} = ${number} ${option && `[${option}]`};`;
  if (shape === "left" || shape === "right") return field("");
  if (shape === "map") return `map<string, ${type}> f${number} = ${number};`;
  if (shape === "repeated") return field("repeated");
  if (shape === "expanded")
    return field("repeated", hasEdition ? "features.repeated_field_encoding = EXPANDED" : "packed = false");
  if (shape === "required" && !isProto3)
    return isProto2 ? field("required") : field("", "features.field_presence = LEGACY_REQUIRED");
  if (shape === "delimited" && hasEdition && type === "Inner")
    return field("", "features.message_encoding = DELIMITED");
  return field(isProto2 || (isProto3 && shape === "optional") ? "optional" : "");
}

/** The first slot is the field of `Inner`, and the others are those of `M`. */
function schemaText(head: string, [inner, ...slots]: readonly Slot[]): string {
  const body = (all: readonly Slot[]): string =>
    ["", "left", "right"]
      .map((oneof) => {
        const belongs = ({ shape }: NonNullable<Slot>): boolean => (/left|right/.test(shape) ? shape : "") === oneof;
        const fields = all.map((each, at) => (each && belongs(each) ? fieldText(head, each, at + 1) : "")).join("");
        return oneof === "" || fields === "" ? fields : `oneof ${oneof} { ${fields} }`;
      })
      .join(" ");
  const leaf = inner?.type === "Inner" ? null : inner;
  return `${head} message M { ${body(slots)} } message Inner { ${body([leaf])} } enum Kind { A = 0; B = 1; }`;
}

function conflictsOf(reader: string, writer: string): string[] {
  const [read, written] = [reader, writer].map((each) => new ProtoSchema(each, [], "strict"));
  return Array.from(protoConflicts(read, written), ({ path, reason }) => `${path.join(".")}: ${reason}`);
}

function typeOf(text: string): DescMessage {
  const file = fromBinary(FileDescriptorProtoSchema, Buffer.from(toDescriptor(new ProtoSchema(text, [])), "base64"));
  return createFileRegistry(file, () => undefined).getMessage("M") as DescMessage;
}

test("if a Protobuf change is backward compatible, the new schema reads every shared field of old values", () => {
  let compatible = 0;
  for (let seed = 1; seed <= SEEDS; seed++) {
    const random = new SeededRandom(seed);
    const slots = Array.from({ length: 5 }, () => randomSlot(random));
    const changed = slots.map((slot) => {
      const other = random.chance(0.3) ? randomSlot(random) : slot;
      return slot && other
        ? random.pick([other, { ...slot, shape: other.shape }, { ...slot, type: other.type }])
        : other;
    });
    const head = random.pick(HEADS);
    const [old, current] = [schemaText(head, slots), schemaText(random.pick([head, random.pick(HEADS)]), changed)];
    if (conflictsOf(current, old).length > 0) continue;
    compatible++;
    const [writer, reader, codec] = [typeOf(old), typeOf(current), createCodec("PROTOBUF", current)];
    for (let values = 0; values < 6; values++) {
      const json = randomProtoJson(random, writer);
      const context = `seed ${seed}: ${JSON.stringify(json)} from ${old} to ${current}`;
      const written = fromJson(writer, json);
      const bytes = toBinary(writer, written);
      assert.doesNotThrow(() => codec.validate(Uint8Array.of(0, ...bytes)), context);
      const read = reflect(reader, fromBinary(reader, bytes));
      // A oneof keeps only its last field, so two that were set together would lose one.
      for (const field of reader.fields.filter(({ oneof }) => oneof !== undefined)) {
        const source = writer.fields.find(({ number }) => number === field.number);
        const isUnknown = read.getUnknown()?.some(({ no }) => no === field.number) && field.enum !== undefined;
        if (source !== undefined && reflect(writer, written).isSet(source))
          assert.ok(read.isSet(field) || isUnknown, context);
      }
    }
  }
  assert.ok(compatible > SEEDS / 5 && compatible < SEEDS, `${compatible} of ${SEEDS} changes are compatible`);
});

test("the fields of oneofs are followed by number, whatever the oneofs are called", () => {
  const [a, b, c] = ["string a = 1;", "string b = 2;", "string c = 3;"];
  const cases: [old: string, current: string, conflict: RegExp][] = [
    [`${a} oneof x { ${b} }`, `oneof y { ${a} ${b} }`, /^M.b: the writer may set it together with a/],
    [`oneof x { ${a} } oneof y { ${b} }`, `oneof z { ${a} ${b} }`, /^M.b: the writer may set it together/],
    [`oneof x { ${a} ${b} }`, `oneof y { ${a} }`, /^M.b: the reader lacks this field of the oneof x/],
    [`oneof x { ${a} }`, "oneof y { int32 a = 1; }", /^M.a: string cannot be read as int32/],
    [`oneof x { ${a} ${b} }`, `oneof y { ${a} } oneof z { ${b} ${c} }`, /^$/],
    [`oneof x { ${a} ${b} } ${c}`, c, /^$/],
  ];
  for (const [old, current, conflict] of cases) {
    const [reader, writer] = [current, old].map((each) => `syntax = "proto3"; message M { ${each} }`);
    assert.match(conflictsOf(reader, writer).join(), conflict);
  }
});

test("extensions and the values of a required closed enum are compared", () => {
  const extended = (type: string): string => `message M { extensions 9; } extend M { optional ${type} x = 9; }`;
  assert.deepEqual(conflictsOf(extended("float"), extended("int32")), ["M.x: int32 cannot be read as float"]);
  const required = (values: string): string => `message M { required E e = 1; } enum E { A = 0; ${values} }`;
  assert.match(conflictsOf(required(""), required("B = 1;")).join(), /closed enum E lacks values/);
  assert.deepEqual(conflictsOf(required("B = 1;"), required("")), []);
});

test("an imported message that moves to another package is compared field by field", () => {
  const using = (owner: string, type: string): ProtoSchema =>
    new ProtoSchema(`message M { optional ${owner}.Price p = 1; }`, [
      { name: "price.proto", text: `package ${owner}; message Price { optional ${type} cents = 1; }` },
    ]);
  const paths = (type: string): string[] =>
    Array.from(protoConflicts(using("v2", type), using("v1", "int32")), ({ path }) => path.join("."));
  assert.deepEqual([paths("int64"), paths("double")], [[], ["v1.Price.cents"]]);
});
