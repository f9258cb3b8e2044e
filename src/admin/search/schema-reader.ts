import { BinaryWriter } from "@bufbuild/protobuf/wire";
import { concatBytes } from "../../core/base/bytes.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { ByteSource } from "../../schemas/byte-source.ts";
import { createCodec } from "../../schemas/codec.ts";
import { SchemaError } from "../../schemas/limits.ts";
import { ProtoDecoder, readMessageIndexes } from "../../schemas/protobuf/proto-decoder.ts";
import { ProtoLayouts } from "../../schemas/protobuf/proto-layouts.ts";
import { ProtoSchema } from "../../schemas/protobuf/proto-schema.ts";
import { DecodingError } from "../../schemas/shown-value.ts";
import { avroNeighbours } from "./avro-neighbours.ts";
import { importsOf, type SchemaFormat } from "./part-formats.ts";
import type { PartContent, PartReader } from "./part-readers.ts";

/** Length of the zero byte and schema id that a registry's serializers put first. */
const FRAME_BYTES = 5;
/** Length of the marker and fingerprint with which Avro's single-object encoding begins. */
const SINGLE_OBJECT_BYTES = 10;
const SINGLE_OBJECT =
  "It has Avro's single-object encoding (C3 01 and a fingerprint), as toByteBuffer() writes it, which Holdfast does not read.";

/** Returns a reader for data of a schema file, with or without a schema id. Throws a `Failure` if the file is invalid. */
export function schemaReader(format: SchemaFormat): PartReader {
  const [{ name }] = format.files;
  try {
    if (/\.proto$/i.test(name)) return protobufReader(format);
    if (!/\.avsc$/i.test(name)) throw new SchemaError("its name must end in .avsc or .proto");
    if (format.message !== undefined) throw new SchemaError("only a .proto file has messages to choose from");
    return avroReader(format);
  } catch (error) {
    if (!(error instanceof SchemaError)) throw error;
    throw new Failure(`The schema file ${name} cannot be used: ${error.message}.`, "", ExitCode.usage);
  }
}

function avroReader({ files: [main, ...others] }: SchemaFormat): PartReader {
  const { name, text } = main;
  const codec = createCodec("AVRO", text, avroNeighbours(main, others.values()));
  const decode = (bytes: Uint8Array): PartContent =>
    orProblem(name, () => ({
      json: JSON.stringify(codec.decode(bytes).value),
      logicalValues: () => codec.logicalValues?.(bytes),
    }));
  return {
    name,
    read(bytes) {
      const plain = decode(bytes);
      if (plain.problem === undefined) return plain;
      if (mayBeFramed(bytes)) return decode(bytes.subarray(FRAME_BYTES));
      return isSingleObject(bytes) ? { problem: SINGLE_OBJECT } : plain;
    },
  };
}

function protobufReader({ files, message }: SchemaFormat): PartReader {
  const references = [...new Set(files.flatMap(({ text }) => importsOf(text)))].flatMap((path) => {
    // A browser knows its files only by their names.
    const file =
      files.find(({ name }) => name === path) ?? files.slice(1).find(({ name }) => path.endsWith(`/${name}`));
    return file === undefined ? [] : { name: path, text: file.text };
  });
  const layouts = new ProtoLayouts(new ProtoSchema(files[0].text, references.reverse()));
  const messages = [...layouts.indexesByName().keys()];
  const exact = messages.find((each) => each === (message ?? each));
  const matching = exact === undefined ? messages.filter((each) => each.endsWith(`.${message}`)) : [exact];
  const name = matching.find((each) => layouts.indexesByName().get(each)?.length === 1) ?? matching.at(0);
  if (matching.length > 1 && layouts.indexesByName().get(name ?? "")?.length !== 1)
    throw new SchemaError(`${message} may be ${matching.join(" or ")}`);
  if (name === undefined)
    throw new SchemaError(
      messages.length === 0 ? "it has no message" : `it has no message ${message}, only ${messages.join(", ")}`,
    );
  const indexes = layouts.indexesByName().get(name) ?? [];
  const prefix = [indexes.length, ...indexes]
    .reduce((writer, each) => writer.sint32(each), new BinaryWriter())
    .finish();
  const decoder = new ProtoDecoder(layouts);
  const decode = (...parts: Uint8Array[]): PartContent => ({
    json: JSON.stringify(decoder.decode(concatBytes(parts)).value),
  });
  const read = (bytes: Uint8Array): PartContent => {
    // No field has the number 0, so a message never begins with a zero byte.
    if (!mayBeFramed(bytes)) return decode(prefix, bytes);
    if (message === undefined) return decode(bytes.subarray(FRAME_BYTES));
    const source = new ByteSource(bytes.subarray(FRAME_BYTES));
    const written = layouts.messagesAt(readMessageIndexes(source)).map((each) => each.name);
    const content = decode(prefix, source.take(source.left));
    if (written.includes(name)) return content;
    return {
      ...content,
      doubt: `It is read as ${name}, although its serializer points to ${written[0] ?? "no message"} in this file.`,
    };
  };
  return { name, messages, read: (bytes) => orProblem(name, () => read(bytes)) };
}

function mayBeFramed(bytes: Uint8Array): boolean {
  return bytes[0] === 0 && bytes.length > FRAME_BYTES;
}

function isSingleObject(bytes: Uint8Array): boolean {
  return bytes[0] === 0xc3 && bytes[1] === 0x01 && bytes.length >= SINGLE_OBJECT_BYTES;
}

function orProblem(name: string, decode: () => PartContent): PartContent {
  try {
    return decode();
  } catch (error) {
    if (!(error instanceof DecodingError)) throw error;
    return { problem: `It does not match ${name}: ${error.message}.` };
  }
}
