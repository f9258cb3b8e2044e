import assert from "node:assert/strict";
import { before, describe, test } from "node:test";
import {
  createFileRegistry,
  type DescFile,
  type DescMessage,
  type FileRegistry,
  fromBinary,
  fromJson,
  toBinary,
  toJsonString,
} from "@bufbuild/protobuf";
import { BinaryWriter } from "@bufbuild/protobuf/wire";
import { type FileDescriptorProto, FileDescriptorProtoSchema } from "@bufbuild/protobuf/wkt";
import { SeededRandom } from "../../src/core/base/random.ts";
import { createCodec } from "../../src/schemas/codec.ts";
import { toDescriptor } from "../../src/schemas/protobuf/descriptor-writer.ts";
import { meaningOf } from "../../src/schemas/protobuf/proto-lookup.ts";
import { normalizeProto } from "../../src/schemas/protobuf/proto-normalizer.ts";
import { printProto } from "../../src/schemas/protobuf/proto-printer.ts";
import { ProtoSchema } from "../../src/schemas/protobuf/proto-schema.ts";
import { generateProto, UNITS_PROTO } from "../support/proto-generator.ts";
import { randomProtoJson } from "../support/proto-values.ts";
import { runProtoc, withoutProtoc } from "../support/protoc.ts";
import { sampleSize } from "../support/variants.ts";

const SEEDS = Number(process.env.HOLDFAST_SCHEMA_SEEDS ?? sampleSize(24, 500));
const REFERENCES = [{ name: "units.proto", text: UNITS_PROTO }];

interface Sample {
  readonly seed: number;
  readonly source: string;
  /** The file as protoc has compiled it. */
  readonly file: DescFile;
}

const parse = (text: string): ProtoSchema => new ProtoSchema(text, REFERENCES, "strict");
const stored = (text: string): string => printProto(parse(text).file);
const normalized = (text: string): string => printProto(normalizeProto(parse(text)));
const base64 = ({ proto }: DescFile): string =>
  Buffer.from(toBinary(FileDescriptorProtoSchema, proto)).toString("base64");
const served = (text: string): FileDescriptorProto =>
  fromBinary(FileDescriptorProtoSchema, Buffer.from(toDescriptor(parse(text)), "base64"));

async function compile(sources: readonly string[]): Promise<[FileRegistry, DescFile[]]> {
  const files = Object.fromEntries(sources.map((text, at) => [`${at + 1}.proto`, text]));
  const registry = createFileRegistry(await runProtoc({ "units.proto": UNITS_PROTO, ...files }));
  return [registry, Object.keys(files).map((name) => registry.getFile(name) as DescFile)];
}

describe("generated .proto files", { skip: withoutProtoc }, () => {
  let registry: FileRegistry;
  let samples: Sample[];

  before(async () => {
    const sources = Array.from({ length: SEEDS }, (_, at) => generateProto(at + 1));
    const [compiled, files] = await compile(sources);
    registry = compiled;
    samples = sources.map((source, at) => ({ seed: at + 1, source, file: files[at] }));
  });

  /** Returns a descriptor with its custom options as JSON. Unless `isOrdered`, only messages keep their order. */
  function comparable(proto: FileDescriptorProto, isOrdered: boolean): unknown {
    const json = toJsonString(FileDescriptorProtoSchema, { ...proto, name: "" }, { registry });
    const byText = (a: unknown, b: unknown): number => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1);
    return JSON.parse(json, (key, value) => {
      if (key === "options" && Object.keys(value).length === 0) return undefined;
      if (isOrdered) return value;
      if (value?.oneofDecl)
        for (const field of value.field) field.oneofIndex = value.oneofDecl[field.oneofIndex]?.name ?? "";
      if (value?.oneofDecl) value.oneofDecl.sort(byText);
      for (const kind of ["publicDependency", "weakDependency"])
        if (value?.[kind]) value[kind] = value[kind].map((at: number) => value.dependency[at]);
      value?.dependency?.sort();
      if (key === "nestedType") {
        const entries = value.filter((each: Nested) => each.options?.mapEntry).sort(byText);
        return value.map((each: Nested) => (each.options?.mapEntry ? entries.pop() : each));
      }
      const isSet = /^(field|extension|value|reserved\w+|extensionRange)$/.test(key) && Array.isArray(value);
      return isSet ? value.sort(byText) : value;
    });
  }

  function assertSame(actual: FileDescriptorProto, { seed, file }: Sample, isOrdered = false): void {
    assert.deepEqual({ seed, file: comparable(actual, isOrdered) }, { seed, file: comparable(file.proto, isOrdered) });
  }

  test("get the descriptor that protoc writes", () => {
    for (const each of samples) assertSame(served(each.source), each, true);
  });

  for (const [name, print] of Object.entries({
    "their stored text": ({ source }: Sample) => stored(source),
    "the normalized text of their descriptor": ({ file }: Sample) => normalized(base64(file)),
  }))
    test(`mean the same to protoc as ${name}`, async () => {
      const [, files] = await compile(samples.map(print));
      for (const [at, each] of samples.entries()) assertSame(files[at].proto, each);
    });

  test("keep their meaning when they are registered as descriptors, and are found by them", () => {
    for (const each of samples) {
      const text = stored(base64(each.file));
      assertSame(served(text), each);
      assert.equal(meaningOf(parse(text)), meaningOf(parse(stored(each.source))), `seed ${each.seed}`);
    }
  });

  test("are stored as a text that does not change when it is registered again", () => {
    for (const { source } of samples)
      for (const print of [stored, normalized]) assert.equal(print(print(source)), print(source));
  });

  test("give each message protoc's indexes, and its standard JSON the bytes that protobuf-es writes", () => {
    for (const { seed, source, file } of samples) {
      const random = new SeededRandom(seed);
      const text = [stored(source), normalized(source), stored(base64(file))][seed % 3];
      const codec = createCodec("PROTOBUF", text, REFERENCES);
      for (const [type, indexes] of messagesOf(file, [])) {
        const json = randomProtoJson(random, type);
        const writer = new BinaryWriter();
        for (const each of indexes.join() === "0" ? [0] : [indexes.length, ...indexes]) writer.sint32(each);
        const bytes = writer.raw(toBinary(type, fromJson(type, json, { registry }))).finish();
        const context = `seed ${seed}, ${type.typeName}: ${JSON.stringify(json)}`;
        assert.deepEqual(codec.encode(JSON.stringify(json), type.typeName), bytes, context);
        const { name, value } = codec.decode(bytes);
        assert.equal(name, type.typeName, context);
        assert.deepEqual(codec.encode(JSON.stringify(value), name), bytes, context);
      }
    }
  });
});

interface Nested {
  readonly options?: { readonly mapEntry?: boolean };
}

function messagesOf(outer: DescFile | DescMessage, path: readonly number[]): [DescMessage, number[]][] {
  const [types, compiled] =
    outer.kind === "file" ? [outer.messages, outer.proto.messageType] : [outer.nestedMessages, outer.proto.nestedType];
  return types.flatMap((type) => {
    const indexes = [...path, compiled.indexOf(type.proto)];
    return [[type, indexes], ...messagesOf(type, indexes)];
  });
}
